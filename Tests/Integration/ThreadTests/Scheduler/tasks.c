// Swift's runtime hands the jobs of its tasks to libdispatch. These are the functions that it calls for that in Swift 6.3.
#include "scheduler.h"

typedef struct Job {
  uint64_t due;
  void (*body)(void *);
  void *context;
  struct Job *next;
} Job;

// Each queue is ordered by the time at which its jobs are due.
static Job *pool_queue, *main_queue;
static uint64_t stall_end;

static void *run_jobs(void *argument) {
  Job **queue = argument;
  for (;;) {
    Job *job = *queue;
    if (now < stall_end) {
      sleep_for(stall_end - now);
    } else if (!job || job->due > now) {
      suspend((Wait){.event = queue, .deadline = job ? job->due : NEVER});
    } else if (strikes(pool_stalls)) {
      stall_end = now + draw_duration(pool_stalls);
    } else {
      *queue = job->next;
      job->body(job->context);
      free(job);
      now += 2000;
      offer_turn();
    }
  }
}

// libdispatch writes a time of day as a negative number, and sets the top bit for the clock that runs during sleep.
static uint64_t from_dispatch_time(uint64_t time) {
  if (time == NEVER) return NEVER;
  return time >> 62 == 3 ? -time - BOOT_TIME : time & ~(UINT64_C(1) << 63);
}

void dispatch_after_f(uint64_t time, void *target, void *context, void (*body)(void *)) {
  static void *main_target;
  if (!main_target) {
    main_target = dlsym(RTLD_DEFAULT, "_dispatch_main_q");
    pthread_t id;
    for (int index = 0; index < processor_count; index++) pthread_create(&id, 0, run_jobs, &pool_queue);
  }
  uint64_t due = from_dispatch_time(time);
  Job **queue = target == main_target ? &main_queue : &pool_queue;
  Job **place = queue;
  while (*place && (*place)->due <= due) place = &(*place)->next;
  Job *job = malloc(sizeof *job);
  *job = (Job){due, body, context, *place};
  *place = job;
  wake(queue);
}

// On another core, a new job can begin before the thread that made it takes its next step.
void dispatch_async_f(void *target, void *context, void (*body)(void *)) {
  dispatch_after_f(now, target, context, body);
  if (current) offer_turn();
}

void dispatch_main(void) { run_jobs(&main_queue); }

// A sleep with a tolerance sets up a timer in several calls. No other thread gets a turn between them, so one timer is enough.
static struct {
  uint64_t time;
  void *target;
  void *context;
  void (*body)(void *);
} timer;

void *dispatch_source_create(void *type, uintptr_t handle, uintptr_t mask, void *target) {
  timer.target = target;
  return &timer;
}

void dispatch_source_set_timer(void *source, uint64_t time, uint64_t interval, uint64_t leeway) { timer.time = time; }
void dispatch_set_context(void *source, void *context) { timer.context = context; }
void dispatch_source_set_event_handler_f(void *source, void (*body)(void *)) { timer.body = body; }
void dispatch_activate(void *source) { dispatch_after_f(timer.time, timer.target, timer.context, timer.body); }

// These would reach the real library with objects or threads that it doesn't know.
void dispatch_release(void *object) {}
void dispatch_queue_set_width(void *queue, long width) {}
void dispatch_assert_queue(void *queue) {}

// The seed, the virtual clock, and the choice of the next thread.
#include "scheduler.h"

#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

enum { thread_limit = 4096 };
// Some code takes a time of zero for "not yet".
#define START (1000 * SECOND)
#define TIME_LIMIT (3600 * SECOND)

uint64_t now = START;
__thread Thread *current;
Fault pool_stalls, broken_connections;

static Fault thread_stalls, preemptions;
static Thread main_thread;
static Thread *threads[thread_limit] = {&main_thread};
static int thread_count = 1;
// Two runs with the same digest have made the same choices.
static uint64_t digest, switch_count;

void fail(const char *reason) {
  dprintf(2, "scheduler: %s, after %.1f s with %d threads\n", reason, (now - START) / 1e9, thread_count);
  _exit(1);
}

// MARK: Choices

// SplitMix64. Other libraries may ask for random bytes before this one is initialised.
uint64_t draw(uint64_t limit) {
  static uint64_t state;
  if (!state) state = 2 * strtoull(getenv("WITAN_SCHEDULE") ?: "0", 0, 10) + 1;
  state += 0x9E3779B97F4A7C15;
  uint64_t mixed = (state ^ state >> 30) * 0xBF58476D1CE4E5B9;
  mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB;
  return (mixed ^ mixed >> 31) % limit;
}

bool strikes(Fault fault) { return fault.per_million && draw(1000000) < fault.per_million; }

// Short faults are more frequent than long ones.
uint64_t draw_duration(Fault fault) {
  uint64_t duration = draw(fault.longest);
  return duration >> draw(6);
}

ssize_t getrandom(void *bytes, size_t count, unsigned flags) {
  for (size_t index = 0; index < count; index++) ((uint8_t *)bytes)[index] = draw(256);
  return count;
}

int getentropy(void *bytes, size_t count) {
  getrandom(bytes, count, 0);
  return 0;
}

// MARK: Time

uint64_t nanoseconds(const struct timespec *time) { return time->tv_sec * SECOND + time->tv_nsec; }

// Each reading takes a moment, so that a loop which watches the clock ends. Processor time stands still.
int clock_gettime(clockid_t clock, struct timespec *time) {
  now += 100;
  uint64_t value = now;
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) value += BOOT_TIME;
  if (clock < 0 || clock == CLOCK_THREAD_CPUTIME_ID || clock == CLOCK_PROCESS_CPUTIME_ID) value = MILLISECOND;
  *time = (struct timespec){value / SECOND, value % SECOND};
  return 0;
}

// MARK: Turns

void wake(const void *event) {
  for (int index = 0; index < thread_count; index++) {
    if (threads[index]->wait.event == event) threads[index]->is_waiting = false;
  }
}

// Only one thread runs, so the state of the descriptors depends on nothing but the earlier turns.
static void wake_for_descriptors(void) {
  static struct pollfd descriptors[thread_limit];
  static Thread *owners[thread_limit];
  int count = 0;
  for (int index = 0; index < thread_count; index++) {
    if (!threads[index]->is_waiting || !threads[index]->wait.descriptor.events) continue;
    owners[count] = threads[index];
    descriptors[count++] = threads[index]->wait.descriptor;
  }
  if (!count || REAL(poll)(descriptors, count, 0) <= 0) return;
  for (int index = 0; index < count; index++) {
    if (descriptors[index].revents) owners[index]->is_waiting = false;
  }
}

// Draws one of the threads that can run. If all wait, the clock jumps to the first deadline.
static Thread *choose_thread(void) {
  static Thread *ready[thread_limit];
  now += draw(20000);
  wake_for_descriptors();
  while (now < START + TIME_LIMIT) {
    int ready_count = 0;
    uint64_t first_deadline = NEVER;
    for (int index = 0; index < thread_count; index++) {
      Thread *thread = threads[index];
      if (thread->is_waiting && thread->wait.zero_word && !*thread->wait.zero_word) thread->is_waiting = false;
      if (thread->is_waiting && thread->wait.deadline <= now) {
        thread->is_waiting = false;
        thread->has_timed_out = true;
      }
      if (!thread->is_waiting) ready[ready_count++] = thread;
      else if (thread->wait.deadline < first_deadline) first_deadline = thread->wait.deadline;
    }
    if (ready_count) {
      digest = (digest ^ (now + ready_count)) * 0x100000001B3;
      switch_count++;
      return ready[draw(ready_count)];
    }
    if (first_deadline == NEVER) fail("all threads wait for each other");
    now = first_deadline;
  }
  fail("the program hasn't ended");
}

// The thread that has just ended, and may still be freeing its memory.
static pid_t ended_thread;

// If an ended thread went on beside the next one, addresses would differ between runs, and with them the order in some dictionaries.
void wait_for_turn(void) {
  while (REAL(sem_wait)(&current->turn) != 0) {}
  while (ended_thread && tgkill(getpid(), ended_thread, 0) == 0) sched_yield();
  ended_thread = 0;
}

bool suspend(Wait wait) {
  int saved_errno = errno;
  current->wait = wait;
  current->is_waiting = true;
  current->has_timed_out = false;
  Thread *next = choose_thread();
  if (next != current) {
    REAL(sem_post)(&next->turn);
    wait_for_turn();
  }
  errno = saved_errno;
  return !current->has_timed_out;
}

void sleep_for(uint64_t duration) { suspend((Wait){.deadline = now + duration}); }

void offer_turn(void) {
  if (strikes(thread_stalls)) sleep_for(draw_duration(thread_stalls));
  else if (strikes(preemptions)) sleep_for(0);
}

// MARK: Threads

void add_thread(Thread *thread) {
  if (thread_count == thread_limit) fail("the program has too many threads");
  threads[thread_count++] = thread;
}

Thread *find_thread(pthread_t id) {
  for (int index = 0; index < thread_count; index++) {
    if (pthread_equal(threads[index]->id, id)) return threads[index];
  }
  return 0;
}

void end_current_thread(void) {
  int index = 0;
  while (threads[index] != current) index++;
  threads[index] = threads[--thread_count];
  wake(current);
  current = 0;
  ended_thread = gettid();
  REAL(sem_post)(&choose_thread()->turn);
}

// MARK: Control

// A test finds these two functions with dlsym.
void witan_schedule_faults(long stalls_per_million, long longest_stall_milliseconds, long breaks_per_million) {
  thread_stalls = (Fault){stalls_per_million, longest_stall_milliseconds * MILLISECOND};
  broken_connections = (Fault){breaks_per_million};
  pool_stalls = (Fault){0};
}

long witan_schedule_thread_count(void) { return thread_count; }

static void report(void) {
  dprintf(2, "scheduler: %.1f s, %" PRIu64 " switches, digest %016" PRIx64 "\n", (now - START) / 1e9, switch_count, digest);
}

// Half of the seeds stall threads as a busy machine does. Independently, half stall all of Swift's tasks, as synchronous
// tests do that occupy the cooperative pool.
__attribute__((constructor)) static void start(void) {
  unsetenv("LD_PRELOAD");
  main_thread.id = pthread_self();
  current = &main_thread;
  preemptions.per_million = (uint64_t[]){10000, 100000, 400000}[draw(3)];
  if (draw(2)) thread_stalls = (Fault){2000, 200 * MILLISECOND};
  if (draw(2)) pool_stalls = (Fault){2000, 20 * SECOND};
  atexit(report);
}

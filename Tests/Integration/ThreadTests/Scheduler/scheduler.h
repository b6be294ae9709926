// Start here. This folder is a preloaded library that runs an unchanged program one thread at a time, in virtual time,
// and takes all choices from the seed in WITAN_SCHEDULE. The same seed thus repeats a race. `.ci/checks/threads` builds
// it, and runs the tests of real nodes under it.
//
// It replaces the functions with which a thread waits, reads a clock, or gets random bytes. Threads take turns only in
// those calls, so it can't separate two steps that have no such call between them. ThreadSanitizer covers that case.
//
// scheduler.c has the seed and the clock, and chooses the next thread. threads.c replaces threads, locks and files,
// tasks.c the part of libdispatch that runs Swift's tasks, and sockets.c TCP.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

// The C library's own version of a function that this library replaces.
#define REAL(name) ({ static void *found; if (!found) found = dlsym(RTLD_NEXT, #name); (__typeof__(&name))found; })

// All times are in nanoseconds.
#define MILLISECOND UINT64_C(1000000)
#define SECOND (1000 * MILLISECOND)
#define NEVER UINT64_MAX
// The time of day at which the monotonic clock was zero.
#define BOOT_TIME (1800000000 * SECOND)

// The program sees the same number on each machine, so that a seed makes the same choices there.
enum { processor_count = 2 };

// A thread can run again as soon as one of these conditions holds.
typedef struct {
  const void *event;          // wake() is called with this address.
  const uint32_t *zero_word;  // This word is zero.
  struct pollfd descriptor;   // This descriptor is ready.
  uint64_t deadline;          // This time has come.
} Wait;

typedef struct {
  sem_t turn;
  pthread_t id;
  Wait wait;
  bool is_waiting;
  bool has_timed_out;
  void *(*body)(void *);
  void *argument;
} Thread;

// How often a fault strikes, and how long it lasts at most.
typedef struct {
  uint64_t per_million;
  uint64_t longest;
} Fault;

#pragma GCC visibility push(hidden)

extern uint64_t now;
// Null on a thread that has left the scheduler, and is about to end.
extern __thread Thread *current __attribute__((tls_model("initial-exec")));
extern Fault pool_stalls, broken_connections;

uint64_t draw(uint64_t limit);
bool strikes(Fault fault);
uint64_t draw_duration(Fault fault);
uint64_t nanoseconds(const struct timespec *time);

void add_thread(Thread *thread);
Thread *find_thread(pthread_t id);
void end_current_thread(void);
void wait_for_turn(void);

// Lets other threads run until the wait is over. Returns false if it has ended by its deadline.
bool suspend(Wait wait);
void sleep_for(uint64_t duration);
void wake(const void *event);
// Perhaps lets another thread run, or stalls this one as a busy machine does.
void offer_turn(void);

_Noreturn void fail(const char *reason);

#pragma GCC visibility pop

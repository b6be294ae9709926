#define _GNU_SOURCE
#include "interception.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static _Thread_local int64_t frozen;
static bool (*_Atomic sync_observer)(int, int64_t, int64_t);

// The C library's function of this name.
#define REAL(name)                                  \
  ({                                                \
    static void *_Atomic found;                     \
    if (!found) found = dlsym(RTLD_NEXT, #name);    \
    (__typeof__(&name))(void *)found;               \
  })

// A signal handler may read the clock, and can't look it up.
__attribute__((constructor)) static void find_clock(void) { clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0}); }

void witan_freeze_clocks(int64_t nanoseconds) { frozen = nanoseconds; }

int clock_gettime(clockid_t clock, struct timespec *now) {
  bool is_processor_time =
      clock < 0 || clock == CLOCK_THREAD_CPUTIME_ID || clock == CLOCK_PROCESS_CPUTIME_ID;
  if (frozen && !is_processor_time) {
    *now = (struct timespec){frozen / 1000000000, frozen % 1000000000};
    return 0;
  }
  return REAL(clock_gettime)(clock, now);
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
  struct timespec exact;
  if (clock_gettime(CLOCK_REALTIME, &exact)) return -1;
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  if (zone) *(struct timezone *)zone = (struct timezone){0, 0};
  return 0;
}

time_t time(time_t *now) {
  struct timespec exact;
  if (clock_gettime(CLOCK_REALTIME, &exact)) return -1;
  if (now) *now = exact.tv_sec;
  return exact.tv_sec;
}

void witan_observe_syncs(bool (*observer)(int, int64_t, int64_t)) { sync_observer = observer; }

static int observed_sync(int (*call)(int), int descriptor) {
  bool (*observer)(int, int64_t, int64_t) = sync_observer;
  return observer && observer(descriptor, 0, -1) ? 0 : call(descriptor);
}

int fsync(int descriptor) { return observed_sync(REAL(fsync), descriptor); }

int fdatasync(int descriptor) { return observed_sync(REAL(fdatasync), descriptor); }

ssize_t pwrite(int descriptor, const void *bytes, size_t count, off_t offset) {
  ssize_t written = REAL(pwrite)(descriptor, bytes, count, offset);
  bool (*observer)(int, int64_t, int64_t) = sync_observer;
  if (observer && written > 0 && fcntl(descriptor, F_GETFL) & O_DSYNC) {
    observer(descriptor, offset, written);
  }
  return written;
}

#ifdef __GLIBC__
ssize_t pwrite64(int descriptor, const void *bytes, size_t count, off64_t offset) {
  return pwrite(descriptor, bytes, count, offset);
}
#endif

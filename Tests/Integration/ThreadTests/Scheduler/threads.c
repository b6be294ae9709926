// Threads, locks, sleeps and files. Each call that could block lets another thread run instead.
#include "scheduler.h"

#include <linux/futex.h>
#include <spawn.h>
#include <stdarg.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

static void *run_thread(void *thread) {
  current = thread;
  wait_for_turn();
  void *result = current->body(current->argument);
  end_current_thread();
  return result;
}

// The record is never freed, because its address is the event for which a join waits.
int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
  Thread *thread = calloc(1, sizeof *thread);
  sem_init(&thread->turn, 0, 0);
  thread->body = body;
  thread->argument = argument;
  int code = REAL(pthread_create)(&thread->id, attributes, run_thread, thread);
  if (code != 0) return code;
  *id = thread->id;
  add_thread(thread);
  return 0;
}

int pthread_join(pthread_t id, void **result) {
  Thread *thread = find_thread(id);
  if (thread) suspend((Wait){.event = thread, .deadline = NEVER});
  return REAL(pthread_join)(id, result);
}

static const char child_process[] = "the test starts a child process; let .ci/checks/threads skip it";

// Foundation's Process first starts a run loop, which would wait here for ever.
int ppoll(struct pollfd *files, nfds_t count, const struct timespec *time, const sigset_t *signals) {
  fail(child_process);
}

// Another process runs in real time. That does no harm if it only deletes a folder, while its parent keeps the turn.
int posix_spawn(pid_t *id, const char *path, const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *attributes,
                char *const arguments[], char *const environment[]) {
  if (strcmp(path, "/bin/rm") != 0) fail(child_process);
  return REAL(posix_spawn)(id, path, actions, attributes, arguments, environment);
}

long sysconf(int name) { return name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF ? processor_count : REAL(sysconf)(name); }

// MARK: Locks

static int threads_waiting_for_locks;

static int lock(pthread_mutex_t *mutex) {
  while (pthread_mutex_trylock(mutex) == EBUSY) {
    threads_waiting_for_locks++;
    suspend((Wait){.event = mutex, .deadline = NEVER});
    threads_waiting_for_locks--;
  }
  return 0;
}

static bool is_in_program(void *address) {
  static void *program;
  if (!program) program = dlopen(0, RTLD_LAZY);
  struct dl_find_object found;
  return _dl_find_object(address, &found) == 0 && (void *)found.dlfo_link_map == program;
}

// Only the program's own locks offer a turn. Those of Swift's runtime are far more frequent, and protect nothing of Witan's.
int pthread_mutex_lock(pthread_mutex_t *mutex) {
  if (!current) return REAL(pthread_mutex_lock)(mutex);
  if (is_in_program(__builtin_return_address(0))) offer_turn();
  return lock(mutex);
}

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
  if (current && threads_waiting_for_locks) wake(mutex);
  return REAL(pthread_mutex_unlock)(mutex);
}

static int wait_for_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t deadline) {
  pthread_mutex_unlock(mutex);
  bool is_signalled = suspend((Wait){.event = condition, .deadline = deadline});
  lock(mutex);
  return is_signalled ? 0 : ETIMEDOUT;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) { return wait_for_condition(condition, mutex, NEVER); }

// The size of the time tells which clock the caller uses.
static uint64_t deadline_at(const struct timespec *time) {
  if (time->tv_sec > UINT32_MAX) return NEVER;
  uint64_t deadline = nanoseconds(time);
  return deadline >= BOOT_TIME ? deadline - BOOT_TIME : deadline;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *time) {
  return wait_for_condition(condition, mutex, deadline_at(time));
}

int pthread_cond_broadcast(pthread_cond_t *condition) {
  wake(condition);
  return 0;
}

// POSIX allows a signal to wake more than one thread.
int pthread_cond_signal(pthread_cond_t *condition) { return pthread_cond_broadcast(condition); }

static long fail_with(int code) {
  errno = code;
  return -1;
}

static int wait_for_semaphore(sem_t *semaphore, uint64_t deadline) {
  while (sem_trywait(semaphore) != 0) {
    if (!suspend((Wait){.event = semaphore, .deadline = deadline})) return fail_with(ETIMEDOUT);
  }
  return 0;
}

int sem_wait(sem_t *semaphore) { return wait_for_semaphore(semaphore, NEVER); }

int sem_timedwait(sem_t *semaphore, const struct timespec *time) { return wait_for_semaphore(semaphore, deadline_at(time)); }

int sem_post(sem_t *semaphore) {
  wake(semaphore);
  return REAL(sem_post)(semaphore);
}

static long try_lock_futex(uint32_t *word) {
  if (*word) return fail_with(EAGAIN);
  *word = gettid();
  return 0;
}

// Swift's Mutex, its lazy globals and its random numbers call the kernel through this function.
long syscall(long number, ...) {
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (int index = 0; index < 6; index++) arguments[index] = va_arg(list, long);
  va_end(list);
  if (number == SYS_getrandom) return getrandom((void *)arguments[0], arguments[1], 0);
  if (number == SYS_futex && current) {
    uint32_t *word = (uint32_t *)arguments[0];
    const struct timespec *timeout = (void *)arguments[3];
    switch (arguments[1] & FUTEX_CMD_MASK) {
      case FUTEX_LOCK_PI:
        while (*word) suspend((Wait){.zero_word = word, .deadline = NEVER});
        return try_lock_futex(word);
      case FUTEX_TRYLOCK_PI: return try_lock_futex(word);
      case FUTEX_WAIT:
        if (*word != (uint32_t)arguments[2]) return 0;
        return suspend((Wait){.event = word, .deadline = timeout ? now + nanoseconds(timeout) : NEVER}) ? 0 : fail_with(ETIMEDOUT);
      case FUTEX_WAKE:
        wake(word);
        return 0;
    }
  }
  return REAL(syscall)(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}

// MARK: Sleeps and files

int nanosleep(const struct timespec *time, struct timespec *rest) {
  sleep_for(nanoseconds(time));
  return 0;
}

int usleep(useconds_t microseconds) {
  sleep_for(microseconds * UINT64_C(1000));
  return 0;
}

// No power fails here, so a sync only takes time.
int fsync(int file) {
  offer_turn();
  sleep_for(MILLISECOND / 10 + draw(4 * MILLISECOND));
  return 0;
}

int fdatasync(int file) { return fsync(file); }

ssize_t pread(int file, void *bytes, size_t size, off_t offset) {
  if (current) offer_turn();
  return REAL(pread)(file, bytes, size, offset);
}

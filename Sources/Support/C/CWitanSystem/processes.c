// Processes, signals and confinement.
#include "platform.h"

#include <spawn.h>
#include <sys/time.h>
#include <sys/wait.h>

EXPORT(SIGCHLD) EXPORT(SIGKILL) EXPORT(SIGPROF) EXPORT(SIGTERM) EXPORT(SIGXCPU)

#ifdef __APPLE__
#include <crt_externs.h>
#include <mach-o/dyld.h>
#define environ (*_NSGetEnviron())

const char *witan_executable(void) {
  static _Thread_local char path[PATH_MAX];
  _NSGetExecutablePath(path, &(uint32_t){sizeof path});
  return path;
}
#else
// This stays the running program when an upgrade replaces its file.
const char *witan_executable(void) { return "/proc/self/exe"; }
#endif

const char *witan_getenv(const char *name) { return getenv(name); }
_Noreturn void witan_exit(int code) { exit(code); }

static char **split(const char *words, long count, char **list) {
  for (long index = 0; index < count; index++, words += strlen(words) + 1) list[index] = (char *)words;
  list[count] = NULL;
  return list;
}

pthread_mutex_t witan_spawn_lock = PTHREAD_MUTEX_INITIALIZER;

int witan_spawn(const char *executable, const char *arguments, long argument_count, const char *environment, long variable_count,
                int input, const char *log, const char *output) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  if (input >= 0) posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  else posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, log, O_WRONLY | O_CREAT | O_APPEND, 0644);
  posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
  if (output) posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output, O_WRONLY | O_CREAT | O_APPEND, 0644);

  // A worker would inherit an ignored SIGXCPU, and its processor time would never run out. What nohup did stays.
  sigset_t defaults, none;
  sigfillset(&defaults);
  sigdelset(&defaults, SIGHUP);
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);

  char *words[argument_count + 1], *variables[variable_count + 1];
  pid_t process;
  pthread_mutex_lock(&witan_spawn_lock);
  int code = posix_spawn(&process, executable, &actions, &attributes, split(arguments, argument_count, words),
                         environment ? split(environment, variable_count, variables) : environ);
  pthread_mutex_unlock(&witan_spawn_lock);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  errno = code;
  return code ? -1 : process;
}

void witan_kill(int process, int signal) { kill(process, signal); }

int witan_reap(int process, bool waits) {
  int status = 0, found;
  while ((found = waitpid(process, &status, waits ? 0 : WNOHANG)) < 0 && errno == EINTR) {}
  return found == 0 ? -1 : WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int witan_fatal_signal(int process) {
  siginfo_t end;
  return waitid(P_PID, process, &end, WEXITED | WNOWAIT) || end.si_code == CLD_EXITED ? 0 : end.si_status;
}

static void *watch_parent(void *parent) {
  while (getppid() == (intptr_t)parent) witan_usleep(100000);
  _exit(1);
}

void witan_end_with_parent(void) { pthread_create(&(pthread_t){0}, NULL, watch_parent, (void *)(intptr_t)getppid()); }

long witan_raise_file_limit(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit)) return 1024;
  // Apple's hard limit is infinite, but no soft limit may be.
  struct rlimit raised = {limit.rlim_max == RLIM_INFINITY ? 10240 : limit.rlim_max, limit.rlim_max};
  return raised.rlim_cur > limit.rlim_cur && !setrlimit(RLIMIT_NOFILE, &raised) ? raised.rlim_cur : limit.rlim_cur;
}

// MARK: Signals

static sigset_t awaited;

static bool is_ignored(int number) {
  struct sigaction action;
  return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

#ifdef WITAN_POSIX
static void do_nothing(int number) {}
#endif

void witan_block_signals(void) {
  sigemptyset(&awaited);
  sigaddset(&awaited, SIGINT);
  sigaddset(&awaited, SIGTERM);
  sigaddset(&awaited, SIGCHLD);
  // A blocked signal would arrive although nohup has had it ignored.
  if (!is_ignored(SIGHUP)) sigaddset(&awaited, SIGHUP);
#ifdef WITAN_POSIX
  // Without a handler, the system may discard it.
  signal(SIGCHLD, do_nothing);
#endif
  pthread_sigmask(SIG_BLOCK, &awaited, NULL);
}

int witan_next_signal(void) {
  int number;
  while (sigwait(&awaited, &number)) {}
  return number;
}

void witan_signal_thread(uintptr_t thread, int signal) { pthread_kill((pthread_t)thread, signal); }
void witan_ignore_broken_pipes(void) { signal(SIGPIPE, SIG_IGN); }

void witan_catch_interrupt(void (*handler)(int)) {
  if (!is_ignored(SIGINT)) signal(SIGINT, handler);
}

void witan_end_by_interrupt(void) {
  signal(SIGINT, SIG_DFL);
  raise(SIGINT);
}

static _Thread_local struct {
  void (*report)(void *);
  void *context;
} trap_reporter;
static struct sigaction earlier_trap_actions[2];

static void report_trap(int number, siginfo_t *info, void *unused) {
  (void)unused;
  sigaction(number, &earlier_trap_actions[number == SIGTRAP], NULL);
  if (trap_reporter.report) trap_reporter.report(trap_reporter.context);
  // Only an illegal instruction is sure to raise its signal again by itself.
  if (number == SIGTRAP || info->si_code <= 0) raise(number);
}

static void catch_traps(void) {
  struct sigaction action = {.sa_sigaction = report_trap, .sa_flags = SA_SIGINFO};
  sigaction(SIGILL, &action, &earlier_trap_actions[0]);
  sigaction(SIGTRAP, &action, &earlier_trap_actions[1]);
}

void witan_report_traps(void (*report)(void *), void *context) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  trap_reporter.report = report;
  trap_reporter.context = context;
  pthread_once(&once, catch_traps);
}

void witan_report_crashes_to(int file) {
  int crashes[] = {SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGFPE, SIGABRT};
  for (size_t index = 0; index < sizeof crashes / sizeof *crashes; index++) signal(crashes[index], SIG_DFL);
  setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
  dup2(file, STDERR_FILENO);
}

// MARK: Confinement

void witan_confine(unsigned long address_bytes) {
  struct rlimit none = {0, 0};
  setrlimit(RLIMIT_AS, &(struct rlimit){address_bytes, address_bytes});
  setrlimit(RLIMIT_FSIZE, &none);
  setrlimit(RLIMIT_CORE, &none);
  // Open files stay open.
  setrlimit(RLIMIT_NOFILE, &none);
  witan_filter_calls();
}

// The processor time so far, as the kernel counts it for a limit.
static unsigned long counted_seconds(void) {
#ifdef __linux__
  // Linux counts ticks of its timer. On a busy machine they run ahead of the exact time that getrusage and the named clocks
  // give, so a worker would lose ever more of each limit. This is the kernel's number for the ticks of the own process.
  const clockid_t clock = -8;
#else
  const clockid_t clock = CLOCK_PROCESS_CPUTIME_ID;
#endif
  struct timespec used = {0};
  clock_gettime(clock, &used);
  return used.tv_sec;
}

void witan_limit_processor(unsigned long seconds) {
  struct rlimit limit;
  getrlimit(RLIMIT_CPU, &limit);
  // Rounded up, since the limit counts whole seconds.
  seconds += counted_seconds() + 1;
  limit.rlim_cur = seconds < limit.rlim_max ? seconds : limit.rlim_max;
  setrlimit(RLIMIT_CPU, &limit);
}

void witan_set_processor_timer(unsigned long microseconds) {
  struct itimerval timer = {.it_value = {.tv_sec = microseconds / 1000000, .tv_usec = microseconds % 1000000}};
  setitimer(ITIMER_PROF, &timer, NULL);
}

int witan_take_standard_input(void) {
  int input = witan_dup(STDIN_FILENO), nowhere = open("/dev/null", O_RDWR);
  for (int standard = STDIN_FILENO; standard <= STDERR_FILENO; standard++) dup2(nowhere, standard);
  if (nowhere > STDERR_FILENO) close(nowhere);
  return input;
}

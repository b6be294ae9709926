// All of Witan's system calls, with types that are the same on each platform.
//
// linux.c and posix.c are two forms of the functions that differ; -DWITAN_POSIX selects the second on Linux, too.
// Unless a comment says otherwise, a function behaves like its namesake in POSIX, and fails with a negative number and
// `witan_errno()`. Child processes inherit no descriptor.
#pragma once
#include <stdbool.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

// MARK: Errors

extern const int WITAN_EACCES, WITAN_EAGAIN, WITAN_EBADF, WITAN_EDQUOT, WITAN_EEXIST, WITAN_EFBIG, WITAN_EINTR, WITAN_EIO,
    WITAN_EINVAL, WITAN_EMFILE, WITAN_ENFILE, WITAN_ENOENT, WITAN_ENOSPC;
int witan_errno(void);
const char *witan_strerror(int code);
/// Whether an error comes from a wrong path, and not from the disk.
bool witan_is_path_error(int code);

// MARK: Files

extern const int WITAN_O_RDONLY, WITAN_O_WRONLY, WITAN_O_RDWR, WITAN_O_CREAT, WITAN_O_EXCL, WITAN_O_TRUNC, WITAN_O_NOFOLLOW,
    WITAN_O_NONBLOCK, WITAN_O_DIRECTORY;
#define WITAN_STDOUT 1
#define WITAN_STDERR 2

/// All fields are zero if the file can't be examined.
typedef struct {
  bool exists, isRegular, isFolder, isLink, isOwn;
  uint32_t mode, user, group;
  long size, links;
  uint64_t device, inode;
} witan_status;
witan_status witan_stat(const char *path);
witan_status witan_lstat(const char *path);
witan_status witan_fstat(int file);
bool witan_exists(const char *path);
bool witan_is_writable(const char *path);

/// The bytes of a file system; zero if they are unknown.
typedef struct {
  uint64_t free, total;
} witan_space;
witan_space witan_disk_space(const char *path);

int witan_open(const char *path, int flags, uint32_t mode);
int witan_close(int file);
int witan_dup(int file);
long witan_read(int file, void *_Nullable bytes, long count);
long witan_write(int file, const void *_Nullable bytes, long count);
long witan_pread(int file, void *_Nullable bytes, long count, long offset);
long witan_pwrite(int file, const void *_Nullable bytes, long count, long offset);
/// Also moves the position to the new end.
int witan_truncate(int file, long size);
/// Extends a file with allocated space. Returns an error code.
/// Lets reads bypass the file cache, if the file system can do that. They must then be aligned to 4,096 bytes.
void witan_bypass_cache(int file);
int witan_reserve(int file, long offset, long count);
/// These return when a file, or its contents and size, would survive a power failure.
int witan_fsync(int file);
int witan_fdatasync(int file);
int witan_fchmod(int file, uint32_t mode);
int witan_fchown(int file, uint32_t user, uint32_t group);

/// Locks belong to an open file, and are never waited for. These lock all of it.
bool witan_lock_file(int file, bool is_exclusive);
void witan_unlock_file(int file);
/// Locks or unlocks a byte that SQLite doesn't use. On NFS, a lock of the whole file would collide with SQLite's.
bool witan_lock_first_byte(int file, bool locks);

int witan_unlink(const char *path);
/// Deletes a file or an empty folder.
int witan_remove(const char *path);
int witan_rename(const char *from, const char *to);
int witan_mkdir(const char *path, uint32_t mode);
int witan_mkstemp(char *pattern);
char *_Nullable witan_mkdtemp(char *pattern);
/// The result is for `witan_free`.
char *_Nullable witan_realpath(const char *path);
void *_Nullable witan_opendir(const char *path);
const char *_Nullable witan_readdir(void *folder);
void witan_closedir(void *folder);

bool witan_is_terminal(int file);
/// Zero if it is unknown.
long witan_terminal_width(int file);

// MARK: Sockets

typedef struct {
  uint64_t storage[16];
  uint32_t length;
} witan_address;
/// Successive attempts get one address of the host after the other. Returns the reason for a failure.
const char *_Nullable witan_resolve(const char *host, const char *port, long attempt, witan_address *found);
bool witan_is_numeric_host(const char *host);
/// The bytes of a socket address that identify a machine: an IPv4 address, or the first 64 bits of an IPv6 address, since a
/// single customer has all addresses below them.
uint64_t witan_origin(const void *address);
/// Writes the 16 bytes of a socket address' IP address. An IPv4 address is mapped to IPv6.
void witan_ip_bytes(const void *address, uint8_t *bytes);

/// These return sockets that never block. `port` receives the one that was bound.
int witan_listen(witan_address address, uint16_t *port);
int witan_accept(int listener, witan_address *peer);
/// With a timeout, the socket blocks for up to that time instead.
int witan_connect(witan_address address, int timeout_seconds);
/// Sends without delay, and ends the connection if the peer acknowledges nothing for some time.
void witan_tune(int socket, int silent_seconds);
/// Whether the system has repeated the same bytes at least twice, and still has no acknowledgement.
bool witan_is_stalled(int socket);
/// Never raises SIGPIPE.
long witan_send(int socket, const void *_Nullable bytes, long count);
void witan_shutdown(int socket);
int witan_socketpair(int *ends);
/// Returns 0 after the timeout.
int witan_await_input(int socket, int milliseconds);

/// Waits for many sockets on one thread. Others may change it and wake it meanwhile.
typedef struct witan_poller witan_poller;
#define WITAN_READABLE 1
#define WITAN_WRITABLE 4
/// Further bits of `readiness` are errors.
typedef struct {
  int socket, readiness;
} witan_event;
witan_poller *_Nullable witan_poller_create(void);
void witan_poller_destroy(witan_poller *poller);
void witan_poller_watch(witan_poller *poller, int socket, int interest);
void witan_poller_forget(witan_poller *poller, int socket);
void witan_poller_wake(witan_poller *poller);
/// Returns the number of events. -1 milliseconds are for ever.
long witan_poller_wait(witan_poller *poller, witan_event *events, long capacity, int milliseconds);

// MARK: Time, in nanoseconds

uint64_t witan_uptime(void);
uint64_t witan_time_of_day(void);
uint64_t witan_thread_time(void);
/// Zero if the process has ended.
uint64_t witan_process_time(int process);
void witan_usleep(uint64_t microseconds);

// MARK: Threads

long witan_processors(void);
/// Returns an error code.
int witan_thread_start(uintptr_t *thread, long stack_bytes, void *_Nullable (*_Nonnull body)(void *), void *context);
void witan_thread_name(const char *name);
uintptr_t witan_thread_self(void);
void witan_thread_join(uintptr_t thread);
void witan_thread_detach(uintptr_t thread);

/// A lock with a condition variable.
typedef struct witan_monitor witan_monitor;
witan_monitor *witan_monitor_create(void);
void witan_monitor_destroy(witan_monitor *monitor);
void witan_monitor_enter(witan_monitor *monitor);
/// Also wakes all waiting threads.
void witan_monitor_leave(witan_monitor *monitor);
void witan_monitor_wait(witan_monitor *monitor);
/// Returns false when the uptime has come.
bool witan_monitor_wait_until(witan_monitor *monitor, uint64_t microseconds);

// MARK: Processes

extern const int WITAN_SIGCHLD, WITAN_SIGKILL, WITAN_SIGPROF, WITAN_SIGTERM, WITAN_SIGXCPU;
const char *witan_executable(void);
const char *_Nullable witan_getenv(const char *name);
_Noreturn void witan_exit(int code);
/// From now on, error messages go to `file`, and a crash ends the process without a backtrace or a core dump.
void witan_report_crashes_to(int file);

/// Starts a process in a group of its own, so that Ctrl-C reaches only this one, and with default signal handling. Each word of
/// the lists ends with a zero byte. Without an environment it has this one. It reads from `input` or, for -1, nothing; and
/// appends to `log`, or its standard output to `output`. Returns its ID.
int witan_spawn(const char *executable, const char *arguments, long argument_count, const char *_Nullable environment,
                long variable_count, int input, const char *log, const char *_Nullable output);
void witan_kill(int process, int signal);
/// The exit code, or 128 plus the signal; -1 while the process runs.
int witan_reap(int process, bool waits);
/// Waits for the end without reaping, and returns the signal that caused it, or 0.
int witan_fatal_signal(int process);
/// Makes a process give way to this one's threads.
void witan_lower_priority(int process);
/// Ends this process soon after its parent.
void witan_end_with_parent(void);
/// The number of descriptors that this process may open, after raising it as far as possible.
long witan_raise_file_limit(void);

/// Times are nanoseconds: the processor time, and the time of day at which the program was loaded. Unknown values are zero.
typedef struct {
  uint64_t time, began, residentBytes, virtualBytes, openFiles, fileLimit;
} witan_usage;
witan_usage witan_own_usage(void);

/// Blocks SIGINT, SIGTERM, SIGHUP and SIGCHLD on this thread and later ones, for `witan_next_signal`.
void witan_block_signals(void);
int witan_next_signal(void);
void witan_signal_thread(uintptr_t thread, int signal);
void witan_ignore_broken_pipes(void);
/// Catches SIGINT, unless it is ignored as in a shell's background job.
void witan_catch_interrupt(void (*handler)(int));
void witan_end_by_interrupt(void);
/// Has a trap of this thread call `report` first. The first trap of any thread restores the earlier handling, and gets it.
void witan_report_traps(void (*report)(void *), void *context);

// MARK: Confinement

/// Irrevocably limits memory, and forbids new files, sockets, writes to files and core dumps. If `witan_can_filter_calls`,
/// this thread may then only make the system calls that computing needs.
void witan_confine(unsigned long address_bytes);
bool witan_can_filter_calls(void);
/// The process gets SIGXCPU after this much more processor time.
void witan_limit_processor(unsigned long seconds);
/// The process gets SIGPROF after this much more processor time. Zero cancels that.
void witan_set_processor_timer(unsigned long microseconds);
/// Returns another descriptor for the standard input, and discards all that libraries print.
int witan_take_standard_input(void);

// MARK: Memory

void witan_free(void *_Nullable bytes);
bool witan_is_zero(const void *bytes, long count);
long witan_resident_bytes(int process);
/// The bytes that the kernel has mapped for this process so far.
long witan_faulted_bytes(void);
/// Keeps freed memory until it is trimmed. Further arenas would return each 64 MiB that are free.
void witan_keep_freed_memory(bool uses_one_arena);
void witan_trim_memory(void);

#pragma clang assume_nonnull end

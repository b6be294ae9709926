// The Linux form: epoll, seccomp, and descriptors that are private from the start.
#include "platform.h"
#ifndef WITAN_POSIX

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

int witan_fdatasync(int file) { return fdatasync(file); }
int witan_stream_socket(int family, bool blocks) { return socket(family, SOCK_STREAM | SOCK_CLOEXEC | (blocks ? 0 : SOCK_NONBLOCK), 0); }
int witan_socketpair(int *ends) { return socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends); }

int witan_accept(int listener, witan_address *peer) {
  peer->length = sizeof peer->storage;
  return accept4(listener, (struct sockaddr *)peer->storage, &peer->length, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

_Static_assert(WITAN_READABLE == EPOLLIN && WITAN_WRITABLE == EPOLLOUT, "the bits need no conversion");

struct witan_poller {
  int epoll, bell;
};

witan_poller *witan_poller_create(void) {
  witan_poller *poller = malloc(sizeof *poller);
  if (!poller) return NULL;
  *poller = (witan_poller){epoll_create1(EPOLL_CLOEXEC), eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)};
  if (poller->epoll < 0 || poller->bell < 0) {
    witan_poller_destroy(poller);
    return NULL;
  }
  // Edge-triggered, so that it needn't be read.
  witan_poller_watch(poller, poller->bell, EPOLLIN | EPOLLET);
  return poller;
}

void witan_poller_destroy(witan_poller *poller) {
  if (poller->epoll >= 0) close(poller->epoll);
  if (poller->bell >= 0) close(poller->bell);
  free(poller);
}

void witan_poller_watch(witan_poller *poller, int socket, int interest) {
  struct epoll_event event = {.events = interest, .data.fd = socket};
  if (epoll_ctl(poller->epoll, EPOLL_CTL_MOD, socket, &event)) epoll_ctl(poller->epoll, EPOLL_CTL_ADD, socket, &event);
}

void witan_poller_forget(witan_poller *poller, int socket) { epoll_ctl(poller->epoll, EPOLL_CTL_DEL, socket, NULL); }
void witan_poller_wake(witan_poller *poller) { eventfd_write(poller->bell, 1); }

long witan_poller_wait(witan_poller *poller, witan_event *events, long capacity, int milliseconds) {
  struct epoll_event ready[capacity];
  long count = 0, total = epoll_wait(poller->epoll, ready, capacity, milliseconds);
  for (long index = 0; index < total; index++) {
    if (ready[index].data.fd != poller->bell) events[count++] = (witan_event){ready[index].data.fd, ready[index].events};
  }
  return count;
}

void witan_lower_priority(int process) {
  int niceness = getpriority(PRIO_PROCESS, 0) + 10;
  // Since Linux 6.12, a thread that wakes up preempts one with a longer time slice.
  struct {
    uint32_t size, policy;
    uint64_t flags;
    int32_t niceness;
    uint32_t priority;
    uint64_t slice_nanoseconds, deadline, period;
  } batch = {sizeof batch, SCHED_BATCH, .niceness = niceness, .slice_nanoseconds = 100000000};
  if (syscall(SYS_sched_setattr, process, &batch, 0)) setpriority(PRIO_PROCESS, process, niceness);
}

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "the filter of system calls doesn't know this processor; build with -Xcc -DWITAN_POSIX"
#endif

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define DENY BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EPERM)
#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_##call, 0, 1), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)

void witan_filter_calls(void) {
  struct sock_filter filter[] = {
      LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ, ARCHITECTURE, 1, 0), DENY, LOAD(nr),
      ALLOW(read), ALLOW(write), ALLOW(sendto), ALLOW(recvfrom), ALLOW(close), ALLOW(fstat),
      ALLOW(mmap), ALLOW(mprotect), ALLOW(munmap), ALLOW(brk), ALLOW(mremap), ALLOW(madvise),
      ALLOW(rt_sigaction), ALLOW(rt_sigprocmask), ALLOW(rt_sigreturn), ALLOW(tgkill), ALLOW(exit), ALLOW(exit_group),
      ALLOW(sched_yield), ALLOW(futex), ALLOW(getpid), ALLOW(gettid), ALLOW(getrusage), ALLOW(sysinfo), ALLOW(prlimit64),
      ALLOW(clock_gettime), ALLOW(getrandom), ALLOW(setitimer), DENY};
  // Without the first call, only root may install a filter.
  prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L);
  prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){sizeof filter / sizeof *filter, filter});
}

// A kernel that has filters gets as far as the missing program.
bool witan_can_filter_calls(void) { return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, NULL) < 0 && errno == EFAULT; }

#endif

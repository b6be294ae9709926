#define _GNU_SOURCE
#include "CProofWorker.h"

#include <dlfcn.h>
#include <sched.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

// In ProofWorker.swift.
_Noreturn void witan_serve_claims(void);

// Workers run the node's own executable. They take it over before `main`, so that no program can forget
// to check for that, and start a second node.
__attribute__((constructor)) static void take_over(int count, char **arguments) {
  if (count == 2 && strcmp(arguments[1], WITAN_WORKER_ARGUMENT) == 0) witan_serve_claims();
}

const char *witan_solver_library(void) {
  Dl_info found;
  return dladdr(dlsym(RTLD_NEXT, "Z3_get_version"), &found) ? found.dli_fname : NULL;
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

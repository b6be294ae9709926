// Linked into the tests. It keeps the flags of the mutants, and runs single tests on request, each in a fork of the process.
//
// By hand, WITAN_MUTANTS=3,17 switches mutants on. Under sieve.py, the flags are in a file that is named after the session,
// because a test's child processes need them, too, and some get no environment.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { mutant_limit = 16384 };
static struct Flags { char is_on[mutant_limit], was_reached[mutant_limit], would_change[mutant_limit]; } own, *flags = &own;

// Reading first keeps threads from competing for the cache line.
void witan_record_reached(long number) {
  if (!flags->was_reached[number]) flags->was_reached[number] = 1;
}

bool witan_is_mutated(long number) {
  if (!flags->would_change[number]) flags->would_change[number] = 1;
  return flags->is_on[number];
}

// Swift Testing finds its tests through these records. Bit 0 of the context marks a suite.
struct Record { uint32_t kind, reserved; void *accessor; uintptr_t context, unused; };
extern struct Record __start_swift5_tests[] __attribute__((weak)), __stop_swift5_tests[] __attribute__((weak));

static bool is_test(struct Record *record) { return record->kind == 0x74657374 && !(record->context & 1); }

// Lists the tests, and then reads their numbers. Returns only in a child, from which all tests but one are hidden.
static void serve(void) {
  struct Record *first = __start_swift5_tests, *end = __stop_swift5_tests;
  for (struct Record *record = first; record < end; record++) {
    if (is_test(record)) dprintf(1, "%ld ", record - first);
  }
  dprintf(1, "\n");
  for (char line[64]; read(0, line, sizeof line) > 0;) {
    pid_t child = fork();
    if (child == 0) {
      setpgid(0, 0);
      dprintf(1, "@@process %d\n", getpid());
      dup2(open("/dev/null", O_RDONLY), 0);
      for (struct Record *record = first; record < end; record++) {
        if (is_test(record) && record - first != atol(line)) record->kind = 0;
      }
      return;
    }
    int status;
    struct rusage used;
    wait4(child, &status, 0, &used);
    double seconds = used.ru_utime.tv_sec + used.ru_stime.tv_sec + (used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
    dprintf(1, "\n@@done %d %f\n", status, seconds);
  }
  _exit(0);
}

__attribute__((constructor)) static void start(void) {
  char path[64];
  snprintf(path, sizeof path, "/dev/shm/witan-mutants.%d", getsid(0));
  int file = open(path, O_RDWR);
  if (file >= 0) {
    flags = mmap(0, sizeof own, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
  }
  for (char *list = getenv("WITAN_MUTANTS"); list && *list; list += *list != 0) {
    flags->is_on[strtoul(list, &list, 10) % mutant_limit] = 1;
  }
  if (!getenv("WITAN_SERVES_TESTS")) return;
  unsetenv("WITAN_SERVES_TESTS");
  serve();
}

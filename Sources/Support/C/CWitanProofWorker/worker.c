#define _GNU_SOURCE
#include "CWitanProofWorker.h"

#include <dlfcn.h>
#include <string.h>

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

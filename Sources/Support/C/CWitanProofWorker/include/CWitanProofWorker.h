#pragma once

/// The only argument of a process that is to check claims.
#define WITAN_WORKER_ARGUMENT "solver-worker"

/// The file from which this process has loaded Z3, or NULL.
const char *witan_solver_library(void);

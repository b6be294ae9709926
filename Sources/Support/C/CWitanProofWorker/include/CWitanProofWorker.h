#pragma once

/// The only argument of a process that is to judge claims.
#define WITAN_WORKER_ARGUMENT "judge-worker"

/// The file from which this process has loaded Z3, or NULL.
const char *witan_solver_library(void);

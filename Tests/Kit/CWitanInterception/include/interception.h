#pragma once
#include <stdbool.h>
#include <stdint.h>

// Replaces some functions of the C library in a test executable. They behave as usual until one of
// these functions is called.

/// Stops the calling thread's clocks at a time, except those of processor time. 0 releases them.
void witan_freeze_clocks(int64_t nanoseconds);

/// Calls `observer` with a count of -1 for each fsync and fdatasync. If it returns true, the sync is
/// skipped. Also calls it with the written range after each pwrite to a descriptor with O_DSYNC.
void witan_observe_syncs(bool (*observer)(int descriptor, int64_t offset, int64_t count));

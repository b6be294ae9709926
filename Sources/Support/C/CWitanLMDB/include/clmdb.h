// LMDB for keys of 32 bytes. Each function returns an LMDB or system error code.
//
// LMDB trusts its file, and reads it through a memory map: damage, or an error of the disk, ends the process with a
// signal. These functions catch the signal and return MDB_CORRUPTED. Other signals go to their previous handlers.
// Writes check the pages that they change first: see structure.h.
#pragma once
#if !__has_include(<lmdb.h>)
#error "lmdb.h is missing; on Debian: apt-get install liblmdb-dev"
#endif
#include <lmdb.h>
#include <stdbool.h>

int witan_lmdb_open(const char *path, bool is_read_only, MDB_env **env);

// The number of values, the bytes that are in use, and the bytes of the file. All are zero if they can't be read.
typedef struct {
  unsigned long count, used, file;
} witan_lmdb_usage;
witan_lmdb_usage witan_lmdb_measure(MDB_env *env);

// On success, the value lies in the file's map until the caller aborts the transaction. Read it only with witan_lmdb_copy.
int witan_lmdb_find(MDB_env *env, const void *key, MDB_txn **txn, MDB_val *value);
int witan_lmdb_copy(MDB_val value, void *target);

// Copies up to *count keys after the given one, and sets *count to their number.
int witan_lmdb_keys(MDB_env *env, const void *after, void *keys, size_t *count);

// After MDB_CORRUPTED from one of these three, the environment must not be written or closed.
int witan_lmdb_begin(MDB_env *env, MDB_txn **txn);
// Deletes the key if the value is NULL. An existing value stays unless `replaces` is set.
int witan_lmdb_set(MDB_txn *txn, const void *key, const void *value, size_t size, bool replaces);
int witan_lmdb_commit(MDB_txn *txn);

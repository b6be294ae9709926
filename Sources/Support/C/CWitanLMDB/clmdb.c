#include "clmdb.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "structure.h"

// Set while this thread is inside LMDB.
static _Thread_local sigjmp_buf *volatile escape;
static struct sigaction previous[NSIG];

static void on_signal(int number, siginfo_t *info, void *context) {
  if (escape) {
    // Another handler may have passed the signal on, and never returns to unblock it.
    pthread_sigmask(SIG_SETMASK, &((ucontext_t *)context)->uc_sigmask, NULL);
    siglongjmp(*escape, 1);
  }
  // The previous handler may keep the process alive, so this one must stay installed.
  if ((previous[number].sa_flags & (SA_SIGINFO | SA_RESETHAND)) == SA_SIGINFO && previous[number].sa_sigaction) {
    previous[number].sa_sigaction(number, info, context);
    return;
  }
  sigaction(number, &previous[number], NULL);
  // A fault happens again by itself.
  if (info->si_code <= 0) raise(number);
}

static void on_assertion(MDB_env *env, const char *text) {
  if (escape) siglongjmp(*escape, 1);
}

static void catch_signals(void) {
  struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
  sigaction(SIGSEGV, &action, &previous[SIGSEGV]);
  sigaction(SIGBUS, &action, &previous[SIGBUS]);
  sigaction(SIGFPE, &action, &previous[SIGFPE]);
}

// Evaluates a call, or sets the code to MDB_CORRUPTED if it crashes.
#define GUARD(code, call)              \
  do {                                 \
    sigjmp_buf here;                   \
    if (sigsetjmp(here, 0)) {          \
      code = MDB_CORRUPTED;            \
    } else {                           \
      escape = &here;                  \
      code = (call);                   \
    }                                  \
    escape = NULL;                     \
  } while (0)

static int open_database(MDB_env *env, const char *path, unsigned flags) {
  MDB_txn *txn;
  MDB_dbi database;
  int code = mdb_env_open(env, path, flags, 0600);
  if (code || (code = mdb_txn_begin(env, NULL, MDB_RDONLY, &txn))) return code;
  // Without this, the main database has no function that compares keys.
  code = mdb_dbi_open(txn, NULL, 0, &database);
  if (!code && (mdb_dbi_flags(txn, database, &flags) || flags)) code = MDB_CORRUPTED;
  mdb_txn_abort(txn);
  return code;
}

int witan_lmdb_open(const char *path, bool is_read_only, MDB_env **env) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, catch_signals);
  unsigned flags = MDB_NOSUBDIR | MDB_NOTLS | (is_read_only ? MDB_RDONLY : 0);
  // Reading ahead fills a cold page cache much faster, unless the file doesn't fit.
  struct stat status;
  if (!stat(path, &status) && status.st_size / sysconf(_SC_PAGESIZE) > sysconf(_SC_PHYS_PAGES) / 2) flags |= MDB_NORDAHEAD;
  int code = ENOMEM, file;
  // The map takes only address space, of which there may be less. Valgrind reports that as EINVAL.
  for (size_t size = (size_t)1 << 40; (code == ENOMEM || code == EINVAL) && size >= 1 << 26; size /= 2) {
    if ((code = mdb_env_create(env))) return code;
    mdb_env_set_assert(*env, on_assertion);
    mdb_env_set_mapsize(*env, size);
    GUARD(code, open_database(*env, path, flags));
    if (code) mdb_env_close(*env);
  }
  if (!code && !mdb_env_get_fd(*env, &file)) fcntl(file, F_SETFD, FD_CLOEXEC);
  return code;
}

witan_lmdb_usage witan_lmdb_measure(MDB_env *env) {
  MDB_stat tree;
  MDB_envinfo file;
  int code;
  GUARD(code, mdb_env_stat(env, &tree) || mdb_env_info(env, &file));
  if (code) return (witan_lmdb_usage){0};
  size_t used = tree.ms_branch_pages + tree.ms_leaf_pages + tree.ms_overflow_pages;
  return (witan_lmdb_usage){tree.ms_entries, used * tree.ms_psize, (file.me_last_pgno + 1) * tree.ms_psize};
}

int witan_lmdb_find(MDB_env *env, const void *key, MDB_txn **txn, MDB_val *value) {
  MDB_val name = {key_size, (void *)key};
  int code;
  GUARD(code, mdb_txn_begin(env, NULL, MDB_RDONLY, txn));
  if (code) return code;
  GUARD(code, mdb_get(*txn, main_database, &name, value));
  if (code) mdb_txn_abort(*txn);
  return code;
}

// Called through a pointer, because the compiler could move a plain copy out of its guard.
static void *(*volatile copy_bytes)(void *, const void *, size_t) = memcpy;

int witan_lmdb_copy(MDB_val value, void *target) {
  int code;
  GUARD(code, !copy_bytes(target, value.mv_data, value.mv_size));
  return code;
}

static int copy_keys(MDB_txn *txn, const void *after, char *keys, size_t limit, size_t *count) {
  MDB_cursor *cursor;
  MDB_val key = {key_size, (void *)after};
  int code = mdb_cursor_open(txn, main_database, &cursor);
  if (code) return code;
  for (MDB_cursor_op step = MDB_SET_RANGE; limit > 0; step = MDB_NEXT, limit--) {
    if (mdb_cursor_get(cursor, &key, NULL, step)) break;
    if (key.mv_size == key_size && memcmp(key.mv_data, after, key_size) > 0) {
      memcpy(keys + key_size * (*count)++, key.mv_data, key_size);
    } else if (step == MDB_SET_RANGE) {
      limit++;
    }
  }
  mdb_cursor_close(cursor);
  return 0;
}

int witan_lmdb_keys(MDB_env *env, const void *after, void *keys, size_t *count) {
  MDB_txn *txn;
  size_t limit = *count;
  int code;
  *count = 0;
  GUARD(code, mdb_txn_begin(env, NULL, MDB_RDONLY, &txn));
  if (code) return code;
  GUARD(code, copy_keys(txn, after, keys, limit, count));
  mdb_txn_abort(txn);
  return code;
}

// LMDB doesn't reveal where its map begins, but the page of any key does. The environment's context keeps the address.
static int find_map(MDB_env *env, MDB_txn *txn) {
  MDB_cursor *cursor;
  MDB_val key;
  MDB_stat info;
  int code = mdb_env_stat(env, &info);
  if (code || (code = mdb_cursor_open(txn, main_database, &cursor))) return code;
  code = mdb_cursor_get(cursor, &key, NULL, MDB_FIRST);
  mdb_cursor_close(cursor);
  if (code) return code == MDB_NOTFOUND ? 0 : code;
  const Page *page = (const Page *)((uintptr_t)key.mv_data / info.ms_psize * info.ms_psize);
  const Meta *start = (const Meta *)((uintptr_t)page - page->number * info.ms_psize);
  return start->magic == 0xBEEFC0DE ? mdb_env_set_userctx(env, (void *)start) : MDB_CORRUPTED;
}

static int begin(MDB_env *env, MDB_txn **txn) {
  memset(checked, 0, sizeof checked);
  int code = mdb_txn_begin(env, NULL, 0, txn);
  if (code || MDB_VERSION_MAJOR > 0 || sizeof(size_t) != 8) return code;
  if (!mdb_env_get_userctx(env) && find_map(env, *txn)) return MDB_CORRUPTED;
  if (!mdb_env_get_userctx(env)) return 0;
  Map map = map_at(mdb_env_get_userctx(env));
  return is_free_list_whole(map, map.meta->trees[free_database].root, map.meta->trees[free_database].depth) ? 0 : MDB_CORRUPTED;
}

int witan_lmdb_begin(MDB_env *env, MDB_txn **txn) {
  int code;
  GUARD(code, begin(env, txn));
  return code;
}

static int set(MDB_txn *txn, const void *key, const void *value, size_t size, bool replaces) {
  const void *start = mdb_env_get_userctx(mdb_txn_env(txn));
  if (start && !is_path_whole(map_at(start), key, !value)) return MDB_CORRUPTED;
  MDB_val name = {key_size, (void *)key}, new = {size, (void *)value}, old = new;
  int code = value ? mdb_put(txn, main_database, &name, &old, MDB_NOOVERWRITE) : mdb_del(txn, main_database, &name, NULL);
  if (code == MDB_NOTFOUND && !value) return 0;
  if (code != MDB_KEYEXIST) return code;
  bool stays = !replaces || (old.mv_size == size && !memcmp(old.mv_data, value, size));
  return stays ? 0 : mdb_put(txn, main_database, &name, &new, 0);
}

int witan_lmdb_set(MDB_txn *txn, const void *key, const void *value, size_t size, bool replaces) {
  int code;
  GUARD(code, set(txn, key, value, size, replaces));
  if (code && code != MDB_CORRUPTED) mdb_txn_abort(txn);
  return code;
}

int witan_lmdb_commit(MDB_txn *txn) {
  int code;
#ifdef __APPLE__
  int file = -1;
  mdb_env_get_fd(mdb_txn_env(txn), &file);
#endif
  GUARD(code, mdb_txn_commit(txn));
#ifdef __APPLE__
  // LMDB's own sync may leave the data in the drive's cache.
  if (!code && fcntl(file, F_FULLFSYNC)) code = errno;
#endif
  return code;
}

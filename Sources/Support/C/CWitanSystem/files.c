#include "platform.h"

#include <dirent.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

EXPORT(EACCES) EXPORT(EAGAIN) EXPORT(EBADF) EXPORT(EDQUOT) EXPORT(EEXIST) EXPORT(EFBIG) EXPORT(EINTR) EXPORT(EINVAL) EXPORT(EIO)
EXPORT(EMFILE) EXPORT(ENFILE) EXPORT(ENOENT) EXPORT(ENOSPC)
EXPORT(O_RDONLY) EXPORT(O_WRONLY) EXPORT(O_RDWR) EXPORT(O_CREAT) EXPORT(O_EXCL) EXPORT(O_TRUNC) EXPORT(O_NOFOLLOW)
EXPORT(O_NONBLOCK) EXPORT(O_DIRECTORY)

int witan_errno(void) { return errno; }
const char *witan_strerror(int code) { return strerror(code); }

bool witan_is_path_error(int code) {
  return code == EEXIST || code == ENOENT || code == ENOTDIR || code == EISDIR || code == EACCES || code == EPERM ||
         code == ENAMETOOLONG || code == ELOOP;
}

static witan_status status_of(int failed, const struct stat *file) {
  if (failed) return (witan_status){0};
  return (witan_status){
      .exists = true, .isRegular = S_ISREG(file->st_mode), .isFolder = S_ISDIR(file->st_mode), .isLink = S_ISLNK(file->st_mode),
      .isOwn = file->st_uid == geteuid(), .mode = file->st_mode & 07777, .user = file->st_uid, .group = file->st_gid,
      .size = file->st_size, .links = file->st_nlink, .device = file->st_dev, .inode = file->st_ino};
}

witan_status witan_stat(const char *path) {
  struct stat status;
  return status_of(stat(path, &status), &status);
}

witan_status witan_lstat(const char *path) {
  struct stat status;
  return status_of(lstat(path, &status), &status);
}

witan_status witan_fstat(int file) {
  struct stat status;
  return status_of(fstat(file, &status), &status);
}

bool witan_exists(const char *path) { return access(path, F_OK) == 0; }
bool witan_is_writable(const char *path) { return access(path, W_OK) == 0; }

witan_space witan_disk_space(const char *path) {
  struct statvfs disk;
  if (statvfs(path, &disk)) return (witan_space){0};
  return (witan_space){(uint64_t)disk.f_bavail * disk.f_frsize, (uint64_t)disk.f_blocks * disk.f_frsize};
}

int witan_open(const char *path, int flags, uint32_t mode) { return open(path, flags | O_CLOEXEC | O_NOCTTY, mode); }
int witan_close(int file) { return close(file); }
int witan_dup(int file) { return fcntl(file, F_DUPFD_CLOEXEC, 3); }
long witan_read(int file, void *bytes, long count) { return read(file, bytes, count); }
long witan_write(int file, const void *bytes, long count) { return write(file, bytes, count); }
long witan_pread(int file, void *bytes, long count, long offset) { return pread(file, bytes, count, offset); }
long witan_pwrite(int file, const void *bytes, long count, long offset) { return pwrite(file, bytes, count, offset); }
int witan_truncate(int file, long size) { return ftruncate(file, size) || lseek(file, size, SEEK_SET) != size ? -1 : 0; }
int witan_fchmod(int file, uint32_t mode) { return fchmod(file, mode); }
int witan_fchown(int file, uint32_t user, uint32_t group) { return fchown(file, user, group); }

void witan_bypass_cache(int file) {
#ifdef __APPLE__
  fcntl(file, F_NOCACHE, 1);
#else
  // Some file systems accept the flag, and then refuse each read.
  _Alignas(4096) char block[4096];
  int flags = fcntl(file, F_GETFL);
  if (fcntl(file, F_SETFL, flags | O_DIRECT) == 0 && pread(file, block, sizeof block, 0) < 0 && errno == EINVAL) fcntl(file, F_SETFL, flags);
#endif
}

int witan_reserve(int file, long offset, long count) {
#ifdef __APPLE__
  long missing = offset + count - witan_fstat(file).size;
  fstore_t space = {.fst_flags = F_ALLOCATEALL, .fst_posmode = F_PEOFPOSMODE, .fst_length = missing};
  return missing > 0 && (fcntl(file, F_PREALLOCATE, &space) < 0 || ftruncate(file, offset + count)) ? errno : 0;
#else
  return posix_fallocate(file, offset, count);
#endif
}

int witan_fsync(int file) {
#ifdef __APPLE__
  // There, fsync leaves the data in the drive's cache.
  return fcntl(file, F_FULLFSYNC);
#else
  return fsync(file);
#endif
}

bool witan_lock_file(int file, bool is_exclusive) { return flock(file, (is_exclusive ? LOCK_EX : LOCK_SH) | LOCK_NB) == 0; }
void witan_unlock_file(int file) { flock(file, LOCK_UN); }

bool witan_lock_first_byte(int file, bool locks) {
  return fcntl(file, F_OFD_SETLK, &(struct flock){.l_type = locks ? F_WRLCK : F_UNLCK, .l_len = 1}) == 0;
}

int witan_unlink(const char *path) { return unlink(path); }
int witan_remove(const char *path) { return remove(path); }
int witan_rename(const char *from, const char *to) { return rename(from, to); }
int witan_mkdir(const char *path, uint32_t mode) { return mkdir(path, mode); }
int witan_mkstemp(char *pattern) { return mkostemp(pattern, O_CLOEXEC); }
char *witan_mkdtemp(char *pattern) { return mkdtemp(pattern); }
char *witan_realpath(const char *path) { return realpath(path, NULL); }
void *witan_opendir(const char *path) { return opendir(path); }
void witan_closedir(void *folder) { closedir(folder); }

const char *witan_readdir(void *folder) {
  struct dirent *entry = readdir(folder);
  return entry ? entry->d_name : NULL;
}

bool witan_is_terminal(int file) { return isatty(file) == 1; }

long witan_terminal_width(int file) {
  struct winsize size;
  return ioctl(file, TIOCGWINSZ, &size) ? 0 : size.ws_col;
}

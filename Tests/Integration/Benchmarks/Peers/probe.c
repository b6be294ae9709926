// Preloaded into nodes: counts signatures, syncs and bytes in the file $WITAN_PROBE, and delays syncs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

// In the order of Probe.Counter. Times are in microseconds.
static struct { _Atomic uint64_t delay, slept, syncs, signatures, checks, bytes, received, hashed; } *shared;

__attribute__((constructor)) static void start(void) {
  shared = mmap(0, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("WITAN_PROBE"), O_RDWR), 0);
}

#define REAL(name) ({ static typeof(name) *_Atomic real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

static uint64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

int fdatasync(int file) {
  uint64_t before = now();
  if (shared->delay) usleep(shared->delay);
  shared->slept += now() - before, shared->syncs++;
  return REAL(fdatasync)(file);
}

ssize_t send(int socket, const void *bytes, size_t count, int flags) {
  ssize_t sent = REAL(send)(socket, bytes, count, flags);
  if (sent > 0) shared->bytes += sent;
  return sent;
}

int crypto_sign_detached(void *signature, void *length, void *message, uint64_t count, void *key) {
  shared->signatures++;
  return REAL(crypto_sign_detached)(signature, length, message, count, key);
}

int crypto_sign_verify_detached(void *signature, void *message, uint64_t count, void *key) {
  shared->checks++;
  return REAL(crypto_sign_verify_detached)(signature, message, count, key);
}

ssize_t read(int socket, void *bytes, size_t count) {
  ssize_t received = REAL(read)(socket, bytes, count);
  if (received > 0 && shared) shared->received += received;
  return received;
}

int SHA256_Update(void *context, const void *bytes, size_t count) {
  // Each thread gathers these first. A shared counter for each call would slow the nodes down.
  static __thread __attribute__((tls_model("initial-exec"))) uint64_t hashed;
  if ((hashed += count) >= 8192) shared->hashed += hashed, hashed = 0;
  return REAL(SHA256_Update)(context, bytes, count);
}

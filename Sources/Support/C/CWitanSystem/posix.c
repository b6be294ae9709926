// The POSIX form: poll, and no filter of system calls.
#include "platform.h"
#ifdef WITAN_POSIX

int witan_fdatasync(int file) { return witan_fsync(file); }

// The caller holds the spawn lock.
static int prepare(int socket, bool blocks) {
  if (socket < 0) return -1;
  fcntl(socket, F_SETFD, FD_CLOEXEC);
  fcntl(socket, F_SETFL, blocks ? 0 : O_NONBLOCK);
#ifdef SO_NOSIGPIPE
  setsockopt(socket, SOL_SOCKET, SO_NOSIGPIPE, &(int){1}, sizeof(int));
#endif
  return socket;
}

int witan_stream_socket(int family, bool blocks) {
  pthread_mutex_lock(&witan_spawn_lock);
  int result = prepare(socket(family, SOCK_STREAM, 0), blocks);
  pthread_mutex_unlock(&witan_spawn_lock);
  return result;
}

int witan_socketpair(int *ends) {
  pthread_mutex_lock(&witan_spawn_lock);
  int result = socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  for (int end = 0; end < 2 && result == 0; end++) prepare(ends[end], true);
  pthread_mutex_unlock(&witan_spawn_lock);
  return result;
}

int witan_accept(int listener, witan_address *peer) {
  peer->length = sizeof peer->storage;
  pthread_mutex_lock(&witan_spawn_lock);
  int result = prepare(accept(listener, (struct sockaddr *)peer->storage, &peer->length), false);
  pthread_mutex_unlock(&witan_spawn_lock);
  return result;
}

_Static_assert(WITAN_READABLE == POLLIN && WITAN_WRITABLE == POLLOUT, "the bits need no conversion");

struct witan_poller {
  int bell[2];
  // The place after the last reported socket, so that each is served.
  long next;
  // Protects the fields below.
  pthread_mutex_t lock;
  struct pollfd *watched;
  long count;
  bool is_waiting;
};

witan_poller *witan_poller_create(void) {
  witan_poller *poller = calloc(1, sizeof *poller);
  if (!poller || witan_socketpair(poller->bell)) {
    free(poller);
    return NULL;
  }
  for (int end = 0; end < 2; end++) fcntl(poller->bell[end], F_SETFL, O_NONBLOCK);
  pthread_mutex_init(&poller->lock, NULL);
  witan_poller_watch(poller, poller->bell[0], POLLIN);
  return poller;
}

void witan_poller_destroy(witan_poller *poller) {
  for (int end = 0; end < 2; end++) close(poller->bell[end]);
  pthread_mutex_destroy(&poller->lock);
  free(poller->watched);
  free(poller);
}

void witan_poller_wake(witan_poller *poller) { witan_send(poller->bell[1], "", 1); }

// An interest of -1 removes the socket.
void witan_poller_watch(witan_poller *poller, int socket, int interest) {
  pthread_mutex_lock(&poller->lock);
  long index = 0;
  while (index < poller->count && poller->watched[index].fd != socket) index++;
  if (index == poller->count && !(poller->watched = realloc(poller->watched, ++poller->count * sizeof *poller->watched))) abort();
  poller->watched[index] = (struct pollfd){socket, interest, 0};
  if (interest < 0) poller->watched[index] = poller->watched[--poller->count];
  // The waiting thread has a copy of the list.
  if (poller->is_waiting) witan_poller_wake(poller);
  pthread_mutex_unlock(&poller->lock);
}

void witan_poller_forget(witan_poller *poller, int socket) { witan_poller_watch(poller, socket, -1); }

long witan_poller_wait(witan_poller *poller, witan_event *events, long capacity, int milliseconds) {
  pthread_mutex_lock(&poller->lock);
  long total = poller->count, count = 0;
  struct pollfd copy[total];
  memcpy(copy, poller->watched, sizeof copy);
  poller->is_waiting = true;
  pthread_mutex_unlock(&poller->lock);
  poll(copy, total, milliseconds);
  pthread_mutex_lock(&poller->lock);
  poller->is_waiting = false;
  pthread_mutex_unlock(&poller->lock);
  if (copy[0].revents) witan_read(poller->bell[0], (char[256]){0}, 256);
  for (long step = 0; step < total && count < capacity; step++) {
    struct pollfd entry = copy[poller->next++ % total];
    if (entry.revents && entry.fd != poller->bell[0]) events[count++] = (witan_event){entry.fd, entry.revents};
  }
  return count;
}

void witan_lower_priority(int process) { setpriority(PRIO_PROCESS, process, getpriority(PRIO_PROCESS, 0) + 10); }
void witan_filter_calls(void) {}
bool witan_can_filter_calls(void) { return false; }

#endif

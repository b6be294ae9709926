// The kernel delivers TCP in its own time, but a local socket is readable as soon as `send` returns. So each TCP socket
// is a local one here, whose name is its port. It never blocks in the kernel.
#include "scheduler.h"

#include <netinet/in.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { descriptor_limit = 1 << 16 };

static struct Socket {
  bool is_replaced;
  bool is_blocking;
  uint16_t port;
  uint64_t timeout;
} sockets[descriptor_limit];
static uint16_t last_port = 40000;

static bool is_replaced(int file) { return file >= 0 && file < descriptor_limit && sockets[file].is_replaced; }

static int record(int file, struct Socket socket) {
  if (file >= descriptor_limit) fail("the program has too many open files");
  if (file >= 0) sockets[file] = socket;
  return file;
}

static uint16_t port_of(const struct sockaddr *address) { return ntohs(((const struct sockaddr_in *)address)->sin_port); }

// An abstract name belongs to the network namespace, so each run needs its own.
static struct sockaddr_un local_address(uint16_t port) {
  struct sockaddr_un address = {AF_UNIX};
  sprintf(address.sun_path + 1, "witan-%d", port);
  return address;
}

static void write_address(uint16_t port, struct sockaddr *address, socklen_t *length) {
  if (!address) return;
  *(struct sockaddr_in *)address = (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
  *length = sizeof(struct sockaddr_in);
}

int socket(int family, int type, int protocol) {
  if (family != AF_INET || (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return REAL(socket)(family, type, protocol);
  return record(REAL(socket)(AF_UNIX, type | SOCK_NONBLOCK, 0), (struct Socket){true, .is_blocking = !(type & SOCK_NONBLOCK)});
}

int bind(int file, const struct sockaddr *address, socklen_t length) {
  if (!is_replaced(file)) return REAL(bind)(file, address, length);
  sockets[file].port = port_of(address) ?: ++last_port;
  struct sockaddr_un local = local_address(sockets[file].port);
  return REAL(bind)(file, (struct sockaddr *)&local, sizeof local);
}

int connect(int file, const struct sockaddr *address, socklen_t length) {
  if (!is_replaced(file)) return REAL(connect)(file, address, length);
  struct sockaddr_un local = local_address(port_of(address));
  offer_turn();
  for (;;) {
    int result = REAL(connect)(file, (struct sockaddr *)&local, sizeof local);
    if (result == 0 || errno != EAGAIN || !sockets[file].is_blocking) return result;
    // The listener's backlog is full.
    sleep_for(MILLISECOND);
  }
}

int accept4(int listener, struct sockaddr *address, socklen_t *length, int flags) {
  if (!is_replaced(listener)) return REAL(accept4)(listener, address, length, flags);
  int file = record(REAL(accept4)(listener, 0, 0, flags), (struct Socket){true});
  if (file >= 0) write_address(++last_port, address, length);
  return file;
}

int getsockname(int file, struct sockaddr *address, socklen_t *length) {
  if (!is_replaced(file)) return REAL(getsockname)(file, address, length);
  write_address(sockets[file].port, address, length);
  return 0;
}

int setsockopt(int file, int level, int name, const void *value, socklen_t length) {
  if (!is_replaced(file)) return REAL(setsockopt)(file, level, name, value, length);
  if (level == SOL_SOCKET && name == SO_RCVTIMEO) sockets[file].timeout = ((const struct timeval *)value)->tv_sec * SECOND;
  return 0;
}

int close(int file) {
  if (is_replaced(file)) sockets[file].is_replaced = false;
  return REAL(close)(file);
}

// Call this after a failed call. Returns whether a blocking socket would have waited, and is now ready.
static bool has_become_ready(int file, short events) {
  if (errno != EAGAIN || !sockets[file].is_blocking) return false;
  uint64_t timeout = sockets[file].timeout;
  return suspend((Wait){.descriptor = {file, events}, .deadline = timeout ? now + timeout : NEVER});
}

ssize_t send(int file, const void *bytes, size_t size, int flags) {
  if (!is_replaced(file)) return REAL(send)(file, bytes, size, flags);
  offer_turn();
  if (strikes(broken_connections)) {
    // It may break in the middle of a message.
    REAL(send)(file, bytes, draw(size + 1), flags);
    shutdown(file, SHUT_RDWR);
  }
  size_t total = 0;
  for (;;) {
    ssize_t sent = REAL(send)(file, (const char *)bytes + total, size - total, flags);
    if (sent < 0 && has_become_ready(file, POLLOUT)) continue;
    if (sent < 0) return total ? (ssize_t)total : sent;
    total += sent;
    if (total == size || !sockets[file].is_blocking) return total;
  }
}

ssize_t read(int file, void *bytes, size_t size) {
  for (;;) {
    ssize_t result = REAL(read)(file, bytes, size);
    if (result >= 0 || !is_replaced(file) || !has_become_ready(file, POLLIN)) return result;
  }
}

static uint64_t deadline_in(int milliseconds) { return milliseconds < 0 ? NEVER : now + milliseconds * MILLISECOND; }

int poll(struct pollfd *files, nfds_t count, int milliseconds) {
  if (milliseconds != 0 && count != 1) fail("poll can wait for only one descriptor here");
  if (milliseconds != 0) suspend((Wait){.descriptor = *files, .deadline = deadline_in(milliseconds)});
  return REAL(poll)(files, count, 0);
}

int epoll_wait(int file, struct epoll_event *events, int count, int milliseconds) {
  suspend((Wait){.descriptor = {file, POLLIN}, .deadline = deadline_in(milliseconds)});
  offer_turn();
  int ready = REAL(epoll_wait)(file, events, count, 0);
  // A local socket hangs up as soon as its peer closes it. TCP doesn't, so a server still reads the peer's last request.
  for (int index = 0; index < ready; index++) {
    if (events[index].events & EPOLLIN) events[index].events &= ~EPOLLHUP;
  }
  return ready;
}

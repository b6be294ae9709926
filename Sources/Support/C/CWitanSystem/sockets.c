#include "platform.h"

#include <netdb.h>

_Static_assert(sizeof(witan_address){0}.storage >= sizeof(struct sockaddr_storage), "each address fits");

const char *witan_resolve(const char *host, const char *port, long attempt, witan_address *found) {
  struct addrinfo *list, *entry;
  int code = getaddrinfo(host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | AI_PASSIVE}, &list);
  if (code) return gai_strerror(code);
  long count = 0;
  for (entry = list; entry; entry = entry->ai_next) count++;
  for (entry = list, attempt %= count; attempt > 0; attempt--) entry = entry->ai_next;
  memcpy(found->storage, entry->ai_addr, found->length = entry->ai_addrlen);
  freeaddrinfo(list);
  return NULL;
}

bool witan_is_numeric_host(const char *host) {
  struct in6_addr bytes;
  return inet_pton(AF_INET, host, &bytes) == 1 || inet_pton(AF_INET6, host, &bytes) == 1;
}

// The family and the port are at the same places in all IP addresses.
static struct sockaddr_in head_of(const void *address) {
  struct sockaddr_in head;
  memcpy(&head, address, sizeof head);
  return head;
}

uint64_t witan_origin(const void *address) {
  if (head_of(address).sin_family == AF_INET) return head_of(address).sin_addr.s_addr;
  uint64_t halves[2];
  memcpy(halves, &((const struct sockaddr_in6 *)address)->sin6_addr, sizeof halves);
  // An IPv4 address within an IPv6 address begins with zeros.
  return halves[0] ? halves[0] : halves[1];
}

void witan_ip_bytes(const void *address, uint8_t *bytes) {
  struct sockaddr_in head = head_of(address);
  if (head.sin_family != AF_INET) {
    memcpy(bytes, &((const struct sockaddr_in6 *)address)->sin6_addr, 16);
    return;
  }
  memset(bytes, 0, 10);
  memset(bytes + 10, 0xFF, 2);
  memcpy(bytes + 12, &head.sin_addr, 4);
}

static void set_option(int socket, int level, int name, int value) { setsockopt(socket, level, name, &value, sizeof value); }

static int abandon(int socket) {
  int code = errno;
  close(socket);
  errno = code;
  return -1;
}

int witan_listen(witan_address address, uint16_t *port) {
  struct sockaddr *name = (struct sockaddr *)address.storage;
  int socket = witan_stream_socket(head_of(name).sin_family, false);
  if (socket < 0) return -1;
  set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
  if (bind(socket, name, address.length) || listen(socket, 1024) || getsockname(socket, name, &address.length)) return abandon(socket);
  *port = ntohs(head_of(name).sin_port);
  return socket;
}

int witan_connect(witan_address address, int timeout_seconds) {
  int socket = witan_stream_socket(head_of(address.storage).sin_family, timeout_seconds > 0);
  if (socket < 0) return -1;
  struct timeval limit = {.tv_sec = timeout_seconds};
  setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  bool is_begun = !connect(socket, (struct sockaddr *)address.storage, address.length) || (!timeout_seconds && errno == EINPROGRESS);
  return is_begun ? socket : abandon(socket);
}

void witan_tune(int socket, int silent_seconds) {
  set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, silent_seconds / 3);
#ifdef __APPLE__
  set_option(socket, IPPROTO_TCP, TCP_KEEPALIVE, silent_seconds / 3);
  set_option(socket, IPPROTO_TCP, TCP_KEEPCNT, 2);
  set_option(socket, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, silent_seconds);
#else
  set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, silent_seconds / 3);
  set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, silent_seconds * 1000);
#endif
}

bool witan_is_stalled(int socket) {
#ifdef __APPLE__
  // This system doesn't count the repetitions, but each one doubles the timeout.
  struct tcp_connection_info info = {0};
  getsockopt(socket, IPPROTO_TCP, TCP_CONNECTION_INFO, &info, &(socklen_t){sizeof info});
  return info.tcpi_snd_sbbytes > 0 && info.tcpi_rto >= 4 * (info.tcpi_srtt + 200);
#else
  struct tcp_info info = {0};
  getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
  return info.tcpi_retransmits >= 2;
#endif
}

long witan_send(int socket, const void *bytes, long count) { return send(socket, bytes, count, MSG_NOSIGNAL); }
void witan_shutdown(int socket) { shutdown(socket, SHUT_RDWR); }
int witan_await_input(int socket, int milliseconds) { return poll(&(struct pollfd){socket, POLLIN, 0}, 1, milliseconds); }

#pragma once
#if !__has_include(<microhttpd.h>)
#error "microhttpd.h is missing; on Debian: apt-get install libmicrohttpd-dev"
#endif
#include <microhttpd.h>

// Swift can't call variadic functions.
static inline const void *witan_client_address(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
  return info ? info->client_addr : NULL;
}

static inline int witan_socket(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
  return info ? info->connect_fd : -1;
}

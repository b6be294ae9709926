// The system's headers, and the functions that linux.c or posix.c provides for the other files.
#pragma once
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "csystem.h"

#if !defined(__linux__) && !defined(WITAN_POSIX)
#define WITAN_POSIX
#endif

#define EXPORT(name) const int WITAN_##name = name;

/// Held while a process is started, and while a new descriptor could still be inherited.
extern pthread_mutex_t witan_spawn_lock;
int witan_stream_socket(int family, bool blocks);
void witan_filter_calls(void);

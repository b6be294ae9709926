#pragma once
#if !__has_include(<openssl/sha.h>)
#error "openssl/sha.h is missing; on Debian: apt-get install libssl-dev"
#endif
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/aes.h>
#include <openssl/modes.h>
#include <openssl/sha.h>
#include <string.h>

#pragma once
#if !__has_include(<openssl/ssl.h>)
#error "openssl/ssl.h is missing; on Debian: apt-get install libssl-dev"
#endif
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

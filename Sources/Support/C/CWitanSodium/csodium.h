#pragma once
#if !__has_include(<sodium.h>)
#error "sodium.h is missing; on Debian: apt-get install libsodium-dev"
#endif
#include <sodium.h>

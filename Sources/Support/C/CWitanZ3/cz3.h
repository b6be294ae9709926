#pragma once
#if !__has_include(<z3.h>)
#error "z3.h is missing; on Debian: apt-get install libz3-dev"
#endif
#include <z3.h>

// The slow paths of Swift's Mutex, in a form that ThreadSanitizer can see. Those of the standard library hand the lock
// over inside the kernel, which causes false reports. `.ci/checks/threads` links these instead.
#include <stdatomic.h>
#include <stdbool.h>
#include <unistd.h>

#define SWIFT_METHOD __attribute__((swiftcall))
#define SWIFT_SELF __attribute__((swift_context))

SWIFT_METHOD void lock_slowly(unsigned thread, SWIFT_SELF _Atomic unsigned *word)
    __asm__("$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF");
SWIFT_METHOD bool try_lock_slowly(SWIFT_SELF _Atomic unsigned *word) __asm__("$s15Synchronization12_MutexHandleV12_tryLockSlowSbyF");

SWIFT_METHOD void lock_slowly(unsigned thread, SWIFT_SELF _Atomic unsigned *word) {
  for (unsigned unlocked = 0; !atomic_compare_exchange_strong(word, &unlocked, thread); unlocked = 0) usleep(50);
}

SWIFT_METHOD bool try_lock_slowly(SWIFT_SELF _Atomic unsigned *word) { return false; }

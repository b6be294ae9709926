import Foundation

/// Keeps the process alive when a thread that runs cases traps.
///
/// The thread is suspended forever and its owner is notified. Its locks stay locked, so the process
/// shouldn't run further cases. Traps in other threads end the process as usual.
enum TrapGuard {
  /// The state of a thread, shared with the signal handler.
  struct Mark {
    /// The signal that stopped the thread, or 0.
    var signal: Int32 = 0
    /// The file descriptor to notify.
    var wake: Int32
    /// The call stack of the trap.
    let frames = UnsafeMutablePointer<UInt>.allocate(capacity: CallStack.limit)
    var frameCount: Int32 = 0
  }

  private static let signals = [SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGFPE, SIGABRT]
  private nonisolated(unsafe) static let previous = UnsafeMutablePointer<sigaction>.allocate(
    capacity: 65)
  private static let key: pthread_key_t = {
    var key = pthread_key_t()
    pthread_key_create(&key, nil)
    return key
  }()
  /// Installs the signal handlers when it is first read.
  private static let isInstalled: Bool = {
    _ = (key, CallStack.capture, CallStack.limit)
    for signal in signals {
      var action = sigaction()
      action.sa_flags = SA_SIGINFO | Int32(bitPattern: UInt32(SA_ONSTACK))
      #if canImport(Darwin)
        action.__sigaction_u.__sa_sigaction = { signal, _, _ in TrapGuard.caught(signal) }
      #else
        action.__sigaction_handler.sa_sigaction = { signal, _, _ in TrapGuard.caught(signal) }
      #endif
      sigaction(signal, &action, previous + Int(signal))
    }
    return true
  }()

  /// Protects the calling thread. It gets a separate signal stack, since a trap may be a stack
  /// overflow.
  static func protectThread(_ mark: UnsafeMutablePointer<Mark>) {
    _ = isInstalled
    let size = 64 << 10
    var stack = stack_t()
    stack.ss_sp = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 16)
    stack.ss_size = numericCast(size)
    sigaltstack(&stack, nil)
    pthread_setspecific(key, mark)
  }

  /// The signal handler. It must not take locks or allocate memory.
  private static func caught(_ signal: Int32) {
    guard let mark = pthread_getspecific(key)?.assumingMemoryBound(to: Mark.self) else {
      // Not a protected thread: restore the previous handler, and trap again on return.
      sigaction(signal, previous + Int(signal), nil)
      return
    }
    mark.pointee.frameCount = CallStack.capture?(mark.pointee.frames, Int32(CallStack.limit)) ?? 0
    mark.pointee.signal = signal
    var byte: UInt8 = 1
    _ = write(mark.pointee.wake, &byte, 1)
    while true { pause() }
  }
}

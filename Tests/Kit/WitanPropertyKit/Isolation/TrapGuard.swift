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
      action.handler = { TrapGuard.caught($0, $1, $2) }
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
  private static func caught(
    _ signal: Int32, _ info: UnsafeMutablePointer<siginfo_t>?, _ context: UnsafeMutableRawPointer?
  ) {
    guard let mark = pthread_getspecific(key)?.assumingMemoryBound(to: Mark.self) else {
      // Not a protected thread. The previous handler may recover, so this one stays installed.
      if previous[Int(signal)].sa_flags & SA_SIGINFO != 0, let other = previous[Int(signal)].handler
      {
        return other(signal, info, context)
      }
      // The thread traps again on return.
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

extension sigaction {
  fileprivate typealias Handler =
    @convention(c) (
      Int32, UnsafeMutablePointer<siginfo_t>?, UnsafeMutableRawPointer?
    ) -> Void

  #if canImport(Darwin)
    fileprivate var handler: Handler? {
      get { __sigaction_u.__sa_sigaction }
      set { __sigaction_u.__sa_sigaction = newValue }
    }
  #else
    fileprivate var handler: Handler? {
      get { __sigaction_handler.sa_sigaction }
      set { __sigaction_handler.sa_sigaction = newValue }
    }
  #endif
}

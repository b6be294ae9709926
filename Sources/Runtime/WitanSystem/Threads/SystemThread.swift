import CWitanSystem
import Witan
import WitanText

/// A thread of the operating system.
package struct SystemThread: Sendable {
  private final class Body: Sendable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
  }

  private let id: UInt

  /// The number of threads that can run at the same time.
  package static var processors: Int { max(1, witan_processors()) }

  /// Untouched pages of the stack cost nothing. Tools such as `top` show the name, which may have
  /// 15 bytes.
  package init(
    named name: String? = nil, stackBytes: Int = 16 << 20, _ body: @escaping @Sendable () -> Void
  ) throws(WitanError) {
    var thread: UInt = 0
    let context = Unmanaged.passRetained(
      Body {
        if let name { witan_thread_name(name) }
        body()
      })
    let code = witan_thread_start(
      &thread, stackBytes,
      { context in
        Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run()
        return nil
      }, context.toOpaque())
    guard code == 0 else {
      context.release()
      throw WitanError.environment(
        "can't start a thread: \(String(cString: witan_strerror(code)))",
        remedy: "end other programs, or raise the limit with ulimit -u")
    }
    id = thread
  }

  /// Waits until the thread ends. On the thread itself, returns at once.
  package func join() { id == witan_thread_self() ? detach() : witan_thread_join(id) }

  /// Lets the thread end by itself.
  package func detach() { witan_thread_detach(id) }
}

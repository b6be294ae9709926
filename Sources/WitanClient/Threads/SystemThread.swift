import Glibc
import Witan
import WitanText

/// A thread of the operating system.
package struct SystemThread: Sendable {
  private final class Body: Sendable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
  }

  private let id: pthread_t

  /// The number of threads that can run at the same time.
  package static var processors: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

  /// Untouched pages of the stack cost nothing.
  package init(
    stackBytes: Int = 16 << 20, _ body: @escaping @Sendable () -> Void
  ) throws(Diagnostic) {
    var attributes = pthread_attr_t()
    pthread_attr_init(&attributes)
    defer { pthread_attr_destroy(&attributes) }
    pthread_attr_setstacksize(&attributes, stackBytes)
    var thread = pthread_t()
    let context = Unmanaged.passRetained(Body(body))
    let code = pthread_create(
      &thread, &attributes,
      { context in
        if let context { Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run() }
        return nil
      }, context.toOpaque())
    guard code == 0 else {
      context.release()
      throw Diagnostic.environment(
        "can't start a thread: \(String(cString: strerror(code)))",
        remedy: "end other programs, or raise the limit with ulimit -u")
    }
    id = thread
  }

  /// Waits until the thread ends. On the thread itself, returns at once.
  package func join() {
    if pthread_equal(id, pthread_self()) != 0 {
      pthread_detach(id)
    } else {
      pthread_join(id, nil)
    }
  }

  /// Lets the thread end by itself.
  package func detach() { pthread_detach(id) }
}

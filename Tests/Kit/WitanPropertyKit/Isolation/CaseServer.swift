import Foundation

/// The other side of a ``CaseProcess``: runs cases until its input is closed.
enum CaseServer {
  /// The property to run; nil in an ordinary process.
  static let wanted = ProcessInfo.processInfo.environment[CaseProcess.variable]
  /// The first line of output.
  static let greeting = "witan-property-server"
  /// The number of traps after which the process is replaced.
  static let threads = 32

  /// Runs the cases from standard input, and replaces the pool after each trap. Ends the process.
  static func serve(_ pools: [CaseThreadPool]) -> Never {
    let responses = Descriptor(number: dup(1))
    let printed = Printed()
    // Everything that is printed from now on is ignored.
    dup2(open("/dev/null", O_WRONLY), 1)
    responses.send(Array("\n\(greeting)\n".utf8))
    var pools = pools[...]
    var buffer: [UInt8] = []
    while let line = Descriptor(number: 0).line(from: &buffer) {
      guard let pool = pools.first,
        let request = try? JSONDecoder().decode(CaseProcess.Request.self, from: Data(line))
      else { break }
      let attempt = Attempt(
        request.source, isExplaining: request.isExplaining, limit: request.limit)
      printed.reset()
      let hangs = pool.run([attempt], watchdog: Watchdog(limit: request.timeLimit)) != nil
      if hangs { attempt.end(.failed(PropertyError(hangingFor: request.timeLimit))) }
      guard var result = attempt.result else { break }
      if pool.threadsLeft == 0 {
        pools.removeFirst()
        if let signal = pool.signal {
          result.ending = .failed(PropertyError(signal: signal, printed: printed.text))
        }
      }
      guard let response = try? JSONEncoder().encode(result),
        responses.send(response + [UInt8(ascii: "\n")]), !pools.isEmpty, !hangs
      else { break }
    }
    _exit(0)
  }

  /// Captures standard error, where a trap prints its message.
  private struct Printed {
    private let file: Int32

    init() {
      let path = NSTemporaryDirectory() + "witan-property-\(getpid())"
      file = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND, 0o600)
      unlink(path)
      dup2(file, 2)
    }

    func reset() { ftruncate(file, 0) }

    var text: String {
      var bytes = [UInt8](repeating: 0, count: 1 << 16)
      let count = pread(file, &bytes, bytes.count, 0)
      return String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
    }
  }
}

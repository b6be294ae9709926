import CWitanSystem
import Witan
import WitanNode
import WitanProofs

/// A claim for a worker.
struct WorkerQuestion: Canonical, Sendable {
  let claim: Claim
  /// Whether the claim gets only `SolverJob.shortTime`, instead of its own time limit.
  let isShort: Bool

  init(claim: Claim, isShort: Bool = false) {
    self.claim = claim
    self.isShort = isShort
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(isShort)
    writer.write(claim)
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    isShort = try reader.readFlag("flag of a short attempt")
    claim = try Claim(from: &reader)
  }

  func answer(by solver: inout PreparedSolver) -> MeasuredRuling {
    let start = SystemClock.uptime
    return MeasuredRuling(solver.ruling(on: claim), wallTime: Duration(SystemClock.uptime - start))
  }
}

enum WorkerCommand: Canonical, Sendable {
  /// Checks a claim and responds.
  case answer(WorkerQuestion)
  /// Prepares a solver context for the next claim.
  case prepare
  /// Releases memory after a long idle time.
  case rest

  func encode(to writer: inout ByteWriter) {
    switch self {
    case .answer(let question):
      writer.write(UInt8(0))
      writer.write(question)
    case .prepare: writer.write(UInt8(1))
    case .rest: writer.write(UInt8(2))
    }
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    switch try reader.readUInt8() {
    case 0: self = .answer(try WorkerQuestion(from: &reader))
    case 1: self = .prepare
    case 2: self = .rest
    case let tag: throw .unknownTag(tag, of: "worker command")
    }
  }
}

/// The framing between a pool and its workers: a length of four bytes, then an encoded value.
enum WorkerFrame {
  /// More than any claim or ruling needs.
  static let limit = 1 << 20

  enum WorkerError: Error {
    case closed
    case timedOut
  }

  static func send(_ value: some Canonical, to socket: Int32) throws(WorkerError) {
    var writer = ByteWriter()
    writer.write(bytes: value.encoded)
    let bytes = writer.bytes
    let sent = transfer(bytes.count) { offset in
      bytes[offset...].withUnsafeBytes {
        witan_send(socket, $0.baseAddress, $0.count)
      }
    }
    guard sent == bytes.count else { throw .closed }
  }

  /// Receives a value's bytes. Calls `isWorthWaiting` after each ten seconds of silence.
  static func receive(
    from socket: Int32, while isWorthWaiting: (() -> Bool)? = nil
  ) throws(WorkerError) -> [UInt8] {
    let head = try read(4, from: socket, while: isWorthWaiting)
    let count = head.enumerated().reduce(0) { $0 | Int($1.element) << (8 * $1.offset) }
    guard count <= limit else { throw .closed }
    return try read(count, from: socket, while: isWorthWaiting)
  }

  private static func read(
    _ count: Int, from socket: Int32, while isWorthWaiting: (() -> Bool)?
  ) throws(WorkerError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    let received = try transfer(count) { (offset) throws(WorkerError) in
      while let isWorthWaiting, case let ready = witan_await_input(socket, 10_000), ready <= 0 {
        guard ready < 0 || isWorthWaiting() else { throw .timedOut }
      }
      return bytes[offset...].withUnsafeMutableBytes {
        witan_read(socket, $0.baseAddress, $0.count)
      }
    }
    guard received == count else { throw .closed }
    return bytes
  }
}

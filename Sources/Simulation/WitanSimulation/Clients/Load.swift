import Witan
import WitanDraw

/// The load that a correct client generates. The shipped client sends and repeats the requests,
/// and checks every reply.
package struct Load: Hashable, Sendable {
  /// When the next request follows.
  package enum Shape: Hashable, Sendable {
    /// A pause after each answer.
    case closedLoop(pause: Distribution)
    /// A gap after each request, answered or not.
    case openLoop(gap: Distribution)
    /// Several requests at once, with a gap after each burst.
    case bursts(size: Distribution, gap: Distribution)
  }

  /// The time of the next request.
  package var shape: Shape
  /// The number of operations in a request.
  package var operations: Int
  /// The number of bytes in a value.
  package var valueSize: Int
  /// The number of keys.
  package var keys: UInt64
  /// The number of requests; nil is unlimited.
  package var limit: UInt64?

  package init(
    _ shape: Shape, operations: Int = 1, valueSize: Int = 32, keys: UInt64 = 64,
    limit: UInt64? = nil
  ) {
    self.shape = shape
    self.operations = operations
    self.valueSize = valueSize
    self.keys = keys
    self.limit = limit
  }
}

/// The state of a client under load.
struct LoadedClient: Sendable {
  /// Beyond the tags of a run's own calls.
  static let firstTag: UInt64 = 1 << 32

  let load: Load
  /// The number of requests so far.
  var asked: UInt64 = 0
  var draw: Draw

  /// The number of requests to send in this tick.
  mutating func due() -> UInt64 {
    let wanted: UInt64 =
      switch load.shape {
      case .closedLoop, .openLoop: 1
      case .bursts(let size, _): draw.sample(size)
      }
    return load.limit.map { min(wanted, $0 - min($0, asked)) } ?? wanted
  }

  /// The time until the next tick; nil if an answer must come first, or the load is finished.
  mutating func nextAfterAsking() -> Micros? {
    guard !isDone else { return nil }
    return switch load.shape {
    case .closedLoop: nil
    case .openLoop(let gap), .bursts(_, let gap): Micros(draw.sample(gap))
    }
  }

  /// The time until the next tick after an answer.
  mutating func nextAfterAnswer() -> Micros? {
    guard !isDone, case .closedLoop(let pause) = load.shape else { return nil }
    return Micros(draw.sample(pause))
  }

  mutating func operations() -> [[UInt8]] {
    asked += 1
    return (0..<max(1, load.operations)).map { _ in
      var key = ByteWriter()
      key.write(draw.choice(upTo: max(1, load.keys) - 1))
      let value = [UInt8](repeating: UInt8(truncatingIfNeeded: asked), count: load.valueSize)
      return KeyValueStore.Command.put(key: key.bytes, value: value).bytes
    }
  }

  private var isDone: Bool { load.limit.map { asked >= $0 } ?? false }
}

import Witan
import WitanDraw

/// An endless sequence of the times at which a node goes offline and comes back.
///
/// ```swift
/// let churn = Churn(node: 3, stay: .exponential(mean: 600_000_000), absence: .fixed(60_000_000),
/// draw: draw)
/// for change in churn.prefix(while: { $0.time < .seconds(3_600) }) { … }
/// ```
public struct Churn: Sequence, IteratorProtocol, Sendable {
  public struct Change: Hashable, Sendable {
    public let time: Micros
    public let isUp: Bool
  }

  private let stay: Distribution
  private let absence: Distribution
  private var draw: Draw
  private var time: Micros = 0
  private var isUp: Bool

  public let startsUp: Bool

  /// - Parameters:
  ///   - stay: Time online, in microseconds.
  ///   - absence: Time offline, in microseconds.
  ///   - probability: Probability that the node is online at time 0.
  public init(
    node: NodeIndex, stay: Distribution, absence: Distribution, startsUp probability: Double = 1,
    draw: Draw
  ) {
    self.stay = stay
    self.absence = absence
    self.draw = draw.split("churn", UInt64(UInt32(bitPattern: node.rawValue)))
    startsUp = self.draw.chance(probability)
    isUp = startsUp
  }

  /// The next change; nil at the end of time.
  public mutating func next() -> Change? {
    guard time < Micros(.max) else { return nil }
    // An interval of zero would never let the sequence advance.
    time = time + Micros(Swift.max(1, draw.sample(isUp ? stay : absence)))
    isUp.toggle()
    return Change(time: time, isUp: isUp)
  }
}

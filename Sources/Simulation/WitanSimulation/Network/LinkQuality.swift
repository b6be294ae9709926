import Witan
import WitanDraw

/// Link conditions: latency, loss and bandwidth.
public struct LinkQuality: Hashable, Sendable {
  /// The latency of a message, in microseconds.
  public var latency: Distribution
  /// The probability that a message is lost.
  public var loss: Double
  /// The probability that a message arrives twice.
  public var duplicate: Double
  /// The probability that later messages overtake a message.
  public var reorder: Double
  /// The probability that a bit of a message flips.
  public var corrupt: Double
  /// The bytes per second; nil is unlimited.
  public var bandwidth: UInt64?

  public init(
    latency: Distribution = .fixed(10_000), loss: Double = 0, duplicate: Double = 0,
    reorder: Double = 0, corrupt: Double = 0, bandwidth: UInt64? = nil
  ) {
    self.latency = latency
    self.loss = loss
    self.duplicate = duplicate
    self.reorder = reorder
    self.corrupt = corrupt
    self.bandwidth = bandwidth
  }

  /// Whether the link only delays messages: it has no faults and no limit on its bandwidth.
  var isPlain: Bool {
    loss <= 0 && duplicate <= 0 && reorder <= 0 && corrupt <= 0 && bandwidth == nil
  }
}

/// The conditions of the whole network.
package struct Conditions: Hashable, Sendable {
  /// The quality of every link that no fault has changed.
  package var quality = LinkQuality()
  package var links = Scenario.Links.messages
  /// The bytes per second that each node can send, and receive; nil is unlimited.
  package var nodeBandwidth: UInt64?
  /// The bytes that may wait for a link or node; further messages are lost.
  package var queueLimit: UInt64 = 64 << 20
  /// The maximum additional delay of an overtaken message.
  package var reorderSpan: Micros = .milliseconds(100)
  /// The global stabilisation time (Dwork, Lynch & Stockmeyer). Before it, messages may be delayed
  /// by up to `wildness` in addition to their latency. After it, links don't lose, repeat or change
  /// messages at random, and no latency exceeds `bound`. If nil, there is no additional delay, and
  /// the links' quality applies throughout.
  package var stabilisation: Micros?
  /// The maximum additional delay before the global stabilisation time.
  package var wildness: Micros = .seconds(2)
  /// The maximum latency after the global stabilisation time.
  package var bound: Micros = .seconds(1)

  /// A latency of ten milliseconds, and no faults.
  package init() {}
}

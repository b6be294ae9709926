import Witan
import WitanDraw

/// Follows the protocol as a replica, and misbehaves as a gossip neighbour.
struct FalseNeighbour: Adversary {
  static let name = "false-neighbour"

  var gossipTrigger: Trigger? { .always }
}

/// Decides when a node misbehaves as a gossip neighbour.
struct GossipMisbehaviour: Sendable {
  private let trigger: Trigger
  private var draw: Draw
  private(set) var count: UInt64 = 0

  init(_ trigger: Trigger, draw: Draw) {
    self.trigger = trigger
    self.draw = draw.split("misbehaviour")
  }

  /// Random bits that determine the misbehaviour, or nil to behave correctly.
  mutating func strike(at now: Micros) -> UInt64? {
    guard trigger.includes(now), draw.chance(trigger.chance) else { return nil }
    count += 1
    return draw.next()
  }
}

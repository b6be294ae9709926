import Witan

/// An event of a simulation or a node, in 32 bytes without references: copying one is cheap, and a
/// million take 32 MB.
///
/// The meaning of `value`, `detail` and `hops` depends on the kind: see ``EventKind/layout``.
/// Longer data, such as the members of a committee, is split over several events.
@frozen
public struct Event: Hashable, Sendable {
  /// The time since the start.
  public var time: Micros
  public var value: UInt64
  /// The slot, or ``noSlot``.
  public var slot: UInt32
  /// The node that acted.
  public var actor: NodeID
  /// The node that was affected.
  public var subject: NodeID
  public var kind: EventKind
  public var detail: UInt8
  public var hops: UInt16

  @inlinable
  public static var noSlot: UInt32 { .max }

  @inlinable
  public init(
    _ kind: EventKind, at time: Micros, slot: UInt32 = Event.noSlot, actor: NodeID = .noNode,
    subject: NodeID = .noNode, value: UInt64 = 0, detail: UInt8 = 0, hops: UInt16 = 0
  ) {
    self.time = time
    self.value = value
    self.slot = slot
    self.actor = actor
    self.subject = subject
    self.kind = kind
    self.detail = detail
    self.hops = hops
  }
}

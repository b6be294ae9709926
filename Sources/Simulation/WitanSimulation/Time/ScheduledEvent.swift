/// An event in one word: its kind, its node, and a number whose meaning depends on the kind.
struct ScheduledEvent: Equatable, Sendable {
  /// The kinds of event.
  enum Kind: UInt8, Sendable {
    /// A packet arrives at a node. The number is the packet's index.
    case delivery
    /// A node with limited bandwidth has received a packet. The number is the packet's index.
    case receipt
    /// A machine's timer fires. The number identifies the timer.
    case timer
    /// A client's timer fires.
    case clientTimer
    /// A client notices that a connection broke. The number is the machine at the other end.
    case brokenConnection
    /// An action of a machine's host is complete. The number identifies the task.
    case task
    /// A machine's host looks at the frames that have arrived.
    case frames
    /// A client continues its activity. The number identifies the tick.
    case clientTick
    /// An adversary wakes.
    case adversary
    /// An adversary restarts a machine that it crashed.
    case restart
    /// Machines become Byzantine. The number is the index of their role among the later ones.
    case corruption
    /// A planned fault begins (node 1) or ends (node 0). The number is its index.
    case planned
    /// A core has verified a packet. The number is the packet's index.
    case verified
    /// A flood sends its next frames. The number is the index of its fault.
    case flood
  }

  let kind: Kind
  let node: Int
  let number: UInt32

  init(_ kind: Kind, node: Int = 0, number: UInt32 = 0) {
    assert(node < 1 << 24, "a simulation has at most 2²⁴ nodes")
    self.kind = kind
    self.node = node
    self.number = number
  }

  /// The encoded event.
  var ticket: UInt64 {
    UInt64(kind.rawValue) << 56 | UInt64(truncatingIfNeeded: node) << 32 | UInt64(number)
  }

  init?(ticket: UInt64) {
    guard let kind = Kind(rawValue: UInt8(ticket >> 56)) else { return nil }
    self.kind = kind
    node = Int((ticket >> 32) & 0xFF_FFFF)
    number = UInt32(truncatingIfNeeded: ticket)
  }
}

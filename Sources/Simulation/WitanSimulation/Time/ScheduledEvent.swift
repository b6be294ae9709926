/// An event of the simulation that fits into 64 bits: its kind, the node at which it happens, and a
/// number whose meaning depends on the kind.
struct ScheduledEvent: Equatable, Sendable {
  enum Kind: UInt8, Sendable {
    /// A packet arrives at a node. The number is the packet's index.
    case delivery
    /// A node with limited bandwidth has finished receiving a packet, whose arrival was a
    /// `delivery`. The number is the packet's index.
    case receipt
    /// A machine's timer fires. The number identifies the timer.
    case timer
    /// The timer of a machine's tunnel fires.
    case tunnelTimer
    /// A client's timer fires.
    case clientTimer
    /// A client notices that a connection broke. The number is the machine at the other end.
    case brokenConnection
    /// Work that a machine's host has asked for, and that takes simulated time, is complete. The
    /// number identifies that task.
    case task
    /// A machine's host processes the frames (network messages) that have arrived and are waiting.
    case frames
    /// A client takes its next step, such as making more calls. The event is ignored unless its
    /// number is that of the client's latest scheduled tick.
    case clientTick
    /// An adversary wakes.
    case adversary
    /// An adversary restarts a machine that it crashed.
    case restart
    /// Machines become Byzantine during the run. The number is the index of their adversary's role
    /// in the fault plan's `laterRoles`.
    case corruption
    /// A planned fault begins if `node` is 1, or ends if it is 0. The number is the fault's index
    /// in the plan.
    case planned
    /// One of a machine's processor cores has finished verifying a packet. The number is the
    /// packet's index.
    case verified
    /// A planned flood of messages sends its next batch. The number is the index of that fault in
    /// the plan.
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

  /// The event packed into 64 bits, which is the form in which `EventQueue` stores it.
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

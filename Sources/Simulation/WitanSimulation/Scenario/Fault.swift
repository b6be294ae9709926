import Witan
import WitanDraw

/// A fault of a scenario, with its time.
public struct Fault: Hashable, Sendable {
  /// The effect of a fault. Machines are numbered from 0.
  public enum Effect: Hashable, Sendable {
    /// Splits the network into groups. Machines in no group are isolated.
    case partition([NodeSet])
    /// Drops messages in one direction.
    case cut(from: NodeSet, to: NodeSet)
    /// Holds messages in one direction until the fault ends.
    case clog(from: NodeSet, to: NodeSet)
    /// Holds back the outgoing messages of these machines, starting with one machine after another,
    /// and then releases the machines in another order.
    case swizzle(NodeSet)
    /// Changes the quality of links.
    case link(from: NodeSet, to: NodeSet, LinkChange)
    /// Crashes machines, at once or after a number of actions. They restart when the fault ends.
    case crash(NodeSet, afterActions: Int? = nil)
    /// Suspends machines until the fault ends.
    case pause(NodeSet)
    /// Makes clocks run fast or slow.
    case drift(NodeSet, millionths: Int64)
    /// Sets clocks forward or back. They are corrected when the fault ends, if it does.
    case step(NodeSet, micros: Int64)
    /// Fills disks.
    case fullDisk(NodeSet)
    /// Makes each sync of these machines' disks take the given time.
    case slowDisk(NodeSet, Micros)
    /// Flips a bit in these machines' journals, which is detected at the next restart.
    case flip(NodeSet)
    /// Damages pages of the state on disks, which is detected when they are read.
    case damage(NodeSet)
    /// Drops messages between machines and all clients.
    case cutClients(NodeSet)
    /// Restarts all clients. They keep only their keys.
    case restartClients
    /// A sender that isn't one of the clients floods all machines with this kind of traffic. It may
    /// be a user inside an organisation, whose member forwards the traffic.
    case flood(Flood, through: Int? = nil)
    /// Asks for a new set of members. If the network has epochs of a fixed length, this is a
    /// command to the application. Otherwise the administrators or members approve the change.
    case reconfigure([Seat])
    /// Changes a parameter, by its name in `Parameters.fields`.
    case set(String, UInt64)
    /// Withdraws the changes that haven't taken effect.
    case cancel
    /// Random keys approve, repeat and withdraw this many random changes, valid or not.
    case ballots(Int)
    /// Drops messages of these kinds from correct replicas to some machines. Messages of Byzantine
    /// replicas still arrive. The loss can be limited to some senders, and to the messages of one
    /// view.
    case lose(MessageKinds, at: NodeSet, from: NodeSet? = nil, view: View? = nil)
    /// Has the network serve only this many clients, counted from the first, until the fault ends.
    case restrict(clients: Int)
    /// Restarts machines with another disk or program.
    case operate(Operation, NodeSet)

    /// A member that a `reconfigure` fault asks for.
    public struct Seat: Hashable, Sendable {
      public let machine: Int
      /// The member's voting power.
      public let weight: UInt64
      /// Whether the member gets a new key.
      public let hasNewKey: Bool

      public init(_ machine: Int, weight: UInt64 = 1, hasNewKey: Bool = false) {
        self.hasNewKey = hasNewKey
        self.machine = machine
        self.weight = weight
      }
    }
  }

  /// An operator's action on a machine.
  public enum Operation: String, CaseIterable, Sendable {
    case wipe, misplace, bug, install
    case rollBack = "roll-back"

    var help: String {
      switch self {
      case .wipe: "restart with an empty disk; the old one returns when the fault ends"
      case .misplace: "try to start with the next replica's disk, until the fault ends"
      case .bug:
        "run a buggy application whose state diverges, until the fault ends"
      case .install: "restart with the application's next revision"
      case .rollBack: "copy the disk, and restart with that copy when the fault ends"
      }
    }
  }

  /// The changed properties of a link.
  public struct LinkChange: Hashable, Sendable {
    /// The latency of a message, in microseconds.
    public var latency: Distribution?
    /// The probability that a message is lost.
    public var loss: Double?

    public init(latency: Distribution? = nil, loss: Double? = nil) {
      self.latency = latency
      self.loss = loss
    }
  }

  public var effect: Effect
  public var begins: Micros
  /// The time at which the fault ends. If nil, a lasting fault never ends, and a momentary one just
  /// happens at `begins`.
  public var ends: Micros?

  public init(_ effect: Effect, from begins: Micros, until ends: Micros? = nil) {
    self.effect = effect
    self.begins = begins
    self.ends = ends
  }

  /// Whether the fault happens at a single instant, rather than lasting for a time.
  public var isMomentary: Bool { effect.isMomentary && (ends == nil || !effect.mayLast) }
}

extension Fault.Effect {
  /// Whether the effect can happen at a single instant, so that its fault needs no end.
  public var isMomentary: Bool {
    switch self {
    case .step, .flip, .damage, .restartClients, .reconfigure, .set, .cancel, .ballots,
      .operate(.install, _):
      true
    default: false
    }
  }

  /// Whether the effect can be undone at a later time. A clock's `step` is the only momentary
  /// effect that can.
  var mayLast: Bool { if case .step = self { true } else { !isMomentary } }

  /// The machines that the effect names.
  public var machines: NodeSet {
    switch self {
    case .partition(let groups): NodeSet(groups.flatMap { Array($0) })
    case .cut(let from, let to), .clog(let from, let to), .link(let from, let to, _):
      NodeSet(Array(from) + Array(to))
    case .swizzle(let nodes), .crash(let nodes, _), .pause(let nodes), .drift(let nodes, _),
      .step(let nodes, _), .fullDisk(let nodes), .slowDisk(let nodes, _), .flip(let nodes),
      .damage(let nodes), .operate(_, let nodes),
      .cutClients(let nodes):
      nodes
    case .lose(_, let nodes, let senders, _): NodeSet(Array(nodes) + (senders ?? []))
    case .flood(_, let member): NodeSet(member.map { [$0] } ?? [])
    case .restartClients, .set, .cancel, .ballots, .restrict: []
    case .reconfigure(let seats): NodeSet(seats.map(\.machine))
    }
  }
}

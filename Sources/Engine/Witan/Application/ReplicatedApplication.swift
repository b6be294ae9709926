/// The rules of a replicated application. Its data is in ``Table``s.
///
/// ```swift
/// struct Counters: ReplicatedApplication {
///   static let name = "counters"
///   static let counts = Table<String, Int>("counts", .public)
///
///   func apply(_ name: String, in tx: inout Transaction) -> Int {
///     tx[Self.counts[name], default: 0] += 1
///     return tx[Self.counts[name], default: 0]
///   }
/// }
/// ```
///
/// Only `name` and `apply` are required. Every replica runs these functions, some of them again after a crash:
/// they must depend on their arguments alone, have no side effects, and trap on no input.
/// See `Documentation/Start/Tutorial.md` and `Documentation/Build/Applications.md`.
public protocol ReplicatedApplication: Sendable {
  associatedtype Command: Codable & Sendable
  /// The result of a command; ``Done`` if there is none.
  associatedtype Reply: Codable & Sendable
  associatedtype Failure: Codable & Error = Never
  associatedtype Event: Codable & Sendable = Never
  /// The value that ``ApplicationTransaction/wake(at:with:)`` keeps until its time.
  associatedtype Alarm: Codable & Sendable = Never
  /// A question that needs more than reading rows.
  associatedtype Query: Codable & Sendable = Never
  associatedtype Answer: Codable & Sendable = Never
  /// `Claim`, if commands need proofs.
  associatedtype Obligation: Provable = Never

  typealias Transaction = ApplicationTransaction<Self>

  /// The name under which a genesis knows this application. Keep it in all revisions: nodes, clients
  /// and recovery refuse a network whose application has another name.
  static var name: String { get }

  /// Writes the first state, which the genesis names. Time, block and sender are zero.
  func start(in tx: inout Transaction)

  /// Executes a command. A throw rolls back its rows, events and alarms, and reaches the client.
  func apply(_ command: Command, in tx: inout Transaction) throws(Failure) -> Reply

  /// What the replicas must prove before a command runs. Otherwise, or after a throw, the client gets
  /// ``Aborted/unproved(reason:)``. The claims of a command must be the same in all revisions.
  func claims(for command: Command) throws -> [Obligation]

  /// Handles an alarm that is due, in the name of the sender that set it.
  func wake(_ alarm: Alarm, in tx: inout Transaction)

  /// Whether a client may read these rows of a private table. By default none may.
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool

  /// Whether a client receives an event. `state` is a recent one, not that of the event's block.
  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool

  /// Answers or refuses a query. It can read all tables, whatever `mayRead` says.
  func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws(Failure) -> Answer

  /// The members of the next epoch, or nil if they stay. Only a network with an
  /// ``Parameters/epochLength`` asks for them.
  func nextMembers(in state: Snapshot) -> [Member]?

  /// The latest revision of these rules: by default 1. Until the network has moved on to it, they must
  /// behave like the ``ApplicationTransaction/revision`` in effect. See `Documentation/Build/Upgrades.md`.
  static var revision: Int { get }

  /// Converts the data of a revision to the next one, when that takes effect.
  func migrate(from revision: Int, in tx: inout Transaction)

  /// The first revision that has a command: by default 1. Before, it is refused like any unknown one.
  func firstRevision(of command: Command) -> Int

  /// The number of events that are kept at least: by default a million. It must be the same on all
  /// replicas.
  var keptEvents: UInt64 { get }

  /// Whether several transactions may share a request: by default they may. Forbid it if refusing a command
  /// is expensive, or if a ``Deployment`` admits and charges whole requests.
  static var sharesRequests: Bool { get }
}

extension ReplicatedApplication {
  public func start(in tx: inout Transaction) {}
  public func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
  public func nextMembers(in state: Snapshot) -> [Member]? { nil }
  public var keptEvents: UInt64 { 1_000_000 }
  public static var revision: Int { 1 }
  public func migrate(from revision: Int, in tx: inout Transaction) {}
  public func firstRevision(of command: Command) -> Int { 1 }
  public static var sharesRequests: Bool { true }
}

extension ReplicatedApplication where Obligation == Never {
  public func claims(for command: Command) -> [Never] { [] }
}

extension ReplicatedApplication where Alarm == Never {
  public func wake(_ alarm: Alarm, in tx: inout Transaction) {}
}

extension ReplicatedApplication where Event == Never {
  public func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool {}
}

extension ReplicatedApplication where Query == Never {
  public func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws(Failure)
    -> Answer
  {}
}

/// The reply to a command without a result.
public struct Done: Hashable, Codable, Sendable {
  public init() {}
}

/// An error of a command or read that the application didn't throw itself. Nothing was changed.
public enum Aborted: Error, Hashable, Codable, CustomStringConvertible {
  /// The replicas can't decode the command or query.
  case malformed
  /// A claim of the command isn't proved. The reason contains the counterexample, if there is one.
  case unproved(reason: String)
  /// `mayRead` refused the rows.
  case forbidden
  case keyTooLong(table: String)
  /// A row can't be encoded, or is too large.
  case unwritable(table: String)
  /// A row doesn't have the table's types.
  case unreadable(table: String)
  /// A reply, error, answer, event or alarm can't be encoded, or is too large.
  case tooLarge
  /// The rows would exceed the network's ``Parameters/storageQuota``.
  case overQuota
  /// Events after the cursor are no longer kept. Those after `oldest` are.
  case eventsLost(oldest: EventCursor)
  /// The cursor is ahead of the network's events.
  case unknownCursor

  public var description: String {
    let limit = "can't be encoded, or exceeds \(Bounds.rowBytes) bytes"
    return switch self {
    case .malformed:
      "the replicas can't decode it; use the revision that they run, or approve the next"
    case .unproved(let reason): reason
    case .forbidden:
      "this key may not read these rows; allow it in mayRead, or make the table public"
    case .keyTooLong(let table):
      "a key of '\(table)' exceeds \(StateMap.keyLimit) bytes with the table's name; limit or hash it"
    case .unwritable(let table): "a row of '\(table)' \(limit); split it into several rows"
    case .unreadable(let table):
      "a row of '\(table)' has other types; give each table its own name, and make new fields optional"
    case .tooLarge: "a reply, error, answer, event or alarm \(limit)"
    case .overQuota: "the network's storage quota is used up; delete rows, or raise it"
    case .eventsLost(let oldest):
      "the events up to \(oldest) are no longer kept; read the state, and continue from a later cursor"
    case .unknownCursor: "the network has no such event; use a cursor of this network"
    }
  }
}

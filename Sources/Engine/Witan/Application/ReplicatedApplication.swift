/// The rules of a replicated application. Its data is in ``Table``s.
///
/// ```swift
/// struct Counters: ReplicatedApplication {
///   static let settings = Settings(name: "counters")
///   static let counts = Table<String, Int>("counts", .public)
///
///   func apply(_ name: String, in tx: inout Transaction) throws -> Int {
///     try tx.update(Self.counts[name], default: 0) { $0 += 1 }
///   }
/// }
/// ```
///
/// Only `settings` and `apply` are required. Every replica runs these functions, some of them again
/// after a crash: they must depend on their arguments alone, have no side effects, and trap on no
/// input. ``ProofPolicy``, ``AdmissionPolicy``, ``BlockPolicy`` and ``MembershipPolicy`` add
/// claims, admission, fees and the choice of members. See `Documentation/Start/Tutorial.md` and
/// `Documentation/Build/Applications.md`.
public protocol ReplicatedApplication: Sendable {
  associatedtype Command: Codable & Sendable
  /// The result of a command; ``Done`` if there is none.
  associatedtype Reply: Codable & Sendable
  /// The errors with which commands and queries are refused. Clients get them with this type.
  associatedtype Failure: Codable & Error = Never
  associatedtype Event: Codable & Sendable = Never
  /// The value that ``ApplicationTransaction/wake(at:with:)`` keeps until its time.
  associatedtype Alarm: Codable & Sendable = Never
  /// A question that needs more than reading rows.
  associatedtype Query: Codable & Sendable = Never
  associatedtype Answer: Codable & Sendable = Never
  /// The previous revision. The engine runs it until this one takes effect.
  associatedtype Former: ReplicatedApplication = NoApplication

  typealias Transaction = ApplicationTransaction<Self>
  typealias Settings = ApplicationSettings

  /// The name, and other constants: `Settings(name: "counters")`.
  static var settings: Settings { get }

  /// Writes the first state, which the genesis names. Time, block and sender are zero.
  func start(in tx: inout Transaction) throws

  /// Executes a command. A throw rolls back its rows, events and alarms, and reaches the client.
  func apply(_ command: Command, in tx: inout Transaction) throws -> Reply

  /// Handles an alarm that is due, in the name of the sender that set it. After a throw, the alarm
  /// is kept, and runs again after a new revision or with a larger budget.
  func wake(_ alarm: Alarm, in tx: inout Transaction) throws

  /// Whether a client may read these rows of a private table. By default none may. A revision
  /// has no default, so that it can't lose its former's permissions.
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) throws -> Bool

  /// Whether a client receives an event. `state` is a recent one, not that of the event's block.
  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) throws -> Bool

  /// Answers or refuses a query. It can read all tables, whatever `mayRead` says.
  func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws -> Answer

  /// The previous revision, as it was released. See `Documentation/Build/Upgrades.md`.
  var former: Former { get }

  /// Converts the data of the previous revision, when this one takes effect.
  func migrate(in tx: inout Transaction) throws
}

extension ReplicatedApplication {
  public func start(in tx: inout Transaction) {}
}

extension ReplicatedApplication where Former == NoApplication {
  public var former: NoApplication { NoApplication() }
  public func migrate(in tx: inout Transaction) {}
  public func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

extension ReplicatedApplication where Alarm == Never {
  public func wake(_ alarm: Alarm, in tx: inout Transaction) {}
}

extension ReplicatedApplication where Event == Never {
  public func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool {}
}

extension ReplicatedApplication where Query == Never {
  public func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws
    -> Answer
  {}
}

/// The reply to a command without a result.
public struct Done: Hashable, Codable, Sendable {
  public init() {}
}

/// The constants of one revision of a ``ReplicatedApplication``. Within it, their name is
/// `Settings`.
public struct ApplicationSettings: Sendable {
  /// The name in the genesis. Keep it in all revisions: nodes, clients and recovery refuse a
  /// network whose application has another name.
  public let name: String
  /// The number of this revision, which must be higher than that of the former one.
  public let revision: Int
  /// The number of events that are kept at least.
  public let keptEvents: UInt64
  /// Whether several transactions may share a request. Forbid it if refusing a command is
  /// expensive, or if a policy admits and charges whole requests. Clients rely on it, so keep it in
  /// all revisions.
  public let sharesRequests: Bool
  /// The tables and single rows. The engine keeps their indexes, and the application's program
  /// reads them by name. List all or none. Only a listed table can prove that a row is absent.
  public let tables: [TableLayout]
  let indexedTables: [TableLayout]

  public init(
    name: String, revision: Int = 1, tables: [any AnyTable] = [], keptEvents: UInt64 = 1_000_000,
    sharesRequests: Bool = true
  ) {
    self.name = name
    self.revision = revision
    self.keptEvents = keptEvents
    self.sharesRequests = sharesRequests
    self.tables = tables.map(\.layout)
    indexedTables = self.tables.filter { !$0.indexes.isEmpty }
  }
}

/// An application without commands: the `Former` of one that has no previous revision.
public struct NoApplication: ReplicatedApplication {
  public typealias Command = Never
  public static let settings = Settings(name: "")

  package init() {}

  public func apply(_ command: Command, in tx: inout Transaction) -> Done {}
}

// Start here. This folder is the replicated state machine: the protocol that an application
// implements, the tables in which it keeps its data, and the code that runs it on decided blocks.
// The PBFT papers only require the service to be deterministic (Castro and Liskov, OSDI '99 §4). No
// paper covers the design in this folder.
//
// Read the other files in this order:
//
// 1. What an application uses: `Table` (a typed, ordered map), `Rows` (ranges and cursors),
//    `Table+Indexes` (look-ups by a field), `Snapshot` (reading), `ApplicationTransaction`
//    (writing), `AbortError` (the engine's errors), `BlockInput` (a decided block), `RowRange` (the
//    rows that a client asks for).
// 2. Execution: `Deployment` (an application with its state and revisions, as a host calls it),
//    `ReplicatedApplication+Execution` (one block), `ApplicationTransaction+Requests` (one
//    request), `Meter` (costs and budgets), `CallResult` (the formats of results and questions),
//    `ReplicatedApplication+Defaults` (the optional functions).
// 3. Clients' reads: `ReplicatedApplication+Reads` (permissions and answers), `RowList` (the answer
//    for a range).
// 4. The engine's own data in the state: `Totals` (reserved keys and counters), `Events` (the feed
//    for clients), `Alarms` (timers), `TableLayout` (the format of indexes),
//    `ApplicationTransaction+Indexes` (their upkeep), `StateMap+Tables` (the list of tables).
// 5. Diagnosis and simulation: `Activity` (names the running command), `TimeScale` (speeds up the
//    application's clock).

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
/// input. A function with a wrong name or type is silently ignored, as for any protocol with
/// defaults; `attack` reports the likely cases. See `Documentation/Start/Tutorial.md` and
/// `Documentation/Build/Applications.md`.
public protocol ReplicatedApplication: Sendable {
  // Swift infers `Command` and `Reply` from `apply`. They have defaults only for better
  // diagnostics: without them, the compiler would blame another requirement if `apply` is declared
  // wrongly.

  associatedtype Command: Codable & Sendable = Never
  /// The result of a command; ``Done`` if there is none.
  associatedtype Reply: Codable & Sendable = Done
  /// The errors with which commands and queries are refused. Clients get them with this type.
  associatedtype Failure: Codable & Error = Never
  associatedtype Event: Codable & Sendable = Never
  /// The value that ``ApplicationTransaction/wake(at:with:)`` keeps until its time.
  associatedtype Alarm: Codable & Sendable = Never
  /// A question that needs more than reading rows.
  associatedtype Query: Codable & Sendable = Never
  associatedtype Answer: Codable & Sendable = Never
  /// The type of the claims that replicas must prove: `Claim` of `WitanProofs`.
  associatedtype Obligation: Provable = Never
  /// The previous revision. The engine runs it until this one takes effect.
  associatedtype Former: ReplicatedApplication = NoApplication

  typealias Transaction = ApplicationTransaction<Self>
  typealias Settings = ApplicationSettings

  /// The name, and other constants: `Settings(name: "counters")`.
  static var settings: Settings { get }

  /// Writes the network's initial state, whose digest is part of the genesis. The transaction's
  /// time, block and sender are zero.
  func start(in tx: inout Transaction) throws

  /// Executes a command. If this throws, the command's writes, events and alarms are rolled back,
  /// and the client gets the error.
  func apply(_ command: Command, in tx: inout Transaction) throws -> Reply

  /// Handles an alarm that is due, in the name of the sender that set it. After a throw, the alarm
  /// is kept, and runs again after a new revision or with a larger budget.
  func wake(_ alarm: Alarm, in tx: inout Transaction) throws

  /// Whether a client may read these rows of a private table. By default, no client may. An
  /// application with a `Former` revision has no default and must implement this, so that an
  /// upgrade can't drop the former permissions by accident.
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) throws -> Bool

  /// Whether a client may receive an event. `state` is a recent state, not necessarily that of the
  /// block that emitted the event.
  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) throws -> Bool

  /// Answers or refuses a query. It can read all tables, whatever `mayRead` says.
  func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws -> Answer

  // MARK: Claims

  /// What each replica's solver must prove before the replica votes for a command. If a claim is
  /// false, or after a throw, the client gets ``ClientError/refuted(reason:)``.
  func claims(for command: Command) throws -> [Obligation]

  /// What a whole request needs from the solver, or nil. By default all claims of its commands must
  /// be proved, and they share ``Parameters/claimBudget``.
  func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement?

  // MARK: Admission

  /// Whether the client has paid for the work that its request causes. Called when a request
  /// arrives, but never when a block is validated. Once this is true for a request, it must stay
  /// true in all later states. Otherwise the leader could refuse a request that the backups have
  /// accepted, and they would suspect it of censorship.
  ///
  /// Here, and in `admits` and `validate`, `state` is the latest one that a replica has executed,
  /// and so may differ between replicas. A throw refuses the request or the block.
  func isPaid(_ request: Request, in state: Snapshot) throws -> Bool

  /// Whether a request may be in a block at all. If the result depends on the state, replicas may
  /// refuse the block of a correct leader, which costs a view change.
  ///
  /// A refusal affects all calls that share the request. To refuse single commands, throw in
  /// `apply`, or turn ``ApplicationSettings/sharesRequests`` off.
  func admits(_ request: Request, in state: Snapshot) throws -> Bool

  /// Whether replicas may vote for a block. Called before `admits`, so that an oversized block is
  /// refused early. Refuse only what the proposer chose: the combination of requests, their order,
  /// or the timestamp.
  func validate(_ block: Block, in state: Snapshot) throws -> Verdict

  /// Creates an empty queue for admitted requests; by default a ``FairRequestQueue``. A node uses
  /// the queue of the latest revision in its program, even before that revision takes effect.
  func makeQueue() -> any RequestQueue

  // MARK: Blocks

  /// Runs before the alarms and requests of a block. A throw rolls back only this function's
  /// changes. It has no budget.
  ///
  /// Each block is executed by a copy of the application. What `begin` and `charge` change in that
  /// copy lasts until the end of the block.
  mutating func begin(_ block: BlockInput, in tx: inout Transaction) throws

  /// Runs before each request, for example to take a fee, and shares the request's budget. Its
  /// changes stay even if the request's commands fail. A throw refuses the request. A request may
  /// also carry reads of rows; if it carries nothing else, its ``Request/commands`` is empty.
  ///
  /// A request that several calls share may end early, and the client then sends the remaining
  /// calls again in its next request. To charge for each command, turn
  /// ``ApplicationSettings/sharesRequests`` off.
  mutating func charge(_ request: Request, in tx: inout Transaction) throws

  /// The time of day at which the application needs a block, even without requests and alarms.
  func deadline(in state: Snapshot) throws -> Timestamp?

  // MARK: Members

  /// The members that the application wants, for example by their stakes. If this returns nil or
  /// throws, the last choice stays. A network with an ``Parameters/epochLength`` calls it at each
  /// checkpoint. A new choice takes effect like a change that administrators have approved, once
  /// the nodes of its new members are ready: see ``Governance``. If an approved change, such as an
  /// upgrade, is already pending, the choice waits until that change has taken effect.
  ///
  /// An application that chooses members has two duties in `begin`:
  ///
  /// - When ``BlockInput/hasAppointedMembers`` is true, adopt the block's members as your own
  ///   choice. Otherwise your next choice could bring back a member whose key was stolen.
  /// - Stop naming a new member that stays among the ``BlockInput/awaitedMembers``, because a
  ///   choice takes effect only when all its new members are ready. A new member that has a
  ///   follower's ID but another key stays in that list until the follower is removed.
  func nextMembers(in state: Snapshot) throws -> [Member]?

  // MARK: Upgrades

  /// The previous revision, as it was released. See `Documentation/Build/Upgrades.md`.
  var former: Former { get }

  /// Converts the data of the previous revision, when this one takes effect.
  func migrate(in tx: inout Transaction) throws
}

/// The reply to a command without a result.
public struct Done: Hashable, Codable, Sendable {
  public init() {}
}

/// The constants of one revision of a ``ReplicatedApplication``. Inside an application, this type
/// is called `Settings`.
public struct ApplicationSettings: Sendable {
  /// The name in the genesis. Keep it in all revisions: nodes, clients and recovery refuse a
  /// network whose application has another name.
  public let name: String
  /// The number of this revision, which must be higher than that of the former one.
  public let revision: Int
  /// The minimum number of recent events that the state keeps. Older events are deleted.
  public let keptEvents: UInt64
  /// Whether a client may pack several transactions into one request. Turn this off if refusing a
  /// command is expensive, or if your application admits and charges whole requests. Clients rely
  /// on the value, so keep it the same in all revisions.
  public let sharesRequests: Bool
  /// Whether the commands of one client run in the order in which they were submitted, even if they
  /// are in progress together. Turn this on if commands carry consecutive nonces. A client then has one
  /// request in flight, so a transaction, a receipt or a claim delays its other commands.
  public let keepsCommandOrder: Bool
  /// The application's tables and single rows. The engine maintains the indexes of listed tables,
  /// and the application's command-line program reads them by name. List either all tables or none.
  /// The absence of a row can be proved only for a listed table.
  public let tables: [TableLayout]
  /// The tables and indexes of the former revision that this one gives up on purpose, as in
  /// `["orders", "prices.byAmount"]`. A revision that lacks any other is refused.
  public let dropped: [String]
  let indexedTables: [TableLayout]
  /// False if `keptEvents` has its default value only because it was left out.
  let statesKeptEvents: Bool

  /// By default, a million events are kept.
  public init(
    name: String, revision: Int = 1, tables: [any AnyTable] = [], dropped: [String] = [],
    keptEvents: UInt64? = nil, sharesRequests: Bool = true, keepsCommandOrder: Bool = false
  ) {
    self.name = name
    self.revision = revision
    self.dropped = dropped
    self.keptEvents = keptEvents ?? 1_000_000
    statesKeptEvents = keptEvents != nil
    self.sharesRequests = sharesRequests
    self.keepsCommandOrder = keepsCommandOrder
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

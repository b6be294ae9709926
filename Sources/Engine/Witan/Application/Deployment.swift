/// A ``ReplicatedApplication`` with its state, as a host runs it.
///
/// The state says which revision is in effect, and that revision's type executes blocks and answers
/// reads. So a new program behaves exactly like the old one until the network has agreed on the
/// upgrade.
public struct Deployment: Sendable {
  private final class Revision: Sendable {
    let rules: any ReplicatedApplication
    let settings: ApplicationSettings
    /// The type of its claims, if it has any.
    let obligation: (any Provable.Type)?
    let commandType: any (Codable & Sendable).Type
    let eventType: any (Decodable & Sendable).Type
    let alarmType: any (Decodable & Sendable).Type
    private let droppedTables: [[UInt8]]

    static let missing = Revision(NoApplication())

    init<App: ReplicatedApplication>(_ application: App) {
      rules = application
      settings = App.settings
      obligation = App.hasClaims ? App.Obligation.self : nil
      commandType = App.Command.self
      eventType = App.Event.self
      alarmType = App.Alarm.self
      droppedTables = App.droppedTables
    }

    /// A snapshot as this revision's functions get it.
    func view(of state: Snapshot) -> Snapshot {
      var state = state
      state.droppedTables = droppedTables
      return state
    }
  }

  /// An error in the declaration of a revision, such as a mismatch with its former revision.
  public struct RevisionError: Error, Hashable, CustomStringConvertible {
    public let description: String
  }

  /// The revisions that this program has, latest first.
  private let revisions: [Revision]
  private var current: Revision
  public package(set) var state: StateMap
  /// The revision that is in effect.
  public private(set) var revision: Int
  /// The results of the last block.
  public private(set) var output = BlockOutput()
  /// A message for operators that names the oldest failed alarm, or nil if none has failed.
  package private(set) var alarmProblem: String?
  /// Lets a simulation pass through years of the application's time in seconds.
  package var timeScale: TimeScale?
  /// A callback that receives each command or alarm when it begins to run, so that another thread
  /// can name one that hangs. Nil unless a thread watches the execution.
  package var observer: Activity.Observer?

  /// Creates the first state of a network that begins with a revision, by default the latest one.
  ///
  /// If the program no longer has that revision, the state is empty, and a host fetches it from its
  /// peers.
  public init(_ application: some ReplicatedApplication, revision: Int? = nil) throws {
    try self.init(application, state: StateMap())
    if let first = findRevision(revision ?? settings.revision) {
      restore(try first.rules.firstState())
    }
  }

  /// Continues with an existing state.
  public init(_ application: some ReplicatedApplication, state: StateMap) throws(RevisionError) {
    self.init(revisions: try Self.revisions(of: application), state: state)
  }

  /// Continues with an existing state of an application that has no former revision.
  public init<App: ReplicatedApplication>(_ application: App, state: StateMap)
  where App.Former == NoApplication {
    self.init(revisions: [Revision(application)], state: state)
  }

  private init(revisions: [Revision], state: StateMap) {
    self.revisions = revisions
    current = .missing
    self.state = state
    revision = 0
    restore(state)
  }

  private static func revisions<App: ReplicatedApplication>(
    of application: App
  ) throws(RevisionError) -> [Revision] {
    let own = App.settings
    let former = App.Former.settings
    let isFirst = App.Former.self == NoApplication.self
    let least = isFirst ? 1 : former.revision + 1
    guard own.revision >= least, own.revision <= UInt32.max else {
      throw RevisionError(
        description: "\(App.self) has revision \(own.revision); give its settings revision \(least)"
      )
    }
    guard !isFirst else { return [Revision(application)] }
    if let objection = own.objection(toFollowing: former) {
      throw RevisionError(
        description: "\(App.self), which follows \(App.Former.self), \(objection)")
    }
    // A revision inherits nothing, so it must declare each optional function (hook) that its former
    // revision declares. `start` is exempt, because it only creates the network's initial state.
    let hooks = application.ownHooks + ["start(in:)"]
    let lost = application.former.ownHooks.filter { !hooks.contains($0) }
    guard lost.isEmpty else {
      throw RevisionError(
        description:
          "\(App.self) lacks \(lost.joined(separator: ", ")), which \(App.Former.self) has; a revision inherits nothing, so declare each again"
      )
    }
    return try [Revision(application)] + revisions(of: application.former)
  }

  /// The latest revision, whether or not it is in effect.
  public var application: any ReplicatedApplication { revisions[0].rules }

  /// The settings of the latest revision.
  public var settings: ApplicationSettings { revisions[0].settings }

  public var snapshot: Snapshot { Snapshot(state) }

  /// The digest of the state's rows, which doesn't depend on how they are divided into deltas. A
  /// genesis contains this digest for the initial state. Zero if the state is damaged.
  public var root: Digest { (try? state.mergedRoot) ?? .zero }

  package mutating func restore(_ state: StateMap) {
    self.state = state
    revision = state.revision
    current = findRevision(revision) ?? .missing
    alarmProblem = state.alarmProblem
  }

  /// Calls one of the application's functions with a snapshot of the present state. Returns nil if
  /// the function throws.
  private func withSnapshot<Value>(_ body: (Snapshot) throws -> Value?) -> Value? {
    let state = current.view(of: snapshot)
    return try? state.meter.runCall { try body(state) }
  }

  // MARK: Revisions

  private func findRevision(_ number: Int) -> Revision? {
    revisions.first { $0.settings.revision == number }
  }

  var commandType: any (Codable & Sendable).Type { current.commandType }
  var latestCommandType: any (Codable & Sendable).Type { revisions[0].commandType }

  var revisionNumbers: [Int] { revisions.map(\.settings.revision) }

  /// The tables of the revision that is in effect.
  var currentTables: [TableLayout] { current.settings.tables }

  /// The types in which that revision reads stored events and alarms.
  var currentTypes: (event: any Decodable.Type, alarm: any Decodable.Type) {
    (current.eventType, current.alarmType)
  }

  /// Nil if this program contains the revision that is in effect. Otherwise it says which revision
  /// the program lacks, and so can't execute blocks.
  package var missingSupport: OutdatedProgramError? {
    guard current === Revision.missing else { return nil }
    return revision > settings.revision
      ? .revision(revision, own: settings.revision) : .formerRevision(revision)
  }

  /// This deployment without its latest revision, and with the same state. Simulations use it as
  /// the program that a node runs before its upgrade. Nil if there is only one revision.
  package var predecessor: Deployment? {
    guard revisions.count > 1 else { return nil }
    var former = Deployment(revisions: Array(revisions.dropFirst()), state: state)
    former.timeScale = timeScale
    return former
  }

  /// Whether the next block under these parameters begins with a migration. A migration that was
  /// aborted isn't tried again. A corrected version may run only once a quorum has installed it, so
  /// it must be released as a further revision.
  func isMigrationDue(under parameters: Parameters) -> Bool {
    parameters.revision > revision && parameters.revision != state.record(ReservedKey.aborted())
  }

  /// The revisions after the present one, up to that of the parameters, in order.
  private func dueRevisions(under parameters: Parameters) -> [Revision] {
    revisions.reversed().filter {
      $0.settings.revision > revision && $0.settings.revision <= parameters.revision
    }
  }

  /// Migrates one revision after the other. If a step is aborted, its revision doesn't take effect.
  private mutating func migrate(to parameters: Parameters, in block: BlockInput) {
    do {
      for step in dueRevisions(under: parameters) {
        try step.rules.applyMigration(on: &state, in: block, into: &output)
        current = step
        revision = step.settings.revision
      }
      // This program may lack the requested revision, because a corrected revision has replaced one
      // whose migration was aborted. If it executes that migration's block again, it must record
      // the migration as aborted, as the original program did.
      guard revision == parameters.revision else {
        throw OutdatedProgramError.formerRevision(Int(parameters.revision))
      }
    } catch {
      state.put(ReservedKey.aborted(), parameters.revision.encoded)
      output.migrationError = error
    }
  }

  // MARK: Admission

  func makeQueue() -> any RequestQueue { revisions[0].rules.makeQueue() }

  /// Whether a replica accepts a request from a client, apart from its claims.
  public func admits(_ request: Request) -> Bool {
    let rules = current.rules
    return withSnapshot { try rules.isPaid(request, in: $0) && rules.admits(request, in: $0) }
      ?? false
  }

  /// Whether a replica may vote for a block, apart from its claims.
  public func validateExceptClaims(_ block: Block) -> Verdict {
    let rules = current.rules
    let verdict = withSnapshot { (state) -> Verdict? in
      let verdict = try rules.validate(block, in: state)
      guard verdict == .valid else { return verdict }
      return try block.requests.allSatisfy { try rules.admits($0, in: state) } ? .valid : nil
    }
    return verdict
      ?? .invalid(InvalidBlockError(code: 2, "it contains a request that the application refuses"))
  }

  /// The type of the claims; nil if no revision has any.
  package var obligation: (any Provable.Type)? { revisions.compactMap(\.obligation).first }

  /// Whether a request with these commands would wait for the solver under the latest revision.
  package func hasClaims(in commands: [[UInt8]]) -> Bool { application.hasClaims(in: commands) }

  /// What these requests need from the solver, or nil.
  public func requirement(
    for requests: [Request], under parameters: Parameters
  ) -> ProofRequirement? {
    let rules = current.rules
    let parts = requests.compactMap { rules.requirement(for: $0, under: parameters) }
    return parts.isEmpty ? nil : ProofRequirement(joining: parts)
  }

  /// The reason why replicas would refuse the claims of these requests, or nil. Waits for the
  /// solver.
  public func objection(
    to requests: [Request], under parameters: Parameters = Parameters(),
    solver: (any Provable) -> Ruling = { $0.solveInThisProcess() }
  ) -> ClientError? {
    requirement(for: requests, under: parameters).flatMap {
      $0.objection(Rulings(on: $0.allClaims, by: solver))
    }
  }

  // MARK: Blocks

  @discardableResult
  public mutating func execute(_ block: BlockInput) -> BlockOutput {
    var block = block
    if let timeScale { block.header = timeScale.scaled(block.header) }
    output = BlockOutput()
    if let parameters = block.change?.parameters {
      limitStorage(to: parameters.storageQuota)
      if isMigrationDue(under: parameters) { migrate(to: parameters, in: block) }
    }
    block.observer = observer
    block.announceOwnWork()
    defer { observer?(nil) }
    current.rules.execute(block, on: &state, into: &output)
    if output.alarmCost > 0 { alarmProblem = state.alarmProblem }
    return output
  }

  /// Stores the storage quota in the state; zero means none. When a quota is first set, this sums
  /// up the size of all rows and alarms. The size isn't tracked without a quota, so that writes
  /// needn't read the rows that they replace.
  package mutating func limitStorage(to quota: UInt64) {
    let old: UInt64 = state.record(ReservedKey.quota()) ?? 0
    guard quota != old else { return }
    state.put(ReservedKey.quota(), quota == 0 ? nil : quota.encoded)
    guard old == 0 else { return }
    var rows: StateMap.Cursor = state.entries()
    var size: UInt64 = 0
    let alarms = [ReservedKey.alarm(), ReservedKey.failedAlarm()]
    while let (key, value) = try? rows.next() {
      guard !RowRange(start: key, end: key).table.isEmpty || alarms.contains(where: key.starts)
      else { continue }
      size += UInt64(Meter.space(for: key.count + value.count))
    }
    state.put(ReservedKey.size(), size.encoded)
  }

  /// The space that counts against the storage quota, and that quota. Nil without one.
  package var storageUse: (used: UInt64, quota: UInt64)? {
    // The caller hasn't retained the state, so a failed read must not count as damage.
    var state = state
    state.reader = PageReader(state.reader.source)
    guard let quota: UInt64 = state.record(ReservedKey.quota()),
      let used: UInt64 = state.record(ReservedKey.size())
    else { return nil }
    return (used, quota)
  }

  /// The time of day at which the application needs a block, even without requests.
  public var deadline: Timestamp? {
    let times = [state.alarmDeadline, withSnapshot(current.rules.deadline)]
    return times.compactMap(\.self).min().map { timeScale?.unscaled($0) ?? $0 }
  }

  /// If true, the members that the application names vote from the next multiple of the epoch
  /// length, without waiting until their nodes are ready. This is only for scripted tests of the
  /// replica, which need an epoch to end at an exact block. No node or scenario sets it.
  package var skipsReadiness = false

  /// The members that the application chooses in the present state, or nil if it makes no choice.
  public var nextMembers: [Member]? { withSnapshot(current.rules.nextMembers) }

  // MARK: Reads

  /// Answers a client's question from the present state, within the budget of these parameters. Nil
  /// if it is malformed.
  public func answer(
    _ query: [UInt8], for reader: PublicKey, under parameters: Parameters = Parameters()
  ) -> [UInt8]? {
    latestAnswer(to: query, for: reader, in: Snapshot(state, budget: Int(parameters.requestBudget)))
  }

  func latestAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    current.rules.latestAnswer(to: query, for: reader, in: current.view(of: state))
  }

  /// Answers a question from the state of a checkpoint. That state may be older than the last
  /// migration, so this uses the revision that was in effect in it.
  func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    guard let revision = findRevision(state.map.revision) else { return nil }
    return revision.rules.attestedAnswer(to: query, for: reader, in: revision.view(of: state))
  }

  /// Answers a certified read. The pages that it reads are the proof: a client runs this function
  /// on them. Only public tables have proofs, because a proof reveals adjacent rows.
  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    guard case .rows(let range, let limit) = try CBOR.decode(Reading.self, from: query),
      range.isValid, range.isPublic
    else { return nil }
    do {
      let rows = try RowList(range, limit: limit, in: state.countingPages)
      // Each proof has the list of tables, from which other clients learn the form of the keys.
      if try state.listsTable(of: range) == false, rows.keys.isEmpty {
        throw AbortError.noTable(name: range.table)
      }
      return CallResult(rows, limit: .max).encoded
    } catch let error as AbortError { return CallResult.aborted(error).encoded }
  }

  /// Checks the answer to a certified read, which may come from a Byzantine replica, with nothing
  /// but a certified checkpoint.
  public static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under checkpoint: CheckpointSummary
  ) throws(MerkleProofError) {
    let pages: StateProof
    do { pages = try StateProof(decoding: proof) } catch { throw .malformed(error) }
    let state = StateMap(root: checkpoint.applicationRoot, in: pages.source)
    guard let proved = try? certifiedAnswer(to: query, in: state), state.reader.failures == 0 else {
      throw .incomplete
    }
    guard proved == answer else { throw .otherAnswer }
  }
}

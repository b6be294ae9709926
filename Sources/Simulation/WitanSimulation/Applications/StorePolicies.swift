import Witan

/// Options that scenarios add to Witan's `KeyValueStore`, to exercise parts of the engine that the
/// plain store doesn't use.
package struct StorePolicies: Sendable {
  /// Whether clients need a deposit to write. Initially all clients have one.
  ///
  /// Each replica checks the deposit against the state that it has executed, and those states may
  /// differ. A backup could therefore reject a correct leader's block if a request in it depends on
  /// a recent deposit. To avoid that, correct clients pay the deposit again with every write.
  package var needsDeposit = false
  /// The share of requests that are exclusive: a block with more than one of them is invalid.
  package var exclusive = 0.0
  /// The number of entries in the initial state. Their values are large: most fill a good part of a
  /// leaf of the state's tree, and some need a page of their own.
  package var entries = 0
  /// Whether a quarter of the commands have claims.
  package var hasClaims = false
  /// Whether the application is the `MixedStore` instead of the plain store.
  var isMixed = false

  /// The delay of the alarm that the `alarm` command sets. It is long enough for the alarm to come
  /// after the empty block that an idle leader proposes to certify the command's state.
  static let alarmDelay = Parameters().certificationDelay * 3

  package init() {}

  /// The store with these policies, in its initial state and running revision 1. The program also
  /// contains a revision 2, so that scenarios can test upgrades.
  package var deployment: Deployment {
    func deploy<Claim: Provable>(_: Claim.Type) throws -> Deployment {
      let first = PolicedStore<NoApplication, Claim>(policies: self, former: NoApplication())
      return try Deployment(PolicedStore<_, Claim>(policies: self, former: first), revision: 1)
    }
    do {
      guard isMixed else { return try hasClaims ? deploy(ModelClaim.self) : deploy(Never.self) }
      let first = MixedStore(
        store: PolicedStore(policies: self, former: NoApplication()), former: NoApplication())
      return try Deployment(MixedStore(store: first.store, former: first), revision: 1)
    } catch {
      preconditionFailure("the store has no first state: \(error)")
    }
  }
}

/// Signals: writes to special keys that begin with `#`, which have an additional effect in
/// scenarios.
extension KeyValueStore.Command {
  private static func signal(_ name: String, _ value: [UInt8] = []) -> Self {
    .put(key: Array("#\(name)".utf8), value: value)
  }

  /// Correct replicas neither propose this command nor vote for it.
  public static let impossible = signal("impossible")
  /// A command whose claim is false, in scenarios that use claims.
  public static let refutable = signal("refutable")
  public static let deposit = signal("deposit")
  public static let withdraw = signal("withdraw")
  /// Sets an alarm.
  public static let alarm = signal("alarm")

  /// A command that changes the members from the next epoch on.
  public static func reconfigure(_ members: [Member]) -> Self {
    signal("members", (try? CBOR.encode(members)) ?? [])
  }

  /// A command with a true claim, for which a solver needs `time`. The default budget allows the
  /// longest time. Commands with different numbers have different claims.
  package static func solve(
    _ number: UInt64, taking time: Micros, budget: UInt32 = Parameters().claimBudget
  ) -> Self {
    signal("solve", time.rawValue.encoded + budget.encoded + number.encoded)
  }

  /// The claims that a solver must prove for this command, in scenarios that use claims.
  var claims: [ModelClaim] {
    if case .put(Self.solverKey, let value) = self {
      guard let value, let time = try? UInt64(decoding: Array(value.prefix(8))),
        let budget = try? UInt32(decoding: Array(value.dropFirst(8).prefix(4)))
      else { return [] }
      return [ModelClaim(digest: encodedDigest, isTrue: true, budget: budget, time: Micros(time))]
    }
    // Plain writes have no claims. The operators' commands and the last writes of a run are of this
    // kind, and must be executed even if the members' solvers disagree.
    if case .put = self, self != .refutable { return [] }
    let claim = ModelClaim(digest: encodedDigest, isTrue: self != .refutable)
    return !claim.isTrue || claim.digest.bytes[0] < 64 ? [claim] : []
  }

  private static let solverKey = solve(0, taking: 0).entry.key

  var isSignal: Bool { entry.key.count > 1 && entry.key[0] == UInt8(ascii: "#") }

  /// The command as an operation of a request.
  public var bytes: [UInt8] { (try? CBOR.encode(self)) ?? [] }

  package init?(_ operation: [UInt8]) {
    guard let command = try? CBOR.decode(Self.self, from: operation) else { return nil }
    self = command
  }
}

private let values = KeyValueStore.values
private let withdrawals = Table<PublicKey, Done>("withdrawals")
private let impossible = KeyValueStore.Command.impossible.bytes

/// Witan's `KeyValueStore`, extended by a scenario's `StorePolicies`.
struct PolicedStore<Former: ReplicatedApplication, Claim: Provable>: ReplicatedApplication {
  typealias Command = KeyValueStore.Command
  typealias Event = [UInt8]
  typealias Alarm = Done

  static var settings: Settings {
    Settings(name: KeyValueStore.settings.name, revision: Former.self == NoApplication.self ? 1 : 2)
  }

  let policies: StorePolicies
  let former: Former

  func start(in tx: inout Transaction) throws {
    for index in 0..<policies.entries {
      let stamp = UInt32(index).encoded
      try tx.set(
        values[stamp],
        to: stamp + [UInt8](repeating: 0, count: index.isMultiple(of: 7) ? 1_500 : 900))
    }
  }

  func migrate(in tx: inout Transaction) throws {
    try tx.set(values[Array("migrated".utf8)], to: tx.block.encoded)
  }

  func apply(_ command: Command, in tx: inout Transaction) throws -> [UInt8]? {
    if command.isSignal {
      if command == .deposit { try tx.delete(withdrawals[tx.sender]) }
      if command == .withdraw { try tx.set(withdrawals[tx.sender], to: Done()) }
      if command == .alarm { try tx.wake(at: tx.now + StorePolicies.alarmDelay, with: Done()) }
    }
    // Revision 2 writes an extra row, so that a replica which runs the wrong revision ends up with
    // a different state.
    if Former.self != NoApplication.self {
      try tx.set(Row<SequenceNumber>("last write"), to: tx.block)
    }
    return try KeyValueStore().apply(command, in: &tx[as: KeyValueStore.self])
  }

  func wake(_ alarm: Done, in tx: inout Transaction) throws { try tx.emit([]) }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }

  func mayReceive(_ key: [UInt8], by reader: PublicKey, in state: Snapshot) -> Bool { true }

  func nextMembers(in state: Snapshot) throws -> [Member]? {
    try state[values[Command.reconfigure([]).entry.key]].flatMap {
      try? CBOR.decode([Member].self, from: $0)
    }
  }

  /// With `Never` as its type of claims, the store needs no solver.
  func claims(for command: Command) -> [Claim] { command.claims.compactMap { $0 as? Claim } }

  func admits(_ request: Request, in state: Snapshot) throws -> Bool {
    guard !request.operations.contains(impossible) else { return false }
    guard policies.needsDeposit, try state[withdrawals[request.client]] != nil else { return true }
    let commands = request.operations.compactMap { Command($0) }
    return commands.contains(.deposit) || commands.allSatisfy(\.isSignal)
  }

  func validate(_ block: Block, in state: Snapshot) -> Verdict {
    guard policies.exclusive > 0,
      block.requests.count(where: { Double($0.digest.bytes[0]) < policies.exclusive * 256 }) > 1
    else { return .valid }
    return .invalid(InvalidBlockError(code: 12, "it contains two exclusive requests"))
  }
}

/// A stand-in for a claim, which itself says whether it is true. Scenarios can thus use claims
/// without running the solver Z3.
struct ModelClaim: Provable {
  let digest: Digest
  let isTrue: Bool
  let title = "the command"
  var budget: UInt32 = 1
  /// The time that a solver needs for it. If nil, the scenario's `solverTime` decides.
  var time: Micros?

  func solveInThisProcess() -> Ruling {
    guard time ?? 0 <= timeLimit else { return Ruling(.rejected(.timedOut)) }
    return isTrue ? Ruling(.proved) : Ruling(.refuted("it says so itself"), counterexample: [])
  }
}

extension Deployment {
  /// The store with default policies, in its initial state, for scripted tests. New members get
  /// their vote without first reporting that they are ready.
  package static var store: Deployment {
    var store = StorePolicies().deployment
    store.skipsReadiness = true
    return store
  }

  /// The store's value for a key. Nil if the key has no value, or if the state is damaged.
  public subscript(key: [UInt8]) -> [UInt8]? { try? snapshot[KeyValueStore.values[key]] }
}

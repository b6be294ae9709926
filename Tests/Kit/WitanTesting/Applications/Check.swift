import Synchronization

/// A promise of an application, which an attack tries to break.
public struct Check<App: ReplicatedApplication>: Sendable {
  let add: @Sendable (inout Checks<App>) -> Void

  /// A condition that holds in the first state, after each command and alarm, and after each wait.
  public static func invariant(_ name: String, _ holds: @escaping @Sendable (Sandbox<App>) -> Bool)
    -> Self
  {
    Self { $0.invariants.append((name, holds)) }
  }

  /// A condition that holds between the states before and after an upgrade.
  public static func migration(
    _ name: String,
    _ holds: @escaping @Sendable (_ before: Sandbox<App>, _ after: Sandbox<App>) -> Bool
  ) -> Self {
    Self { $0.migrationRules.append((name, holds)) }
  }

  /// A condition that holds for each command that succeeds, such as that its sender had the right.
  public static func rule(
    _ name: String,
    _ holds: @escaping @Sendable (Step<App>, _ before: Sandbox<App>, _ after: Sandbox<App>) -> Bool
  ) -> Self {
    Self { $0.rules.append((name, holds)) }
  }

  /// A condition that holds for each block of alarms, such as that none acts too early.
  public static func alarmRule(
    _ name: String,
    _ holds: @escaping @Sendable (_ before: Sandbox<App>, _ after: Sandbox<App>) -> Bool
  ) -> Self {
    Self { $0.alarmRules.append((name, holds)) }
  }

  /// A condition for the answers to random queries, such as that they reveal nothing.
  public static func answers(
    _ holds: @escaping @Sendable (_ reader: PublicKey, App.Query, App.Answer, Sandbox<App>) -> Bool
  ) -> Self {
    Self { $0.answers.append(holds) }
  }

  /// Exactly the clients that can read a row of a table. Without this check, a stranger must not be able
  /// to read a private one.
  public static func readers<Key, Value>(
    of table: Table<Key, Value>,
    _ may:
      @escaping @Sendable (_ reader: PublicKey, _ row: (key: Key, value: Value), Sandbox<App>) ->
      Bool
  ) -> Self {
    Self { $0.readers[table.all.range.prefix] = { try may($0, table.all.decode($1, $2), $3) } }
  }

  /// Exactly the clients that receive an event.
  public static func receivers(
    _ may: @escaping @Sendable (_ reader: PublicKey, App.Event, Sandbox<App>) -> Bool
  ) -> Self {
    Self { $0.receivers = may }
  }

  /// A simpler application that gives the same replies and errors.
  public static func model<Model: ReplicatedApplication>(_ model: Model) -> Self
  where Model.Command == App.Command {
    Self { $0.models.append { try Deployment(model, revision: $0) } }
  }

  /// Pairs of commands whose order doesn't affect the tables.
  public static func commuting(_ commute: @escaping @Sendable (App.Command, App.Command) -> Bool)
    -> Self
  {
    Self { $0.commutations.append(commute) }
  }

  /// The processor time that a command may use.
  public static func timeLimit(_ limit: Duration) -> Self { Self { $0.timeLimit = limit } }

  /// The largest size of all rows. By default they may grow by 1 MiB, and by 16 bytes for each byte of the commands.
  public static func stateLimit(bytes: Int) -> Self { Self { $0.stateLimit = bytes } }

  /// A checker for each cluster.
  public static func checker(_ make: @escaping @Sendable (CheckerContext) -> any Checker) -> Self {
    Self { $0.checkers.append(make) }
  }

  /// Commands whose values random ones should use, because they are hard to guess: a few for each field.
  public static func examples(_ commands: App.Command...) -> Self {
    Self { $0.examples += commands }
  }

  /// Commands, events and alarms that this attack needn't reach often, by the names in its report: `"release"`, `"event filled"`.
  public static func mayBeRare(_ names: String...) -> Self { Self { $0.excused += names } }

  /// Several checks as one, to share them between tests.
  public static func all(_ checks: Self...) -> Self {
    Self { for check in checks { check.add(&$0) } }
  }

  /// An adversary that takes the place of half of the built-in ones. The name is one word.
  public static func adversary(_ name: String, _ adversary: some Adversary) -> Self {
    Self { $0.adversaries.append(Adversaries.Behaviour(name, adversary)) }
  }

  /// The kinds of cluster in which the application runs. Without this, they are `.default`,
  /// `.byzantine`, `.crash` and `.consortium`.
  public static func profiles(_ first: Profile, _ others: Profile...) -> Self {
    Self { $0.profiles = [first] + others }
  }

  /// Begins each run with a state of a real network: see `History.state()`. The runs copy and read all
  /// of it, so it should be small. The attack's clients have only the rights that this state gives them.
  public static func beginning(with state: RecordedState) throws -> Self {
    let map = try state.copiedWithoutEvents()
    return Self { $0.beginning = (map, state.time) }
  }

  /// A condition for each scenario.
  public static func condition(_ condition: some NetworkCondition) -> Self {
    Self { $0.conditions.append(condition) }
  }
}

struct Checks<App: ReplicatedApplication>: Sendable {
  var invariants: [(name: String, holds: @Sendable (Sandbox<App>) -> Bool)] = []
  var rules: [(name: String, holds: @Sendable (Step<App>, Sandbox<App>, Sandbox<App>) -> Bool)] = []
  /// By the prefix of the table. The arguments are the reader, and the bytes of key and value.
  var readers: [[UInt8]: @Sendable (PublicKey, [UInt8], [UInt8], Sandbox<App>) throws -> Bool] = [:]
  var receivers: (@Sendable (PublicKey, App.Event, Sandbox<App>) -> Bool)?
  var alarmRules: [(name: String, holds: @Sendable (Sandbox<App>, Sandbox<App>) -> Bool)] = []
  var answers: [@Sendable (PublicKey, App.Query, App.Answer, Sandbox<App>) -> Bool] = []
  var migrationRules: [(name: String, holds: @Sendable (Sandbox<App>, Sandbox<App>) -> Bool)] = []
  /// Each returns the first state of a revision, by default the latest.
  var models: [@Sendable (Int?) throws -> Deployment] = []
  var commutations: [@Sendable (App.Command, App.Command) -> Bool] = []
  var timeLimit: Duration?
  var stateLimit: Int?
  var checkers: [@Sendable (CheckerContext) -> any Checker] = []
  var excused: [String] = []
  var examples: [App.Command] = []
  var adversaries: [Adversaries.Behaviour] = []
  var conditions: [any NetworkCondition] = []
  var profiles: [Profile] = [.default, .byzantine, .crash, .consortium]
  var beginning: (state: StateMap, time: Timestamp)?
  let verdicts = ClaimVerdicts()

  /// The recorded state, or else the first state of the former revision, if there is one.
  func firstState(of application: App, clients: [TestClient]) throws -> Sandbox<App> {
    if let (state, time) = beginning {
      return try Sandbox(application, state: state, at: time, clients: clients)
    }
    guard App.Former.self != NoApplication.self else {
      return try Sandbox(application, clients: clients)
    }
    return try Sandbox(application, continuing: Sandbox(application.former, clients: clients))
  }
}

/// Remembers the solver's verdicts. An attack sends the same commands many times, and their claims can't read the state.
final class ClaimVerdicts: Sendable {
  private let known = Mutex<[[[UInt8]]: Bool]>([:])
  private let counts = Mutex((proved: 0, refuted: 0))

  /// Appears in the report, so that an application whose claims are never asked for is noticed.
  var tally: String { counts.withLock { "\($0.proved) proved, \($0.refuted) refuted" } }

  func areProved<App>(claimsOf block: BlockInput, in state: Sandbox<App>) -> Bool {
    guard state.deployment.obligation != nil else { return true }
    var key: [[UInt8]] = [[state.isEarly ? 0 : 1]]
    for request in block.requests { key += [request.client.bytes] + request.operations }
    if let verdict = known.withLock({ $0[key] }) { return verdict }
    let objection = state.objection(to: block)
    // Another thread may have checked the same block meanwhile.
    if known.withLock({ $0.updateValue(objection == nil, forKey: key) }) == nil {
      if objection == nil {
        let claims =
          state.deployment.requirement(for: block.requests, under: Parameters())?.claims.count ?? 0
        counts.withLock { $0.proved += claims }
      } else if case .refuted = objection {
        counts.withLock { $0.refuted += 1 }
      }
    }
    return objection == nil
  }
}

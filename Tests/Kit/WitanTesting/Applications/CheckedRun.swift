import CWitanInterception

/// The results and changes of a block.
struct BlockEffect: Equatable {
  let results: [CallResult]
  let changes: [StateMap.Change]

  /// The name of a part that differs.
  func difference(from other: Self) -> String {
    let row = (changes + other.changes).last {
      !changes.contains($0) || !other.changes.contains($0)
    }
    let table = row.map { RowRange(prefix: $0.key).table }
    return table.map { $0.isEmpty ? "events or alarms" : "rows of '\($0)'" } ?? "replies"
  }
}

/// Runs an application alone, and checks each block.
struct CheckedRun<App: ReplicatedApplication> {

  let make: @Sendable () -> App
  let checks: Checks<App>
  let draw: Draw
  var state: Sandbox<App>
  /// The earlier revision, until the upgrade.
  var former: (any ReplicatedApplication)?
  /// The number of times that each block with changes is repeated.
  let repetitions: Int
  /// A digest of all effects.
  private(set) var digest = Digest.zero
  /// The number of blocks for alarms.
  private(set) var alarms = 0

  init(
    _ make: @escaping @Sendable () -> App, _ former: (any ReplicatedApplication)?,
    _ clients: [TestClient],
    _ checks: Checks<App>,
    _ draw: Draw, repetitions: Int
  ) throws {
    self.make = make
    self.checks = checks
    self.draw = draw
    self.repetitions = repetitions
    func installed(on old: some ReplicatedApplication) throws -> Sandbox<App> {
      Sandbox(make(), continuing: try Sandbox(old, clients: clients))
    }
    state = try former.map { try installed(on: $0) } ?? Sandbox(make(), clients: clients)
    self.former = former
    digest = state.deployed.root
    for command in checks.examples { state.known.add(command) }
    try checkInvariants("in the first state")
  }

  /// Returns whether the command succeeded.
  mutating func perform(_ step: Step<App>) throws -> Bool {
    draw.show(
      "Step(by: \(text(step.sender).replacing(".key", with: "")), \(text(step.command))"
        + (step.delay == 0 ? ")" : ", after: \(step.delay.literal))")
        + (former == nil ? "," : ".beforeUpgrade,"))
    try wait(step.delay)
    // Otherwise a rule would take the effects of overdue alarms for those of the command.
    if state.deployed.deadline ?? Micros(.max) <= state.now { try wait(1) }
    let before = state
    let block = state.block(of: [try CBOR.encode(step.command)], by: step.sender)
    draw.begin(activity: "in `claims` for the last step")
    guard state.objection(to: block) == nil else { return false }
    draw.begin(activity: "in `apply` for the last step")
    let result = try execute(block)[0]
    if former != nil, result == .aborted(.malformed) { return false }
    do { state.known.add(try result.get(or: App.Failure.self) as App.Reply) } catch is App.Failure {
      return false
    } catch { throw Failure(check: "aborted", "the last step was aborted: \(error)") }
    state.known.add(step.command)
    for event in state.events[before.events.count...] { state.known.add(event) }
    for (name, holds) in checks.rules where former == nil && !holds(step, before, state) {
      throw Failure(
        check: "rule \(name)", "the last step succeeded, and broke the rule \"\(name)\"")
    }
    return true
  }

  /// Ends early if alarms keep setting further ones.
  mutating func wait(_ span: Micros) throws {
    guard span > 0 else { return }
    let end = state.now + span
    var overdue = 0
    for _ in 0..<48 {
      guard let block = state.blockForAlarm(until: end) else {
        state.now = end
        return try checkInvariants("after a wait of \(span.literal)")
      }
      draw.begin(activity: "in `wake`")
      let before = state
      try execute(block)
      for (name, holds) in checks.alarmRules where former == nil && !holds(before, state) {
        throw Failure(check: "rule \(name)", "an alarm broke the rule \"\(name)\"")
      }
      alarms += 1
      if state.deployed.deadline ?? Micros(.max) <= state.now { overdue += 1 }
    }
    guard overdue > 40 else { return }
    throw Failure(
      check: "deadline",
      "`wake` keeps setting an alarm that is already due, so that the network never rests")
  }

  @discardableResult
  mutating func execute(_ block: ExecutedBlock) throws -> [CallResult] {
    let before = state
    let effect = try Self.effect(of: block, on: &state, clock: 0)
    for bytes in effect.results.map(\.encoded)
      + effect.changes.flatMap({ [$0.key, $0.value ?? []] })
    {
      digest = SHA256.hash(digest.bytes + bytes)
    }
    try checkRepeating(block, from: before, effect)
    if let former {
      try compare(
        block, with: former, in: before, block.requests.isEmpty ? "an alarm" : "the last step")
    }
    if !effect.changes.isEmpty {
      try checkInvariants(block.requests.isEmpty ? "after an alarm" : "after the last step")
    }
    return effect.results
  }

  func checkInvariants(_ moment: @autoclosure () -> String) throws {
    draw.begin(activity: "in an invariant")
    for (name, holds) in checks.invariants where former == nil && !holds(state) {
      throw Failure(
        check: "invariant \(name)", "the invariant \"\(name)\" doesn't hold \(moment())")
    }
  }

  // MARK: Determinism

  static func effect(of block: ExecutedBlock, on state: inout Sandbox<App>, clock: Int64) throws
    -> BlockEffect
  {
    var results: [CallResult] = []
    let changes = try changes(of: &state, clock: clock) { results = try $0.execute(block) }
    return BlockEffect(results: results, changes: changes)
  }

  static func changes(
    of state: inout Sandbox<App>, clock: Int64, in body: (inout Sandbox<App>) throws -> Void
  ) throws -> [StateMap.Change] {
    // A step of the clock is about ten years, and changes every smaller unit.
    witan_freeze_clocks(1_700_000_000_000_000_000 + clock * 334_609_999_123_456_789)
    defer { witan_freeze_clocks(0) }
    state.deployed.state.beginTransaction()
    try body(&state)
    return state.deployed.state.endTransaction(keeping: true)
  }

  /// Executes a block again as another replica would, which has restarted and has another clock.
  private func checkRepeating(
    _ block: ExecutedBlock, from before: Sandbox<App>, _ effect: BlockEffect
  )
    throws
  {
    let ballast = Ballast()
    func again(clock: Int64) throws -> BlockEffect {
      ballast.grow()
      var other = before
      other.deployed = Deployed(make(), state: before.deployed.state)
      return try Self.effect(of: block, on: &other, clock: clock)
    }
    for _ in 0..<(effect.changes.isEmpty ? min(1, repetitions) : repetitions) {
      let other = try again(clock: 1)
      guard other != effect else { continue }
      let part = effect.difference(from: other)
      let cause =
        try (0..<32).allSatisfy { _ in try again(clock: 0) == effect }
        ? "it reads the clock: use `tx.now`"
        : "it depends on the order of a `Set` or `Dictionary`, on a random number, or on data outside its tables"
      throw Failure(check: "determinism", "two replicas get different \(part); \(cause)")
    }
  }

  /// A value as Swift source, with the names of the clients.
  func text(_ value: some Any) -> String {
    let units: [Substring: UInt64] = ["us": 1, "ms": 1_000, "s": 1_000_000]
    return state.clients.reduce(swiftLiteral(value)) { $0.replacing($1.key.hex, with: "\($1).key") }
      .replacing(/[0-9A-F]{8}(?:-[0-9A-F]{4}){3}-[0-9A-F]{12}(?!")/) {
        "UUID(uuidString: \"\($0.0)\")!"
      }
      .replacing(/\b(\d+)(us|ms|s)(?=[,)\]])/) {
        (Micros(UInt64($0.1) ?? 0) * (units[$0.2] ?? 1)).literal
      }
  }
}

/// Memory that is held between two runs, because the order of a set depends on its address.
final class Ballast {
  private var pointers: [UnsafeMutableRawPointer] = []

  func grow() { pointers += (5...40).map { .allocate(byteCount: 16 * $0, alignment: 8) } }

  deinit { for pointer in pointers { pointer.deallocate() } }
}

extension Micros {
  fileprivate var literal: String {
    let units: [(String, Micros)] = [
      ("days", .days(1)), ("hours", .hours(1)), ("seconds", .seconds(1)),
    ]
    return units.first { self > 0 && rawValue.isMultiple(of: $1.rawValue) }.map {
      ".\($0)(\(rawValue / $1.rawValue))"
    } ?? "\(rawValue)"
  }
}

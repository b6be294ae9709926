import CWitanInterception
import CWitanSystem

/// The results and changes of a block.
struct BlockEffect: Equatable {
  let results: [CallResult]
  let changes: [StateMap.Change]
  let members: [Member]?

  /// The changes to the application's own tables.
  var rows: [StateMap.Change] { changes.filter { RowRange(prefix: $0.key).isTable } }

  /// The name of a part that differs.
  func difference(from other: Self) -> String {
    let row = (changes + other.changes).last {
      !changes.contains($0) || !other.changes.contains($0)
    }
    let table = row.map { RowRange(prefix: $0.key).table }
    return table.map { $0.isEmpty ? "events or alarms" : "rows of '\($0)'" }
      ?? (members == other.members ? "replies" : "next members")
  }
}

/// Runs an application alone, and checks each block.
struct CheckedRun<App: ReplicatedApplication> {
  let make: @Sendable () -> App
  let checks: Checks<App>
  let draw: Draw
  var state: Sandbox<App>
  /// The earlier revision, until the upgrade.
  var models: [Deployment]
  /// The last step that succeeded, and the state before it.
  var previous: (step: Step<App>, before: Sandbox<App>)?
  /// The size of each row and of all, and the default limit.
  var sizes: (rows: [[UInt8]: Int], total: Int, limit: Int) = ([:], 0, 1 << 20)
  /// The number of times that each block with changes is repeated.
  let repetitions: Int
  /// A digest of all effects.
  private(set) var digest = Digest.zero
  /// The cost of the last step, and whether it or an alarm before it has changed the state.
  private(set) var cost = 0
  private(set) var hasChanged = false
  var situations = Situations()
  /// The names of the events and alarms since they were last taken.
  private var occurrences: [String] = []
  /// The kinds of command with their errors. The slower checks apply only to the first refusal of each.
  private var refusals: Set<Pair<String, [UInt8]>> = []

  init(
    _ make: @escaping @Sendable () -> App,
    _ clients: [TestClient],
    _ checks: Checks<App>,
    _ draw: Draw, repetitions: Int
  ) throws {
    self.make = make
    self.checks = checks
    self.draw = draw
    self.repetitions = repetitions
    state = try checks.firstState(of: make(), clients: clients)
    let isUpgrade = state.isEarly
    models = try checks.models.map { try $0(isUpgrade ? App.Former.settings.revision : nil) }
    for (key, value) in try state.entries { sizes.rows[key] = key.count + value.count }
    sizes.total = sizes.rows.values.reduce(0, +)
    sizes.limit += sizes.total
    digest = state.deployment.root
    for command in checks.examples { state.known.add(example: Precedent(command, by: nil)) }
    try checkInvariants("in the first state")
  }

  mutating func takeOccurrences() -> [String] { exchange(&occurrences, with: []) }

  /// Returns whether the command succeeded.
  mutating func perform(_ step: Step<App>) throws -> Bool {
    draw.show(
      "Step(by: \(text(step.sender).replacing(".key", with: "")), \(step.isEarly ? "former: " : "")\(text(step.value))"
        + (step.delay == .zero ? ")" : ", after: \(step.delay.literal))")
        + ",")
    hasChanged = false
    try checkWithLateAlarms(step)
    try wait(step.delay)
    // Otherwise a rule would take the effects of overdue alarms for those of the command.
    if state.deployment.deadline ?? .distantFuture <= state.now { try wait(.microseconds(1)) }
    let before = state
    let block = state.block(of: [step.operation], by: step.sender)
    cost = 0
    draw.begin(activity: "in `claims` for the last step")
    guard state.admits(block), checks.verdicts.areProved(claimsOf: block, in: state) else {
      return false
    }
    draw.begin(activity: "in `apply` for the last step")
    let kind = step.kind
    let effect = try execute(block, of: kind)
    defer { situations.add(effect, of: kind, from: before, to: state) }
    if step.isEarly {
      guard let reply = try? effect.results[0].get(or: App.Former.Failure.self) as App.Former.Reply
      else {
        return false
      }
      state.known.add(Precedent(step.value, by: step.sender, results: [reply]))
      return true
    }
    do {
      let reply: App.Reply = try effect.results[0].get(or: App.Failure.self)
      let events: [Any] = Array(state.events[before.events.count...])
      state.known.add(Precedent(step.command, by: step.sender, results: [reply] + events))
    } catch is App.Failure {
      return false
    } catch { throw PropertyError(check: "aborted", "the last step was aborted: \(error)") }
    for (name, holds) in checks.rules where !holds(step, before, state) {
      throw PropertyError(
        check: "rule \(name)", "the last step succeeded, and broke the rule \"\(name)\"")
    }
    try checkCommuting(step, from: before)
    return true
  }

  /// Alarms wait if many are due at once, so a command can run before one whose time has come. The
  /// rules must hold for such a command, too. It runs on a copy of the state.
  private func checkWithLateAlarms(_ step: Step<App>) throws {
    var before = state
    before.now = max(state.now, state.now + step.delay)
    guard !step.isEarly, !checks.rules.isEmpty,
      before.deployment.deadline ?? .distantFuture <= before.now,
      case let block = before.block(of: [step.operation], by: step.sender), before.admits(block),
      checks.verdicts.areProved(claimsOf: block, in: before)
    else { return }
    var after = before
    draw.begin(activity: "in `apply` for the last step, while alarms are late")
    let events = try? state.application.transact(
      on: &after.deployment.state, by: step.sender, in: block.header.height, at: before.now
    ) { _ = try state.application.apply(step.command, in: &$0) }
    guard let events else { return }
    after.events += events
    for (name, holds) in checks.rules where !holds(step, before, after) {
      throw PropertyError(
        check: "rule \(name)",
        "while an alarm was late, the last step succeeded, and broke the rule \"\(name)\"; "
          + "check `tx.now` in the command")
    }
  }

  /// Migrates the data, unless that has happened.
  mutating func upgrade() throws {
    guard state.isEarly else { return }
    draw.begin(activity: "in `migrate`")
    let before = state
    try execute(state.blockForUpgrade, of: "upgrade")
    for (name, holds) in checks.migrationRules where !holds(before, state) {
      throw PropertyError(check: "rule \(name)", "`migrate` broke the rule \"\(name)\"")
    }
  }

  /// Ends early if alarms keep setting further ones.
  mutating func wait(_ span: Duration) throws {
    guard span > .zero else { return }
    let end = state.now + span
    var overdue = 0
    for _ in 0..<48 {
      guard let block = state.blockForAlarm(until: end) else {
        state.now = end
        return try checkInvariants("after a wait of \(span.literal)")
      }
      draw.begin(activity: "in `wake`")
      let before = state
      let effect = try execute(block, of: "alarm")
      situations.add(effect, of: "alarm", from: before, to: state)
      for (name, holds) in checks.alarmRules where !state.isEarly && !holds(before, state) {
        throw PropertyError(check: "rule \(name)", "an alarm broke the rule \"\(name)\"")
      }
      if state.deployment.deadline ?? .distantFuture <= state.now { overdue += 1 }
    }
    guard overdue > 40 else { return }
    throw PropertyError(
      check: "deadline",
      "`wake` keeps setting an alarm that is already due, so that the network never rests")
  }

  @discardableResult
  private mutating func execute(_ block: BlockInput, of kind: String) throws -> BlockEffect {
    let before = state
    let began = witan_thread_time()
    let effect = try Self.effect(of: block, on: &state, clock: 0)
    try checkTime(.nanoseconds(witan_thread_time() - began), of: block)
    for bytes in effect.results.map(\.encoded)
      + effect.changes.flatMap({ [$0.key, $0.value ?? []] })
    {
      digest = SHA256.hash(digest.bytes + bytes)
    }
    record(effect, from: before)
    var isNew = true
    if case .failure(let error)? = effect.results.first {
      isNew = refusals.insert(Pair(kind, error)).inserted
    }
    if isNew { try checkRepeating(block, from: before, effect) }
    try checkModels(block, effect)
    try checkSize(after: block, effect)
    try checkListed(effect)
    if !effect.changes.isEmpty {
      try checkInvariants(
        block.change != nil
          ? "after the upgrade" : block.requests.isEmpty ? "after an alarm" : "after the last step")
    }
    if isNew { checkCaughtErrors(in: block, from: before) }
    return effect
  }

  private mutating func record(_ effect: BlockEffect, from before: Sandbox<App>) {
    let output = state.deployment.output
    cost = output.costs.first ?? 0
    guard !effect.changes.isEmpty else { return }
    let former = before.deployment.state
    if effect.changes.contains(where: { $0.value != (try? former.value(of: $0.key)) }) {
      hasChanged = true
    }
    for row in effect.rows { state.known.add(numbersIn: row.value ?? []) }
    occurrences += state.events[before.events.count...].map(Coverage<App>.name(ofEvent:))
    occurrences += output.alarms.compactMap { try? CBOR.decode(from: $0) }.map(
      Coverage<App>.name(ofAlarm:))
  }

  func checkInvariants(_ moment: @autoclosure () -> String) throws {
    draw.begin(activity: "in an invariant")
    for (name, holds) in checks.invariants where !state.isEarly && !holds(state) {
      throw PropertyError(
        check: "invariant \(name)", "the invariant \"\(name)\" doesn't hold \(moment())")
    }
  }

  // MARK: Determinism

  static func effect(of block: BlockInput, on state: inout Sandbox<App>, clock: Int64) throws
    -> BlockEffect
  {
    var results: [CallResult] = []
    let changes = try changes(of: &state, clock: clock) { results = try $0.execute(block) }
    return BlockEffect(results: results, changes: changes, members: state.deployment.nextMembers)
  }

  static func changes(
    of state: inout Sandbox<App>, clock: Int64, in body: (inout Sandbox<App>) throws -> Void
  ) throws -> [StateMap.Change] {
    // A step of the clock is about ten years, and changes every smaller unit.
    witan_freeze_clocks(1_700_000_000_000_000_000 + clock * 334_609_999_123_456_789)
    defer { witan_freeze_clocks(0) }
    state.deployment.state.beginTransaction()
    try body(&state)
    defer { state.deployment.state.endTransaction(keeping: true) }
    return state.deployment.state.transactionChanges
  }

  /// Executes a block again as another replica would, which has restarted and has another clock.
  private func checkRepeating(
    _ block: BlockInput, from before: Sandbox<App>, _ effect: BlockEffect
  )
    throws
  {
    let ballast = Ballast()
    func again(clock: Int64) throws -> BlockEffect {
      ballast.grow()
      var other = before
      other.deployment = try Deployment(make(), state: before.deployment.state)
      return try Self.effect(of: block, on: &other, clock: clock)
    }
    for _ in 0..<(effect.changes.isEmpty ? min(1, repetitions) : repetitions) {
      let other = try again(clock: 1)
      guard other != effect else { continue }
      let part = effect.difference(from: other) + (block.change == nil ? "" : " in `migrate`")
      let cause =
        try (0..<32).allSatisfy { _ in try again(clock: 0) == effect }
        ? "it reads the clock: use `tx.now`"
        : "it depends on the order of a `Set` or `Dictionary`, on a random number, or on data outside its tables"
      throw PropertyError(check: "determinism", "two replicas get different \(part); \(cause)")
    }
  }

  /// A value as Swift source, with the names of the clients.
  func text(_ value: some Any) -> String {
    state.clients.reduce(swiftLiteral(value)) { $0.replacing($1.key.hex, with: "\($1).key") }
      .replacing(/[0-9A-F]{8}(?:-[0-9A-F]{4}){3}-[0-9A-F]{12}(?!")/) {
        "UUID(uuidString: \"\($0.0)\")!"
      }
      .replacing(/"(\w)\1{15,}"/) { "String(repeating: \"\($0.1)\", count: \($0.0.count - 2))" }
      .replacing(/\[(\d+)(?:, \1){7,}\]/) {
        "Array(repeating: \($0.1), count: \($0.0.split(separator: ",").count))"
      }
      .replacing(/(-?\d[\d.e+-]*) seconds(?=[,)\]])/) {
        Duration.microseconds(((Double($0.1) ?? 0) * 1e6).rounded()).literal
      }
  }
}

/// Memory that is held between two runs, because the order of a set depends on its address.
final class Ballast {
  private var pointers: [UnsafeMutableRawPointer] = []

  func grow() { pointers += (5...40).map { .allocate(byteCount: 16 * $0, alignment: 8) } }

  deinit { for pointer in pointers { pointer.deallocate() } }
}

extension Duration {
  fileprivate var literal: String {
    let count = Micros(self < .zero ? .zero - self : self).rawValue
    let units: [(String, Micros)] = [
      ("days", .days(1)), ("hours", .hours(1)), ("seconds", .seconds(1)),
    ]
    let (name, unit) = units.first { count.isMultiple(of: $1.rawValue) } ?? ("microseconds", 1)
    return count == 0 ? ".zero" : ".\(name)(\(self < .zero ? "-" : "")\(count / unit.rawValue))"
  }
}

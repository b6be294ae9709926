import CWitanInterception

/// Runs an application alone through the same blocks several times. Each run differs from the first
/// in one respect, so that different output names its own cause.
struct Inspection<App: Replicated> {
  /// Bytes that the application returned.
  struct Output: Hashable {
    enum Source: String {
      case apply = "`apply` returned two results for the same request"
      case state = "the state has different bytes after the same requests"
      case answer = "`answer` returned two answers to the same query"
      case members = "`nextMembers` returned different members after the same requests"
    }

    let source: Source
    let bytes: [UInt8]
  }

  let make: @Sendable () -> App
  let settings: AttackSettings<App>
  let draw: Draw
  var blocks: [ExecutedBlock] = []

  static var changeLabel: String { "change the state" }

  /// The time of all clocks in nanoseconds, except in the run that changes it.
  private static var usualTime: Int64 { 1_700_000_000_000_000_000 }

  /// All checks, including those that are too slow to repeat for each cluster.
  func checkAlone() throws {
    // A small dictionary has the same order in every other run.
    let outputs = try check(repetitions: blocks.count <= 3 ? 24 : 4)
    checkMalformedOperations()
    // Otherwise the attack would pass because all operations are refused.
    let states = Set(outputs.filter { $0.source == .state })
    draw.classify(states.count > 1, Self.changeLabel)
    draw.expectSameInOtherProcess(
      digest(blocks.flatMap(\.operations)),
      else: Failure(
        check: "operations",
        "the test draws other operations in a second process; use only `draw`, and encode "
          + "dictionaries and JSON with sorted keys"))
    draw.expectSameInOtherProcess(
      digest(outputs.map(\.bytes)),
      else: Failure(
        check: "determinism",
        "the same requests gave other results or states in a second process; the application "
          + "probably depends on `hashValue`, or on the order of a `Dictionary` or `Set`"))
  }

  private func digest(_ parts: [[UInt8]]) -> String {
    SHA256.hash(parts.flatMap { SHA256.hash($0).bytes }).hex
  }

  @discardableResult
  func check(repetitions: Int) throws -> [Output] {
    witan_freeze_clocks(Self.usualTime)
    defer { witan_freeze_clocks(0) }
    let outputs = run { _ in }
    try checkRepetitions(repetitions, of: outputs)
    do {
      try checkCopies()
      try checkClock(outputs)
      try checkRestoring(outputs)
      try checkOptions()
    } catch {
      // Any check fails by chance if the application isn't deterministic.
      try checkRepetitions(32, of: outputs)
      throw error
    }
    return outputs
  }

  /// Executes all blocks. `interlude` runs in the first state and after each block.
  private func run(interlude: (inout App) throws -> Void) rethrows -> [Output] {
    var application = make()
    var outputs: [Output] = []
    for block in [nil] + blocks {
      if let block {
        draw.begin(activity: "in `apply` for \(block.operations.literal)")
        for result in application.execute(block) {
          outputs.append(.init(source: .apply, bytes: result))
        }
      }
      try interlude(&application)
      draw.begin(activity: "in \(App.stateName) or `answer`")
      outputs.append(.init(source: .state, bytes: application.stateBytes))
      for query in settings.queries {
        outputs.append(
          .init(source: .answer, bytes: application.answer(query, for: PublicKey()) ?? []))
      }
      let members = application.nextMembers.map { $0.map { "\($0.id) \($0.key) \($0.power)" } }
      outputs.append(
        .init(source: .members, bytes: members?.joined(separator: ", ").utf8Bytes ?? []))
    }
    return outputs
  }

  private func compare(
    _ expected: [Output], _ actual: [Output], _ check: String, cause: @autoclosure () -> String
  ) throws {
    guard let (one, other) = zip(expected, actual).first(where: { $0 != $1 }) else { return }
    throw Failure(
      check: check,
      "\(one.source.rawValue), \(one.bytes.excerpt) and \(other.bytes.excerpt); \(cause())")
  }

  // MARK: Determinism

  /// The order of a dictionary depends on its address. Memory is held between the runs, so that
  /// each gets other addresses.
  private func repeated(_ count: Int) -> [[Output]] {
    var states: [App] = []
    var ballast: [UnsafeMutableRawPointer] = []
    defer { withExtendedLifetime(states) { for pointer in ballast { pointer.deallocate() } } }
    return (0..<count).map { _ in
      for size in 5...32 { ballast.append(.allocate(byteCount: 16 * size, alignment: 8)) }
      return run { states.append($0) }
    }
  }

  private func checkRepetitions(_ count: Int, of outputs: [Output]) throws {
    for again in repeated(count) {
      try compare(outputs, again, "determinism", cause: cause(of: outputs, again))
    }
  }

  /// Orders recur, and often only permute the bytes. State outside the application moves on.
  private func cause(of one: [Output], _ other: [Output]) -> String {
    let index = zip(one, other).prefix { $0 == $1 }.count
    let values = repeated(48).map { $0[index].bytes }
    let changes = zip(values, values.dropFirst()).count { $0 != $1 }
    let isPermuted = Set((values + [one[index].bytes]).map { $0.sorted() }).count == 1
    return isPermuted || changes >= 2 * Set(values).count
      ? "it probably depends on the order of a `Dictionary` or `Set`: sort the keys"
      : "`apply` probably has a side effect: it uses a global variable, a file or a random number "
        + "generator. Keep all state in the application's properties"
  }

  /// A host restores a state into a copy of the application, which it may discard.
  private func checkCopies() throws {
    var earlier: (copy: App, state: [UInt8])?
    _ = try run { application in
      if let earlier, earlier.copy.stateBytes != earlier.state {
        throw Failure(
          check: "copies",
          "`apply` has a side effect: it changed an earlier copy of the application. Keep the "
            + "state in values, not in class instances")
      }
      earlier = (application, application.stateBytes)
    }
  }

  private func checkClock(_ outputs: [Output]) throws {
    defer { witan_freeze_clocks(Self.usualTime) }
    // About 400 days, and a change in every smaller unit.
    let step: Int64 = 34_609_999_123_456_789
    var steps: Int64 = 1
    witan_freeze_clocks(Self.usualTime + step)
    let later = run { _ in
      steps = min(steps + 1, 50)
      witan_freeze_clocks(Self.usualTime + steps * step)
    }
    try compare(
      outputs, later, "clock",
      cause: "it reads the clock, which differs between replicas: use `header.timestamp`")
  }

  // MARK: Restoring

  private func checkRestoring(_ outputs: [Output]) throws {
    func restore(_ body: () throws -> Void) throws {
      draw.begin(activity: "in `restore`")
      do { try body() } catch {
        throw Failure(
          check: "restore", "`restore` rejected the application's own state: \(error)")
      }
    }
    let restarted = try run { application in
      let state = application.savedState
      application = make()
      try restore { try application.restore(from: state) }
    }
    try compare(
      outputs, restarted, "snapshot",
      cause: "the second came after a restart. Some state, such as a cache, is missing from "
        + "\(App.stateName) or `restore`")
    // A replica that is behind restores a newer state over its own.
    var behind = make()
    let transferred = try run { application in
      let state = application.savedState
      swap(&application, &behind)
      try restore { try application.restore(from: state) }
    }
    try compare(
      outputs, transferred, "transfer",
      cause: "the second came after a state transfer. `restore` must replace all earlier state, "
        + "including caches")
  }

  /// Any client can send any bytes. Only traps and hangs count here.
  private func checkMalformedOperations() {
    guard let last = blocks.last?.operations.last else { return }
    var application = make()
    for block in blocks.dropLast() { application.execute(block) }
    for operation in [Array(last.dropLast()), last + [0xff], last.map { ~$0 }, [0xff]]
    where !operation.isEmpty {
      draw.begin(
        activity: "for the malformed operation \(operation.excerpt), which any client can send")
      var copy = application
      let block = ExecutedBlock(operation, at: blocks.count - 1)
      if copy.accepts(block) { copy.execute(block) }
      _ = (copy.stateBytes, copy.answer(operation, for: PublicKey()))
    }
  }
}

/// Until its upgrade, a run executes and reads everything with both programs, like a mixed cluster.
extension CheckedRun {
  /// Migrates the data, unless that has happened.
  mutating func upgrade(seed: UInt64) throws {
    guard let old = former.take() else { return }
    try compareConstants(with: old)
    try compareReads(with: old, seed: seed)
    draw.begin(activity: "in `migrate`")
    let before = state
    let outcomes = try (0...repetitions).map { [ballast = Ballast()] round in
      ballast.grow()
      state = before
      return try Self.changes(of: &state, clock: Int64(round)) { try $0.upgrade() }
    }
    guard outcomes.allSatisfy({ $0 == outcomes[0] }) else {
      throw Failure(
        check: "determinism",
        "two replicas get different rows in `migrate`; it depends on the order of a `Set` or `Dictionary`, the clock or a random number"
      )
    }
    try checkInvariants("after the upgrade")
    for (name, holds) in checks.migrationRules where !holds(before, state) {
      throw Failure(check: "rule \(name)", "`migrate` broke the rule \"\(name)\"")
    }
  }

  /// Executes a block with both programs, on copies of a state.
  func compare<Old: ReplicatedApplication>(
    _ block: ExecutedBlock, with old: Old, in state: Sandbox<App>,
    _ subject: @autoclosure () -> String
  ) throws {
    var first = Sandbox(old, continuing: state)
    var second = state
    for request in block.requests
    where first.deployed.judge(request, under: Parameters())
      != second.deployed.judge(request, under: Parameters())
    {
      throw Failure(
        check: "upgrade",
        "the programs have different claims for \(subject()); add a command with a `firstRevision` instead"
      )
    }
    let expected = try CheckedRun<Old>.effect(of: block, on: &first, clock: 0)
    let effect = try Self.effect(of: block, on: &second, clock: 0)
    guard effect != expected else { return }
    let isUnknown = [expected, effect].map { $0.results == [.aborted(.malformed)] }
    let cause =
      isUnknown[0]
      ? "the earlier one doesn't know the command: name its revision in `firstRevision(of:)`"
      : isUnknown[1]
        ? "the new one can't decode the command: keep its case and labels"
        : "they get different \(effect.difference(from: expected)): keep the old behaviour while `tx.revision` is \(Old.revision)"
    throw Failure(
      check: "upgrade", "before the upgrade, the programs differ on \(subject()); \(cause)")
  }

  /// The steps have only commands that the new program can encode.
  func compareCommand<Old: ReplicatedApplication>(of old: Old, seed: UInt64) throws {
    var choices = Draw(seed: seed)
    for _ in 0..<4 {
      guard let step = try? Sandbox(old, continuing: state).randomStep(&choices) else { return }
      try compare(
        state.block(of: [CBOR.encode(step.command)], by: step.sender), with: old, in: state,
        "\(text(step.command)) of \(text(step.sender)), a random command of the earlier one that was tried between the steps"
      )
    }
  }

  private func compareConstants<Old: ReplicatedApplication>(with old: Old) throws {
    guard App.name == Old.name, make().keptEvents == old.keptEvents,
      App.sharesRequests == Old.sharesRequests
    else {
      throw Failure(
        check: "upgrade",
        "`name`, `keptEvents` and `sharesRequests` can't change in a running network")
    }
    guard try Deployed(make(), revision: Old.revision).root == Deployed(old).root else {
      throw Failure(
        check: "upgrade",
        "the first states differ; keep `start` as it was while `tx.revision` is \(Old.revision)")
    }
  }

  private func compareReads<Old: ReplicatedApplication>(with old: Old, seed: UInt64) throws {
    var choices = Draw(seed: seed)
    let other = Sandbox(old, continuing: state)
    var reads: [(String, Reading)] = [("the events", .events(after: .start))]
    for row in try state.entries {
      let range = RowRange(start: row.key, end: row.key + [0])
      reads.append(("a row of '\(range.table)'", .rows(range: range, limit: 1)))
    }
    for _ in 0..<8 where Old.Query.self != Never.self {
      guard let query = try? other.random(Old.Query.self, &choices) else { break }
      reads.append((text(query), .query(bytes: try CBOR.encode(query))))
    }
    for (subject, read) in reads {
      for client in state.clients
      where other.deployed.answer(read.question, for: client.key)
        != state.deployed.answer(read.question, for: client.key)
      {
        throw Failure(
          check: "upgrade",
          "before the upgrade, the programs differ when \(client) reads \(subject); keep the old behaviour while `state.revision` is \(Old.revision)"
        )
      }
    }
  }
}

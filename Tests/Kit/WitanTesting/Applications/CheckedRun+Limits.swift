/// Limits, models, commuting commands and malformed ones.
extension CheckedRun {
  func checkTime(_ time: Duration, of block: BlockInput) throws {
    guard let limit = checks.timeLimit, time > limit, !block.requests.isEmpty else { return }
    throw PropertyError(check: "time", "the last step took \(time); the limit is \(limit)")
  }

  mutating func checkSize(after block: BlockInput, _ effect: BlockEffect) throws {
    for change in effect.rows {
      let size = change.value.map { change.key.count + $0.count } ?? 0
      sizes.total += size - (sizes.rows.updateValue(size, forKey: change.key) ?? 0)
    }
    sizes.limit += 16 * block.requests.reduce(0) { $0 + $1.operationBytes }
    let limit = checks.stateLimit ?? sizes.limit
    guard sizes.total > limit else { return }
    throw PropertyError(
      check: "size",
      "the rows have \(sizes.total) bytes, and \(limit) are allowed; bound the state, or set `.stateLimit(bytes:)`"
    )
  }

  /// A list of tables is written by hand. If there is one, it must be complete.
  func checkListed(_ effect: BlockEffect) throws {
    let listed = App.settings.tables.map(\.prefix)
    guard !state.isEarly, !listed.isEmpty,
      let row = effect.rows.first(where: {
        $0.value != nil && !listed.contains(RowRange(prefix: $0.key).prefix)
      })
    else { return }
    throw PropertyError(
      check: "tables",
      "'\(RowRange(prefix: row.key).table)' is written, but isn't among the `tables` of the settings"
    )
  }

  mutating func checkModels(_ block: BlockInput, _ effect: BlockEffect) throws {
    func words(_ results: [CallResult]) -> String {
      do {
        return try results.map { text(try $0.get(or: App.Failure.self) as App.Reply) }.joined()
      } catch { return "the error \(text(error))" }
    }
    for index in models.indices {
      let expected = try models[index].execute(block).replies.flatMap(CallResult.all)
      guard expected != effect.results else { continue }
      throw PropertyError(
        check: "model",
        "the last step returned \(words(effect.results)), but the model returned \(words(expected))"
      )
    }
  }

  /// Executes this step and the previous one in both orders, in one block.
  mutating func checkCommuting(_ step: Step<App>, from before: Sandbox<App>) throws {
    guard !checks.commutations.isEmpty,
      let (first, start) = exchange(&previous, with: (step, before)),
      checks.commutations.contains(where: { $0(first.command, step.command) })
    else { return }
    let tables = try [[first, step], [step, first]].map { order in
      var copy = start
      var block = start.block(of: [], by: step.sender)
      block.requests = order.flatMap { start.block(of: [$0.operation], by: $0.sender).requests }
      try copy.execute(block)
      return try copy.entries.map { [$0.key, $0.value] }
    }
    guard tables[0] != tables[1] else { return }
    throw PropertyError(
      check: "commuting", "\(text(first.command)) and \(text(step.command)) don't commute")
  }

  /// Repeats a block with too small a budget, to find a `try!` that traps, or a `try?` that hangs.
  func checkCaughtErrors(in block: BlockInput, from before: Sandbox<App>) {
    let cost = max(cost, state.deployment.output.alarmCost)
    guard cost > 0 else { return }
    draw.begin(
      activity: "when the budget of the last step ran out; use `try`, not `try!` or `try?`")
    var copy = before
    var block = block
    block.requestBudget = cost * Int(digest.bytes[0]) / 256
    _ = try? copy.execute(block)
  }

  /// Any client can send any bytes. Only traps and hangs count here.
  func checkMalformed(_ step: Step<App>) {
    // A command of bytes has a format of its own.
    let bytes = step.value as? [UInt8] ?? step.operation
    for damaged in [Array(bytes.dropLast()), bytes + [0xFF], bytes.map { ~$0 }, [0xFF]] {
      let operation = step.value is [UInt8] ? (try? CBOR.encode(damaged)) ?? [] : damaged
      draw.begin(
        activity:
          "for the malformed command \(Array(damaged.prefix(48))), which any client can send")
      var copy = state
      let block = copy.block(of: [operation], by: step.sender)
      if !operation.isEmpty, copy.admits(block), copy.objection(to: block) == nil {
        _ = try? copy.execute(block)
      }
    }
  }
}

import CWitanSystem

/// Limits, invariants, models and commuting operations.
extension Inspection {
  func checkOptions() throws {
    var application = make()
    var models = settings.models
    var usualLimit = application.stateBytes.count + 1 << 20
    try checkState(of: application, usualLimit, "in the first state")
    for (index, block) in blocks.enumerated() {
      draw.begin(activity: "while the options were checked for \(block.operations.literal)")
      try checkCommuting(at: index, from: application)
      let results = try timed(block) { application.execute(block) }
      for index in models.indices {
        let expected = models[index].execute(block)
        guard results != expected else { continue }
        throw Failure(
          check: "model",
          "`apply` returned \(results.literal) for \(block.operations.literal), but the model "
            + "returned \(expected.literal)")
      }
      usualLimit += 16 * block.requests.reduce(0) { $0 + $1.operationBytes }
      try checkState(
        of: application, usualLimit, "after block \(index + 1), \(block.operations.literal)")
    }
  }

  private func checkState(
    of application: App, _ usualLimit: Int, _ moment: @autoclosure () -> String
  ) throws {
    for (name, holds) in settings.invariants where !holds(application) {
      throw Failure(
        check: "invariant \(name)", "the invariant \"\(name)\" doesn't hold \(moment())")
    }
    let size = application.stateBytes.count
    let limit = settings.stateLimit ?? usualLimit
    guard size > limit else { return }
    throw Failure(
      check: "size",
      "\(App.stateName) has \(size) bytes \(moment()), and \(limit) are allowed; bound the "
        + "state, or set `.stateLimit(bytes:)`")
  }

  private func timed(_ block: ExecutedBlock, _ body: () -> [[UInt8]]) throws -> [[UInt8]] {
    guard let limit = settings.timeLimit else { return body() }
    func processorTime() -> Duration { .nanoseconds(witan_thread_time()) }
    let start = processorTime()
    let results = body()
    let time = (processorTime() - start) / max(1, block.requests.count)
    guard time > limit else { return results }
    throw Failure(
      check: "time", "`apply` took \(time) for \(block.operations.literal); the limit is \(limit)")
  }

  /// Executes the first requests of two successive blocks in both orders.
  private func checkCommuting(at index: Int, from application: App) throws {
    guard !settings.commutations.isEmpty else { return }
    var pair = blocks[index]
    pair.requests = blocks[index...].prefix(2).compactMap(\.requests.first)
    let operations = pair.operations
    guard pair.requests.count == 2, operations.count == 2,
      settings.commutations.contains(where: { $0(operations[0], operations[1]) })
    else { return }
    var one = application
    var other = application
    one.execute(pair)
    pair.requests.reverse()
    other.execute(pair)
    guard one.stateBytes != other.stateBytes else { return }
    throw Failure(
      check: "commuting",
      "\(operations[0].excerpt) and \(operations[1].excerpt) don't commute: the states are "
        + "\(one.stateBytes.excerpt) and \(other.stateBytes.excerpt)")
  }
}

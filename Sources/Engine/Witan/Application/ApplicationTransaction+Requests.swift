/// The execution of one request.
extension ApplicationTransaction {
  private struct NeedsAnotherRequest: Error {}

  /// Returns the request's results. Separate calls run in order until the reply is full, the budget
  /// is used up, or one has claims. The client sends the rest again, and those that were deferred.
  mutating func run(
    _ request: Request, of application: App, in block: BlockInput, within budget: Int?,
    proofs: (any ProofPolicy)?
  ) -> [UInt8] {
    guard let budget else { return CallResult.aborted(.deferred).encoded }
    let operations = request.operations
    isCommand = true
    state.meter.budget = budget
    // The session stores the reply. Without this bound, a few bytes could copy a large row into
    // each session.
    readableBytes = 4 * request.footprint
    guard App.isShared(request) else {
      return run(operations[...], of: application, in: block, room: Bounds.replyBytes)
        ?? CallResult.aborted(.tooLarge).encoded
    }
    unchecked = proofs
    var reply: [UInt8] = []
    for index in 1..<operations.count where state.meter.cost <= budget || index == 1 {
      let room = Bounds.replyBytes - reply.count
      guard let result = run(operations[index...index], of: application, in: block, room: room)
      else { break }
      reply += result
    }
    return reply
  }

  /// Runs operations as one transaction, and returns their results. Changes nothing, and returns
  /// nil, if they need another request.
  private mutating func run(
    _ operations: Slice<Request.Operations>, of application: App, in block: BlockInput, room: Int
  ) -> [UInt8]? {
    var results = ByteWriter()
    var count = 0
    let meter = state.meter
    let costBefore = meter.cost
    do {
      try attempt { tx in
        for operation in operations {
          meter.beginCall()
          block.announce(operation, of: App.Command.self, from: tx.sender)
          let result = try tx.run(operation, of: application)
          if let fault = tx.state.fault { throw fault }
          if case .aborted(let error) = result { throw error }
          let size = results.count
          results.write(result)
          meter.count(rows: 0, bytes: results.count - size)
          guard meter.cost - costBefore <= meter.budget else {
            throw Aborted.overBudget(cost: meter.cost - costBefore, budget: meter.budget)
          }
          count += 1
          guard results.count <= room else { throw NeedsAnotherRequest() }
        }
      }
    } catch var error {
      if results.count > room || unchecked != nil && error is NeedsAnotherRequest {
        return nil
      }
      // It may fit into the budget of a request, which it didn't get in this block.
      if case Aborted.overBudget = error, meter.budget < block.requestBudget {
        error = Aborted.deferred
      }
      results.reset()
      for _ in 0..<count { results.write(CallResult.rolledBack) }
      results.write(CallResult(error, of: App.Failure.self))
      meter.count(rows: 0, bytes: results.count)
    }
    return results.count <= room ? results.bytes : nil
  }

  private mutating func run(_ operation: [UInt8], of application: App) throws -> CallResult {
    guard operation.first == Request.separateCalls[0] else {
      let command: App.Command = try CBOR.decodeStrictly(from: operation)
      if let unchecked, unchecked.needsProof(command) {
        throw NeedsAnotherRequest()
      }
      return CallResult(try application.apply(command, in: &self))
    }
    // Reads of more than a row would let a stranger keep all replicas busy for the price of a few
    // bytes.
    let result = application.read(row: Array(operation.dropFirst()), for: sender, in: state)
    guard case .success(let row) = result else { return result }
    guard row.count <= min(readableBytes, state.meter.budget / 4) else {
      return .aborted(.tooLarge)
    }
    readableBytes -= row.count
    return result
  }
}

extension ProofPolicy {
  fileprivate func needsProof(_ command: some Any) -> Bool {
    (try? (command as? Command).map(claims))?.isEmpty != true
  }
}

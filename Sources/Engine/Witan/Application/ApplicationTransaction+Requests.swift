/// The execution of one request.
extension ApplicationTransaction {
  private struct RequestFullError: Error {}

  /// Executes a request, and returns its encoded results. The calls of a shared request run in
  /// order, each as its own transaction. They stop when the reply is full, the budget is used up,
  /// or a call has claims for the solver. The client sends the remaining calls again.
  mutating func run(_ request: Request, of application: App, in block: BlockInput) -> [UInt8] {
    let operations = request.operations
    isCommand = true
    // Limit the rows that a request may read to four times its own size. The reply is stored in the
    // client's session, so without this limit, requests of a few bytes could copy a large row into
    // each of many sessions.
    readableBytes = 4 * request.footprint
    guard App.isSharedByCalls(request) else {
      let results =
        run(operations[...], of: application, in: block, after: 0)
        ?? CallResult.aborted(.tooLarge).encoded
      block.log?.add(operations.indices, of: request, results: results, in: App.self)
      return results
    }
    isUnsolved = App.hasClaims
    var reply: [UInt8] = []
    for index in 1..<operations.count {
      guard
        let result = run(operations[index...index], of: application, in: block, after: reply.count)
      else {
        block.log?.addRest(of: request, from: index, as: App.Command.self)
        break
      }
      block.log?.add(index..<index + 1, of: request, results: result, in: App.self)
      reply += result
    }
    return reply
  }

  /// Runs operations as one transaction, and returns their encoded results. If they must be sent
  /// again in another request, this changes nothing and returns nil. `replyBytes` is the size of
  /// the results of the request's earlier calls.
  ///
  /// A rollback must not depend on the exact length of a result, or a client could learn that
  /// length without the command taking effect. The room that remains for a later call is therefore
  /// rounded down to whole KiB, and a request's first transaction takes effect even if its results
  /// are too long to be delivered.
  private mutating func run(
    _ operations: Slice<Request.Operations>, of application: App, in block: BlockInput,
    after replyBytes: Int
  ) -> [UInt8]? {
    var results = ByteWriter()
    var count = 0
    let room = (Bounds.replyBytes - replyBytes) / Meter.unitBytes * Meter.unitBytes
    do {
      try attempt(recordingIn: block.log) { tx in
        for operation in operations {
          block.announce(operation, of: App.Command.self, from: tx.sender)
          let result = try tx.state.meter.runCall {
            try tx.run(operation, of: application, in: block.header.epoch)
          }
          if case .aborted(let error) = result { throw error }
          if results.count <= room { results.write(result) }
          count += 1
        }
        if replyBytes > 0, results.count > room { throw RequestFullError() }
      }
      return results.bytes
    } catch is RequestFullError {
      return nil
    } catch {
      // Earlier calls of this request have used part of the budget, so don't report this call as
      // over budget. The client sends it again, and it fails only if a whole budget isn't enough.
      if case AbortError.overBudget = error, replyBytes > 0 { return nil }
      results.reset()
      for _ in 0..<count { results.write(CallResult.rolledBack) }
      results.write(CallResult(error, of: App.Failure.self))
      return results.count <= room ? results.bytes : nil
    }
  }

  private mutating func run(_ operation: [UInt8], of application: App, in epoch: Epoch) throws
    -> CallResult
  {
    guard operation.first == Request.separateCalls[0] else {
      try state.meter.charge(itemsOf: operation)
      let command: App.Command = try CBOR.decodeCall(operation)
      if isUnsolved, (try? application.claims(for: command))?.isEmpty != true {
        throw RequestFullError()
      }
      return CallResult(try application.apply(command, in: &self))
    }
    // The operation is a read. A request can read only single rows this way: all replicas execute
    // it, so larger reads would let any client keep them all busy by sending a few bytes.
    let key = try Request.key(readBy: operation, in: epoch)
    let row = try application.read(row: key, for: sender, in: state)
    guard row.count <= readableBytes else { throw AbortError.tooLarge }
    readableBytes -= row.count
    return .success(row)
  }
}

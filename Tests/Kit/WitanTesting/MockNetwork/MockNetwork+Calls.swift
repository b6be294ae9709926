import WitanText

/// The calls of clients. They use the code of a real client, and throw the same errors.
extension MockNetwork {
  /// A call that was sent. ``MockNetwork/result(of:within:)`` waits for its end.
  public struct Call<Value> {
    fileprivate let tag: UInt64
    fileprivate let decode: (CallOutcome) throws -> Value
  }

  // MARK: Commands

  /// Sends a command. No time passes.
  public func send(_ command: App.Command, by client: TestClient? = nil) throws -> Call<App.Reply> {
    try begin(.submit([command]), by: client) { try $0.value(or: App.Failure.self) }
  }

  /// Sends commands as one transaction, such as the claims of a `ProofBlock`.
  @_disfavoredOverload
  public func send(_ commands: some Sequence<App.Command>, by client: TestClient? = nil) throws
    -> Call<[App.Reply]>
  {
    try begin(.submit(Array(commands)), by: client) { try $0.values(or: App.Failure.self) }
  }

  /// Sends a command, and lets time pass until it has a result.
  @discardableResult
  public func submit(_ command: App.Command, by client: TestClient? = nil) throws -> App.Reply {
    try result(of: send(command, by: client))
  }

  /// The same for the commands of one transaction.
  @discardableResult @_disfavoredOverload
  public func submit(_ commands: some Sequence<App.Command>, by client: TestClient? = nil) throws
    -> [App.Reply]
  {
    try result(of: send(commands, by: client))
  }

  /// Lets time pass until a call has ended. If it doesn't, the error says what the network waits
  /// for, and the call goes on.
  @discardableResult
  public func result<Value>(of call: Call<Value>, within limit: Duration = .minutes(5)) throws
    -> Value
  {
    _ = run(for: limit) { results[call.tag] != nil || failure != nil }
    if let failure { throw failure }
    guard let result = results[call.tag] else { throw stall(after: limit) }
    return try call.decode(result.get())
  }

  // MARK: Reads

  /// Asks the replicas for the latest value of a row, with a client's permissions.
  public func read<Value>(_ row: Row<Value>, as client: TestClient? = nil) throws -> Value? {
    let call = try begin(.read(row.range, limit: 1), by: client) {
      try $0.value(or: Never.self) as RowList
    }
    return try result(of: call).values.first.map { try CBOR.decode(from: $0) }
  }

  /// The same for all rows of a range.
  public func read<Key, Value>(_ rows: Rows<Key, Value>, as client: TestClient? = nil) throws -> [(
    key: Key, value: Value
  )] {
    let batch = try result(of: begin(.read(rows.range), by: client) { try $0.rows(of: rows) })
    return try batch.rows + (batch.rest.map { try read($0, as: client) } ?? [])
  }

  public func ask(_ query: App.Query, as client: TestClient? = nil) throws -> App.Answer {
    try result(of: begin(.ask(query), by: client) { try $0.value(or: App.Failure.self) })
  }

  private func begin<Value>(
    _ call: ClientCall, by client: TestClient?, decode: @escaping (CallOutcome) throws -> Value
  ) throws -> Call<Value> {
    let client = client ?? clients[0]
    guard let index = clients.firstIndex(of: client) else {
      throw WitanError("the network has no client \(client)", remedy: "add it to `clients`")
    }
    lastCall += 1
    cluster.ask(index, .call(call, tag: lastCall))
    return Call(tag: lastCall, decode: decode)
  }

  private func stall(after time: Duration) -> PropertyError {
    let loss = cluster.fabric.conditions.quality.loss
    let reason =
      switch NoProgressReason(for: cluster) {
      case .noQuorum: "no quorum is connected"
      case .tooManyFaulty: "a third or more of the replicas are Byzantine"
      case .split: "the replicas' states differ"
      case nil: "it needs more time" + (loss > 0 ? " with a loss of \(loss)" : "")
      }
    return PropertyError(
      check: "liveness",
      "the call has no result after \(Human.time(Micros(time))): \(reason).\n\(oracle.stall(of: cluster))"
    )
  }
}

/// Something that a caller asks of a `ClientEngine`.
@_documentation(visibility: internal)
public struct ClientCall: Hashable, Sendable {
  package enum Kind: Hashable, Sendable {
    case commands([[UInt8]])
    /// The latest value of the row with this key.
    case row([UInt8])
    /// A read from the latest state or, if `certifiedAfter` isn't nil, from a certified state at or
    /// after that block.
    indirect case read(Reading, certifiedAfter: SequenceNumber?)
    indirect case events(after: EventCursor)
    case governance
    indirect case approval(NetworkChange)
  }

  package let kind: Kind
  package var needsReceipt = false
  /// Whether the commands have claims. Nil if the caller can't tell, because it lacks the application.
  package var hasClaims: Bool?
  /// For a range or a query of the latest state, the node that may answer alone: see `OwnNodeReads`.
  package var ownNode: OwnNode?

  package init(_ kind: Kind) { self.kind = kind }

  /// Executes commands as one transaction. There is a result for each.
  ///
  /// A call that needs a receipt gets a request of its own, since the receipt shows the whole
  /// request.
  public static func submit(
    _ commands: [some Encodable], withReceipt: Bool = false
  ) throws -> Self {
    var encoded: [[UInt8]] = []
    // A plain loop, because this code isn't specialised for the commands' type, and a generic `map`
    // would take longer than the encoding itself.
    for index in 0..<commands.count { encoded.append(try CBOR.encode(commands[index])) }
    var call = Self(.commands(encoded))
    call.needsReceipt = withReceipt
    return call
  }

  /// A call that changes nothing, but makes the network decide a block.
  package static let barrier = Self(.commands([ReadStrategy.barrier]))

  /// Reads the latest value of a row. The result is empty if there is none.
  public static func read<Value>(_ row: Row<Value>) -> Self { Self(.row(row.key)) }

  /// Reads the first rows of a range, from the latest state or from a certified one.
  public static func read(
    _ range: RowRange, limit: Int = .max, certifiedAfter block: SequenceNumber? = nil
  ) -> Self {
    Self(.read(.rows(range: range, limit: limit), certifiedAfter: block))
  }

  /// Asks the application's own query.
  public static func ask(
    _ query: some Encodable, certifiedAfter block: SequenceNumber? = nil
  ) throws -> Self {
    Self(.read(.query(bytes: try CBOR.encode(query)), certifiedAfter: block))
  }

  /// Waits until there are certified events after a cursor. The result is an ``EventBatch``.
  public static func events(after cursor: EventCursor) -> Self { Self(.events(after: cursor)) }

  /// Reads the network's ``Governance``.
  public static let governance = Self(.governance)

  /// Approves a change with the client's key. The result is an ``Approval``.
  public static func approve(_ change: NetworkChange) -> Self { Self(.approval(change)) }

  /// For a read of a certified state, the first block that may answer it.
  package var certifiedAfter: SequenceNumber? {
    switch kind {
    case .read(_, let block): block
    case .events(let cursor): cursor.block
    default: nil
    }
  }

  /// The question to send for a read of a range, a query or events. Nil for all other calls,
  /// including the read of a single row.
  package var reading: Reading? {
    switch kind {
    case .read(let reading, _): reading
    case .events(let cursor): .events(after: cursor)
    default: nil
    }
  }

  /// Whether the call changes nothing, and so can be tried any number of times.
  public var isRead: Bool {
    switch kind {
    case .commands, .approval: false
    case .row, .read, .events, .governance: true
    }
  }
}

/// The verified result of a `ClientCall`.
@_documentation(visibility: internal)
public struct CallOutcome: Equatable, Sendable {
  /// One result for each command that was attempted, or a single result for any other call.
  public let results: [CallResult]
  /// The block that executed the call, or the last one in the state that was read.
  public let block: SequenceNumber
  /// Whether a block has executed the call. A read may have been answered without one.
  package let isOrdered: Bool
  private let evidence: Evidence?

  /// A receipt or a proof of rows. It is boxed to keep `CallOutcome` small: few outcomes have
  /// evidence, and each outcome is copied several times.
  private indirect enum Evidence: Equatable {
    case rows(MerkleProof)
    case receipt(Receipt)
  }

  package init(
    _ results: [CallResult], in block: SequenceNumber, isOrdered: Bool = false,
    receipt: Receipt? = nil, proof: MerkleProof? = nil
  ) {
    self.results = results
    self.block = block
    self.isOrdered = isOrdered
    evidence = receipt.map(Evidence.receipt) ?? proof.map(Evidence.rows)
  }

  /// A proof that third parties can check. Nil unless public rows were read from a certified state.
  public var proof: MerkleProof? { if case .rows(let proof) = evidence { proof } else { nil } }

  /// A receipt that third parties can check. Nil unless the call has asked for one.
  public var receipt: Receipt? {
    if case .receipt(let receipt) = evidence { receipt } else { nil }
  }

  /// The decoded results. Throws the application's error, ``AbortError``, or ``ClientError``.
  public func values<Value: Decodable>(
    or failure: (some Decodable & Error).Type
  ) throws -> [Value] {
    var values: [Value] = []
    for result in results where result != .rolledBack {
      values.append(try decode(result, or: failure))
    }
    return values
  }

  /// The decoded result of a call that has only one. Throws the same errors as `values(or:)`.
  public func value<Value: Decodable>(or failure: (some Decodable & Error).Type) throws -> Value {
    guard let result = results.first(where: { $0 != .rolledBack }) else {
      throw ClientError.unknown
    }
    return try decode(result, or: failure)
  }

  private func decode<Value: Decodable>(
    _ result: CallResult, or failure: (some Decodable & Error).Type
  ) throws -> Value {
    do { return try result.get(or: failure) } catch {
      guard case .success(let bytes) = result else { throw error }
      throw ClientError.unreadableReply(bytes, at: block)
    }
  }

  /// The rows that a read of this range has found.
  public func rows<Key, Value>(of rows: Rows<Key, Value>) throws -> RowBatch<Key, Value> {
    try RowBatch(value(or: Never.self), of: rows, at: block)
  }
}

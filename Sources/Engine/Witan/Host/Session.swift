/// The last executed request of a client, and the few before it to which that one is chained.
struct Session: Equatable, Sendable, Canonical {
  /// What a client gets if it repeats a request.
  struct Result: Equatable, Sendable, Canonical {
    /// Longer results have rows of their own, so that no later request has to copy them.
    static let inlineLimit = 32

    /// The digest of the request. Its outcome must not answer a different request with the same
    /// number (F13).
    let request: Digest
    /// The sequence at which it ran.
    let sequence: SequenceNumber
    let size: UInt32
    /// Nil if the result has a row of its own.
    let outcome: Outcome?

    init(of request: Request, _ outcome: Outcome, at sequence: SequenceNumber) {
      self.request = request.digest
      self.sequence = sequence
      if case .result(let bytes) = outcome { size = UInt32(bytes.count) } else { size = 0 }
      self.outcome = size <= Self.inlineLimit ? outcome : nil
    }

    func encode(to writer: inout ByteWriter) {
      writer.write(request)
      writer.write(sequence)
      writer.write(size)
      writer.write(outcome)
    }

    init(from reader: inout ByteReader) throws(Malformed) {
      request = try reader.readFixed()
      sequence = try reader.read()
      size = try reader.read()
      outcome = try reader.readOptional("outcome")
    }
  }

  /// The highest request number that ran.
  let number: UInt64
  /// The results of that number and of the preceding ones, latest first. Never empty.
  let results: [Result]
  /// Whether a chained request may follow.
  let isCompleted: Bool
  /// The latest expiry of the requests that ran in this session.
  let lastExpiry: SequenceNumber
  /// The table's floor when this session began: earlier requests may have run in an evicted one.
  let floor: SequenceNumber

  /// The sequence of its last use.
  var sequence: SequenceNumber { results[0].sequence }

  /// The number of places that it takes in the table.
  var weight: UInt64 { 1 + results.reduce(0) { $0 + UInt64($1.size) } / 4_096 }

  init(
    _ request: Request, outcome: Outcome, at sequence: SequenceNumber, after previous: Session?,
    floor: SequenceNumber
  ) {
    lastExpiry = max(request.expiry, previous?.lastExpiry ?? 0)
    self.floor = previous?.floor ?? floor
    number = request.number
    let earlier = request.isChained ? previous?.results.prefix(Bounds.chainedRequests - 1) : nil
    results = [Result(of: request, outcome, at: sequence)] + (earlier ?? [])
    if case .result(let bytes) = outcome {
      isCompleted = request.isCompleted(by: bytes)
    } else {
      isCompleted = false
    }
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(number)
    writer.write(results)
    writer.write(isCompleted)
    writer.write(lastExpiry)
    writer.write(floor)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    number = try reader.readUInt64()
    results = try reader.readArray("results", limit: Bounds.chainedRequests, minimumSize: 45)
    guard !results.isEmpty else { throw .invalid("session without a result") }
    isCompleted = try reader.readFlag("completion")
    lastExpiry = try reader.read()
    floor = try reader.read()
  }
}

/// The last executed request of a client.
struct Session: Equatable, Sendable, Canonical {
  /// The highest request number that ran.
  let number: UInt64
  /// The digest of that request. Its outcome must not answer a different request with the same
  /// number (F13).
  let request: Digest
  /// The sequence at which it ran.
  let sequence: SequenceNumber
  /// The result, for a client that repeats its request.
  let outcome: Outcome

  /// The latest expiry of the requests that ran in this session.
  let lastExpiry: SequenceNumber
  /// The value of `SessionTable.floor` when this session began. A request with a lower expiry is
  /// refused, because it may have run in an earlier session of this client that was evicted.
  let floor: SequenceNumber

  /// How much this session counts towards `sessionLimit`: one, plus one for each 4 KiB of result.
  var weight: UInt64 {
    if case .result(let bytes) = outcome { 1 + UInt64(bytes.count / 4_096) } else { 1 }
  }

  init(
    _ request: Request, outcome: Outcome, at sequence: SequenceNumber, after previous: Session?,
    floor: SequenceNumber
  ) {
    lastExpiry = max(request.expiry, previous?.lastExpiry ?? 0)
    self.floor = previous?.floor ?? floor
    number = request.number
    self.request = request.digest
    self.sequence = sequence
    self.outcome = outcome
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(number)
    writer.write(request)
    writer.write(sequence)
    writer.write(outcome)
    writer.write(lastExpiry)
    writer.write(floor)
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    number = try reader.readUInt64()
    request = try reader.readFixed()
    sequence = try SequenceNumber(from: &reader)
    outcome = try reader.read()
    lastExpiry = try reader.read()
    floor = try reader.read()
  }
}

/// The last executed request in one of a key's sessions.
struct Session: Equatable, Sendable, Canonical {
  /// The highest serial that ran.
  let serial: UInt64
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
  /// refused, because it may have run before this session was last evicted.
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
    serial = request.serial
    self.request = request.digest
    self.sequence = sequence
    self.outcome = outcome
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(serial)
    writer.write(request)
    writer.write(sequence)
    writer.write(outcome)
    writer.write(lastExpiry)
    writer.write(floor)
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    serial = try reader.readUInt64()
    request = try reader.readFixed()
    sequence = try SequenceNumber(from: &reader)
    outcome = try reader.read()
    lastExpiry = try reader.read()
    floor = try reader.read()
  }
}

/// What replicas remember about a key's sessions 1 to 63 together, for as long as it has any. With it,
/// no request makes a replica read all of them.
struct SessionSummary: Equatable, Sendable, Canonical {
  /// The number of these sessions.
  var count: UInt64 = 0
  /// The highest serial that ran in them.
  var highestSerial: UInt64 = 0
  /// The last serial of the key's session 0, if that was evicted while the others remained.
  var evictedSerial: UInt64 = 0

  init() {}

  func encode(to writer: inout ByteWriter) {
    writer.write(count)
    writer.write(highestSerial)
    writer.write(evictedSerial)
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    count = try reader.readUInt64()
    highestSerial = try reader.readUInt64()
    evictedSerial = try reader.readUInt64()
  }
}

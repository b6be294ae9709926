/// The last executed request of a client.
struct Session: Equatable, Sendable, Canonical {
  let client: PublicKey
  /// The highest request number that ran.
  let number: UInt64
  /// The digest of that request. Its outcome must not answer a different request with the same
  /// number (F13).
  let request: Digest
  /// The sequence at which it ran.
  let sequence: SequenceNumber
  /// The result, for a client that repeats its request.
  let outcome: Outcome

  /// The encoded size without the bytes of a result.
  static let minimumSize = 32 + 8 + 32 + 8 + 1
  static func sizeLimit(replyBytes: UInt32) -> Int { minimumSize + 4 + Int(replyBytes) }

  init(_ request: Request, outcome: Outcome, at sequence: SequenceNumber) {
    client = request.client
    number = request.number
    self.request = request.digest
    self.sequence = sequence
    self.outcome = outcome
  }

  func encode(to writer: inout ByteWriter) {
    writer.write(client)
    writer.write(number)
    writer.write(request)
    writer.write(sequence)
    writer.write(outcome)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    client = try reader.readFixed()
    number = try reader.readUInt64()
    request = try reader.readFixed()
    sequence = try SequenceNumber(from: &reader)
    outcome = try Outcome(from: &reader)
  }
}

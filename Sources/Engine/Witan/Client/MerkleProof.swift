/// Proof of what a public table contained at some time: a row, its absence, or a range without
/// gaps. Anyone can check it offline, with nothing but the network's genesis.
///
/// ```swift
/// let file = try await client.merkleProof(of: Bank.supply).encoded
/// let proved = try MerkleProof(decoding: file).value(of: Bank.supply, in: genesis)
/// print(proved.content ?? 0, proved.time)
/// ```
///
/// A proof doesn't expire, so check that its time is recent enough for your purpose. Anyone who
/// obtains enough keys of former members could forge one, unless you verify it from a later
/// checkpoint that you trust.
public struct MerkleProof: Equatable, Sendable, CodableAsBytes {
  private let question: [UInt8]
  private let certificate: CheckpointCertificate
  private let pages: [UInt8]
  private let lineage: [EpochChange]

  /// The bytes that identify an encoded proof of rows. They follow the format version, at the place
  /// where an encoded receipt has the client's key, so that the two formats can be told apart.
  private static let mark = Array("rows".utf8)

  package init(
    of question: [UInt8], _ certification: AnswerBody.Certification, lineage: [EpochChange]
  ) {
    self.question = question
    certificate = certification.certificate
    pages = certification.proof
    self.lineage = lineage
  }

  /// Creates the proof for the answer to a question in a certified state. Nil unless the question
  /// asks for rows of a public table.
  package init?(
    answering question: [UInt8], in state: StateMap, under certificate: CheckpointCertificate,
    lineage: [EpochChange]
  ) throws {
    let (answer, pages) = try state.proving {
      try? Deployment.certifiedAnswer(to: question, in: $0)
    }
    guard answer != nil else { return nil }
    self.init(
      of: question, AnswerBody.Certification(certificate: certificate, proof: pages.encoded),
      lineage: lineage)
  }

  /// Verifies the proof, and returns the row's value, or nil if the row was absent. Throws if the
  /// proof is invalid or doesn't cover this row.
  public func value<Value>(
    of row: Row<Value>, in genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil
  ) throws -> Certified<Value?> {
    var client = LightClient(genesis: genesis, from: checkpoint, timeOfDay: 0)
    return try read(row.range, with: &client).map { list in
      try list.values.first.map { try CBOR.decode(from: $0) }
    }
  }

  /// Verifies the proof, and returns the first rows of a range. The batch has all rows of the range
  /// if its `rest` is nil. Throws if the proof is invalid or doesn't cover this range.
  public func rows<Key, Value>(
    of rows: Rows<Key, Value>, in genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil
  ) throws -> Certified<RowBatch<Key, Value>> {
    var client = LightClient(genesis: genesis, from: checkpoint, timeOfDay: 0)
    return try read(rows.range, with: &client).map {
      try RowBatch($0, of: rows, at: certificate.sequence)
    }
  }

  /// The range and the row limit for which the proof was made. Throws if the range's end isn't
  /// after its start, because such a proof would seem to show that there are no rows.
  package var subject: (range: RowRange, limit: Int) {
    get throws(LightClient.VerificationError) {
      guard case .rows(let range, let limit)? = try? CBOR.decode(Reading.self, from: question),
        !range.isEmpty
      else {
        throw .unproved(.incomplete)
      }
      return (range, limit)
    }
  }

  /// Verifies the certificate, and reads the caller's range from the proof's pages. It doesn't use
  /// the range that the proof itself names, so a proof of other rows can't be mistaken for a proof
  /// of these.
  package func read(_ range: RowRange, with client: inout LightClient) throws -> Certified<RowList>
  {
    try client.follow(lineage)
    try client.verify(certificate)
    let summary = certificate.summary
    let state = StateMap(root: summary.applicationRoot, in: try StateProof(decoding: pages).source)
    let asked = try Reading.rows(range: range, limit: subject.limit).question
    guard let answer = try? Deployment.certifiedAnswer(to: asked, in: state),
      state.reader.failures == 0
    else {
      throw LightClient.VerificationError.unproved(.incomplete)
    }
    let rows: RowList = try CallResult(decoding: answer).get(or: Never.self)
    guard try !rows.keys.isEmpty || state.listsTable(of: range) == true else {
      throw AbortError.noTable(name: range.table)
    }
    return Certified(content: rows, block: summary.sequence, time: summary.timestamp)
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(bytes: Self.mark)
    writer.write(bytes: question)
    writer.write(certificate)
    writer.write(bytes: pages)
    writer.write(lineage)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    guard try reader.readBytes("bytes of a mark", limit: Self.mark.count) == Self.mark else {
      throw .invalid("proof of rows")
    }
    question = try reader.readBytes("bytes of a question", limit: Bounds.queryBytes)
    certificate = try reader.read()
    pages = try reader.readBytes("bytes of pages", limit: Bounds.queryBytes)
    // The number of epoch changes needs no limit of its own: the remaining input bounds it.
    lineage = try reader.readArray("epoch changes", limit: .max, minimumSize: 200)
  }
}

/// What a ``MerkleProof`` shows.
public struct Certified<Content: Sendable>: Sendable {
  public let content: Content
  /// The last block in the certified state, and its timestamp.
  public let block: SequenceNumber
  public let time: Timestamp

  fileprivate func map<Other>(_ transform: (Content) throws -> Other) rethrows -> Certified<Other> {
    Certified<Other>(content: try transform(content), block: block, time: time)
  }
}

/// A request during a state transfer. It asks for pages of the state at the statement's sequence
/// or, without pages, for a `Manifest` with the receiver's latest stable checkpoint.
public struct StateQuery: StatementBody {
  /// The digests of the wanted pages, or an empty list to ask for a `Manifest`.
  public let pages: [Digest]
  /// The last epoch whose members the sender knows. A `Manifest` in answer contains the epoch
  /// changes after that epoch.
  public let knownEpoch: Epoch

  public init(pages: [Digest] = [], knownEpoch: Epoch) {
    self.pages = pages
    self.knownEpoch = knownEpoch
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(pages)
    writer.write(knownEpoch)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    pages = try reader.readArray("pages", limit: Bounds.chunkPages, minimumSize: Digest.byteCount)
    knownEpoch = try Epoch(from: &reader)
  }
}

/// A certified checkpoint, and the epoch changes that lead to its members.
public struct Manifest: StatementBody {
  /// The epoch changes after the latest epoch that the receiver knows, up to `Bounds.lineage` of
  /// them. A receiver that needs more asks again.
  public let lineage: [EpochChange]
  /// The checkpoint, or nil if the receiver first has to follow more epoch changes.
  public let certificate: CheckpointCertificate?

  public init(lineage: [EpochChange], certificate: CheckpointCertificate?) {
    self.lineage = lineage
    self.certificate = certificate
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(lineage)
    writer.write(certificate)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    lineage = try reader.readArray("epoch changes", limit: Bounds.lineage, minimumSize: 200)
    certificate = try reader.readOptional("checkpoint")
  }
}

/// The answer to a `StateQuery` for pages: the wanted pages that the sender has, up to about
/// `Bounds.chunkBytes`. The pages need no Merkle proof, because the receiver asked for them by
/// their digests.
public struct StateChunk: StatementBody {
  /// The digest of the `StateQuery` that this answers.
  public let query: Digest
  public let pages: [Page]

  public init(query: Digest, pages: [Page]) {
    self.query = query
    self.pages = pages
  }

  /// The digest that the sender signs. It covers the pages through the digests that they already
  /// have, so that their bytes aren't hashed a second time.
  public var statementDigest: Digest {
    var hash = SHA256()
    for digest in [query] + pages.map(\.digest) { hash.update(digest) }
    return hash.finish()
  }

  package var byteCount: Int { pages.reduce(0) { $0 + $1.bytes.count } }

  public func encode(to writer: inout ByteWriter) {
    writer.write(query)
    writer.write(pages)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    query = try reader.read()
    pages = try reader.readArray("pages", limit: Bounds.chunkPages, minimumSize: 6)
  }
}

extension Canonical where Self == Page {
  public init(from reader: inout ByteReader) throws(FormatError) {
    guard let page = Page(try reader.readBytes("bytes of a page", limit: Page.byteLimit)) else {
      throw .invalid("page")
    }
    self = page
  }
}

extension Page: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(bytes: bytes) }
}

extension StateProof: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(pages) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    self.init(try reader.readArray("pages", limit: Bounds.leaves, minimumSize: 6))
  }
}

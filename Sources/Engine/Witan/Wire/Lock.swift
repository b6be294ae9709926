/// Shows that a block was prepared or decided. A replica that holds a lock must show it in its
/// later view-changes, so that a new view proposes a decided block again.
///
/// A replica that learned of a decision from others has no prepares to show, only commits.
public indirect enum Lock: Equatable, Sendable, Canonical {
  case prepared(PreparedCertificate)
  case committed(CommitCertificate, BlockHeader)

  static let minimumSize = 1 + min(PreparedCertificate.minimumSize, BlockHeader.encodedSize)

  public var header: BlockHeader {
    switch self {
    case .prepared(let certificate): certificate.header
    case .committed(_, let header): header
    }
  }

  var digest: Digest { header.digest }

  package var isDecided: Bool {
    if case .committed = self { true } else { false }
  }

  /// The view of the certificate. A lock of a later view takes precedence.
  public var view: View {
    switch self {
    case .prepared(let certificate): certificate.view
    case .committed(let certificate, _): certificate.view
    }
  }

  /// The epoch whose members signed.
  public var epoch: Epoch {
    switch self {
    case .prepared(let certificate): certificate.epoch
    case .committed(let certificate, _): certificate.epoch
    }
  }

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .prepared(let certificate): writer.write(tag: 0, certificate)
    case .committed(let certificate, let header):
      writer.write(tag: 1, certificate)
      writer.write(header)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    switch try reader.readUInt8() {
    case 0: self = try .prepared(reader.read())
    case 1: self = try .committed(reader.read(), reader.read())
    case let tag: throw .unknownTag(tag, of: "lock")
    }
  }

  /// The reason why this lock isn't valid for the given members, or nil if it is valid. `votes` is
  /// a cache of signatures that needn't be verified again.
  func validationError(
    members: Membership, chain: Digest, scheme: SignatureScheme,
    remembering votes: SignatureCache<Statement>? = nil
  ) -> CertificateError? {
    switch self {
    case .prepared(let certificate):
      return certificate.validationError(
        members: members, chain: chain, scheme: scheme, remembering: votes)
    case .committed(let certificate, let header):
      guard certificate.digest == header.digest, certificate.sequence == header.height else {
        return .mismatch("the decided block's header")
      }
      return certificate.validationError(
        members: members, chain: chain, scheme: scheme, remembering: votes)
    }
  }
}

/// The reason why evidence isn't valid.
@_documentation(visibility: internal)
public enum EvidenceError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The statements have different signers or subjects.
  case unrelated
  /// The statements are equal.
  case noConflict
  /// A correct replica may sign several statements of this kind.
  case notExclusive(StatementKind)
  case unknownEpoch(Epoch)
  case notMember(ReplicaID)
  case badSignature
  /// The view-change hides nothing: it is consistent with its signer's commit. The payload says
  /// why.
  case nothingHidden(StaticName)
  /// The vote isn't shown to be for a sequence after the end of its epoch.
  case withinTerm

  public var description: String {
    switch self {
    case .unrelated: "the statements have different signers or subjects"
    case .noConflict: "the statements are equal"
    case .notExclusive(let kind): "a correct replica may sign several statements of kind \(kind)"
    case .unknownEpoch(let epoch): "the members of epoch \(epoch) aren't known"
    case .notMember(let id): "\(id) wasn't a member of that epoch"
    case .badSignature: "a signature isn't the signer's"
    case .withinTerm: "the vote is for a sequence of its own epoch"
    case .nothingHidden(let reason): "the view-change omits nothing: \(reason)"
    }
  }
}

extension Verifier {
  /// Creates a verifier that knows the members of `epoch`, if the epoch changes in `lineage` lead
  /// there. Changes after that epoch are ignored, because a verifier keeps only its latest epochs,
  /// and could otherwise forget the wanted one.
  package init(
    genesis: Genesis, lineage: [EpochChange], upTo epoch: Epoch, scheme: SignatureScheme
  ) throws(EvidenceError) {
    self.init(genesis: genesis, scheme: scheme)
    for change in lineage
    where latestEpoch < min(epoch, change.certificate.summary.epoch) {
      guard validationError(of: change) == nil else {
        throw .unknownEpoch(change.certificate.summary.epoch)
      }
      addNextEpoch(from: change)
    }
  }
}

extension Evidence {
  /// Verifies the evidence with the genesis and, for later epochs, the changes of members.
  public func verify(
    _ genesis: Genesis, lineage: [EpochChange] = [], scheme: SignatureScheme = .ed25519
  ) throws(EvidenceError) {
    try verify(by: Verifier(genesis: genesis, lineage: lineage, upTo: epoch, scheme: scheme))
  }

  /// Verifies the evidence with the members that a verifier knows.
  public func verify(by verifier: Verifier) throws(EvidenceError) {
    try verify { (signed) throws(EvidenceError) in try Self.check(signed, by: verifier) }
  }

  /// Verifies the evidence with the culprit's key. The members of the epoch needn't be known: no
  /// correct replica signs such statements in any epoch, whether it is a member or not.
  public func verify(
    key: PublicKey, chain: Digest, scheme: SignatureScheme
  ) throws(EvidenceError) {
    try verify { (signed) throws(EvidenceError) in
      guard signed.statement.isSigned(signed.signature, by: key, chain: chain, scheme: scheme)
      else { throw .badSignature }
    }
  }

  private func verify(
    signatures check: (SignedStatement) throws(EvidenceError) -> Void
  ) throws(EvidenceError) {
    switch self {
    case .conflict(let first, let second):
      guard first.signer == second.signer, first.statement.kind == second.statement.kind,
        first.statement.epoch == second.statement.epoch,
        first.statement.view == second.statement.view
      else { throw .unrelated }
      guard first.statement.kind.isExclusive else { throw .notExclusive(first.statement.kind) }
      guard
        first.statement.sequence == second.statement.sequence
          || first.statement.kind.isOnePerView
      else { throw .unrelated }
      guard first.statement != second.statement else { throw .noConflict }
      try check(first)
      try check(second)
    case .omission(let commit, let viewChange):
      guard commit.signer == viewChange.signer, commit.statement.kind == .commit,
        viewChange.statement.kind == .viewChange,
        commit.statement.epoch == viewChange.statement.epoch
      else { throw .unrelated }
      try check(commit)
      try check(viewChange.signed)
      if let excuse = viewChange.reasonToOmitLock(of: commit.statement) {
        throw .nothingHidden(excuse)
      }
    case .overstay(let vote, let end, let state):
      guard vote.signer == end.signer, vote.statement.kind.isVote,
        vote.statement.epoch == end.statement.epoch, end.statement.kind == .checkpoint,
        end.statement.digest == state.digest, end.statement.sequence == state.sequence
      else { throw .unrelated }
      guard state.epoch > end.statement.epoch, vote.statement.sequence > state.sequence else {
        throw .withinTerm
      }
      try check(vote)
      try check(end)
    }
  }

  private static func check(
    _ signed: SignedStatement, by verifier: Verifier
  ) throws(EvidenceError) {
    let epoch = signed.statement.epoch
    guard let members = verifier.members(of: epoch) else { throw .unknownEpoch(epoch) }
    guard members.seat(of: signed.signer) != nil else { throw .notMember(signed.signer) }
    guard verifier.verifiedSeat(of: signed, in: members) != nil else { throw .badSignature }
  }
}

extension ViewChange {
  /// Checks this view-change against a commit of the same signer. Returns the reason why the two
  /// are consistent, or nil if the view-change omits a lock (a prepared or commit certificate) that
  /// its signer must have held in order to commit. See `Evidence.omission`.
  func reasonToOmitLock(of commit: Statement) -> StaticName? {
    let base = body.stable?.sequence ?? 0
    guard statement.view > commit.view else { return "it comes before the commit" }
    guard base < commit.sequence else { return "a checkpoint covers the commit" }
    let bound = commit.sequence.distance(after: base)
    guard body.locks.count >= bound else { return nil }
    var height = base
    for lock in body.locks.prefix(Int(bound)) {
      height = height.next
      guard lock.header.height == height else { return nil }
      guard !lock.isDecided else { continue }
      if lock.view < commit.view { return nil }
      if height == commit.sequence, lock.view == commit.view, lock.header.digest != commit.digest {
        return nil
      }
    }
    return "it shows what the commit proves"
  }
}

extension StatementKind {
  /// Whether a correct replica signs at most one such statement for a view and sequence.
  var isExclusive: Bool {
    switch self {
    case .prePrepare, .prepare, .commit, .checkpoint, .viewChange, .newView: true
    case .status, .fetchBlock, .fetchRequests, .endorsement, .fetchViewChanges, .block, .decision,
      .fetchState, .manifest, .chunk, .evidence, .reply, .answer, .feed:
      false
    }
  }

  /// Whether a correct replica signs at most one such statement for a view.
  var isOnePerView: Bool { self == .viewChange || self == .newView }
}

extension Evidence: StatementBody {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    switch self {
    case .conflict(let first, let second):
      writer.write(tag: 1, first)
      writer.write(second)
    case .omission(let commit, let viewChange):
      writer.write(tag: 2, commit)
      writer.write(viewChange)
    case .overstay(let vote, let end, let state):
      writer.write(tag: 3, vote)
      writer.write(end)
      writer.write(state)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    switch try reader.readUInt8() {
    case 1: self = try .conflict(reader.read(), reader.read())
    case 2: self = try .omission(commit: reader.read(), viewChange: reader.read())
    case 3: self = try .overstay(vote: reader.read(), end: reader.read(), state: reader.read())
    case let tag: throw .unknownTag(tag, of: "evidence")
    }
  }
}

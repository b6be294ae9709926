/// Verifies messages. Only this type creates `Verified` values. It can be copied and used by
/// several threads in parallel, and changes only when an epoch begins.
@_documentation(visibility: internal)
public struct Verifier: Sendable {
  /// A token that is needed to create a `Verified`. Only this file can create the token, so no
  /// other code can mark a value as verified.
  struct Authority: ~Copyable {
    fileprivate init() {}
  }

  /// The members of an epoch, and the sequences that they can certify.
  struct Term: Sendable {
    let epoch: Epoch
    let members: Membership
    /// The digest of the state at the beginning of the term, or zero for the genesis.
    var start = Digest.zero
    /// The last sequence before the term.
    var before: SequenceNumber = 0
    /// Whether the term is known from its beginning. It isn't if the verifier started from a
    /// trusted checkpoint within the term. `start` and `before` then refer to that checkpoint.
    var isWhole = true
    /// The state at the end of the term, or nil while no later epoch is known.
    var end: CheckpointSummary?
  }

  /// The maximum number of epochs whose members are kept, including the latest one. Past epochs are
  /// kept to verify certificates that arrive late.
  static let termLimit = 16

  let scheme: SignatureScheme
  /// The parameters of the latest known epoch.
  public private(set) var parameters: Parameters
  private let firstParameters: Parameters
  /// The digest of the genesis, which all signatures cover.
  public let chain: Digest
  private(set) var terms: [Term]
  /// A cache of verified signatures from the certificates in view-changes, which different members'
  /// view-changes mostly share. All copies of this verifier use the same cache.
  let verifiedVotes: SignatureCache<Statement>
  /// The range of epochs that this verifier knows. It is stored rather than computed from `terms`,
  /// because it is read with every message.
  package private(set) var horizon: Horizon

  /// Creates a verifier that knows the members of the genesis or, with a trusted checkpoint, the
  /// members from that checkpoint on.
  public init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, scheme: SignatureScheme
  ) {
    self.scheme = scheme
    chain = genesis.digest
    terms = (checkpoint ?? genesis.checkpoint)?.terms ?? [Term(epoch: 0, members: genesis.members)]
    firstParameters = genesis.parameters
    parameters = terms.last?.members.parameters ?? firstParameters
    // The cache has room for two statements (pre-prepare and prepare) for each sequence of the
    // window, in each of two views.
    verifiedVotes = SignatureCache(limit: 4 * Int(parameters.window))
    horizon = Horizon(of: terms)
  }

  package var latestEpoch: Epoch { terms.last?.epoch ?? 0 }

  /// The members of an epoch, if they are known and still kept.
  public func members(of epoch: Epoch) -> Membership? {
    if let last = terms.last, last.epoch == epoch { return last.members }
    return terms.first { $0.epoch == epoch }?.members
  }

  func parameters(of members: Membership) -> Parameters { members.parameters ?? firstParameters }

  /// Adds the epoch after the latest known one. The caller must have verified the change. Returns
  /// false, and changes nothing, if the change leads to any other epoch.
  @discardableResult
  mutating func addNextEpoch(from change: EpochChange) -> Bool {
    let state = change.certificate.summary
    guard state.epoch == latestEpoch.next else { return false }
    terms[terms.count - 1].end = state
    parameters = parameters(of: change.members)
    terms.append(
      Term(
        epoch: state.epoch, members: change.members, start: state.digest, before: state.sequence))
    if terms.count > Self.termLimit { terms.removeFirst(terms.count - Self.termLimit) }
    horizon = Horizon(of: terms)
    return true
  }

  /// The reason why an epoch change isn't valid, or nil if it is.
  public func validationError(of change: EpochChange) -> CertificateError? {
    let certificate = change.certificate
    guard members(of: certificate.epoch) != nil else { return .unknownEpoch(certificate.epoch) }
    guard certificate.endsEpoch, certificate.summary.members == change.members.digest else {
      return .mismatch("the next members")
    }
    return validationError(of: certificate)
  }

  /// The reason why a checkpoint's certificate isn't valid, or nil if it is.
  public func validationError(of certificate: CheckpointCertificate) -> CertificateError? {
    guard let members = members(of: certificate.epoch) else {
      // The signers aren't known, so the signatures can't be checked. `termError` then accepts only
      // the state with which the earliest known epoch starts, such as a trusted checkpoint.
      return termError(of: certificate)
    }
    return termError(of: certificate)
      ?? certificate.validationError(members: members, chain: chain, scheme: scheme)
  }

  /// The reason why a decision's certificate isn't valid, or nil if it is.
  public func validationError(of certificate: CommitCertificate) -> CertificateError? {
    guard let members = members(of: certificate.epoch) else {
      return .unknownEpoch(certificate.epoch)
    }
    return termError(of: certificate.epoch, at: certificate.sequence)
      ?? certificate.validationError(members: members, chain: chain, scheme: scheme)
  }

  /// Decodes and verifies a frame. `peer` is the replica that the connection has authenticated.
  public func verify(
    frame bytes: [UInt8], from peer: ReplicaID
  ) throws(MessageError) -> Verified<Message> {
    try verify(Self.decode(bytes), from: peer)
  }

  static func decode(_ frame: [UInt8]) throws(MessageError) -> Message {
    do { return try Message(decoding: frame) } catch { throw .malformed(error) }
  }

  /// Checks the signer's membership, its signature, and all certificates in the message. `peer` is
  /// the replica that the connection has authenticated.
  ///
  /// Votes, view-changes and new-views can be relayed by any member. Questions and answers are
  /// accepted only from their signer's own connection: otherwise a replica could replay those of
  /// others to use up their allowances, or to have them sent answers that they didn't ask for.
  public func verify(
    _ message: Message, from peer: ReplicaID
  ) throws(MessageError) -> Verified<Message> {
    let isRelayed = message.signed?.signer ?? peer != peer
    guard !isRelayed || message.mayBeRelayed else { throw .relayed }
    var verified = try verify(message)
    verified.sender = peer
    verified.isRelayed = isRelayed
    return verified
  }

  /// Decodes and verifies a frame from its signer's own connection.
  package func verify(frame bytes: [UInt8]) throws(MessageError) -> Verified<Message> {
    try verify(Self.decode(bytes))
  }

  /// Verifies a message from its signer's own connection.
  package func verify(_ message: Message) throws(MessageError) -> Verified<Message> {
    // Nearly all messages are votes, which contain only a statement.
    if case .prepare(let vote) = message { return try verify(vote, as: .prepare, in: message) }
    if case .commit(let vote) = message { return try verify(vote, as: .commit, in: message) }
    guard let signed = message.signed else {
      if case .request(let request) = message { try check(request, under: parameters) }
      return Verified(checked: message, seat: nil, by: Authority())
    }
    // Decoding ensures that the statement's kind matches the message's case, but the message may
    // have been created in memory (F38).
    guard signed.statement.kind == message.kind else {
      throw .contradictory("the kind of the statement")
    }
    if case .manifest(let manifest) = message {
      return Verified(checked: message, seat: try check(manifest), by: Authority())
    }
    if case .feed(let feed) = message {
      try check(feed)
      return Verified(checked: message, seat: nil, by: Authority())
    }
    if signed.statement.epoch < latestEpoch, message.asksForHelp,
      let seat = verifiedLatestSeat(of: signed)
    {
      return Verified(checked: message, seat: seat, by: Authority())
    }
    let (members, seat) = try verifySigner(of: signed)
    try checkContent(of: message, seat: seat, members: members)
    return Verified(checked: message, seat: seat, by: Authority())
  }

  @inline(__always)
  private func verify(
    _ vote: SignedStatement, as kind: StatementKind, in message: Message
  ) throws(MessageError) -> Verified<Message> {
    guard vote.statement.kind == kind else { throw .contradictory("the kind of the statement") }
    return Verified(checked: message, seat: try verifySigner(of: vote).1, by: Authority())
  }

  /// The signer's seat in the latest known epoch, or nil if it has none there or the signature
  /// isn't valid. This is used for a status or a request for state that names an earlier epoch. New
  /// members, and members that were offline, may name an epoch in which they weren't members or had
  /// another key, or which isn't kept here.
  private func verifiedLatestSeat(of signed: SignedStatement) -> Seat? {
    terms.last.flatMap { verifiedSeat(of: signed, in: $0.members) }
  }

  /// The signer's seat (its index) among these members, or nil if it has none or the signature
  /// isn't valid.
  func verifiedSeat(of signed: SignedStatement, in members: Membership) -> Seat? {
    members.seat(of: signed.signer).flatMap { seat in
      signed.statement.isSigned(
        signed.signature, by: members[seat].key, chain: chain, scheme: scheme) ? seat : nil
    }
  }

  /// The members of the statement's epoch, and the signer's seat (its index) among them. Throws if
  /// the signature isn't valid, or if the statement is a vote for a sequence outside its epoch.
  func verifySigner(of signed: SignedStatement) throws(MessageError) -> (Membership, Seat) {
    let statement = signed.statement
    guard let members = members(of: statement.epoch) else { throw .unknownEpoch(statement.epoch) }
    guard let seat = members.seat(of: signed.signer) else { throw .notMember(signed.signer) }
    guard
      statement.isSigned(
        signed.signature, by: members[seat].key, chain: chain, scheme: scheme)
    else { throw .badSignature }
    if statement.epoch < latestEpoch, statement.kind.isVote,
      termError(of: statement.epoch, at: statement.sequence) != nil
    {
      // A verifier that began at a trusted checkpoint doesn't know where that checkpoint's epoch
      // began. An earlier vote may be legitimate, so refuse it as stale, without blaming its
      // signer.
      if let first = terms.first, first.epoch == statement.epoch, statement.sequence <= first.before
      {
        throw .staleSequence
      }
      throw .improper("a vote outside its signer's term")
    }
    return (members, seat)
  }

  /// Marks a value as verified after checking the signature of its statement. The caller must have
  /// checked everything else.
  func verifySignature<Value>(
    of value: Value, signed: SignedStatement
  ) throws(MessageError) -> Verified<Value> {
    Verified(checked: value, seat: try verifySigner(of: signed).1, by: Authority())
  }

  func markVerified(_ reply: Reply, sentFrom seat: Seat) -> Verified<Reply> {
    Verified(checked: reply, seat: seat, by: Authority())
  }

  private func checkContent(
    of message: Message, seat: Seat, members: Membership
  ) throws(MessageError) {
    switch message {
    case .prepare, .commit, .fetchBlock, .endorsement, .status, .fetchState, .chunk: break
    case .checkpoint(let vote):
      // A checkpoint vote must name view 0. Otherwise a member could vote for two states under
      // different views, and the two votes wouldn't count as evidence of equivocation.
      guard vote.statement.view == 0 else { throw .contradictory("the view of a checkpoint") }
    case .manifest, .feed, .request: break  // Checked by their own paths above.
    case .prePrepare(let proposal): try check(proposal, seat: seat, members: members)
    case .compactPrePrepare(let proposal): try check(proposal, seat: seat, members: members)
    case .fetchRequests(let query):
      guard query.body.indices.count <= parameters(of: members).blockRequestLimit else {
        throw .overLimit("requests of a block")
      }
    case .block(let sealed): try checkContent(of: sealed.body, members: members)
    case .viewChange(let viewChange): try check(viewChange, members: members)
    case .newView(let newView): try check(newView, seat: seat, members: members)
    case .fetchViewChanges(let query):
      guard query.body.wanted.count <= Bounds.wantedViewChanges else {
        throw .overLimit("wanted view-changes")
      }
    case .decision(let decision): try check(decision.body)
    case .evidence(let evidence): try check(evidence.body)
    }
  }

  /// Rebuilds the full pre-prepare from a compact one and the block's requests, and checks the
  /// limits for blocks. The caller must have checked the requests' signatures.
  func completing(
    _ compact: Verified<Message>, with requests: [Request]
  ) throws(MessageError) -> Verified<Message> {
    guard case .compactPrePrepare(let proposal) = compact.value,
      let block = Block(
        proposal.body.header, requests: requests, endorsements: proposal.body.endorsements)
    else { throw .contradictory("the block's requests") }
    let epoch = proposal.statement.epoch
    guard let members = members(of: epoch) else { throw .unknownEpoch(epoch) }
    // Check the requests against the limits of the proposal's epoch. They may have been verified on
    // arrival under the limits of another epoch.
    try checkLimits(of: requests, under: parameters(of: members))
    let whole = Sealed(signed: proposal.signed, body: block)
    return Verified(checked: .prePrepare(whole), seat: compact.seat, by: Authority())
  }

  public func verify(_ request: Request) throws(MessageError) -> Verified<Request> {
    try check(request, under: parameters)
    return Verified(checked: request, seat: nil, by: Authority())
  }

  public func verify(_ query: Query) throws(MessageError) -> Verified<Query> {
    guard query.content.count <= Bounds.queryBytes else { throw .overLimit("bytes of a query") }
    guard query.isSigned(chain: chain, scheme: scheme) else { throw .badClientSignature }
    return Verified(checked: query, seat: nil, by: Authority())
  }
}

internal import WitanText

/// Evidence that a member has said "proved" for a request with a false claim. The member cheats, or
/// its solver is wrong.
///
/// Anyone can check the evidence without a solver: verify the signature, ask the application for the
/// request's claims, and evaluate the named claim with the counterexample.
@_documentation(visibility: internal)
public struct FalseEndorsement: Sendable {
  public let statement: SignedStatement
  public let request: Request
  public let refutation: Refutation

  public var culprit: ReplicaID { statement.signer }

  /// A description of the fault that follows the culprit's name. A client has chosen parts of it, so
  /// control characters are escaped.
  package var words: String {
    let reason = refutation.reason.prefix(200) + (refutation.reason.count > 200 ? "…" : "")
    return "said that it had proved the false claim '\(refutation.title)': \(reason)".harmless
  }

  /// The statement, the request, the claim's digest and the counterexample.
  public var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.write(statement)
    writer.write(request)
    writer.write(refutation.claim)
    writer.write(bytes: refutation.counterexample)
    return writer.bytes
  }
}

/// A false claim, with a counterexample that has been checked without a solver.
@_documentation(visibility: internal)
public struct Refutation: Sendable {
  /// The digest of the claim.
  public let claim: Digest
  /// The claim's title. Its author chooses it, so it may contain any text.
  public let title: String
  /// See ``Ruling/counterexample``.
  public let counterexample: [UInt8]
  /// The counterexample as text for people.
  public let reason: String
}

/// Matches the requests that this replica's solver has refuted with the members' statements, in
/// whichever order they come.
struct FalseEndorsements: Sendable {
  /// The number of refuted requests that wait for late statements.
  static let requestLimit = 16

  private struct Refuted: Sendable {
    let request: Request
    /// Only statements of this epoch count, because another revision may give the request other
    /// claims.
    let epoch: Epoch
    let refutation: Refutation
    var culprits: [ReplicaID] = []
  }

  private var refuted: [Refuted] = []
  /// The latest evidence against each member, oldest first.
  private(set) var latest: [FalseEndorsement] = []

  private func index(of request: Digest, in epoch: Epoch) -> Int? {
    refuted.firstIndex { $0.request.digest == request && $0.epoch == epoch }
  }

  mutating func add(_ refutation: Refutation, of request: Request, in epoch: Epoch) {
    guard index(of: request.digest, in: epoch) == nil else { return }
    refuted = refuted.suffix(Self.requestLimit - 1)
    refuted.append(Refuted(request: request, epoch: epoch, refutation: refutation))
  }

  /// Returns evidence if the statement is its signer's first one for a refuted request.
  mutating func add(_ signed: SignedStatement, among members: Membership) -> FalseEndorsement? {
    guard let index = index(of: signed.statement.digest, in: signed.statement.epoch),
      !refuted[index].culprits.contains(signed.signer)
    else { return nil }
    refuted[index].culprits.append(signed.signer)
    let evidence = FalseEndorsement(
      statement: signed, request: refuted[index].request, refutation: refuted[index].refutation)
    latest.removeAll { $0.culprit == signed.signer || members.seat(of: $0.culprit) == nil }
    latest.append(evidence)
    return evidence
  }
}

extension Statement {
  /// A member's statement that its solver has proved the claims of a request. It has the member's
  /// time of day in place of a sequence number, so that a penalty can depend on when it was made.
  public static func endorsement(of request: Digest, in epoch: Epoch, at time: Timestamp)
    -> Statement
  {
    Statement(.endorsement, epoch: epoch, sequence: SequenceNumber(time.rawValue), digest: request)
  }

  /// The time of a statement of the kind `.proved`.
  public var endorsedAt: Timestamp { Timestamp(sequence.rawValue) }

  /// The most by which `endorsedAt` may differ from a leader's clock for the statement to count
  /// towards a proposal. A member could otherwise escape a penalty by dating its statements back.
  public static let endorsementTolerance = Duration.seconds(600)
}

import Witan
import WitanCrypto
import WitanSimulation

/// A network whose keys are all known here, so that messages can be signed for any member.
struct TestNetwork: Sendable {
  let authority: SimulatedAuthority
  let genesis: Genesis
  let signers: [Signer]
  /// Verifies messages of the first epoch.
  let verifier: Verifier

  /// Nil when members with these weights can't form a network.
  init?(weights: [UInt64], parameters: Parameters, applicationRoot: Digest = Deployment.store.root)
  {
    let authority = SimulatedAuthority(seed: 0xf022)
    let signers = weights.indices.map { authority.signer(UInt64($0)) }
    let members = zip(signers, weights).enumerated().map { index, member in
      Member(
        id: ReplicaID(UInt32(index)), key: member.0.publicKey, power: VotingPower(member.1))
    }
    guard
      let genesis = try? Genesis(
        name: "town", members: members, parameters: parameters, applicationName: "store",
        applicationRoot: applicationRoot)
    else { return nil }
    self.authority = authority
    self.signers = signers
    self.genesis = genesis
    verifier = Verifier(genesis: genesis, scheme: .simulated(authority))
  }

  /// Four members of equal weight with the default parameters.
  static let four: TestNetwork = {
    guard let network = TestNetwork(weights: [1, 1, 1, 1], parameters: Parameters.withoutDelays)
    else {
      preconditionFailure("four members of equal weight form a network")
    }
    return network
  }()

  var chain: Digest { genesis.digest }
  var members: Membership { genesis.members }
  var scheme: SignatureScheme { .simulated(authority) }

  /// The signer of a client. No client is a member.
  func client(_ index: UInt64) -> Signer { authority.signer(1_000 + index) }

  /// Keys and digests for a fuzzer's dictionary: random bytes never hit them.
  var words: [[UInt8]] {
    signers.map { Array($0.publicKey.bytes) } + [Array(chain.bytes), Array(members.digest.bytes)]
  }

  // MARK: Signatures

  func sign(_ statement: Statement, by seat: Int) -> SignedStatement {
    statement.signed(by: ReplicaID(UInt32(seat)), with: signers[seat], chain: chain)
  }

  func seal<Body>(
    _ kind: StatementKind, _ body: Body, epoch: Epoch = 0, view: View = 0,
    sequence: SequenceNumber = 0, by seat: Int
  ) -> Sealed<Body> {
    Sealed(
      kind, body, epoch: epoch, view: view, sequence: sequence, by: ReplicaID(UInt32(seat)),
      with: signers[seat], chain: chain)
  }

  func signatures(_ statement: Statement, by seats: [Int]) -> SignatureSet {
    var set = SeatSet()
    for seat in seats { set.insert(Seat(seat)) }
    return SignatureSet(
      seats: set, signatures: set.map { sign(statement, by: $0.index).signature })
  }

  /// The signatures with which a new-view proposes blocks again.
  func proposals(
    of headers: some Sequence<BlockHeader>, epoch: Epoch = 0, view: View, by seat: Int
  ) -> [Signature] {
    headers.map { sign($0.statement(.prePrepare, epoch: epoch, view: view), by: seat).signature }
  }

  // MARK: Certificates

  /// A prepared certificate. The leader among `seats` signs the proposal only.
  ///
  /// - Parameter proposal: The leader's signature, where it isn't made here.
  func prepared(
    _ header: BlockHeader, epoch: Epoch = 0, view: View, leader: Int? = nil,
    proposal: Signature? = nil, by seats: [Int]
  ) -> PreparedCertificate {
    let leader = leader ?? members.leader(of: view).index
    let proposed = header.statement(.prePrepare, epoch: epoch, view: view)
    return PreparedCertificate(
      header: header, epoch: epoch, view: view,
      proposal: proposal ?? sign(proposed, by: leader).signature,
      prepares: signatures(
        header.statement(.prepare, epoch: epoch, view: view), by: seats.filter { $0 != leader }))
  }

  func committed(
    _ header: BlockHeader, epoch: Epoch = 0, view: View, by seats: [Int]
  ) -> CommitCertificate {
    CommitCertificate(
      epoch: epoch, view: view, sequence: header.height, digest: header.digest,
      commits: signatures(header.statement(.commit, epoch: epoch, view: view), by: seats))
  }

  /// A checkpoint certificate, by members of the summary's own epoch unless another one is given.
  func certificate(
    _ summary: CheckpointSummary, in epoch: Epoch? = nil, by seats: [Int]
  ) -> CheckpointCertificate {
    let epoch = epoch ?? summary.epoch
    let statement = Statement(
      .checkpoint, epoch: epoch, sequence: summary.sequence, digest: summary.digest)
    return CheckpointCertificate(
      summary: summary, epoch: epoch, signatures: signatures(statement, by: seats))
  }
}

extension BlockHeader {
  /// A vote for this block, or its proposal.
  func statement(_ kind: StatementKind, epoch: Epoch = 0, view: View) -> Statement {
    Statement(kind, epoch: epoch, view: view, sequence: height, digest: digest)
  }
}

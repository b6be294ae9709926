import WitanCrypto

@testable import Witan

/// A network's genesis and its members' keys, without replicas.
struct Network: MessageForger, Sendable {
  let authority: SimulatedAuthority
  let genesis: Genesis
  var firstKey: UInt64 = 0
  var realScheme: SignatureScheme?

  var scheme: SignatureScheme { realScheme ?? .simulated(authority) }
}

extension Network {
  /// Replicas r0, r1, … of these weights, or of weight 1.
  init(
    _ count: Int = 4, powers: [UInt64]? = nil, parameters: Parameters = Parameters.withoutDelays,
    name: String = "fixture", seed: UInt64 = 1, timestamp: Timestamp = 0,
    realScheme: SignatureScheme? = nil, application: Deployment? = nil
  ) throws {
    let authority = SimulatedAuthority(seed: seed)
    let members = (powers ?? Array(repeating: 1, count: count)).enumerated().map {
      Member(
        id: ReplicaID(UInt32($0)),
        key: authority.signer(UInt64($0), for: realScheme ?? .simulated(authority)).publicKey,
        power: VotingPower($1))
    }
    let genesis = try Genesis(
      name: name, members: members, parameters: parameters,
      applicationName: application?.settings.name ?? "",
      applicationRoot: application?.root ?? .zero, applicationData: [7, 7],
      timestamp: timestamp)
    self.init(authority: authority, genesis: genesis, realScheme: realScheme)
  }

  var verifier: Verifier { Verifier(genesis: genesis, scheme: scheme) }
  var ids: [ReplicaID] { members.members.map(\.id) }

  // MARK: Blocks

  func request(
    _ number: UInt64 = 1, client index: UInt64 = 0, expiry: SequenceNumber = 100,
    operations: [[UInt8]] = [[1, 2, 3], [4]]
  ) -> Request {
    Request(
      number: number, expiry: expiry, operations: operations, signer: client(index), chain: chain)
  }

  /// A block of view 0's leader; by default it follows the genesis.
  func block(
    _ height: SequenceNumber = 1, after previous: Digest? = nil, proposer: ReplicaID? = nil,
    epoch: Epoch = 0, requests: [Request]? = nil, endorsements: [SignedStatement] = []
  ) -> Block {
    Block(
      height: height, previous: previous ?? chain, proposer: proposer ?? leader(of: 0),
      timestamp: Timestamp(1_000 &* height.rawValue), epoch: epoch,
      requests: requests ?? [request(height.rawValue)], endorsements: endorsements)
  }

  /// A chain of blocks from height 1 on. Each `fork` has its own blocks.
  func blocks(_ count: Int, fork: UInt64 = 0) -> [Block] {
    var blocks: [Block] = []
    for height in 1...UInt64(count) {
      blocks.append(
        block(
          SequenceNumber(height), after: blocks.last?.digest,
          requests: [request(height, client: fork)]))
    }
    return blocks
  }

  /// A header that follows another. Each `salt` gives another block.
  func header(after parent: BlockHeader?, salt: UInt8 = 0) -> BlockHeader {
    BlockHeader(
      height: parent?.height.next ?? 1, previous: parent?.digest ?? chain, proposer: 0,
      timestamp: 0, epoch: 0, payload: SHA256.hash([salt]))
  }

  // MARK: Epochs

  /// The end of `epoch`, in which `members` serve, with the members of the next.
  func change(
    from epoch: Epoch = 0, members: Membership? = nil, to next: Membership,
    at height: SequenceNumber = 64
  ) -> EpochChange {
    let summary = summary(
      after: block(height, epoch: epoch).header, epoch: epoch, members: members, next: next)
    return EpochChange(
      certificate: certificate(summary, epoch: epoch, members: members), members: next)
  }

  /// The same members with the keys that ``members(of:)`` gives them in an epoch.
  func withKeys(of epoch: Epoch) -> Network {
    Network(
      authority: authority, genesis: genesis, firstKey: epoch.rawValue << 32, realScheme: realScheme
    )
  }

  /// The same members with new keys.
  func members(of epoch: Epoch) throws -> Membership {
    let renewed = withKeys(of: epoch)
    return try Membership(members.members.map { renewed.member($0.id, power: $0.power) })
  }

  /// The beginning of an epoch in which all members have new keys.
  func renewal(in epoch: Epoch, at sequence: SequenceNumber) throws -> EpochChange {
    let next = try members(of: epoch)
    return EpochChange(
      certificate: withKeys(of: epoch.previous).certificate(
        summary(at: sequence, epoch: epoch, members: next), epoch: epoch.previous),
      members: next)
  }
}

import Witan
import WitanCrypto
import WitanLedger
import WitanProofs

extension Format {
  static let ledger: [Format] = [
    Format(StateProof.self, examples: [StateProof(TestNetwork.state.pages)]) {
      (proof) throws(FindingError) in proof.readAndChange()
    },
    Format(LedgerOperation.self, examples: try Example.operations),
    Format(StateTransition.self, examples: [try Example.ledger.transition]) {
      (transition) throws(FindingError) in
      _ = try? transition.rooted.check(on: transition.chain)
    },
    Format(LedgerProof.self, examples: [try LedgerProof(of: .supply, in: Example.ledger.state)]),
    Format(
      StateKey.self,
      examples: [
        .account(Example.payee), .validator(1), .supply,
        .ringTag(ring: Example.network.chain, tag: Example.payee),
      ]),
    Format(Record.self, examples: try Example.entries),
    Format(VerdictCertificate.self, examples: [Example.verdicts]),
    Format(SettledClaim.self, examples: [try Example.settled]),
    Format(Economy.self, examples: [Economy()]),
    Format(Account.self, examples: [try Example.ledger.account(of: Example.payer.publicKey)]),
    Format(Validator.self, examples: [try Example.ledger.validator(0)]),
  ]
}

extension Example {
  static let payer = network.client(0)
  static let payee = network.client(1).publicKey

  /// Ed25519 keys: rings and lotteries don't work with simulated ones.
  static let secrets = (UInt8(1)...3).compactMap {
    Ed25519.SecretKey(seed: Array(repeating: $0, count: 32))
  }

  private static let claimDigest = (try? claim.claim.digest) ?? .zero

  /// The outcome of a claim according to three validators.
  static let verdicts = VerdictCertificate(
    (0..<3).map { seat in
      SignedOutcome(
        ClaimOutcome(claim: claimDigest, .proved, difficulty: 1_000_000),
        by: ReplicaID(UInt32(seat)), with: network.signers[seat], chain: network.chain)
    })

  static var settled: SettledClaim? {
    get throws {
      if case .claim(let claim)? = try ledger.record(.claim(claimDigest)) { claim } else { nil }
    }
  }

  /// A ledger after a block with a transfer, a withdrawal of stake, and a claim.
  static var ledger: Ledger {
    get throws {
      var ledgerGenesis = LedgerGenesis()
      ledgerGenesis.balances = [(payer.publicKey, .tokens(100))]
      ledgerGenesis.seats = network.members.members.map { member in
        LedgerGenesis.Seat(
          id: member.id, key: member.key, owner: payer.publicKey, stake: .tokens(10_000))
      }
      var ledger = try Ledger(
        ledgerGenesis, network: Ledger.Network(genesis: network.genesis, scheme: network.scheme))
      ledger.leavesTransitions = true
      let operations: [LedgerOperation] = [
        .transfer(to: payee, amount: .tokens(1), nonce: 0), .unstake(0, amount: .tokens(10)),
        ledger.deposit(for: .prove(try claim), by: payer.publicKey), .prove(try claim),
        .settle(verdicts),
      ]
      let request = Request(
        number: 1, expiry: 9, operations: operations.map(\.encoded), signer: payer,
        chain: network.chain)
      let block = Block(
        height: 1, previous: network.chain, proposer: 0, timestamp: 1, epoch: 0, requests: [request]
      )
      guard try ledger.execute([request], in: block.header) == [.done] else {
        throw FindingError("example", "the ledger refuses a request")
      }
      return ledger
    }
  }

  /// Operations with complex arguments, and a transfer.
  static var operations: [LedgerOperation?] {
    get throws {
      let newcomer = network.client(2)
      let registration = LedgerOperation.registration(
        7, owner: payer.publicKey, chain: network.chain)
      return [
        .transfer(to: payee, amount: 5, nonce: 1),
        .register(
          7, key: newcomer.publicKey,
          signature: registration.withUnsafeBytes { newcomer.sign($0) }),
        .settle(verdicts), .convict(evidence[1]), .attend(3),
        .formRing(secrets.map(\.publicKey)), attribution, .prove(try claim),
        .denounce(falseVote), .deposit(commitment: network.chain, amount: 5),
      ]
    }
  }

  /// The attribution of a claim with a ring signature.
  private static var attribution: LedgerOperation? {
    let keys = secrets.map(\.publicKey)
    let ring = LedgerOperation.ringDigest(keys)
    let message = LedgerOperation.attribution(
      theorem: network.chain, ring: ring, chain: network.chain)
    return RingSignature(message, by: secrets[0], in: keys, scope: ring).map {
      .attribute(theorem: network.chain, ring: ring, signature: $0)
    }
  }

  /// A state entry of each kind.
  static var entries: [Record?] {
    get throws {
      let ledger = try ledger
      let commitment = try LedgerOperation.prove(claim).commitment(by: payer.publicKey)
      return [
        .account(try ledger.account(of: payee)), try ledger.validator(0).map { .validator($0) },
        .name(1), try ledger.record(.roster), try ledger.record(.epochMembers),
        try ledger.record(.supply), try ledger.record(.economy), try settled.map { .claim($0) },
        .mark(9),
        try ledger.record(.proof(claim.claim.digest)),
        try ledger.record(.theorem(claim.claim.theorem)),
        try ledger.record(.deposit(payer.publicKey, commitment: commitment)),
        .ring(secrets.map(\.publicKey)),
      ]
    }
  }
}

extension StateTransition {
  /// The transition with the root of its proof, which an attacker can choose as well.
  fileprivate var rooted: StateTransition {
    StateTransition(
      chain: chain, height: height, before: PageTree(proof).root, after: after, changes: changes,
      proof: proof, sum: sum)
  }
}

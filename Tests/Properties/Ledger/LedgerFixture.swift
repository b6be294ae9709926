import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanProofs
import WitanPropertyKit

/// A ledger with accounts and validators for random operations.
struct LedgerFixture {
  private static let authority = SimulatedAuthority(seed: 11)
  private(set) var ledger: Ledger
  /// The ledger in its first state.
  let first: Ledger
  /// The state transitions of all blocks.
  private(set) var transitions: [StateTransition] = []
  /// The events of all blocks.
  private(set) var events: [Ledger.Event] = []
  private(set) var height: SequenceNumber = 0
  var epoch: Epoch = 0
  private var numbers: UInt64 = 0
  private var claims: UInt64 = 0

  /// The number of accounts besides those of the validators' owners.
  static let people = 4

  init(stakes: [Amount], economy: Economy = Economy(), purse: Amount = .tokens(5_000)) throws {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy = economy
    ledgerGenesis.economy.fees = .free
    ledgerGenesis.balances = (0..<Self.people).map { (Self.person($0).publicKey, purse) }
    ledgerGenesis.seats = stakes.enumerated().map { index, stake in
      LedgerGenesis.Seat(
        id: ReplicaID(UInt32(index)), key: Self.validator(index).publicKey,
        owner: Self.owner(index).publicKey, stake: stake)
    }
    ledger = try Ledger(ledgerGenesis)
    let genesis = try Genesis(
      name: "commonwealth", members: ledgerGenesis.members,
      applicationName: Ledger.Rules.settings.name,
      applicationRoot: ledger.root)
    ledger.network = Ledger.Network(genesis: genesis, scheme: .simulated(Self.authority))
    ledger.leavesTransitions = true
    first = ledger
  }

  /// A copy that continues from another state.
  init(_ other: LedgerFixture, in state: StateMap) throws {
    self = other
    ledger = try Ledger(state: state, network: other.ledger.network)
    ledger.leavesTransitions = true
  }

  static func person(_ index: Int) -> Signer { authority.signer(UInt64(index)) }
  static func owner(_ index: Int) -> Signer { authority.signer(100 + UInt64(index)) }
  static func validator(_ index: Int) -> Signer { authority.signer(1_000 + UInt64(index)) }

  var chain: Digest { ledger.network?.genesis.digest ?? .zero }
  var seats: Int { first.network?.genesis.members.count ?? 0 }

  /// A history that starts at the first root.
  var history: LedgerHistory {
    LedgerHistory(chain: chain, height: 0, root: first.root, economy: first.economy)
  }

  /// Executes a block with these requests.
  @discardableResult
  mutating func block(_ wishes: [(by: Signer, for: [LedgerOperation])]) throws -> [LedgerReceipt] {
    var requests: [Request] = []
    for wish in wishes {
      numbers += 1
      requests.append(
        Request(
          number: numbers, expiry: .init(1 << 40), operations: wish.for.map(\.encoded),
          signer: wish.by, chain: chain))
    }
    height = height.next
    let header = Block(
      height: height, previous: .zero, proposer: 0,
      timestamp: Timestamp(since1970: .seconds(height.rawValue)),
      epoch: epoch, requests: requests
    ).header
    var input = BlockInput(header, requests: requests)
    if let present = try ledger.epochMembers(), present.epoch < epoch {
      let staying = present.seats.map { Member(id: $0.id, key: PublicKey(), power: $0.power) }
      input.change = (ledger.nextMembers ?? staying, Parameters())
    }
    let receipts = try ledger.execute(input)
    if let transition = ledger.transition { transitions.append(transition) }
    events += ledger.events
    return receipts
  }

  /// Lets time pass. Each block takes a second.
  mutating func skip(seconds: UInt64) { height = height.advanced(by: seconds) }

  /// Executes a block with a single operation.
  mutating func ask(_ signer: Signer, _ operation: LedgerOperation) throws -> LedgerReceipt {
    try block([(signer, [operation])]).first ?? .done
  }

  mutating func newTheorem() throws -> SignedClaim {
    claims += 1
    let claim = try Claim("theorem", script: Array("(assert (< \(claims) 0))".utf8))
    return SignedClaim(claim, author: Self.person(0), chain: chain)
  }

  /// Executes a block that proves a new claim.
  mutating func proveClaim() throws -> Digest {
    let theorem = try newTheorem()
    _ = try ask(Self.person(0), .prove(theorem))
    return theorem.claim.digest
  }

  func verdict(_ validator: Int, _ outcome: ClaimOutcome) -> SignedOutcome {
    SignedOutcome(
      outcome, by: ReplicaID(UInt32(validator)), with: Self.validator(validator), chain: chain)
  }

  /// The validators' verdicts on a claim, in order. Faulty ones deny the proof.
  func verdicts(
    _ outcome: ClaimOutcome, by validators: [Int], attackers: Set<Int> = []
  ) -> [SignedOutcome] {
    let denial = ClaimOutcome(claim: outcome.claim, .refuted)
    return validators.map { verdict($0, attackers.contains($0) ? denial : outcome) }
  }

  /// A validator's vote for a block with a false claim.
  /// With `isStatement`, it is the validator's statement that it has proved the claim.
  func falseVote(
    of validator: Int, at time: Timestamp = 1, isStatement: Bool = false, claim: Claim? = nil
  ) throws
    -> FalseVote
  {
    let claim = try claim ?? Claim("false", script: Array("(declare-const p Bool)(assert p)".utf8))
    let proof = LedgerOperation.prove(SignedClaim(claim, author: Self.person(0), chain: chain))
    let request = Request(
      number: 1, expiry: 9, operations: [proof.encoded], signer: Self.person(0), chain: chain)
    let block = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: time, epoch: 0, requests: [request])
    let statement =
      isStatement
      ? .endorsement(of: request.digest, in: 0, at: time)
      : Statement(.prepare, epoch: 0, view: 0, sequence: 1, digest: block.digest)
    let vote = statement.signed(
      by: ReplicaID(UInt32(validator)), with: Self.validator(validator), chain: chain)
    let model = claim.expectation == .unsatisfiable ? "(define-fun p () Bool true)" : ""
    let values = FalseVote.Counterexample(to: claim, values: Array(model.utf8))
    return isStatement
      ? FalseVote(proved: vote, request: request, counterexample: values)
      : FalseVote(vote: vote, block: BlockExcerpt(block, at: [0]), counterexample: values)
  }

  /// Two conflicting prepares of a validator.
  func doubleSigning(_ validator: Int, at sequence: UInt64, in epoch: Epoch = 0) -> Evidence {
    let votes = (UInt8(0)...1).map { byte in
      Statement(
        .prepare, epoch: epoch, view: 0, sequence: SequenceNumber(sequence),
        digest: SHA256.hash([byte])
      ).signed(
        by: ReplicaID(UInt32(validator)), with: Self.validator(validator), chain: chain)
    }
    return .conflict(votes[0], votes[1])
  }

  func validator(_ index: Int) throws -> Validator {
    try #require(try ledger.validator(ReplicaID(UInt32(index))))
  }

  func balance(_ signer: Signer) throws -> Amount {
    try ledger.account(of: signer.publicKey).balance
  }

  /// The value of all entries minus the issued supply.
  func imbalance() throws -> Int128 { try ledger.audit().holdings }
}

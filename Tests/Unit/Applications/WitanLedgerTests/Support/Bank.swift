import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs

/// A ledger with validators and clients, and the blocks executed on it.
struct Bank {
  let authority = SimulatedAuthority(seed: 7)
  var ledger: Ledger
  var height: SequenceNumber = 0
  var epoch: Epoch = 0
  /// The latest block's timestamp; each block takes a second.
  var time: Timestamp = 0
  private var numbers: UInt64 = 0
  private(set) var transitions: [StateTransition] = []
  let genesisRoot: Digest

  init(
    validators: Int = 4, stakes: [Amount]? = nil, economy: Economy = Economy(),
    balance: Amount = .tokens(1_000), unstakeDelay: Duration? = nil,
    parameters: Parameters = Parameters(), fees: Fees = .free
  ) throws {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy = economy
    ledgerGenesis.economy.fees = fees
    if let unstakeDelay { ledgerGenesis.economy.unstakeDelay = unstakeDelay }
    ledgerGenesis.balances = (0..<6).map { (Self.signer($0).publicKey, balance) }
    ledgerGenesis.seats = (0..<validators).map { index in
      LedgerGenesis.Seat(
        id: ReplicaID(UInt32(index)), key: Self.validatorSigner(index).publicKey,
        owner: Self.signer(100 + index).publicKey,
        stake: stakes?[index] ?? .tokens(10_000))
    }
    ledger = try Ledger(ledgerGenesis)
    genesisRoot = ledger.root
    let genesis = try Genesis(
      name: "bank", members: ledgerGenesis.members, parameters: parameters,
      applicationName: Ledger.Rules.settings.name, applicationRoot: ledger.root)
    ledger.network = Ledger.Network(genesis: genesis, scheme: .simulated(authority))
    ledger.leavesTransitions = true
  }

  static func signer(_ index: Int) -> Signer { SimulatedAuthority(seed: 7).signer(UInt64(index)) }
  static func validatorSigner(_ index: Int) -> Signer { signer(1_000 + index) }
  static func key(_ index: Int) -> PublicKey { signer(index).publicKey }
  static func owner(_ index: Int) -> PublicKey { signer(100 + index).publicKey }

  var chain: Digest { ledger.network?.genesis.digest ?? .zero }

  /// The same bank after a block that has proved the claims with these numbers.
  func proving(_ numbers: ClosedRange<Int>) throws -> Bank {
    var bank = self
    try bank.block([(5, numbers.compactMap(Self.sample).map { proof(of: $0, by: 5) })])
    return bank
  }

  private static func sample(_ number: Int) -> Claim? {
    try? Claim("sample", script: Array("(assert (< \(number) 0))".utf8))
  }

  func proof(of claim: Claim, by author: Int) -> LedgerOperation {
    .prove(SignedClaim(claim, author: Self.signer(author), chain: chain))
  }

  /// Pays the deposit for an operation.
  @discardableResult
  mutating func announce(_ client: Int, _ operation: LedgerOperation) throws -> LedgerReceipt {
    try ask(client, ledger.deposit(for: operation, by: Self.key(client)))
  }

  func theorem(_ digest: Digest) throws -> Theorem? {
    if case .theorem(let theorem)? = try ledger.record(.theorem(digest)) { theorem } else { nil }
  }

  func registration(_ index: Int, owner: Int) -> LedgerOperation {
    let (id, signer) = (ReplicaID(UInt32(index)), Self.validatorSigner(index))
    let signed = LedgerOperation.registration(id, owner: Self.key(owner), chain: chain)
    return .register(
      id, key: signer.publicKey, signature: signed.withUnsafeBytes { signer.sign($0) })
  }

  /// An empty history from the initial state.
  func history() -> LedgerHistory {
    LedgerHistory(chain: chain, height: 0, root: genesisRoot, economy: ledger.economy)
  }

  mutating func request(_ client: Int, _ operations: [LedgerOperation]) -> Request {
    numbers += 1
    return Request(
      number: numbers, expiry: 1_000_000, operations: operations.map(\.encoded),
      signer: Self.signer(client), chain: chain)
  }

  /// Executes a block with one request per client and list of operations.
  @discardableResult
  mutating func block(
    _ orders: [(Int, [LedgerOperation])], _ adjust: (inout BlockInput) -> Void = { _ in }
  ) throws -> [LedgerReceipt] {
    let requests = orders.map { request($0.0, $0.1) }
    height = height.next
    time = time + .seconds(1)
    let header = Block(
      height: height, previous: .zero, proposer: 0, timestamp: time, epoch: epoch,
      requests: requests
    ).header
    var input = BlockInput(header, requests: requests)
    if let present = try ledger.epochMembers(), present.epoch < epoch {
      let staying = present.seats.map { Member(id: $0.id, key: PublicKey(), power: $0.power) }
      input.change = (ledger.nextMembers ?? staying, Parameters())
    }
    adjust(&input)
    let receipts = try ledger.execute(input)
    if let transition = ledger.transition { transitions.append(transition) }
    return receipts
  }

  @discardableResult
  mutating func ask(_ client: Int, _ operations: LedgerOperation...) throws -> LedgerReceipt {
    try #require(try block([(client, operations)]).first)
  }

  func transfer(_ from: Int, _ to: Int, _ amount: Amount) throws -> LedgerOperation {
    .transfer(to: Self.key(to), amount: amount, nonce: try nonce(from))
  }

  func nonce(_ client: Int) throws -> UInt64 { try ledger.account(of: Self.key(client)).nonce }

  func balance(_ client: Int) throws -> Amount { try ledger.account(of: Self.key(client)).balance }

  func earned(_ validator: Int) throws -> Amount {
    try #require(try ledger.validator(ReplicaID(UInt32(validator)))).earned
  }

  func stake(_ validator: Int) throws -> Amount {
    try #require(try ledger.validator(ReplicaID(UInt32(validator)))).stake
  }

  func claim(_ number: Int) -> Digest { Self.sample(number)?.digest ?? .zero }

  func outcome(_ number: Int, difficulty: UInt64 = 1_000_000, isProved: Bool = true) -> ClaimOutcome
  {
    ClaimOutcome(claim: claim(number), isProved ? .proved : .refuted, difficulty: difficulty)
  }

  func verdict(_ validator: Int, _ outcome: ClaimOutcome) -> SignedOutcome {
    SignedOutcome(
      outcome, by: ReplicaID(UInt32(validator)), with: Self.validatorSigner(validator),
      chain: chain)
  }

  /// Settles a claim with verdicts in this order; validators in `wrong` claim that it isn't proved.
  func settle(
    _ outcome: ClaimOutcome, by validators: [Int], wrong: Set<Int> = []
  ) -> LedgerOperation {
    let other = ClaimOutcome(claim: outcome.claim, .refuted)
    return .settle(
      VerdictCertificate(validators.map { verdict($0, wrong.contains($0) ? other : outcome) }))
  }

  /// Evidence of two different prepares for one sequence number.
  func doubleSigning(_ validator: Int, sequence: SequenceNumber = 9, epoch: Epoch = 0)
    -> LedgerOperation
  {
    let votes = (UInt8(0)...1).map { byte in
      Statement(.prepare, epoch: epoch, view: 0, sequence: sequence, digest: SHA256.hash([byte]))
        .signed(
          by: ReplicaID(UInt32(validator)), with: Self.validatorSigner(validator), chain: chain)
    }
    return .convict(.conflict(votes[0], votes[1]))
  }

  /// The sum of all holdings, computed independently of ``Record/holdings``.
  func total() throws -> Int128 {
    var sum: Int128 = 0
    var cursor = ledger.state.entries()
    while let entry = try cursor.next() {
      switch try Record(key: entry.key, value: entry.value) {
      case .account(let account): sum += Int128(account.balance.units)
      case .validator(let validator):
        sum += Int128(validator.stake.units)
        for part in validator.leaving { sum += Int128(part.amount.units) }
      case .supply(let supply):
        sum += Int128(supply.burnt.units) + Int128(supply.pool.units) - Int128(supply.issued.units)
        sum += Int128(supply.held.units)
      default: break
      }
    }
    return sum
  }
}

import Testing
import Witan
import WitanCrypto
import WitanLedger

struct StakeTests {
  /// Registers a validator and stakes for it; its key is that of `Bank.validatorSigner(index)`.
  private func join(_ bank: inout Bank, _ index: Int, owner: Int, stake: Amount) throws {
    let id = ReplicaID(UInt32(index))
    let receipt = try bank.ask(
      owner, bank.registration(index, owner: owner),
      .stake(id, amount: stake, nonce: try bank.nonce(owner)))
    try #require(receipt == .done)
  }

  @Test("Validators with the minimum stake become members in the first block of the next epoch")
  func joins() throws {
    var bank = try Bank(balance: .tokens(5_000)).proving(1...1)
    #expect(bank.ledger.nextMembers == nil)
    try join(&bank, 4, owner: 0, stake: .tokens(999))
    #expect(bank.ledger.nextMembers == nil)
    #expect(try bank.ask(0, .stake(4, amount: .tokens(1), nonce: bank.nonce(0))) == .done)
    let next = try #require(bank.ledger.nextMembers)
    #expect(next.map(\.id) == [0, 1, 2, 3, 4])
    #expect(next.last?.power == VotingPower(Amount.tokens(1_000).units))
    let all = bank.settle(bank.outcome(1), by: [0, 1, 2, 3, 4])
    #expect(try bank.ask(1, all) == .refused(.notMember, operation: 0))
    bank.epoch = 1
    try bank.block([])
    #expect(try bank.ledger.epochMembers()?.seats.count == 5)
    #expect(bank.ledger.nextMembers == nil)
    #expect(try bank.ask(1, all) == .done)
  }

  @Test("Stake is paid out after the delay, only to its owner, and never while it backs a vote")
  func unstakes() throws {
    var bank = try Bank(unstakeDelay: .seconds(3))
    #expect(try bank.ask(0, .unstake(1, amount: 5)) == .refused(.notOwner, operation: 0))
    #expect(try bank.ask(101, .unstake(1, amount: .tokens(9_500))) == .done)
    #expect(try bank.stake(1) == .tokens(500))
    #expect(bank.ledger.nextMembers?.map(\.id) == [0, 2, 3])
    for _ in 0..<5 {
      #expect(
        try bank.ask(101, .withdraw(1)) == .refused(.notDue, operation: 0), "it is a member")
    }
    bank.epoch = 1
    for _ in 0..<3 {
      #expect(try bank.ask(101, .withdraw(1)) == .refused(.notDue, operation: 0))
    }
    var early = bank
    #expect(try early.ask(100, .withdraw(1)) == .refused(.notOwner, operation: 0))
    #expect(try bank.ask(101, .withdraw(1)) == .done)
    #expect(try bank.ledger.account(of: Bank.owner(1)).balance == .tokens(9_500))
    #expect(
      try bank.ask(101, .unstake(1, amount: .tokens(501))) == .refused(.insufficient, operation: 0))
    #expect(try bank.total() == 0)
  }

  @Test("The unstake delay starts with the first epoch in which the stake has no vote")
  func delayAfterEpoch() throws {
    var bank = try Bank()
    let delay = Economy().unstakeDelay
    #expect(delay == .seconds(21 * 86_400))
    #expect(try bank.ask(101, .unstake(1, amount: .tokens(9_500))) == .done)
    #expect(try bank.ledger.validator(1)?.leaving.map(\.due) == [nil])
    // The last vote of a long epoch can be punished for the whole delay.
    bank.time = bank.time + delay
    bank.epoch = 1
    try bank.block([])
    #expect(try bank.ledger.validator(1)?.leaving.map(\.due) == [bank.time + delay])
    // The delay doesn't depend on the number of blocks.
    let began = bank.time
    for _ in 0..<2_000 {
      bank.time = began
      try bank.block([])
    }
    #expect(try bank.ask(101, .withdraw(1)) == .refused(.notDue, operation: 0))
    bank.time = began + delay
    #expect(try bank.ask(101, .withdraw(1)) == .done)
  }

  @Test("For a validator that isn't a member, the delay starts at once")
  func delayOutOfOffice() throws {
    var bank = try Bank(balance: .tokens(5_000), unstakeDelay: .seconds(3))
    try join(&bank, 4, owner: 0, stake: .tokens(2_000))
    #expect(try bank.ask(0, .unstake(4, amount: .tokens(2_000))) == .done)
    #expect(try bank.ledger.validator(4)?.leaving.map(\.due) == [bank.time + .seconds(3)])
  }

  @Test("The trusting period is shorter than the unstake delay")
  func trustingPeriod() {
    var economy = Economy()
    #expect(economy.trustingPeriod == LightClient.trustingPeriod)
    for delay in [Duration.microseconds(1), .seconds(10), .microseconds(UInt64.max)] {
      economy.unstakeDelay = delay
      #expect(economy.trustingPeriod < delay)
    }
  }

  @Test("A key is registered once, with its own signature")
  func registration() throws {
    var bank = try Bank()
    let signer = Bank.validatorSigner(9)
    func registration(_ id: ReplicaID, by owner: Int, for named: Int) -> LedgerOperation {
      let signed = LedgerOperation.registration(id, owner: Bank.key(named), chain: bank.chain)
      return .register(
        id, key: signer.publicKey, signature: signed.withUnsafeBytes { signer.sign($0) })
    }
    #expect(
      try bank.ask(0, registration(9, by: 0, for: 1)) == .refused(.badSignature, operation: 0))
    #expect(try bank.ask(0, registration(9, by: 0, for: 0)) == .done)
    #expect(try bank.ask(1, registration(8, by: 1, for: 1)) == .refused(.taken, operation: 0))
    #expect(try bank.ledger.validator(9)?.owner == Bank.key(0))
  }

  @Test("The number of members is limited as in the consensus core")
  func manyMembers() throws {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.seats = (UInt32(0)..<4_097).map { index in
      let key = SHA256.hash(withUnsafeBytes(of: index.littleEndian) { Array($0) })
      let bytes = PublicKey(bytes: key.bytes) ?? PublicKey()
      return .init(id: ReplicaID(index), key: bytes, owner: bytes, stake: .tokens(1_000))
    }
    #expect(throws: LedgerError.malformed) { try Ledger(ledgerGenesis) }
    ledgerGenesis.seats.removeLast()
    let ledger = try Ledger(ledgerGenesis)
    #expect(try ledger.epochMembers()?.seats.count == 4_096)
    #expect(ledger.nextMembers == nil)
    let query = StateKey.epochMembers.row.question
    let proof = try ledger.prove(query).proof
    try Deployment.check(
      query: query, answer: ledger.deployment.answer(query, for: PublicKey()) ?? [], proof: proof,
      under: ledger.summary)
  }

  @Test(
    "7.2: splitting a stake over many validators doesn't increase its voting power",
    arguments: 1...12)
  func onePurse(parts: Int) throws {
    let total = Amount.tokens(40_000)
    let each = total.share(1, of: UInt64(parts))
    let bank = try Bank(
      validators: 3 + parts,
      stakes: [Amount](repeating: .tokens(20_000), count: 3)
        + [Amount](repeating: each, count: parts))
    let seats = try #require(try bank.ledger.epochMembers()).seats
    let power = seats.dropFirst(3).reduce(VotingPower(0)) { $0 + $1.power }
    #expect(power.rawValue <= total.units)
    #expect(power.rawValue > total.units - UInt64(parts))
    let quorum = Quorum(total: seats.reduce(VotingPower(0)) { $0 + $1.power })
    #expect(!quorum.isReached(by: power), "40 % of the stake aren't a quorum")
  }
}

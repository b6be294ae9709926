import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs
import WitanPropertyKit
import WitanTestSupport

/// Attacks for profit. `Documentation/Studies/Ledger.md` lists the rules against them.
struct IncentiveTests {
  private static func expectNoGain(_ moves: [Move]) throws {
    var coalition = try Coalition.start.get()
    for move in moves {
      try coalition.play(move)
      let gain = try coalition.gain
      try expect(gain <= coalition.rounding, "gain \(gain)")
    }
    try expect(try coalition.bank.total() == 0)
  }

  @Test(.property { $0.timeLimit = .seconds(3_600) })
  func `no strategy pays`() {
    property(cases: 100) { draw in
      try Self.expectNoGain(draw("moves", .arrays(of: Generator { Move(&$0) }, count: 1...12)))
    }
  }

  private static let attacks: [(rule: String, moves: [Move])] = [
    ("T6 comments earn nothing", [.claim(.comments, isHard: false)]),
    ("T6 a theorem is rewarded once", Move.Disguise.allCases.map { .claim($0, isHard: true) }),
    ("T6 a claim costs its submitter more than it earns", [.claim(.plain, isHard: true)]),
    ("T8 places for attributions are paid for", [.flood]),
    ("T9 a copy of a claim doesn't make an author", Move.Disguise.allCases.map { .copyClaim($0) }),
    (
      "T10 a false claim costs its deposit",
      [.bluff(paysDeposit: false), .bluff(paysDeposit: true)]
    ),
    ("T12 a copy of a report earns nothing", [.copyReport]),
    ("T12 a culprit that reports itself loses the whole penalty", [.denounceSelf(name: 0)]),
    ("T14 an offence can't be punished in advance", [.buyImmunity]),
    ("T15 blocks don't make time pass", [.hurry, .vote(.omitOther, isHard: true)]),
    ("T13 permanent records are paid for", [.litter, .split(names: 1)]),
  ]

  @Test(arguments: attacks)
  func `a known attack gains nothing`(rule: String, moves: [Move]) throws {
    try Self.expectNoGain(moves)
  }

  @Test func `honest behaviour earns the baseline`() throws {
    var coalition = try Coalition.start.get()
    let before = coalition.baseline
    for isHard in [false, true] { try coalition.play(.vote(.honest, isHard: isHard)) }
    #expect(coalition.baseline > before + Int64(Amount.token))
    #expect((0...2).contains(try coalition.gain))
  }

  @Test(arguments: [1, isSweeping ? 1_000 : 100])
  func `T3 a quarter of the stake earns a quarter under any number of names`(names: Int) throws {
    let own = Array(repeating: Amount.tokens(1_000_000 / UInt64(names)), count: names)
    var bank = try Bank(
      validators: 3 + names, stakes: Array(repeating: .tokens(1_000_000), count: 3) + own)
    bank.ledger.leavesTransitions = false
    bank = try bank.proving(1...1)
    try bank.ask(0, bank.settle(bank.outcome(1, difficulty: 10_000_000), by: Array(0..<3 + names)))
    let earned = try (3..<3 + names).reduce(Amount(0)) { try $0.plus(bank.earned($1)) }
    #expect(earned == .tokens(25))
  }

  @Test func `T4 names with little stake don't lead`() {
    let powers: [VotingPower] =
      Array(repeating: 1, count: 26) + Array(repeating: 1_000_000, count: 4)
    let order = LeaderOrder(powers: powers, first: Seat(26))
    #expect((0..<1_000).allSatisfy { order.leader(of: View($0)).index >= 26 })
  }

  @Test func `T6 unused emission lapses`() throws {
    var bank = try Bank().proving(0...2)
    bank.time = Timestamp(since1970: .seconds(1_000))
    for number in 0..<3 {
      try bank.ask(0, bank.settle(bank.outcome(number, difficulty: 11_000_000), by: [0, 1, 2]))
      // All three blocks are in one second.
      bank.time = Timestamp(since1970: .seconds(1_000))
    }
    let supply = try bank.ledger.supply()
    #expect(supply.rewarded == .tokens(100))
    // A history with a lower limit has enough allowance in total, but not in this block.
    var economy = Economy()
    economy.emission = [.init(from: 1, perSecond: .tokens(99))]
    var history = LedgerHistory(
      chain: bank.chain, height: 0, root: bank.genesisRoot, economy: economy)
    try history.append(bank.transitions[0])
    #expect(throws: TransitionError.overIssued(.tokens(100), allowed: .tokens(99))) {
      try history.append(bank.transitions[1])
    }
  }

  @Test(arguments: Move.Conduct.allCases)
  func `T7 assembling the certificate gains nothing`(conduct: Move.Conduct) throws {
    try Self.expectNoGain([.vote(conduct, isHard: true)])
  }

  @Test func `T7 a missing verdict is paid within the period and the next epoch`() throws {
    for (seconds, epochs, isPaid) in [(900, 1, true), (901, 0, false), (9, 2, false)] {
      var bank = try Bank().proving(1...1)
      let settledAt = bank.time
      try bank.ask(0, bank.settle(bank.outcome(1), by: [0, 1, 2]))
      for _ in 0..<epochs {
        bank.epoch = bank.epoch.next
        try bank.block([])
      }
      bank.time = settledAt + .seconds(seconds)
      try bank.ask(0, bank.settle(bank.outcome(1), by: [3]))
      #expect(try bank.earned(3) == (isPaid ? 2_500_000 : 0))
    }
  }

  @Test func `T10 a claim needs its client's deposit, and gets the rest back`() throws {
    var bank = try Bank(fees: Fees())
    let claim = try Claim("claim", script: Array("(assert false)".utf8))
    let proof = bank.proof(of: claim, by: 0)
    let outcome = ClaimOutcome(claim: claim.digest, .proved, difficulty: 400_000)
    let settle = bank.settle(outcome, by: [0, 1, 2, 3])
    #expect(try bank.ask(0, settle) == .refused(.unproved, operation: 0))
    // A deposit that is too small, and a copy of the right one.
    try bank.ask(0, .deposit(commitment: proof.commitment(by: Bank.key(0)), amount: .tokens(7)))
    try bank.ask(1, bank.ledger.deposit(for: proof, by: Bank.key(0)))
    for client in 0...1 {
      #expect(try bank.ask(client, proof) == .refused(.noDeposit, operation: 0))
    }
    try bank.announce(0, proof)
    #expect(try bank.ask(0, proof, settle) == .done)
    #expect(try bank.ask(0, proof) == .refused(.proved, operation: 0))
    #expect(try bank.announce(0, proof) == .refused(.depositUsed, operation: 0))
    #expect(try bank.balance(0) == 997_980_000)
    let repeated = bank.request(0, [proof])
    #expect(bank.ledger.isPaid(repeated), "a paid request stays paid")
  }

  @Test func `T10 a key without an account is declined, but doesn't invalidate a block`() throws {
    var bank = try Bank(fees: Fees())
    let request = bank.request(77, [.withdraw(0)])
    var host = HostedApplication(bank.ledger.deployment)
    let block = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: [request])
    guard case .declined? = host.respond(to: .offer(request)),
      case .validated(_, .valid)? = host.respond(to: .validate(block))
    else {
      Issue.record("the offer is admitted, or the block is invalid")
      return
    }
    try bank.ask(0, bank.transfer(0, 77, 1))
    #expect(bank.ledger.isPaid(request))
  }

  @Test func `T11 a ruling that depends on the machine is signed as undecided`() throws {
    let claim = try Claim("claim", script: [])
    for reason: Ruling.Rejection in [
      .crashed(signal: 11), .outOfMemory, .timedOut, .unavailable(""),
    ] {
      #expect(ClaimOutcome(Ruling(.rejected(reason)), on: claim).finding == .undecided)
    }
    #expect(ClaimOutcome(Ruling(.refuted("")), on: claim).isProved == false)
    #expect(ClaimOutcome(Ruling(.proved, resources: 7), on: claim).difficulty == 7)
  }

  @Test func `T12 the bounty goes neither to the owner nor to a later deposit`() throws {
    var bank = try Bank()
    let report = bank.doubleSigning(1)
    for client in [101, 0] { try bank.announce(client, report) }
    #expect(try bank.ask(101, report) == .done)
    try bank.announce(2, report)
    bank.time = Timestamp(since1970: .hours(1))
    let punished = LedgerReceipt.refused(.punished, operation: 0)
    #expect(
      try bank.block([101, 2, 0, 0].map { ($0, [report]) }) == [
        punished, punished, .done, punished,
      ])
    #expect(try bank.balance(0) == .tokens(1_160) && bank.stake(1) == .tokens(7_840))
  }
}

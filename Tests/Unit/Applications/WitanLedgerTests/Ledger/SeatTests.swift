import Testing
import Witan
import WitanLedger

/// The choice of members, and the roll calls.
struct SeatTests {
  private func chosen(_ bank: Bank) -> [ReplicaID]? {
    bank.ledger.deployment.nextMembers?.map(\.id)
  }

  private func stake(on index: Int, by owner: Int, in bank: inout Bank) throws {
    try bank.ask(owner, bank.registration(index, owner: owner))
    let stake = LedgerOperation.stake(
      ReplicaID(UInt32(index)), amount: .tokens(1_000), nonce: try bank.nonce(owner))
    try #require(try bank.ask(owner, stake) == .done)
  }

  /// Runs the agents of some validators for a number of terms.
  private func pass(
    _ terms: Int, with present: Range<Int>, awaiting awaited: [ReplicaID] = [], in bank: inout Bank
  ) throws {
    var agents = present.map { _ in LedgerAgent() }
    for _ in 0..<4 * terms {
      bank.time = bank.time + .minutes(15)
      let requests = zip(present, agents.indices).map {
        (
          1_000 + $0,
          agents[$1].nextRequest(by: Bank.key(1_000 + $0), to: bank.ledger, at: bank.time)
        )
      }
      try bank.block(requests.filter { !$1.isEmpty }) { $0.awaitedMembers = awaited }
    }
  }

  @Test func `members are chosen at most once in a term`() throws {
    var bank = try Bank()
    var choices: Set<[Member]?> = []
    for _ in 0..<30 {
      try bank.ask(100, .unstake(0, amount: 1))
      bank.time = bank.time + .minutes(3)
      choices.insert(bank.ledger.deployment.nextMembers)
    }
    #expect(choices.compactMap(\.self).count == 2)
  }

  @Test func `P19 an absent member loses its seat, keeps its stake, and can return`() throws {
    var bank = try Bank(validators: 5)
    try pass(8, with: 0..<5, in: &bank)
    #expect(chosen(bank) == nil)
    // A halt closes no roll call, however long it takes.
    bank.time = bank.time + .days(30)
    try pass(2, with: 0..<4, in: &bank)
    #expect(chosen(bank) == nil)
    try pass(6, with: 0..<4, in: &bank)
    #expect(try chosen(bank) == [0, 1, 2, 3] && bank.stake(4) == .tokens(10_000))
    bank.epoch = 1
    try pass(8, with: 0..<3, in: &bank)
    #expect(chosen(bank) == [0, 1, 2, 3], "four members stay")
    try bank.ask(0, bank.transfer(0, 104, .tokens(1_000)))
    try stake(on: 4, by: 104, in: &bank)
    try pass(1, with: 0..<4, in: &bank)
    #expect(chosen(bank) == [0, 1, 2, 3, 4])
  }

  @Test func `a newcomer that never gets ready is dropped, and later ones wait for that`() throws {
    var bank = try Bank()
    try stake(on: 4, by: 0, in: &bank)
    try stake(on: 5, by: 1, in: &bank)
    try pass(8, with: 0..<4, in: &bank)
    #expect(chosen(bank) == [0, 1, 2, 3, 4], "the engine doesn't wait for it")
    try pass(8, with: 0..<4, awaiting: [4], in: &bank)
    #expect(chosen(bank) == [0, 1, 2, 3, 5])
  }

  @Test func `an absent newcomer can't stay chosen by staking again and again`() throws {
    var bank = try Bank(balance: .tokens(2_000))
    try stake(on: 4, by: 0, in: &bank)
    var counts: [Int?] = []
    for number in UInt64(0)..<6 {
      bank.time = bank.time + .hours(1)
      let answers = (0..<4).map { (1_000 + $0, [LedgerOperation.attend(number)]) }
      let more = LedgerOperation.stake(4, amount: 1, nonce: try bank.nonce(0))
      try bank.block(answers + [(0, [more])]) { $0.awaitedMembers = [4] }
      counts.append(chosen(bank)?.count)
    }
    #expect(counts.contains(4))
  }

  @Test func `only a member's key answers a roll call, once, and not in advance`() throws {
    var bank = try Bank()
    let receipts = try bank.block([
      (100, [.attend(0)]), (1_000, [.attend(.max)]), (1_001, [.attend(0), .attend(0)]),
    ])
    #expect(
      receipts == [
        .refused(.notMember, operation: 0), .refused(.wrongRollCall, operation: 0),
        .refused(.wrongRollCall, operation: 1),
      ])
  }

  @Test func `an approved change isn't undone by the stakes`() throws {
    var bank = try Bank(validators: 5)
    var members = try Array(#require(bank.ledger.network).genesis.members.members.prefix(4))
    members[3] = Member(id: 3, key: Bank.key(77), power: members[3].power)
    bank.epoch = 1
    try bank.block([]) {
      $0.change = (members, Parameters())
      $0.hasAppointedMembers = true
    }
    try pass(2, with: 0..<3, in: &bank)
    #expect(bank.ledger.deployment.nextMembers == members)
    try bank.ask(0, bank.transfer(0, 104, 1))
    #expect(try bank.ask(104, .stake(4, amount: 1, nonce: 0)) == .refused(.suspended, operation: 0))
    #expect(try bank.ledger.validator(3)?.owner == Bank.owner(3))
    #expect(try bank.ask(1_003, .attend(0)) == .refused(.notMember, operation: 0))
  }
}

import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanPropertyKit

@testable import WitanRollup

/// Attacks for profit. `Documentation/Studies/Rollup.md` lists the rules against them.
struct RollupIncentiveTests {
  /// A step of a coalition that leads L1 and knows the next seed.
  private enum Move: CaseIterable {
    case changeTimestamp, exit, addKey, repeatContribution, chargeFees
  }

  /// Epoch 0 has a block that isn't proven yet. Epoch 1 is in its last slot.
  private static func prepare() throws -> TestRollup {
    var rollup = try TestRollup(validators: 12, stake: .tokens(150))
    try rollup.reach(2)
    try rollup.propose(in: 1, fees: 3_000)
    try rollup.reach(7)
    return rollup
  }

  private static let start = Result { try prepare() }
  private static let contributions = Result { try start.get().contributions() }

  private static func play(_ move: Move, as key: PublicKey, on rollup: inout TestRollup) throws {
    let user = TestRollup.user
    switch move {
    case .changeTimestamp:
      let clock = rollup.contracts.clock
      try rollup.contracts.begin(L1Block(height: clock.height.next, time: clock.time + 1))
    case .exit: try rollup.perform([.exitStake(key)], from: key)
    case .addKey:
      try rollup.perform([.stake(user, .tokens(1_000))], from: user)
      try rollup.govern([.addValidator(user)])
    case .repeatContribution:
      let (call, sender) = try need(rollup.contributions().first)
      try rollup.perform([call], from: sender)
    case .chargeFees:
      let fees: Amount = rollup.contracts.head.pending == 1 ? 3_000 : .tokens(900)
      try rollup.propose(in: max(4, rollup.contracts.head.nextSlot), fees: fees)
    }
  }

  @Test(.property { $0.timeLimit = .seconds(3_600) })
  func `no strategy wins a seat, a slot or the work of others`() {
    property(cases: 40) { draw in
      var rollup = try Self.start.get()
      let own = draw.shuffled(0..<12).prefix(4).map(TestRollup.key) + [TestRollup.user]
      for (index, part) in try Self.contributions.get().enumerated()
      where index == 0 || draw.chance(0.5) {
        _ = try rollup.contracts.perform([part.call], from: part.sender)
      }
      func influence() throws -> (seats: Int, slots: Int) {
        let members = try need(rollup.contracts.committeeToBe(of: 2)).members
        return (
          members.count(where: own.contains), (8..<12).count { own.contains(members[$0 % 6]) }
        )
      }
      let honest = try influence()
      for move in try draw("moves", .arrays(of: .elements(of: Move.allCases), count: 1...6)) {
        do {
          try Self.play(move, as: own[draw.integer(in: 0...3)], on: &rollup)
        } catch is ContractError {}
      }
      try expect(try influence().seats <= honest.seats && influence().slots <= honest.slots)
      try expect(rollup.contracts.account(TestRollup.user).claimable == 0)
      try expect(rollup.contracts.treasury.deposits == .tokens(1_000))
      try expect(rollup.contracts.head.value > .tokens(999))
    }
  }

  @Test func `T2 no strategy of withholding contributions pays`() {
    property(cases: 40) { draw in
      let (start, parts) = try (Self.start.get(), Self.contributions.get())
      let own = draw.shuffled(0..<12).prefix(4).map(TestRollup.key)
      /// The coalition's stakes, and the rewards for its slots in the next epoch.
      func wealth(withholding: [PublicKey]) throws -> UInt64 {
        var rollup = start
        for (call, key) in parts where !withholding.contains(key) {
          _ = try rollup.contracts.perform([call], from: key)
        }
        try rollup.reach(8)
        let slots = try (8..<12).count { try own.contains(rollup.proposer(of: SlotNumber($0))) }
        return own.reduce(Amount.tokens(2 * UInt64(slots)).units) {
          $0 + (rollup.contracts.stake(of: $1)?.amount.units ?? 0)
        }
      }
      try expect(
        try wealth(withholding: own.filter { _ in draw.chance(0.5) }) <= wealth(withholding: []))
    }
  }

  /// The committee is large enough for all tickets, so chance plays no part.
  @Test func `no strategy of splitting a stake wins a seat`() {
    property(cases: 20) { draw in
      let keys = try draw("keys of the coalition", .integers(in: 1...6))
      let own = Amount.tokens(UInt64(try draw("tokens of each", .integers(in: 100...500))))
      let honest = Amount.tokens(100 * UInt64(try draw("honest tickets", .integers(in: 1...12))))
      let rollup = try TestRollup(validators: 1 + keys, stake: own, firstStake: honest) {
        $0.committeeSize = 100
      }
      let seats = try need(rollup.contracts.committee(of: 0)).members
      let won = seats.count { $0 != TestRollup.key(0) }
      let stake = own.units * UInt64(keys)
      try expect(
        UInt64(won) * (stake + honest.units) <= stake * UInt64(seats.count),
        "the coalition has \(won) of \(seats.count) seats")
    }
  }

  @Test func `T2 timestamps win no seat`() throws {
    let rollup = try TestRollup(validators: 20) { $0.committeeSize = 9 }
    let own = (0..<6).map(TestRollup.key)
    let seats = try (UInt64(0)..<100).map { time in
      var contracts = rollup.contracts
      try contracts.begin(L1Block(height: 1, time: Micros(time)))
      return try need(contracts.committeeToBe(of: 1)).members.count(where: own.contains)
    }
    #expect(seats.max() == seats.first)
  }

  @Test func `T2 each contribution changes the seed, and their order doesn't`() throws {
    let start = try TestRollup()
    let parts = try start.contributions()
    let seeds = try [parts, parts.reversed()].map { parts in
      var rollup = start
      return try parts.map { call, sender in
        try rollup.perform([call], from: sender)
        expectRefusal(.notContributor, rollup, [call], from: sender)
        return rollup.contracts.committeeToBe(of: 1)?.seed
      }
    }
    #expect(seeds[0].last == seeds[1].last && Set(seeds.joined()).count == 11)
    expectRefusal(.badContribution, start, [parts[0].call], from: parts[1].sender)
    expectRefusal(.badContribution, start, [.contribute(0, proof: [])], from: parts[1].sender)
    var late = start
    try late.reach(4)
    let root = late.contracts.root
    try late.perform([parts[0].call], from: parts[0].sender)
    #expect(late.contracts.root == root)
  }

  @Test func `T2 eight members contribute to a seed`() throws {
    var rollup = try TestRollup(validators: 20) { $0.committeeSize = 12 }
    let committee = try need(rollup.contracts.committee(of: 0))
    let accepted = rollup.signers.count { signer in
      (try? rollup.perform(
        [need(committee.contribution(bySimulated: signer))], from: signer.publicKey))
        != nil
    }
    #expect(accepted == 8)
  }

  @Test func `T2 fees are bounded by the transactions`() throws {
    let rollup = try Self.start.get()
    for (count, fees) in [(3, 3_001), (.max, 10_000_001), (3, .tokens(999))] as [(UInt32, Amount)] {
      var header = rollup.header(in: 4, fees: fees)
      header.transactions = count
      let calls = try rollup.submission(of: header, seats: 0..<5)
      expectRefusal(.excessiveFees, rollup, calls, from: try rollup.proposer(of: 4))
    }
  }

  @Test func `T2 fees are paid with the proof`() throws {
    var rollup = try Self.start.get()
    #expect(rollup.contracts.treasury.deposits == .tokens(1_000))
    let events = try rollup.prove(upTo: 1, from: rollup.coordinator(of: 0))
    #expect(
      events.contains(
        .rewarded(validator: try rollup.proposer(of: 1), amount: 3_000, reason: .fees)))
    #expect(rollup.contracts.treasury.deposits == 999_997_000)
  }

  @Test(arguments: [1, 4])
  func `T3 a quarter of the stake wins a quarter of the seats under any number of keys`(keys: Int)
    throws
  {
    var rollup = try TestRollup(validators: 12 + keys, firstStake: .tokens(400 / UInt64(keys)))
    let own = (0..<keys).map(TestRollup.key)
    var seats = 0
    for epoch in UInt64(1)...100 {
      try rollup.contracts.begin(L1Block(height: L1Height(epoch), time: .seconds(48 * epoch)))
      seats += try need(rollup.contracts.committee(of: Epoch(epoch))).members.count(
        where: own.contains)
    }
    // 150 of 600 are expected, with a standard deviation of 8.7.
    #expect(abs(seats - 150) <= 30, "\(seats) seats")
  }

  @Test func `T3 the stake of one key is bounded`() throws {
    let rollup = try TestRollup()
    let user = TestRollup.user
    expectRefusal(.aboveMaximum, rollup, [.stake(user, .tokens(25_501))], from: user)
  }

  @Test func `T13 a new key has no ticket for a seed that it could know`() throws {
    var rollup = try TestRollup(validators: 3)
    let key = TestRollup.key(0)
    try rollup.perform([.exitStake(key)], from: key)
    try rollup.reach(8)
    try rollup.perform([.withdraw(key), .stake(key, .tokens(100))], from: key)
    try rollup.govern([.addValidator(key)])
    for (epoch, isDrawn) in [(3, false), (4, true)] as [(Epoch, Bool)] {
      try rollup.reach(rollup.timetable.firstSlot(of: epoch))
      #expect(rollup.contracts.committee(of: epoch)?.members.contains(key) == isDrawn)
    }
  }

  @Test func `T13 publishing doesn't grow the tables`() throws {
    var rollup = try TestRollup()
    let sizes = try (UInt8(0)..<20).map { byte in
      for sender in [0, 600 + Int(byte)] {
        try rollup.perform([.publish([byte])], from: TestRollup.key(sender))
      }
      // The private half has only the events, of which a bounded number is kept.
      var (entries, size) = (rollup.contracts.state.entries(below: [Access.private.rawValue]), 0)
      while let (key, value) = try entries.next() { size += key.count + value.count }
      return size
    }
    #expect(sizes[15] == sizes[19])
  }
}

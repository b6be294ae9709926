import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanPropertyKit

/// Value is conserved, and forged transitions are rejected.
struct ConservationTests {
  /// Requirement P14.
  @Test(.cases(100)) func `value is conserved by every transition`() {
    property { draw in
      var fixture = try LedgerFixture(drawing: &draw)
      try fixture.live(&draw, blocks: draw.integer(in: 1...5))
      var history = fixture.history
      for transition in fixture.transitions { try history.append(transition) }
      #expect(history.root == fixture.ledger.root)
      #expect(try fixture.imbalance() == 0)
      let supply = try fixture.ledger.supply()
      draw.cover(atLeast: 0.2, "something was rewarded", when: supply.rewarded > 0)
      draw.cover(atLeast: 0.1, "something was burnt", when: supply.burnt > 0)
    }
  }

  /// Requirement P20.
  @Test(.cases(100)) func `supply stays within the emission schedule`() {
    property { draw in
      var economy = Economy()
      economy.emission = [
        .init(from: 1, perSecond: Amount(draw.integer(in: 0...12_000_000))),
        .init(from: 3, perSecond: Amount(draw.integer(in: 0...1_000_000))),
      ]
      var fixture = try LedgerFixture(drawing: &draw, economy: economy)
      let endowed = try fixture.ledger.supply().issued
      var isSpent = false
      for _ in 0..<draw.integer(in: 1...4) {
        let before = try fixture.ledger.supply().rewarded
        try fixture.live(&draw, blocks: 1)
        let supply = try fixture.ledger.supply()
        #expect(
          supply.rewarded
            <= economy.allowance(at: Timestamp(since1970: .seconds(fixture.height.rawValue))))
        #expect(supply.issued.units == endowed.units + supply.rewarded.units)
        let (issued, limit) = (
          try supply.rewarded.minus(before),
          economy.emissionLimit(at: Timestamp(since1970: .seconds(fixture.height.rawValue)))
        )
        #expect(issued <= limit)
        isSpent = issued > 0 && issued == limit
      }
      draw.cover(atLeast: 0.05, "all that the schedule allows is issued", when: isSpent)
    }
  }

  /// After the forged transition, the chain continues by the rules.
  ///
  /// Requirement P29.
  @Test(.cases(100)) func `a history that breaks conservation anywhere is refused`() {
    property { draw in
      var fixture = try LedgerFixture(drawing: &draw)
      try fixture.live(&draw, blocks: draw.integer(in: 0...3))
      let before = fixture.ledger.state
      let forgery = try draw(Forgery.any)
      var changes = try forgery.changes(of: fixture.ledger)
      var after = before
      try after.apply(changes)
      changes.sort { $0.key.lexicographicallyPrecedes($1.key) }
      let (root, proof) = try before.proving { state in
        var next = state
        for change in changes { _ = try state.value(of: change.key) }
        try next.apply(changes)
        return try next.root
      }
      let forged = StateTransition(
        chain: fixture.chain, height: fixture.height.next, before: fixture.ledger.root, after: root,
        changes: changes, proof: proof,
        sum: try changes.reduce(0) { sum, change in
          let had = try before.value(of: change.key).map { try CBOR.decode(Record.self, from: $0) }
          return sum + (had.map(Self.holdings) ?? 0)
        })
      let honest = fixture.transitions
      var usurped = try LedgerFixture(fixture, in: after)
      try usurped.block([])
      try usurped.live(&draw, blocks: 2)

      var history = fixture.history
      for transition in honest { try history.append(transition) }
      #expect(throws: TransitionError.self) { try history.append(forged) }
      #expect(history.root == fixture.ledger.root)
      var state = before
      #expect(throws: TransitionError.self) { try state.apply(forged, on: fixture.chain) }
      let unproved = StateTransition(
        chain: fixture.chain, height: forged.height, before: fixture.ledger.root, after: root,
        changes: changes, proof: StateProof([]), sum: forged.sum)
      #expect(throws: TransitionError.self) { try state.apply(unproved, on: fixture.chain) }
      #expect(try state.root == before.root)
      for transition in usurped.transitions.dropFirst(honest.count) {
        #expect(throws: TransitionError.self) { try history.append(transition) }
      }
    }
  }

  /// Requirement P12.
  @Test(.cases(100)) func `state conflicts are settled by the proof chain`() {
    property { draw in
      var fixture = try LedgerFixture(drawing: &draw)
      try fixture.live(&draw, blocks: 3)
      // One of two histories has a changed or missing transition.
      var told = fixture.transitions
      let step = draw.integer(in: 0...told.count - 1)
      if draw.chance(0.5) {
        // A transition without changes isn't missed.
        try assume(told[step].before != told[step].after)
        told.remove(at: step)
      } else {
        let bytes = told[step].encoded
        var lie = bytes
        lie[draw.integer(in: 41...bytes.count - 1)] ^= 1 << draw.integer(in: UInt8(0)...7)
        guard let changed = try? StateTransition(decoding: lie) else { return }
        told[step] = changed
        #expect(Self.end(of: told, from: fixture.history) == nil)
      }
      #expect(Self.end(of: fixture.transitions, from: fixture.history) == fixture.ledger.root)
      #expect(Self.end(of: told, from: fixture.history) != fixture.ledger.root)
    }
  }

  private static func end(
    of transitions: [StateTransition], from start: LedgerHistory
  ) -> Digest? {
    var history = start
    for transition in transitions {
      do { try history.append(transition) } catch { return nil }
    }
    return history.root
  }

  /// The value of a record, computed independently.
  private static func holdings(_ record: Record) -> Int128 {
    switch record {
    case .account(let account): Int128(account.balance.units)
    case .validator(let validator):
      validator.leaving.reduce(Int128(validator.stake.units)) { $0 + Int128($1.amount.units) }
    case .supply(let supply):
      Int128(supply.burnt.units) + Int128(supply.pool.units) + Int128(supply.held.units)
        - Int128(supply.issued.units)
    default: 0
    }
  }
}

/// Ways to forge value.
private enum Forgery: String, CaseIterable {
  case mints, burnsNothing, issuesBesideTheSchedule, issuesBeyondIt, keepsSecondBooks, changesRules

  static var any: Generator<Forgery> { .elements(of: allCases) }

  func changes(of ledger: Ledger) throws -> [StateMap.Change] {
    let key = LedgerFixture.person(0).publicKey
    var account = try ledger.account(of: key)
    var supply = try ledger.supply()
    let more = Amount.tokens(77)
    account.balance = try account.balance.plus(more)
    let rich = StateMap.Change(
      StateKey.account(key).row.key, try CBOR.encode(Record.account(account)))
    switch self {
    case .mints: return [rich]
    case .burnsNothing:
      supply.burnt = Amount(supply.burnt.units + more.units)
      return [.init(StateKey.supply.row.key, try CBOR.encode(Record.supply(supply)))]
    case .issuesBesideTheSchedule:
      supply.issued = try supply.issued.plus(more)
      return [rich, .init(StateKey.supply.row.key, try CBOR.encode(Record.supply(supply)))]
    case .issuesBeyondIt:
      let most = ledger.economy.allowance(at: Timestamp(since1970: .seconds(1_000)))
      supply.issued = try supply.issued.plus(most)
      supply.rewarded = try supply.rewarded.plus(most)
      account.balance = try account.balance.minus(more).plus(most)
      return [
        .init(StateKey.account(key).row.key, try CBOR.encode(Record.account(account))),
        .init(StateKey.supply.row.key, try CBOR.encode(Record.supply(supply))),
      ]
    case .keepsSecondBooks:
      var second = Supply()
      second.issued = more
      return [rich, .init(SHA256.hash([1]).bytes, try CBOR.encode(Record.supply(second)))]
    case .changesRules:
      var economy = ledger.economy
      economy.minimumStake = 1
      return [.init(StateKey.economy.row.key, try CBOR.encode(Record.economy(economy)))]
    }
  }
}

import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanPropertyKit

struct TransitionTests {
  /// A transition with a transfer, a penalty and a reward, with the state before it.
  private func sample() throws -> (StateTransition, StateMap, Bank) {
    var bank = try Bank().proving(1...1)
    try bank.ask(0, bank.transfer(0, 1, .tokens(5)))
    let before = bank.ledger.state
    try bank.block([
      (0, [bank.transfer(0, 1, .tokens(5))]), (2, [bank.doubleSigning(1)]),
      (3, [bank.settle(bank.outcome(1), by: [0, 2, 3])]),
    ])
    return (try #require(bank.transitions.last), before, bank)
  }

  private func changed(
    _ one: StateTransition, chain: Digest? = nil, before: Digest? = nil, after: Digest? = nil,
    changes: [StateMap.Change]? = nil, proof: StateProof? = nil, sum: Int128? = nil
  ) -> StateTransition {
    StateTransition(
      chain: chain ?? one.chain, height: one.height, before: before ?? one.before,
      after: after ?? one.after, changes: changes ?? one.changes, proof: proof ?? one.proof,
      sum: sum ?? one.sum)
  }

  @Test("5.2: a transition is verified against its roots and reproduces the next state")
  func checks() throws {
    let bank = try sample().2
    var state = try Bank().ledger.state
    for transition in bank.transitions {
      try transition.check(on: bank.chain)
      try state.apply(transition, on: bank.chain)
      #expect(try Ledger(state: state).audit().holdings == 0)
      #expect(try StateTransition(decoding: transition.encoded) == transition)
    }
    #expect(try state.root == bank.ledger.root)
  }

  @Test("3.6: each kind of invalid transition is rejected with its reason and changes nothing")
  func refused() throws {
    let (good, before, bank) = try sample()
    let other = SHA256.hash([1])
    var state = before
    func refuse(_ transition: StateTransition, _ expected: (TransitionError) -> Bool) {
      do throws(TransitionError) {
        try state.apply(transition, on: bank.chain)
        Issue.record("the transition was applied")
      } catch { #expect(expected(error), "\(error)") }
      #expect((try? state.root) == good.before)
    }
    refuse(changed(good, chain: other)) { if case .otherChain = $0 { true } else { false } }
    refuse(changed(good, before: other)) { if case .stale = $0 { true } else { false } }
    refuse(changed(good, after: other)) { if case .wrongRoot = $0 { true } else { false } }
    refuse(changed(good, sum: good.sum + 1)) { if case .wrongSum = $0 { true } else { false } }
    refuse(changed(good, changes: good.changes.reversed())) {
      if case .unordered = $0 { true } else { false }
    }
    // Creates value, with the matching root.
    var account = Account()
    account.balance = .tokens(1_000_000)
    let key = StateKey.account(Bank.key(5)).row.key
    let minted = try forged(before, .init(key, try CBOR.encode(Record.account(account))), bank)
    refuse(minted) {
      if case .unbalanced(key, _, _) = $0 { true } else { false }
    }
    // An amount beyond the maximum supply makes the record invalid.
    var bytes = try CBOR.encode(Record.account(account))
    for index in 2...9 { bytes[index] = 0xff }
    refuse(try forged(before, .init(key, bytes), bank)) { $0 == .overflow(key) }
    refuse(try forged(before, .init(key, [99]), bank)) { $0 == .unreadable(key) }
  }

  /// A transition with this single change, and matching roots and proof.
  private func forged(
    _ before: StateMap, _ change: StateMap.Change, _ bank: Bank
  ) throws -> StateTransition {
    let ((old, after), proof) = try before.proving { state in
      var next = state
      try next.apply([change])
      return try (
        state.value(of: change.key).map { try CBOR.decode(Record.self, from: $0) }, next.root
      )
    }
    var sum: Int128 = 0
    if case .account(let account)? = old { sum = Int128(account.balance.units) }
    return try StateTransition(
      chain: bank.chain, height: bank.height, before: before.root, after: after,
      changes: [change], proof: proof, sum: sum)
  }

  @Test("A transition that deletes a record is verified, wherever the record is in its page")
  func deletion() throws {
    let bank = try Bank()
    var state = bank.ledger.state
    let keys = (0..<200).map { StateKey.bounty(SHA256.hash([$0])).row.key }
    try state.apply(keys.map { .init($0, try CBOR.encode(Record.mark(1))) })
    try state.commit()
    for key in keys { try forged(state, .init(key, nil), bank).check(on: bank.chain) }
  }

  @Test("3.3, 7.4: a history that creates value is rejected, even if its roots are correct")
  func history() throws {
    var bank = try Bank()
    var states = [bank.ledger.state]
    for _ in 0..<6 {
      try bank.ask(0, bank.transfer(0, 1, 7))
      states.append(bank.ledger.state)
    }
    func check(_ transitions: [StateTransition]) throws -> Digest {
      var history = bank.history()
      for transition in transitions { try history.append(transition) }
      return history.root
    }
    #expect(try check(bank.transitions) == bank.ledger.root)
    #expect(throws: TransitionError.self) { try check([bank.transitions[0], bank.transitions[2]]) }
    #expect(throws: TransitionError.self) { try check(Array(bank.transitions.reversed())) }
    for index in 0..<6 {
      var account = Account()
      account.balance = .tokens(2_000)
      let change = StateMap.Change(
        StateKey.account(Bank.key(4)).row.key, try CBOR.encode(Record.account(account)))
      let state = states[index]
      var forged: [StateTransition] = Array(bank.transitions[..<index])
      forged.append(try self.forged(state, change, bank).at(SequenceNumber(UInt64(index + 1))))
      #expect(throws: TransitionError.self) { try check(forged) }
    }
  }

  @Test("A transition with any changed byte is rejected")
  func tampered() throws {
    let (good, before, bank) = try sample()
    let bytes = good.encoded
    property(cases: 250) { draw in
      var bad = bytes
      let index = draw.integer(in: 0...bytes.count - 1)
      bad[index] ^= draw.integer(in: UInt8(1)...255)
      guard let transition = try? StateTransition(decoding: bad) else { return }
      try expect(transition.encoded == bad)
      var state = before
      let outcome = Result { try state.apply(transition, on: bank.chain) }
      // The roots don't determine the height, so only a history detects a wrong one.
      if case .success = outcome, transition.height == good.height {
        try expect((try? transition.check(on: bank.chain)) == nil)
      }
    }
  }
}

extension StateTransition {
  fileprivate func at(_ height: SequenceNumber) -> StateTransition {
    StateTransition(
      chain: chain, height: height, before: before, after: after, changes: changes, proof: proof,
      sum: sum)
  }
}

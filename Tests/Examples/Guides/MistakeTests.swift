import Foundation
import Testing
import WitanStore
import WitanTestSupport
import WitanTesting

/// The bank with one planted mistake.
private struct FlawedBank: ReplicatedApplication {
  typealias Failure = Bank.CommandError

  static let settings = Settings(name: "bank")

  /// The raw value is a part of the expected explanation.
  enum Flaw: String, CaseIterable {
    case setOrder = "rows of 'payees'; it depends on the order of a `Set`"
    case selfTransfer = "conserved\" doesn't hold after the last step"
    case refundedRepeatedly = "conserved\" doesn't hold after an alarm"
    case refundedAfterRelease = "doesn't hold after an alarm"
    case overflow = "overflow"
    case anyoneMints = "broke the rule"
    case anyoneReleases = "only the payer releases"
    case forgottenAlarm = "escrows expire"
    case restlessAlarm = "never rests"
    case clock = "reads the clock"
    case hashValue = "a second process"
    case customersReadAll = "can read a row of 'balances'"
    case strangersRead = "a stranger can read a row of 'escrows'"
    case eventsForAll = "receives the event"
    case earlyRefund = "an alarm broke the rule"
    case negativeCount = "asked -"
    case randomAnswer = "different answers"
    case revealingAnswer = "`.answers` rejects"
    case sharedName = "give each table its own name"
  }

  enum Command: Codable {
    case mint(to: PublicKey, amount: UInt64)
    case transfer(to: PublicKey, amount: UInt64)
    case escrow(to: PublicKey, amount: UInt64, for: Duration)
    case release(id: UInt64)
  }

  struct Escrow: Codable {
    let id: UInt64
    let payer: PublicKey
    let payee: PublicKey
    let amount: UInt64
    let expiry: Timestamp
  }

  static let escrows = Table<UInt64, Escrow>("escrows")
  let flaw: Flaw?

  func apply(_ command: Command, in tx: inout Transaction) throws -> Bank.Reply {
    let own = try tx[Bank.balances[tx.sender], default: 0]
    switch command {
    case .mint(let payee, let amount):
      guard tx.sender == admin.key || flaw == .anyoneMints else {
        throw Bank.CommandError.notAdministrator
      }
      guard try amount <= .max - tx[Bank.supply, default: 0] || flaw == .overflow else {
        throw Bank.CommandError.invalidAmount
      }
      try tx.update(Bank.supply, default: 0) { $0 += amount }
      try tx.update(Bank.balances[payee], default: 0) { $0 += amount }
    case .transfer(let payee, let amount):
      guard amount > 0, amount <= own else { throw Bank.CommandError.invalidAmount }
      let before = try tx[Bank.balances[payee], default: 0]
      try tx.set(Bank.balances[tx.sender], to: own - amount)
      try tx.set(
        Bank.balances[payee],
        to: (flaw == .selfTransfer ? before : tx[Bank.balances[payee], default: 0]) &+ amount)
      try tx.emit(Bank.Event(cause: .transfer, from: tx.sender, to: payee, amount: amount))
      try record(payee, in: &tx)
    case .escrow(let payee, let amount, let duration):
      guard amount > 0, amount <= own, duration >= .hours(1), duration <= .days(365) else {
        throw Bank.CommandError.invalidAmount
      }
      try tx.set(Bank.balances[tx.sender], to: own - amount)
      try tx.update(Bank.lastID, default: 0) { $0 += 1 }
      let escrow = try Escrow(
        id: tx[Bank.lastID, default: 0], payer: tx.sender, payee: payee, amount: amount,
        expiry: tx.now + duration)
      try tx.set(Self.escrows[escrow.id], to: escrow)
      if flaw != .forgottenAlarm {
        try tx.wake(
          at: flaw == .earlyRefund ? Timestamp(since1970: duration) : escrow.expiry, with: escrow)
      }
      return .held(id: escrow.id)
    case .release(let id):
      guard let escrow = try tx[Self.escrows[id]],
        escrow.payer == tx.sender || flaw == .anyoneReleases
      else { throw Bank.CommandError.noSuchEscrow }
      try tx.delete(Self.escrows[id])
      try tx.update(Bank.balances[escrow.payee], default: 0) { $0 += escrow.amount }
    }
    return .done
  }

  private func record(_ payee: PublicKey, in tx: inout Transaction) throws {
    // A set itself is stored in order.
    let set = Row<Set<PublicKey>>("set")
    try tx.update(set, default: []) { $0.insert(payee) }
    switch flaw {
    case .setOrder: try tx.set(Row<[PublicKey]>("payees"), to: Array(tx[set, default: []]))
    case .clock: try tx.set(Row<Date>("last transfer"), to: Date())
    case .hashValue: try tx.set(Row<Int>("reference"), to: payee.hashValue)
    case .sharedName:
      try tx.update(Table<PublicKey, String>("balances")[payee], default: "") { $0 += "paid" }
    default: break
    }
  }

  func wake(_ escrow: Escrow, in tx: inout Transaction) throws {
    if flaw == .restlessAlarm { try tx.wake(at: escrow.expiry, with: escrow) }
    guard try tx[Self.escrows[escrow.id]] != nil || flaw == .refundedAfterRelease else { return }
    if flaw != .refundedRepeatedly { try tx.delete(Self.escrows[escrow.id]) }
    try tx.update(Bank.balances[escrow.payer], default: 0) { $0 &+= escrow.amount }
  }

  /// The payers of the reader's first escrows.
  func answer(_ count: Int, for reader: PublicKey, in state: Snapshot) throws
    -> [PublicKey]
  {
    if flaw == .randomAnswer { return Array(repeating: reader, count: .random(in: 0...9)) }
    return try state[Self.escrows.all].map(\.value.payer).prefix(
      flaw == .negativeCount ? count : max(0, count)
    )
    .filter { $0 == reader || flaw == .revealingAnswer }
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) throws -> Bool {
    try rows.key(in: Bank.balances) == reader
      || flaw == .customersReadAll && state[Bank.balances[reader]] != nil
      || flaw == .strangersRead && rows.areWithin(Self.escrows.all)
  }

  func mayReceive(_ event: Bank.Event, by reader: PublicKey, in state: Snapshot) -> Bool {
    event.to == reader || flaw == .eventsForAll
  }

  static let checks = Check<Self>.all(
    .invariant("money is conserved") { bank in
      let amounts = bank[Bank.balances.all].map(\.value) + bank[escrows.all].map(\.value.amount)
      return amounts.reduce(0, &+) == bank[Bank.supply, default: 0]
    },
    .invariant("escrows expire") { bank in
      bank[escrows.all].allSatisfy { $0.value.expiry > bank.now }
    },
    .rule("only the administrator mints") {
      $0.sender == admin.key || $1[Bank.supply] == $2[Bank.supply]
    },
    .rule("only the payer releases") { step, before, _ in
      if case .release(let id) = step.command {
        before[escrows[id]]?.payer == step.sender
      } else {
        true
      }
    },
    .alarmRule("escrows last") { before, after in
      before[escrows.all].allSatisfy {
        after[escrows[$0.key]] != nil || $0.value.expiry <= after.now
      }
    },
    .answers { reader, _, payers, _ in payers.allSatisfy { $0 == reader } },
    .readers(of: Bank.balances) { reader, row, _ in reader == row.key },
    .receivers { reader, event, _ in reader == event.to })
}

@Suite(.serialized, .property { ($0.isSaving, $0.shrinkingTime) = (false, .seconds(300)) })
private struct MistakeTests {
  @Test(arguments: FlawedBank.Flaw.allCases.reversed().sweep(every: 4))
  func `each mistake is found, explained, and shrunk to four steps`(flaw: FlawedBank.Flaw)
    async throws
  {
    let start = ContinuousClock.now
    let report = try await examineAttack(
      FlawedBank(flaw: flaw), clients: [admin, ada, bob], FlawedBank.checks)
    let failed = try #require(report.failures.first, "\(report)")
    #expect(failed.failure.message.contains(flaw.rawValue) && failed.drawn.count <= 4, "\(report)")
    print("\(flaw): \(failed.drawn.count) steps after \(ContinuousClock.now - start)")
  }

  @Test(.cases(3)) func `an attack fails if a command never succeeds`() async throws {
    let report = try await examineAttack(
      Bank(administrator: admin.key), clients: [ada, bob],
      .mayBeRare("release", "permit", "charge"))
    #expect(
      "\(report)".contains("hardly tested: mint, transfer, escrow")
        && "\(report)".contains(/mint +0 succeeded/))
  }

  @Test(.cases(isSweeping ? 16 : 8))
  func `a closure chooses steps from the state`() async throws {
    try await attack(FlawedBank(flaw: nil), clients: [admin, ada, bob], FlawedBank.checks) {
      draw, bank in
      guard draw.chance(0.7), let open = draw.pick(bank[FlawedBank.escrows.all]) else {
        return try bank.randomStep(&draw)
      }
      return Step(by: open.value.payer, .release(id: open.key), after: draw.time(upTo: .days(700)))
    }
  }

  @Test func `fixed steps repeat a failure`() async throws {
    let steps: [Step<FlawedBank>] = [Step(by: ada, .mint(to: ada.key, amount: 1))]
    try await attack(FlawedBank(flaw: nil), clients: [ada], FlawedBank.checks, steps: steps)
    let text = await issues {
      try await attack(
        FlawedBank(flaw: .anyoneMints), clients: [ada], FlawedBank.checks, steps: steps)
    }
    #expect(text.contains("mint"))
  }

  @Test(.cases(8)) func `the key-value store passes`() async throws {
    try await attack(KeyValueStore())
  }
}

import WitanClient
import WitanProofs

/// A bank with private balances, escrows that expire, and spending rules that need a proof.
struct Bank: ReplicatedApplication {
  static let settings = Settings(
    name: "bank", tables: [balances, escrows, mandates, lastID, supply, administrator])

  enum Command: Codable {
    /// Only the administrator may create money.
    case mint(to: PublicKey, amount: UInt64)
    case transfer(to: PublicKey, amount: UInt64)
    /// Holds money until its payer releases it, or the time is over.
    case escrow(to: PublicKey, amount: UInt64, for: Duration)
    case release(id: UInt64)
    /// Lets a payee take money whenever the rule holds. It must permit the `example` as a day's first amount.
    case permit(payee: PublicKey, rule: String, example: UInt64)
    case charge(payer: PublicKey, amount: UInt64)
    case revoke(payee: PublicKey)
  }

  enum Reply: Codable, Equatable {
    case done
    case held(id: UInt64)
  }

  enum CommandError: Codable, Equatable, Error {
    case notAdministrator, invalidAmount, invalidDuration, noSuchEscrow, againstRule
    case insufficient(balance: UInt64)
  }
  typealias Failure = CommandError

  /// A payment that has arrived.
  struct Event: Codable, Equatable {
    enum Cause: String, Codable { case mint, transfer, release, refund, charge }

    let cause: Cause
    let from: PublicKey
    let to: PublicKey
    let amount: UInt64
  }

  struct Escrow: Codable, Equatable {
    let payee: PublicKey
    let amount: UInt64
    let expiry: Timestamp
  }

  static let balances = Table<PublicKey, UInt64>("balances")
  /// By payer and ID.
  static let escrows = Table<Pair<PublicKey, UInt64>, Escrow>("escrows")
  static let lastID = Row<UInt64>("last ID")
  static let supply = Row<UInt64>("supply", .public)
  static let administrator = Row<PublicKey>("administrator", .public)

  let administrator: PublicKey

  func start(in tx: inout Transaction) throws { try tx.set(Self.administrator, to: administrator) }

  func apply(_ command: Command, in tx: inout Transaction) throws -> Reply {
    switch command {
    case .mint(let payee, let amount):
      guard tx.sender == administrator else { throw CommandError.notAdministrator }
      // No balance can overflow if the supply doesn't.
      let supply = try tx[Self.supply, default: 0]
      guard amount > 0, amount <= .max - supply else { throw CommandError.invalidAmount }
      try tx.set(Self.supply, to: supply + amount)
      try pay(amount, to: payee, .mint, in: &tx)
    case .transfer(let payee, let amount):
      try withdraw(amount, in: &tx)
      try pay(amount, to: payee, .transfer, in: &tx)
    case .escrow(let payee, let amount, let duration):
      guard duration >= .seconds(1), duration <= .days(365) else {
        throw CommandError.invalidDuration
      }
      try withdraw(amount, in: &tx)
      let id = try tx.update(Self.lastID, default: 0) { $0 += 1 }
      let escrow = Escrow(payee: payee, amount: amount, expiry: tx.now + duration)
      try tx.set(Self.escrows[Pair(tx.sender, id)], to: escrow)
      try tx.wake(at: escrow.expiry, with: id)
      return .held(id: id)
    case .release(let id):
      guard let escrow = try close(id, in: &tx), tx.now < escrow.expiry else {
        throw CommandError.noSuchEscrow
      }
      try pay(escrow.amount, to: escrow.payee, .release, in: &tx)
    case .permit(let payee, let rule, let example):
      guard try Mandate(rule: rule).permits(example, in: tx) else { throw CommandError.againstRule }
      try tx.update(Self.mandates[Pair(tx.sender, payee)], default: Mandate()) { $0.rule = rule }
    case .charge(let payer, let amount): try charge(amount, to: payer, in: &tx)
    case .revoke(let payee): try tx.update(Self.mandates[Pair(tx.sender, payee)]) { $0.rule = nil }
    }
    return .done
  }

  /// Refunds an escrow, unless it was released. The sender is its payer.
  func wake(_ id: UInt64, in tx: inout Transaction) throws {
    if let escrow = try close(id, in: &tx) {
      try pay(escrow.amount, to: tx.sender, .refund, in: &tx)
    }
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    reader == administrator || rows.areWithin(Self.balances[reader])
      || rows.areWithin(Self.escrows[first: reader])
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool {
    [administrator, event.from, event.to].contains(reader)
  }

  private func withdraw(_ amount: UInt64, in tx: inout Transaction) throws {
    let balance = try tx[Self.balances[tx.sender], default: 0]
    guard amount > 0 else { throw CommandError.invalidAmount }
    guard amount <= balance else { throw CommandError.insufficient(balance: balance) }
    try tx.set(Self.balances[tx.sender], to: balance - amount)
  }

  private func pay(_ amount: UInt64, to: PublicKey, _ cause: Event.Cause, in tx: inout Transaction)
    throws
  {
    try tx.update(Self.balances[to], default: 0) { $0 += amount }
    try tx.emit(Event(cause: cause, from: tx.sender, to: to, amount: amount))
  }

  private func close(_ id: UInt64, in tx: inout Transaction) throws -> Escrow? {
    let row = Self.escrows[Pair(tx.sender, id)]
    let escrow = try tx[row]
    try tx.delete(row)
    return escrow
  }
}

extension Bank {
  /// A customer's rule for one payee, who has taken `spent` on that `day`.
  struct Mandate: Codable {
    var rule: String?
    var day: UInt64 = 0
    var spent: UInt64 = 0

    func permits(_ amount: UInt64, in tx: Transaction) throws -> Bool {
      // The customer chooses the rule, and a longer one takes longer to evaluate.
      try tx.spend((rule?.utf8.count ?? 0) / 2)
      guard amount > 0, let rule, let term = try? Bank.term(rule) else { return false }
      // A rule that overflows permits nothing.
      return (try? term.holds(["amount": amount, "spent": spent])) == true
    }
  }

  /// By payer and payee.
  static let mandates = Table<Pair<PublicKey, PublicKey>, Mandate>("mandates")
  /// No payee ever takes more in a day.
  static let limit = 1_000

  static func term(_ rule: String) throws -> Term {
    try Term(condition: rule, over: ["amount", "spent"])
  }

  func claims(for command: Command) throws -> [Claim] {
    guard case .permit(_, let text, _) = command else { return [] }
    let (rule, amount, spent) = (try Self.term(text), Term.int("amount"), Term.int("spent"))
    let claim = try Claim("the rule keeps the limit", budget: 100_000) {
      Assume(spent >= 0 && spent <= Self.limit)
      Assume(amount > 0 && rule)
      Prove(spent + amount <= Self.limit)
    }
    return [claim]
  }

  /// Nothing here checks the limit.
  private func charge(_ amount: UInt64, to payer: PublicKey, in tx: inout Transaction)
    throws
  {
    let row = Self.mandates[Pair(payer, tx.sender)]
    let today = tx.now.day
    var mandate = try tx[row, default: Mandate()]
    if mandate.day != today { (mandate.day, mandate.spent) = (today, 0) }
    guard try mandate.permits(amount, in: tx) else { throw CommandError.againstRule }
    let balance = try tx[Self.balances[payer], default: 0]
    // The payee may not learn the balance.
    guard amount <= balance else { throw CommandError.invalidAmount }
    mandate.spent += amount
    try tx.set(row, to: mandate)
    try tx.set(Self.balances[payer], to: balance - amount)
    try tx.update(Self.balances[tx.sender], default: 0) { $0 += amount }
    try tx.emit(Event(cause: .charge, from: payer, to: tx.sender, amount: amount))
  }
}

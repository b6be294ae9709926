import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs
import WitanPropertyKit

/// A coalition with up to a quarter of the stake that orders every block, beside honest validators.
///
/// Its gain is its wealth minus a baseline that is computed without the ledger: its stake's share of
/// the rewards for honest claims that it checked, minus penalties and the price of what it used. No
/// move adds anything else to the baseline. Moves throw if they harm an honest party.
struct Coalition {
  var bank: Bank
  /// The coalition's validators.
  var names = [4]
  /// The stake of each member at the start of the epoch.
  var stakes: [Int: UInt64] = [:]
  var baseline: Int64 = 0
  /// The number of shares that it received or paid, each of which is rounded to a unit.
  var rounding: Int64 = 0
  /// Whether the coalition has submitted its own theorem.
  var hasClaimed = false
  var step = 0

  /// Clients: the owner of the coalition's validators, its second key, and an honest one.
  static let owner = 104
  static let puppet = 5
  static let honest = 0
  /// A small validator outside the coalition, which sometimes equivocates.
  static let careless = 3
  static let emission = Amount.tokens(12)
  static let fees = Fees()
  static let start = Result { try Coalition() }

  private init() throws {
    var economy = Economy()
    economy.emission = [.init(from: 1, perSecond: Self.emission)]
    bank = try Bank(
      validators: 5, stakes: [31_000, 30_000, 29_000, 9_000, 10_000].map { .tokens($0) },
      economy: economy, balance: .tokens(20_000), unstakeDelay: .seconds(1), fees: Self.fees
    )
    bank.ledger.leavesTransitions = false
    try bank.ask(Self.puppet, bank.transfer(Self.puppet, Self.owner, .tokens(19_000)))
    try nextEpoch()
    baseline = try gain
  }

  /// The gain over honest behaviour, in units.
  var gain: Int64 {
    get throws {
      let free = try bank.balance(Self.owner).plus(bank.balance(Self.puppet))
      return try names.reduce(Int64(free.units)) { try $0 + Int64(bonded($1).units) } - baseline
    }
  }

  private func bonded(_ name: Int) throws -> Amount {
    guard let validator = try bank.ledger.validator(ReplicaID(UInt32(name))) else { return 0 }
    return try validator.leaving.reduce(validator.stake) { try $0.plus($1.amount) }
  }

  mutating func owe(_ amount: Amount, times count: Int = 1) {
    baseline -= Int64(amount.units) * Int64(count)
  }

  mutating func play(_ move: Move) throws {
    step += 1
    switch move {
    case .split(let count): for _ in 0..<count { try addName() }
    case .merge(let name):
      let amount = try bank.stake(names[name % names.count])
      try bank.ask(Self.owner, .unstake(id(name), amount: amount))
      try nextEpoch()
      try bank.ask(Self.owner, .withdraw(id(name)), staking(amount, on: id(0)))
    case .stake(let name, let tokens):
      try bank.ask(Self.owner, staking(.tokens(tokens), on: id(name)))
    case .unstake(let name, let tokens):
      try bank.ask(Self.owner, .unstake(id(name), amount: .tokens(tokens)))
    case .withdraw(let name): try bank.ask(Self.owner, .withdraw(id(name)))
    case .nextEpoch: try nextEpoch()
    case .vote(let conduct, let isHard): try vote(conduct, isHard: isHard)
    case .claim(let disguise, let isHard): try claim(disguise, isHard: isHard)
    case .bluff(let paysDeposit): try bluff(paysDeposit: paysDeposit)
    case .copyClaim(let disguise): try copyClaim(disguise)
    case .takeCredit: try takeCredit()
    case .copyReport: try copyReport()
    case .denounceSelf(let name): try denounce(names[name % names.count])
    case .flood: try flood()
    case .buyImmunity: try buyImmunity()
    case .hurry: try hurry()
    case .litter:
      let keys = (0..<3).map { Bank.key(2_000 + 3 * step + $0) }.sorted()
      try bank.ask(Self.puppet, bank.transfer(Self.puppet, 3_000 + step, 1), .formRing(keys))
      owe(try Self.fees.account.plus(1))
      owe(Self.fees.record, times: keys.count)
    }
  }

  // MARK: Stake

  private func id(_ name: Int) -> ReplicaID { ReplicaID(UInt32(names[name % names.count])) }

  private func staking(_ amount: Amount, on id: ReplicaID) throws -> LedgerOperation {
    .stake(id, amount: amount, nonce: try bank.nonce(Self.owner))
  }

  private mutating func addName() throws {
    let name = names[0] + names.count
    let receipt = try bank.ask(
      Self.owner, bank.registration(name, owner: Self.owner),
      staking(.tokens(1_000), on: ReplicaID(UInt32(name))))
    guard receipt == .done else { return }
    names.append(name)
    owe(Self.fees.record, times: 2)
  }

  mutating func nextEpoch() throws {
    stakes = [:]
    for name in 0..<names[0] + names.count where try isAble(name) {
      stakes[name] = try bank.stake(name).units
    }
    bank.epoch = bank.epoch.next
    try bank.block([])
    let seats = try bank.ledger.epochMembers()?.seats ?? []
    let order = LeaderOrder(powers: seats.map(\.power), first: Seat(0))
    let turns = (0..<UInt64(4 * seats.count)).map { order.leader(of: View($0)).index }
    let own = turns.count { seats[$0].id >= id(0) }
    // The turns of each honest member may be rounded down.
    let due = share(of: Amount(UInt64(turns.count)), for: names) + Int64(names[0])
    try expect(own <= due, "the coalition leads \(own) of \(turns.count) views")
  }

  func isAble(_ name: Int) throws -> Bool {
    try bank.stake(name) >= bank.ledger.economy.minimumStake
  }

  /// The part of an amount that corresponds to these validators' stake.
  func share(of amount: Amount, for names: [Int]) -> Int64 {
    let own = names.compactMap { stakes[$0] }.reduce(0, +)
    return Int64(amount.share(own, of: stakes.values.reduce(0, +)).units)
  }

  // MARK: Reports and floods

  mutating func announce(_ operation: LedgerOperation) throws {
    try bank.announce(Self.puppet, operation)
    owe(Self.fees.record)
  }

  private mutating func awaitReportDelay() {
    bank.time = bank.time + bank.ledger.economy.reportDelay
  }

  private mutating func copyReport() throws {
    let report = bank.doubleSigning(Self.careless, sequence: bank.height)
    try bank.announce(Self.honest, report)
    awaitReportDelay()
    let before = try bank.balance(Self.honest)
    try announce(report)
    try bank.block([(Self.puppet, [report]), (Self.honest, [report])])
    try expect(
      try bank.balance(Self.honest) > before, "the reporter has no bounty; gain \((try? gain) ?? 0)"
    )
    awaitReportDelay()
    try bank.ask(Self.puppet, report)
  }

  private mutating func denounce(_ name: Int) throws {
    let report = bank.doubleSigning(name, sequence: bank.height)
    owe(try bonded(name).share(1, of: 5))
    // Each pending withdrawal is slashed separately.
    rounding += Int64(try bank.ledger.validator(ReplicaID(UInt32(name)))?.leaving.count ?? 0)
    try announce(report)
    awaitReportDelay()
    try bank.ask(Self.puppet, report)
  }

  private mutating func buyImmunity() throws {
    let name = names[0] + names.count
    let report = bank.doubleSigning(name, epoch: bank.epoch.next)
    guard try bank.ask(Self.owner, bank.registration(name, owner: Self.owner)) == .done else {
      return
    }
    names.append(name)
    owe(Self.fees.record, times: 2)
    try bank.ask(Self.puppet, report)
    try play(.stake(name: names.count - 1, tokens: 2_000))
    try nextEpoch()
    owe(try bonded(name).share(1, of: 5))
    try bank.ask(Self.honest, report)
  }

  private mutating func hurry() throws {
    let report = bank.doubleSigning(Self.careless, sequence: bank.height)
    try announce(report)
    bank.height = bank.height.advanced(by: 40_000_000)
    try bank.ask(Self.puppet, report)
  }

  private mutating func flood() throws {
    let junk = LedgerOperation.attribute(
      theorem: .zero, ring: .zero,
      signature: RingSignature(tag: PublicKey(), challenge: Scalar(), responses: []))
    let flood = Array(repeating: (Self.puppet, [junk]), count: 16)
    if try bank.block(flood + [(Self.honest, [junk])]).last == .refused(.crowded, operation: 0) {
      owe(Self.fees.verification, times: flood.count)
    }
  }
}

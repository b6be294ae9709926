import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs
import WitanPropertyKit

extension Coalition {
  private static let solver = CachingSolver(Z3Solver())

  private static func claim(
    _ number: Int, _ disguise: Move.Disguise = .plain, isHard: Bool = false
  ) throws -> Claim {
    let name = disguise == .names ? "other" : "x"
    let comment = disguise == .comments ? String(repeating: ";", count: 2_000) : ""
    let script = "(declare-const \(name) Int)(assert (< \(number) \(name) 0))" + comment
    return try Claim(
      disguise == .title ? "new" : "claim", script: Array(script.utf8),
      budget: isHard ? 4_000_000 : 10_000)
  }

  /// Z3's difficulty plus half the budget, which stands for a search that would take long.
  private static func outcome(of claim: Claim) -> ClaimOutcome {
    let difficulty = solver.rulings(on: [claim])[0].difficulty + UInt64(claim.budget / 2)
    return ClaimOutcome(claim: claim.digest, .proved, difficulty: difficulty)
  }

  private static func reward(for claim: Claim) -> Amount {
    min(emission, Amount(10 * outcome(of: claim).difficulty))
  }

  private static func deposit(for claim: Claim) -> Int64 {
    5 * (500_000 + Int64(claim.budget) + Int64(claim.size))
  }

  /// The validators whose verdicts count now.
  private func voters() throws -> (own: [Int], others: [Int]) {
    let all = try stakes.keys.sorted().filter(isAble)
    return (all.filter { $0 >= names[0] }, all.filter { $0 < names[0] })
  }

  /// The coalition assembles the certificate for an honest claim; then the others send theirs.
  mutating func vote(_ conduct: Move.Conduct, isHard: Bool) throws {
    let claim = try Self.claim(step, isHard: isHard)
    let proof = bank.proof(of: claim, by: Self.honest)
    try bank.announce(Self.honest, proof)
    try expect(try bank.ask(Self.honest, proof) == .done)
    let (outcome, reward) = (Self.outcome(of: claim), Self.reward(for: claim))
    let (own, others) = try voters()
    let due = try others.map { try Int64(bank.earned($0).units) + share(of: reward, for: [$0]) }
    if conduct != .withhold, conduct != .lie {
      baseline += share(of: reward, for: own)
      rounding += Int64(own.count)
    }
    let order =
      switch conduct {
      case .honest, .lie: others + own
      case .signFirst: own + others
      case .omitOther: own + others.filter { $0 != Self.careless }
      case .withhold, .signLate: others
      }
    let certificate = bank.settle(outcome, by: order, wrong: conduct == .lie ? Set(own) : [])
    try bank.block([
      (Self.puppet, [certificate]), (Self.honest, [bank.settle(outcome, by: others)]),
      (Self.puppet, [certificate]),
    ])
    if conduct == .signLate {
      try play(.stake(name: 0, tokens: 2_000))
      try nextEpoch()
      try bank.ask(Self.puppet, bank.settle(outcome, by: own))
    }
    for (name, due) in zip(others, due) {
      let loss = due - Int64(try bank.earned(name).units)
      try expect(loss <= 0, "validator \(name) loses \(loss); gain \((try? gain) ?? 0)")
    }
  }

  /// The coalition submits a theorem for the sake of its reward.
  mutating func claim(_ disguise: Move.Disguise, isHard: Bool) throws {
    let claim = try Self.claim(0, disguise, isHard: isHard)
    let proof = bank.proof(of: claim, by: Self.puppet)
    let (own, others) = try voters()
    let isPaid = try bank.announce(Self.puppet, proof) == .done
    try bank.ask(Self.puppet, proof, bank.settle(Self.outcome(of: claim), by: own + others))
    guard isPaid else { return }
    let plain = try Self.claim(0, isHard: isHard)
    let cost = max(5 * Int64(Self.outcome(of: plain).difficulty), Self.deposit(for: claim) / 10)
    let income = hasClaimed ? 0 : share(of: Self.reward(for: plain), for: own)
    baseline += min(0, income - cost)
    owe(Self.fees.record)
    rounding += Int64(own.count)
    hasClaimed = true
  }

  mutating func bluff(paysDeposit: Bool) throws {
    let claim = try Claim("\(step)", script: Array("(assert true)".utf8), budget: 10_000_000)
    let proof = bank.proof(of: claim, by: Self.puppet)
    if paysDeposit { try announce(proof) }
    let request = bank.request(Self.puppet, [proof])
    if bank.ledger.isPaid(request) { baseline -= Self.deposit(for: claim) }
  }

  mutating func copyClaim(_ disguise: Move.Disguise) throws {
    let (claim, copied) = (try Self.claim(step), try Self.claim(step, disguise))
    let proof = bank.proof(of: claim, by: Self.honest)
    let copy = bank.proof(of: copied, by: Self.puppet)
    try bank.announce(Self.honest, proof)
    try announce(copy)
    baseline -= Self.deposit(for: copied)
    try bank.block([(Self.puppet, [proof]), (Self.puppet, [copy]), (Self.honest, [proof])])
    let author = try bank.theorem(copied.theorem)?.author
    try expect(author == Bank.key(Self.honest), "the coalition is the author")
  }

  mutating func takeCredit() throws {
    let claim = try Self.claim(step)
    let proof = bank.proof(of: claim, by: Self.honest)
    try bank.announce(Self.honest, proof)
    try bank.ask(Self.honest, proof)
    let secrets = (0..<3).compactMap {
      Ed25519.SecretKey(seed: SHA256.hash([UInt8(step), $0]).bytes)
    }
    let keys = secrets.map(\.publicKey).sorted()
    let ring = LedgerOperation.ringDigest(keys)
    let message = LedgerOperation.attribution(theorem: claim.theorem, ring: ring, chain: bank.chain)
    let signature = try #require(RingSignature(message, by: secrets[0], in: keys, scope: ring))
    try expect(try bank.ask(Self.puppet, .formRing(keys)) == .done)
    try bank.ask(Self.puppet, .attribute(theorem: claim.theorem, ring: ring, signature: signature))
    owe(Self.fees.record, times: keys.count)
    owe(Self.fees.verification)
    try expect(try bank.theorem(claim.theorem)?.ghost == nil, "the coalition has the attribution")
  }
}

import Testing
import Witan
import WitanCrypto
import WitanLedger

@testable import WitanRollup

/// Thrown by ``need(_:)`` instead of recording an issue, so that tests can use `try?`.
struct Missing: Error {}

func need<Value>(_ value: Value?) throws -> Value {
  guard let value else { throw Missing() }
  return value
}

/// The contracts on L1, with the keys of all participants.
struct TestRollup {
  static let authority = SimulatedAuthority(seed: 9)
  static let chain = SHA256.hash([1, 2, 3])
  static let slotLength = Micros.seconds(12)

  var contracts: Contracts
  let validators: Int
  /// The validators' signers.
  let signers: [Signer]

  static func signer(_ index: Int) -> Signer { authority.signer(UInt64(index)) }
  static func key(_ index: Int) -> PublicKey { signer(index).publicKey }
  static let owners = (0..<3).map { key(1_000 + $0) }
  static let slasher = key(2_000)
  static let prover = signer(3_000)
  /// An account with tokens but no role.
  static let user = key(500)

  init(
    validators: Int = 8, slotsPerEpoch: UInt64 = 4, stake: Amount = .tokens(100),
    firstStake: Amount? = nil,
    _ change: (inout RollupRules) -> Void = { _ in }
  ) throws {
    let timetable = try need(
      Timetable(slotLength: Self.slotLength, slotsPerEpoch: slotsPerEpoch))
    var rules = RollupRules(
      timetable: timetable, owners: Self.owners, approvals: 2, slasher: Self.slasher)
    rules.committeeSize = 6
    // Its blocks have no real transactions. ValidityProofTests has those.
    rules.verifiesStates = false
    change(&rules)
    var genesis = Contracts.Genesis()
    genesis.balances = [(Self.user, .tokens(1_000))]
    let scheme = SignatureScheme.simulated(Self.authority)
    signers = (0..<validators).map(Self.signer)
    genesis.validators = signers.map { ($0.publicKey, stake) }
    if let firstStake { genesis.validators[0].stake = firstStake }
    genesis.treasury = .tokens(500)
    genesis.rewards = .tokens(100)
    genesis.deposits = .tokens(1_000)
    genesis.randomness = SHA256.hash([7])
    self.validators = validators
    contracts = try Contracts(
      rules, genesis: genesis,
      network: .init(chain: Self.chain, scheme: scheme))
  }

  var timetable: Timetable { contracts.rules.timetable }

  /// Starts an L1 block at the beginning of a slot.
  @discardableResult
  mutating func reach(_ slot: SlotNumber) throws -> [ContractEvent] {
    let height = contracts.clock.height.next
    let events = try contracts.begin(
      L1Block(
        height: height, time: timetable.start(of: slot)))
    try checkValue()
    return events
  }

  /// Executes calls and checks that the total value is unchanged.
  @discardableResult
  mutating func perform(
    _ calls: [ContractCall], from sender: PublicKey
  ) throws -> [ContractEvent] {
    let events = try contracts.perform(calls, from: sender)
    try checkValue()
    return events
  }

  /// The header of a valid block for a slot.
  func header(in slot: SlotNumber, fees: Amount = 0) -> RollupHeader {
    let head = contracts.head
    return RollupHeader(
      number: head.pending.next, slot: slot, previous: head.archive,
      stateRoot: SHA256.hash(slot.encoded), effects: SHA256.hash(Self.effects), transactions: 3,
      fees: fees, valueBefore: head.value, valueAfter: Amount(head.value.units - fees.units))
  }

  static let effects: [UInt8] = [1, 1, 2, 3, 5]

  /// The committee's signatures on a block; the proposer defaults to the slot's leader.
  func signatures(
    on header: RollupHeader, from proposer: PublicKey? = nil, by seats: some Sequence<Int>
  ) throws -> [Attestation] {
    let epoch = timetable.epoch(of: header.slot)
    let committee = try need(contracts.committee(of: epoch))
    let signed = RollupHeader.signedBytes(
      archive: header.archive, proposer: try proposer ?? self.proposer(of: header.slot),
      chain: Self.chain)
    return try seats.map { seat in
      let member = try need(committee.members.dropFirst(seat).first)
      let signer = try need(signers.first { $0.publicKey == member })
      let signature = signed.withUnsafeBytes { signer.sign($0) }
      return Attestation(seat: UInt32(seat), signature: signature)
    }
  }

  /// The calls that publish a block and add it to the pending chain.
  func submission(
    of header: RollupHeader, from proposer: PublicKey? = nil, seats: some Sequence<Int>
  ) throws -> [ContractCall] {
    [
      .publish(header.encoded), .publish(Self.effects),
      .processPendingBlock(
        header, archive: header.archive,
        signatures: try signatures(on: header, from: proposer, by: seats)),
    ]
  }

  func proposer(of slot: SlotNumber) throws -> PublicKey {
    try need(contracts.proposer(of: slot))
  }

  /// Adds a valid block to the pending chain. The slot must have ended.
  @discardableResult
  mutating func propose(in slot: SlotNumber, fees: Amount = 0) throws -> [ContractEvent] {
    let header = header(in: slot, fees: fees)
    let committee = try need(contracts.committee(of: timetable.epoch(of: slot)))
    let calls = try submission(of: header, seats: 0..<committee.threshold)
    return try perform(calls, from: proposer(of: slot))
  }

  func signer(of key: PublicKey) -> Signer {
    signers.first { $0.publicKey == key } ?? Self.authority.signer(for: key)
  }

  /// The current committee's contributions to the next seed.
  func contributions() throws -> [(call: ContractCall, sender: PublicKey)] {
    let committee = try need(contracts.committee(of: contracts.currentEpoch))
    return try committee.contributors(timetable).map {
      (try need(committee.contribution(bySimulated: signer(of: $0))), $0)
    }
  }

  /// Attestations to the tip in the last four slots.
  var presence: [ContractCall] {
    (1...4).map {
      .attestTip(
        SlotNumber(contracts.currentSlot.rawValue + $0 - 4), contracts.head.pending,
        archive: contracts.head.archive)
    }
  }

  /// Submits the sender's own proof.
  @discardableResult
  mutating func prove(upTo last: BlockNumber, from sender: PublicKey) throws -> [ContractEvent] {
    try perform([proof(upTo: last)], from: sender)
  }

  /// Proves all pending blocks up to this one.
  func proof(upTo last: BlockNumber) throws -> ContractCall {
    guard contracts.head.proven < last else { throw Missing() }
    return .processProvenBlock(last, archive: try need(contracts.block(last)).archive)
  }

  func coordinator(of epoch: Epoch) throws -> PublicKey {
    try proposer(of: timetable.lastSlot(of: epoch))
  }

  /// Executes calls through a governance proposal.
  mutating func govern(_ calls: [ContractCall]) throws {
    let events = try perform([.propose(calls)], from: Self.owners[0])
    guard case .proposed(let id)? = events.first else { return }
    for owner in Self.owners.prefix(2) {
      try perform([.approve(id)], from: owner)
    }
    try perform([.execute(id)], from: Self.owners[2])
  }

  /// Checks that everything that exists adds up to what was issued.
  private func checkValue() throws {
    let treasury = contracts.treasury
    var sum = treasury.free.units + treasury.rewards.units + treasury.deposits.units
    sum += treasury.burnt.units
    for key in signers.map(\.publicKey) + Self.owners + [
      Self.user, Self.slasher, Self.prover.publicKey, RollupRules.rollup,
    ] {
      let account = contracts.account(key)
      sum += account.balance.units + account.claimable.units
      sum += contracts.stake(of: key)?.amount.units ?? 0
    }
    #expect(sum == treasury.issued.units)
  }
}

/// Checks that calls are refused for this reason and change nothing.
func expectRefusal(
  _ refusal: ContractError, _ rollup: TestRollup, _ calls: [ContractCall], from sender: PublicKey,
  sourceLocation: SourceLocation = #_sourceLocation
) {
  var contracts = rollup.contracts
  #expect(throws: refusal, sourceLocation: sourceLocation) {
    try contracts.perform(calls, from: sender)
  }
  #expect(contracts.root == rollup.contracts.root, sourceLocation: sourceLocation)
}

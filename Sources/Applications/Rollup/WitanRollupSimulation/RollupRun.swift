import Witan
import WitanDraw
import WitanEvents
import WitanRollup
import WitanRollupEvents
import WitanText

/// A simulation of a rollup's validators, slot by slot.
///
/// ```
///   L1's blocks ─▶ epoch: committee ─▶ slot: proposer ─▶ block ─▶ mesh ─▶ attestations ─▶ L1
///                                      epoch's last proposer ─▶ prover ─▶ proof ─▶ L1
///   every step records events ─▶ EventSorter ─▶ sink
/// ```
///
/// The scenario and its seed determine the run. The state is in flat arrays by validator.
public struct RollupRun: Sendable {
  public let scenario: RollupScenario
  public internal(set) var metrics = RollupMetrics()
  public private(set) var eventCount = 0
  let table: Timetable
  let keys: [PublicKey]
  let signers: [Signer]
  let chainID: Digest
  private let nodes: [PublicKey: Int]
  var population: Population
  var network: ModelledNetwork
  var l1: ModelledL1
  var sorter = EventSorter()
  var pool: TransactionPool
  var proving: ProverPool
  let dice: RunDice
  /// The members of the present committee, each once.
  var committee: [Int] = []
  var committeeSeats: Committee?
  /// Blocks on their way to L1 or on it, by slot.
  var submissions: [SlotNumber: Submission] = [:]
  private(set) var slot: SlotNumber = 0
  /// The last pending block that a validator knew when it went offline, and the time at which a
  /// returned one has caught up.
  var knownBlocks: [BlockNumber]
  var syncedAt: [Micros]
  /// Validators that equivocated since the last penalty.
  var convicts: Set<Int> = []
  /// The owner of the governance contract, which may slash.
  let owner: Signer
  private(set) var finalised: BlockNumber = 0
  /// The last times at which a block became pending and was proven.
  var lastPending: Micros = 0
  var lastProven: Micros = 0
  /// The slot after the last one whose block was pending on any branch of L1.
  var firstUnmeasured: SlotNumber = 0

  struct Submission: Sendable {
    let signers: [Int]
    let transactions: [TransactionPool.Waiting]
    let submittedAt: Micros
  }

  /// Throws if the scenario is invalid.
  public init(_ scenario: RollupScenario) throws {
    if let flaw = scenario.flaw { throw flaw }
    guard
      let table = Timetable(slotLength: scenario.slot, slotsPerEpoch: scenario.slotsPerEpoch)
    else {
      throw WitanError(
        ["slot", "slots-per-epoch"], "there is no time without slots",
        remedy: "give slots of some length, and at least one an epoch")
    }
    self.scenario = scenario
    self.table = table
    let draw = Draw(seed: scenario.seed).split("rollup")
    dice = RunDice(draw)
    population = Population(scenario, draw: draw)
    network = ModelledNetwork(scenario, isPrivate: population.isPrivate, dice: dice, draw: draw)
    knownBlocks = Array(repeating: 0, count: scenario.validators)
    syncedAt = Array(repeating: 0, count: scenario.validators)
    let people = RollupAccounts(scenario)
    signers = people.validators
    keys = signers.map(\.publicKey)
    nodes = Dictionary(uniqueKeysWithValues: zip(keys, keys.indices))
    chainID = SHA256.hash(Array("witan/1R".utf8) + keys.prefix(4).flatMap(\.bytes))
    owner = people.owner
    let contracts = try people.contracts(scenario, table, chainID)
    l1 = ModelledL1(contracts, scenario, draw: draw)
    pool = TransactionPool(scenario, draw: draw)
    proving = ProverPool(scenario, draw: draw)
    record(.simulationStart, at: 0, value: UInt64(scenario.validators))
    recordMesh()
    for (node, key) in keys.enumerated() {
      record(key.bytes, like: Event(.validatorKey, at: 0, subject: NodeID(node)))
    }
  }

  /// Records a key or a hash.
  mutating func record(_ bytes: [UInt8], like event: Event) {
    for part in Fingerprint(bytes)?.events(like: event) ?? [] { sorter.record(part) }
  }

  var tips: ChainTips { ChainTips(head: l1.contracts, final: l1.final) }

  func node(_ key: PublicKey) -> Int? { nodes[key] }

  @inline(__always)
  mutating func record(
    _ kind: EventKind, at time: Micros, actor: Int? = nil, subject: Int? = nil, value: UInt64 = 0,
    detail: UInt8 = 0, count: Int = 0, slot: SlotNumber? = nil
  ) {
    sorter.record(
      Event(
        kind, at: time, slot: slot?.short ?? Event.noSlot,
        actor: actor.map { NodeID($0) } ?? .noNode, subject: subject.map { NodeID($0) } ?? .noNode,
        value: value, detail: detail, extra: UInt64(clamping: count)))
  }

  public var isOver: Bool { slot.rawValue >= scenario.epochs * scenario.slotsPerEpoch }

  public var progress: UInt64 { slot.rawValue }

  /// Simulates the next slot. Events that no earlier one can precede go to `sink`, in order.
  public mutating func step(into sink: (ArraySlice<Event>) -> Void) throws {
    let start = table.start(of: slot)
    try advanceL1(upTo: start)
    let epoch = table.epoch(of: slot)
    if table.firstSlot(of: epoch) == slot { beginEpoch(epoch) }
    record(.slotStart, at: start, value: scenario.slot.rawValue, slot: slot)
    churn(at: start)
    if scenario.hasInactivityRule { attestToTip(at: start) }
    sendTransactions(upTo: start, for: slot)
    // Later steps record only later events.
    release(before: min(start, l1.nextTime), into: sink)
    let isProposed = try runSlot(slot)
    record(.slotEnd, at: table.end(of: slot), detail: isProposed ? 1 : 0, slot: slot)
    if table.lastSlot(of: epoch) == slot {
      record(.epochEnd, at: table.end(of: slot), value: epoch.rawValue, slot: slot)
    }
    metrics.slots += 1
    // A block of this age is final or was dropped.
    if slot.rawValue >= memory { submissions[SlotNumber(slot.rawValue - memory)] = nil }
    slot = slot.next
  }

  /// The number of slots that L1 can reorganise.
  private var memory: UInt64 {
    UInt64(scenario.l1Finality + 8) * (scenario.l1Interval / scenario.slot.rawValue).rawValue + 64
  }

  /// Simulates all slots, and then L1 until no block is in progress.
  public mutating func complete(into sink: (ArraySlice<Event>) -> Void) throws {
    while !isOver { try step(into: sink) }
    try settle(into: sink)
  }

  /// Continues L1 without new slots until every pending block is final or can't become final.
  public mutating func settle(into sink: (ArraySlice<Event>) -> Void) throws {
    let margin = UInt64(scenario.l1Finality) + 8
    let end = table.start(of: slot)
    let last = end + scenario.l1Interval * margin
    var quiet: UInt64 = 0
    var known = tips
    while l1.nextTime <= last || quiet < margin {
      try advanceL1(upTo: l1.nextTime)
      let tips = tips
      quiet = tips == known && proving.isIdle ? quiet + 1 : 0
      known = tips
      if tips.finalised == tips.pending, l1.nextTime > end { break }
    }
    release(before: Micros(.max), into: sink)
    let time = max(end, l1.nextTime - scenario.l1Interval, l1.knownSince, sorter.latest)
    record(.simulationEnd, at: time, value: UInt64(eventCount + 1))
    release(before: Micros(.max), into: sink)
  }

  private mutating func release(before time: Micros, into sink: (ArraySlice<Event>) -> Void) {
    var count = 0
    sorter.release(before: time) { events in
      count += events.count
      sink(events)
    }
    eventCount += count
  }

  private mutating func beginEpoch(_ epoch: Epoch) {
    let start = table.start(of: slot)
    record(.epochStart, at: start, value: epoch.rawValue, slot: slot)
    seatCommittee(of: epoch)
    record(
      .committeeSelected, at: start, value: epoch.rawValue, count: committee.count, slot: slot)
    for (seat, node) in committee.enumerated() {
      record(
        .committeeMember, at: start, subject: node, value: UInt64(seat),
        detail: population.profiles[node].rawValue, slot: slot)
    }
    contributeToSeed(at: start)
    slashConvicts(at: start)
    if scenario.proving { startEpoch(epoch) }
  }

  /// Validators use the committee that L1 has, or will draw at the start of the epoch.
  mutating func seatCommittee(of epoch: Epoch) {
    committeeSeats = l1.contracts.committeeToBe(of: epoch)
    var seen: Set<Int> = []
    committee = (committeeSeats?.members ?? []).compactMap { nodes[$0] }
      .filter { seen.insert($0).inserted }
  }

  /// Online contributors send their part of the next seed.
  private mutating func contributeToSeed(at time: Micros) {
    for node in (committeeSeats?.contributors(table) ?? []).compactMap({ nodes[$0] })
    where population.isOnline[node] {
      guard let call = committeeSeats?.contribution(bySimulated: signers[node]) else { continue }
      submit([call], by: node, for: slot, at: time, notBefore: time)
    }
  }

  /// Validators attest to the tip on L1 when blocks stop, or after being left out of a draw. They
  /// do so as reliably as they attest to blocks.
  private mutating func attestToTip(at time: Micros) {
    let contracts = l1.contracts
    let head = l1.contracts.head
    guard head.nextSlot.next < slot || head.seenSince > 0 else { return }
    for node in keys.indices where population.isOnline[node] {
      let word = dice.attesting.narrowed(to: slot.rawValue).word(UInt64(node))
      guard word < UInt64(share: scenario.attesting[population.profiles[node]]),
        let stake = contracts.stake(of: keys[node]),
        contracts.rules.needsPresence(of: stake, at: head, in: slot)
      else { continue }
      record(
        .presenceDeclared, at: time, actor: node, value: table.epoch(of: slot).rawValue, slot: slot)
      submit(
        [.attestTip(slot, head.pending, archive: head.archive)], by: node, for: slot, at: time,
        notBefore: time)
    }
  }

  mutating func submit(
    _ calls: [ContractCall], by node: Int, for slot: SlotNumber, at time: Micros,
    notBefore: Micros
  ) {
    l1.submit(
      .init(
        sender: node, signer: signers[node], calls: calls, slot: slot, notBefore: notBefore,
        sentAt: time))
  }

  mutating func recordFinalised(_ number: BlockNumber, at time: Micros) {
    guard number > finalised else { return }
    finalised = number
    record(.finalisedBlock, at: time, value: number.rawValue)
  }
}

extension SlotNumber {
  /// The number as events have it.
  var short: UInt32 { UInt32(truncatingIfNeeded: rawValue) }
}

/// Random numbers by purpose. Those of one validator in one slot are independent of all others.
struct RunDice: Sendable {
  let proposing: Dice
  let attesting: Dice
  let responding: Dice
  let making: Dice
  let dividing: Dice

  init(_ draw: Draw) {
    proposing = Dice(draw.split("proposing"))
    attesting = Dice(draw.split("attesting"))
    responding = Dice(draw.split("responding"))
    making = Dice(draw.split("making"))
    dividing = Dice(draw.split("dividing"))
  }
}

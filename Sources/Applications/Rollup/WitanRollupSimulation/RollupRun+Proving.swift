import Witan
import WitanDraw
import WitanEvents
import WitanLedger
import WitanRollup
import WitanRollupEvents

/// The provers with their work. The coordinator of an epoch has a session with one of them.
struct ProverPool: Sendable {
  struct Session: Sendable {
    let epoch: Epoch
    let coordinator: Int
    let prover: Int
    var blocks: Set<BlockNumber> = []
    var isFinalised = false
  }

  struct Work: Sendable {
    let span: Range<Micros>
    let epoch: Epoch
    let block: BlockNumber
    let prover: Int
    let lanes: Int
  }

  let count: Int
  let offline: Int
  let capacity: Int
  let span: Distribution
  var sessions: [Session] = []
  var work: [Work] = []
  private var draw: Draw

  init(_ scenario: RollupScenario, draw: Draw) {
    count = scenario.provers
    offline = scenario.offlineProvers
    capacity = max(1, scenario.proverCapacity)
    span = scenario.proof
    self.draw = draw.split("proving")
  }

  var isIdle: Bool { work.isEmpty }

  /// With offline provers, the first ones are offline.
  func isOnline(_ prover: Int) -> Bool { prover >= offline && prover < count }

  /// Queues a block behind the prover's earlier ones. It takes a lane for each transaction, or all
  /// lanes several times, and then as long again for the root proof.
  mutating func enqueue(_ header: RollupHeader, in session: Session, at now: Micros) -> Work {
    let count = Int(header.transactions)
    let own = work.filter { $0.prover == session.prover }
    let lanes = min(capacity, max(1, count))
    let first = max(now, own.last?.span.lowerBound ?? 0)
    let times = [first] + own.map(\.span.upperBound).filter { $0 > first }.sorted()
    let start = times.first { running(by: session.prover, at: $0) + lanes <= capacity } ?? first
    let end = start + Micros(draw.sample(span)) * UInt64((count + lanes - 1) / lanes + 1)
    work.append(
      Work(
        span: start..<end, epoch: session.epoch, block: header.number, prover: session.prover,
        lanes: lanes))
    return work[work.count - 1]
  }

  /// The number of lanes in use, by default of all provers.
  func running(by prover: Int? = nil, at time: Micros) -> Int {
    work.reduce(0) {
      $0 + ($1.prover == prover ?? $1.prover && $1.span.contains(time) ? $1.lanes : 0)
    }
  }
}

extension RollupRun {
  /// Lets the coordinator of an epoch, the proposer of its last slot, open a session with its
  /// prover.
  mutating func startEpoch(_ epoch: Epoch) {
    let last = table.lastSlot(of: epoch)
    guard let coordinator = committeeSeats?.proposer(of: last).flatMap(node) else { return }
    let prover = coordinator % max(1, scenario.provers)
    guard proving.isOnline(prover) else { return }
    proving.sessions.append(.init(epoch: epoch, coordinator: coordinator, prover: prover))
  }

  /// Sends pending blocks to the provers, and closes finished epochs.
  mutating func finalizeEpochs(at now: Micros) {
    let contracts = l1.contracts
    let head = contracts.head
    let present = table.epoch(at: now)
    for index in proving.sessions.indices where !proving.sessions[index].isFinalised {
      let epoch = proving.sessions[index].epoch
      let isOver = epoch < present
      proving.sessions[index].isFinalised = isOver
      for number in head.proven.rawValue..<head.pending.rawValue {
        let number = BlockNumber(number).next
        guard let block = contracts.block(number) else { continue }
        let own = table.epoch(of: block.header.slot)
        // Unproven blocks of earlier epochs are included, unless another prover works on them.
        let isTaken = proving.sessions.contains { $0.blocks.contains(number) }
        guard own == epoch || (isOver && own < epoch && !isTaken),
          proving.sessions[index].blocks.insert(number).inserted
        else { continue }
        let session = proving.sessions[index]
        let start = proving.enqueue(block.header, in: session, at: now).span.lowerBound
        metrics.proofWait.add(start - now)
        metrics.simultaneousProofs = max(metrics.simultaneousProofs, proving.running(at: start))
        record(
          .proofStarted, at: start, actor: session.prover, subject: session.coordinator,
          value: number.rawValue,
          count: proving.running(by: session.prover, at: start))
      }
    }
    closeSessions(at: now)
  }

  /// Ends the finished proving sessions, and submits the proof of the latest. A proof covers all
  /// earlier blocks, so a session stays open while work on an earlier epoch remains.
  private mutating func closeSessions(at now: Micros) {
    let open = proving.work.map(\.epoch).min() ?? Epoch(.max)
    let done = proving.sessions.filter { $0.isFinalised && $0.epoch < open }
    proving.sessions.removeAll { $0.isFinalised && $0.epoch < open }
    if let last = done.max(by: { $0.epoch < $1.epoch }) { submitProof(of: last, at: now) }
  }

  /// Completes proofs up to a time.
  mutating func finishProofs(upTo time: Micros) {
    while let end = proving.work.map(\.span.upperBound).min(), end <= time,
      let next = proving.work.firstIndex(where: { $0.span.upperBound == end })
    {
      let work = proving.work.remove(at: next)
      record(
        .proofFinished, at: end, actor: work.prover,
        subject: proving.sessions.first { $0.epoch == work.epoch }?.coordinator,
        value: work.block.rawValue, count: proving.running(by: work.prover, at: end))
      closeSessions(at: end)
    }
  }

  /// Sends the proof of all unproven blocks of an epoch to L1, in the name of the coordinator.
  private mutating func submitProof(of session: ProverPool.Session, at now: Micros) {
    let contracts = l1.contracts
    let head = contracts.head
    let epoch = session.epoch
    let coordinator = session.coordinator
    guard population.isOnline[coordinator], head.pending > head.proven else { return }
    var headers: [RollupHeader] = []
    var archive = Digest.zero
    for number in head.proven.next.rawValue...head.pending.rawValue {
      // No witness leads to a wrong root.
      guard let block = contracts.block(BlockNumber(number)), block.header.stateRoot != .zero,
        table.epoch(of: block.header.slot) <= epoch
      else { break }
      headers.append(block.header)
      archive = block.archive
    }
    guard let last = headers.last else { return }
    let call = ContractCall.processProvenBlock(last.number, archive: archive)
    submit([call], by: coordinator, for: last.slot, at: now, notBefore: now)
  }

  public var result: RollupResult {
    let contracts = l1.contracts
    let tips = tips
    var pending = UInt64(0)
    var proven = UInt64(0)
    var syncTime = Micros(0)
    var filled: Set<UInt64> = []
    for number in 1...max(1, tips.pending.rawValue) {
      guard let header = contracts.block(BlockNumber(number))?.header else { continue }
      filled.insert(header.slot.rawValue)
      pending += UInt64(header.transactions)
      if number <= tips.proven.rawValue { proven += UInt64(header.transactions) }
      syncTime = syncTime + syncSpan(of: BlockNumber(number), contracts)
    }
    var runs: [Int: Int] = [:]
    for run in Array(0..<progress).split(whereSeparator: { filled.contains($0) }) {
      runs[run.count, default: 0] += 1
    }
    let treasury = contracts.treasury
    let deposits = Amount.tokens(1_000_000).units - treasury.deposits.units
    return RollupResult(
      tips: tips, pendingTransactions: pending, provenTransactions: proven,
      lastProven: lastProven,
      gaps: runs.sorted { $0.key < $1.key }.map { ($0.key, $0.value) },
      rewards: Amount.tokens(100_000).units - treasury.rewards.units + deposits,
      slashed: treasury.burnt.units, l1Fees: UInt64(clamping: l1.feesPaid), syncTime: syncTime)
  }
}

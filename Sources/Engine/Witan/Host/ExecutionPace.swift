/// Limits how much work a leader proposes ahead of its own execution. Decided blocks run in order,
/// so no request can overtake a backlog of them. The backlog must wait in the fair queue instead,
/// where other senders can overtake it.
///
/// That work is the *lead*: a little more than can be executed while one block is agreed on. The
/// time that a request takes isn't known in advance, so it is estimated from its sender's latest
/// requests. With one estimate for all senders, a few expensive requests would shrink the blocks of
/// cheap ones, and cheap ones would let a flood of expensive ones in.
struct ExecutionPace: Sendable {
  /// The whole lead, in the unit of `share(of:from:)`.
  static let wholeLead = 1 << 32
  /// The number of senders above which their estimates are forgotten.
  private static let senderLimit = 1_024

  /// Some requests, by number and size. Their execution time may depend on either.
  struct Load: Equatable, Sendable {
    var count = 0
    var bytes = 0
  }

  /// The requests that fill the lead if they are like those of the latest block. This is the
  /// estimate for senders that have none of their own.
  private(set) var capacity = Load(count: Int(Int32.max), bytes: Int(Int32.max))
  /// The requests of each sender that would fill the lead.
  private var capacities: [Sender: Load] = [:]
  private(set) var lastDuration: Micros = 0
  /// The fixed cost of executing a block, as measured on the latest empty one. Making blocks
  /// smaller wouldn't reduce it.
  private var overhead: Micros = 0
  private var began: Micros = 0
  /// The lead as an execution time.
  private var span = AdmissionLimits.lead

  /// The part of `wholeLead` that a request with this footprint is expected to take.
  func share(of footprint: Int, from sender: Sender?) -> Int {
    let capacity = sender.flatMap { capacities[$0] } ?? capacity
    let size = min(footprint, capacity.bytes) * (Self.wholeLead / capacity.bytes + 1)
    return max(Self.wholeLead / capacity.count + 1, size)
  }

  mutating func recordExecutionStart(at now: Micros) { began = now }

  mutating func recordExecutionEnd(of execution: Execution, agreementTime: Micros, at now: Micros) {
    lastDuration = now - began
    guard !execution.requests.isEmpty else { return overhead = lastDuration }
    // Lower the overhead if a block with requests ran faster. A busy network makes no empty blocks,
    // so one slow measurement would otherwise stay for ever.
    overhead = min(overhead, lastDuration)
    span = AdmissionLimits.lead + agreementTime + overhead * 4
    let bytes = execution.requests.reduce(0) { $0 + $1.footprint }
    let load = Load(count: execution.requests.count, bytes: bytes)
    capacity = adaptedCapacity(capacity, to: load, in: lastDuration)
    if capacities.count > Self.senderLimit { capacities = [:] }
  }

  /// Records the time that a sender's requests took in the block that has just ended.
  mutating func updateEstimate(with load: Load, of sender: Sender, in time: Micros) {
    capacities[sender] = adaptedCapacity(capacities[sender] ?? capacity, to: load, in: time)
  }

  /// A capacity falls at once and at most doubles, as a congestion window does.
  private func adaptedCapacity(_ capacity: Load, to load: Load, in time: Micros) -> Load {
    func next(after limit: Int, executed: Int) -> Int {
      let possible = (span * UInt64(executed)).rawValue / max(1, time.rawValue)
      return max(1, min(Int(clamping: possible), 2 * max(executed, limit), Int(Int32.max)))
    }
    return Load(
      count: next(after: capacity.count, executed: load.count),
      bytes: next(after: capacity.bytes, executed: load.bytes))
  }
}

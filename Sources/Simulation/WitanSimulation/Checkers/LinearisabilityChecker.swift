import Witan

/// Linearisability: the clients' requests and answers are explained by an order in which each
/// operation takes effect at one moment between request and answer. The order is searched for each
/// key (see `RegisterHistory`), without the replicas' sequence numbers.
///
/// Certified reads may be stale; ``StateChecker`` covers them.
public struct LinearisabilityChecker: Checker {
  private struct Call {
    /// The keys that it touches, and the key whose earlier value is its result.
    var keys: [[UInt8]] = []
    var answered: [UInt8]?
    var isRead = false
  }

  public var context: CheckerContext
  public private(set) var findings = Findings()
  private var histories: [[UInt8]: RegisterHistory] = [:]
  private var calls: [CallName: (name: UInt64, call: Call)] = [:]
  private var names: UInt64 = 0
  private let honest: Set<PublicKey>
  private let isOfRegisters: Bool
  /// The latest block of any finished request: now, and when each open request began.
  private var latest: SequenceNumber = 0
  private var latestAtCall: [CallName: SequenceNumber] = [:]
  public private(set) var checked = 0

  public init(_ context: CheckerContext) {
    self.context = context
    honest = Set(context.clients)
    isOfRegisters = context.application.store != nil
  }

  public mutating func observe(_ observation: Observation) {
    guard isOfRegisters else { return checkRealTime(observation) }
    switch observation.event {
    case .called(.submit(let tag, let operations)):
      begin(operations, client: observation.node, tag: tag)
    case .called(.read(let tag, let question, let read)):
      begin(question, read, client: observation.node, tag: tag)
    case .finished(let finished): end(finished, observation)
    default: break
    }
  }

  /// For other applications, ``StateChecker`` compares the results with the agreed order. That order
  /// is a linearisation if each request follows all that had finished when it began.
  private mutating func checkRealTime(_ observation: Observation) {
    switch observation.event {
    case .called(.submit(let tag, _)):
      latestAtCall[CallName(client: observation.node, tag: tag)] = latest
    case .finished(let finished):
      let name = CallName(client: observation.node, tag: finished.tag)
      guard let before = latestAtCall.removeValue(forKey: name),
        case .executed(_, let sequence) = finished.completion
      else { return }
      checked += 1
      latest = max(latest, sequence)
      guard sequence <= before else { return }
      findings.add(
        .linearisability, at: observation, sequence,
        detail: "the request began after one in block \(before) had finished")
    default: break
    }
  }

  /// A request of an unknown or hostile client runs: its writes may take effect from now on.
  mutating func record(stray request: Request) {
    guard isOfRegisters, !honest.contains(request.client) else { return }
    names += 1
    for (key, action) in Self.effects(of: request.operations) {
      if action != .read { histories[key, default: RegisterHistory()].begin(names, action) }
    }
  }

  /// The effect of a request on each key: the last value written, or a read.
  private static func effects(
    of operations: [[UInt8]]
  ) -> [(key: [UInt8], action: RegisterHistory.Action)] {
    var effects: [(key: [UInt8], action: RegisterHistory.Action)] = []
    for bytes in operations {
      let (key, action): ([UInt8], RegisterHistory.Action)
      switch ByteStore.Operation(bytes) {
      case .put(let name, let value):
        key = name
        action = .write(value)
      case .get(let name):
        key = name
        action = .read
      case .reconfigure, nil: continue
      }
      if let index = effects.firstIndex(where: { $0.key == key }) {
        if action != .read { effects[index].action = action }
      } else {
        effects.append((key, action))
      }
    }
    return effects
  }

  private mutating func begin(_ operations: [[UInt8]], client: Int, tag: UInt64) {
    names += 1
    var call = Call()
    for (key, action) in Self.effects(of: operations) {
      histories[key, default: RegisterHistory()].begin(names, action)
      call.keys.append(key)
    }
    // The result is that of the last operation. It is the key's value before the request only if no
    // other operation touches the key.
    let keys = operations.map(Self.key(of:))
    if let last = keys.last, !keys.dropLast().contains(last) { call.answered = last }
    calls[CallName(client: client, tag: tag)] = (names, call)
  }

  private static func key(of operation: [UInt8]) -> [UInt8]? {
    switch ByteStore.Operation(operation) {
    case .put(let key, _), .get(let key): key
    default: nil
    }
  }

  private mutating func begin(
    _ question: [UInt8], _ read: ClientSession.Read, client: Int, tag: UInt64
  ) {
    if case .certified = read { return }
    if case .attested = read { return }
    names += 1
    let call = Call(keys: [question], answered: question, isRead: true)
    histories[question, default: RegisterHistory()].begin(names, .read)
    calls[CallName(client: client, tag: tag)] = (names, call)
  }

  private mutating func end(_ finished: Cluster.Finished, _ observation: Observation) {
    let position = CallName(client: observation.node, tag: finished.tag)
    guard let (name, call) = calls.removeValue(forKey: position) else { return }
    switch finished.completion {
    case .executed(let result, let sequence): settle(call, name, result, sequence, observation)
    case .executedWithoutResult(let sequence): settle(call, name, nil, sequence, observation)
    case .answered(let answer, let sequence): settle(call, name, answer, sequence, observation)
    case .unanswered, .notTaken:
      for key in call.keys { histories[key]?.cancel(name) }
    case .declined, .superseded, .unknown:
      // It may have taken effect, or still do.
      if call.isRead { for key in call.keys { histories[key]?.cancel(name) } }
    }
  }

  private mutating func settle(
    _ call: Call, _ name: UInt64, _ result: [UInt8]?, _ sequence: SequenceNumber,
    _ observation: Observation
  ) {
    checked += 1
    for key in call.keys {
      let answer = key == call.answered ? result : nil
      guard histories[key]?.end(name, answer) == false else { continue }
      findings.add(
        .linearisability, at: observation, sequence,
        detail:
          "no order explains the answer \(answer.map { "\($0.prefix(8))…" } ?? "of a write") for key \(key)"
      )
    }
  }
}

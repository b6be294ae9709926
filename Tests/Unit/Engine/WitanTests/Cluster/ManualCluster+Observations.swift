import WitanCrypto
import WitanSimulation

@testable import Witan

extension ManualCluster {
  /// The blocks that a replica decided, in the order in which it did.
  func decided(by index: Int) -> [BlockHeader] {
    nodes[index].reports.compactMap {
      if case .decided(_, let header) = $0 { header } else { nil }
    }
  }

  /// The sequences that a replica executed, in the order in which it did.
  func executed(by index: Int) -> [SequenceNumber] {
    nodes[index].reports.compactMap {
      if case .executed(let execution) = $0 { execution.sequence } else { nil }
    }
  }

  /// Whether all these replicas, or all correct ones, have executed the block at a sequence and
  /// none above.
  func haveExecuted(_ sequence: SequenceNumber, _ indices: [Int]? = nil) -> Bool {
    (indices ?? correct).allSatisfy { self[$0].executed == sequence }
  }

  func hasDiverged(_ index: Int) -> Bool {
    nodes[index].reports.contains { if case .diverged = $0 { true } else { false } }
  }

  func rejections(at index: Int) -> [MessageError] {
    nodes[index].reports.compactMap {
      if case .rejected(let rejection, _, _) = $0 { rejection } else { nil }
    }
  }

  func suspicions(of index: Int) -> [Suspicion] {
    nodes[index].reports.compactMap {
      if case .suspected(_, _, let because) = $0 { because } else { nil }
    }
  }

  /// Why correct replicas suspected their leaders, except to join others that did.
  var suspicions: [Suspicion] {
    correct.flatMap { suspicions(of: $0) }.filter { $0 != .joined }
  }

  /// The evidence that correct replicas gathered.
  var evidence: [Evidence] { correct.flatMap { self[$0].gatheredEvidence } }

  /// The statements of a kind that a replica sent.
  func sent(_ kind: StatementKind, by index: Int) -> [SignedStatement] {
    nodes[index].sent.compactMap(\.signed).filter { $0.statement.kind == kind }
  }

  /// The last message of a kind that a replica sent.
  func last(_ kind: StatementKind, by index: Int) -> Message? {
    nodes[index].sent.last { $0.signed?.statement.kind == kind }
  }

  /// The last view-change that a replica sent.
  func lastViewChange(by index: Int) -> ViewChange? {
    if case .viewChange(let change)? = last(.viewChange, by: index) { change } else { nil }
  }

  /// The number of messages to single members that the latest event made a replica send, apart
  /// from the answer to a probe.
  func answers(by index: Int) -> Int {
    nodes[index].latest.count {
      if case .send(let message, .some) = $0 { message.kind != .status } else { false }
    }
  }

  func results(for request: Request, from index: Int) -> [Outcome] {
    nodes[index].replies.map(\.body).filter {
      $0.client == request.client && $0.number == request.number
    }.map(\.outcome)
  }

  /// The root of a replica's present sessions.
  func sessions(of index: Int) throws -> Digest {
    try nodes[index].host.engine.sessions.state.root
  }

  /// The number of requests that a node's state reflects; nil if the executed blocks don't lead to that state.
  func requestCount(at index: Int) -> Int? {
    var blocks: [SequenceNumber: BlockInput] = [:]
    for case .executed(let execution) in nodes.flatMap(\.reports) {
      blocks[execution.sequence] = execution.input
    }
    let root = nodes[index].host.application.root
    var store = Deployment.store
    var count = 0
    for (_, block) in blocks.sorted(by: { $0.key < $1.key }) where store.root != root {
      store.execute(block)
      count += block.requests.count
    }
    return store.root == root ? count : nil
  }

  func hasReportedDamage(_ index: Int) -> Bool {
    nodes[index].reports.contains { if case .damaged = $0 { true } else { false } }
  }

  /// Whether all running members have executed the same blocks.
  var isConsistent: Bool {
    let running = correct.filter { nodes[$0].isUp && $0 < count }
    return Set(running.map { self[$0].executed }).count == 1
      && Set(running.map { nodes[$0].host.application.root }).count == 1
  }

  /// The first broken invariant of any replica.
  var fault: String? {
    correct.lazy.compactMap { index in
      self[index].violatedInvariant.map { "r\(index): \($0)" }
    }.first
  }

  var views: [View] { correct.map { self[$0].view } }
}

// A test may see certificates before they are durable.
extension Replica {
  var stableCheckpoint: CheckpointCertificate? { stable }
  var changes: [EpochChange] { Array(lineage.changes(after: 0)) }
  func decision(at sequence: SequenceNumber) -> Decision? { window.decision(at: sequence) }
}

extension Audit {
  /// Adds a message, and the certificates in it.
  mutating func add(_ message: Message) {
    switch message {
    case .viewChange(let change): add(change)
    case .newView(let newView): add(newView)
    case .decision(let decision): add(decision.body.certificate)
    case .manifest(let manifest):
      for step in manifest.body.lineage { add(step.certificate) }
      if let certificate = manifest.body.certificate { add(certificate) }
    default: if let signed = message.signed { add(signed) }
    }
  }
}

extension ManualCluster.Envelope {
  var kind: StatementKind? { message.signed?.statement.kind }
}

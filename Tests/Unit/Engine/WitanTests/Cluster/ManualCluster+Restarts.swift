import WitanCrypto
import WitanSimulation

@testable import Witan

extension ManualCluster {
  /// Stops a replica. Its disk stays.
  mutating func crash(_ index: Int) {
    nodes[index].isUp = false
    nodes[index].actionsLeft = nil
    nodes[index].job = nil
  }

  /// Has all replicas write their latest decisions.
  mutating func flushJournals() {
    for index in correct where nodes[index].isUp {
      nodes[index].host.flushJournal()
      perform(at: index)
    }
  }

  /// Starts a replica from its disk, or from a trusted checkpoint.
  mutating func restart(
    _ index: Int, from checkpoint: TrustedCheckpoint? = nil, hasLostVotes: Bool = false
  ) throws {
    let node = nodes[index]
    (nodes[index].disk.worker, nodes[index].job) = (StateWorker(node.disk.worker.store), nil)
    nodes[index].host = try host(
      node.id, node.signer, from: checkpoint, journal: node.records, hasLostVotes: hasLostVotes,
      pages: nodes[index].disk.worker.pages)
    nodes[index].isUp = true
    nodes[index].actionsLeft = nil
    nodes[index].latest = []
    nodes[index].responses = [:]
    perform(at: index)
  }

  /// Starts a replica that has lost its disk. Messages from before don't arrive any more.
  mutating func restartWithoutDisk(_ index: Int) throws {
    crash(index)
    (nodes[index].records, nodes[index].disk.worker) = ([], StateWorker(MemoryPages()))
    inFlight.removeAll { $0.to == index }
    try restart(index, hasLostVotes: true)
  }

  /// Whether a node performs an action before it crashes.
  mutating func survives(_ action: HostAction, at index: Int) -> Bool {
    guard let left = nodes[index].actionsLeft else { return true }
    var (count, prevented) = (1, action)
    switch action {
    case .archive, .rewrite: return true
    case .write(let records):
      count = records.count
      if left < count {
        nodes[index].records += records[..<left]
        nodes[index].latest.append(.write(Array(records[..<left])))
        prevented = .write([records[left]])
      }
    default: break
    }
    if left < count {
      crash(index)
      nodes[index].prevented = prevented
    } else {
      nodes[index].actionsLeft = left - count
    }
    return left >= count
  }

  /// Replaces a replica's state, as a faulty disk or application would.
  mutating func replaceState(
    of index: Int, by state: Deployment = Deployment.store, at sequence: SequenceNumber
  ) {
    nodes[index].host.hosted = HostedApplication(state)
    nodes[index].host.hosted.executed = sequence
    nodes[index].host.replacePageSource(with: nodes[index].disk.worker.pages)
  }

  /// A cluster where the state of r3 is damaged after the second block. It finds out after `last`
  /// blocks, when the first checkpoint is certified.
  static func withDamagedState(until last: UInt64) throws -> ManualCluster {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.message.signed?.statement.kind != .checkpoint }
    for number in 1...last {
      if number == 3 { cluster.replaceState(of: 3, at: 2) }
      try cluster.submit(cluster.request(number, .put(key: [UInt8(number)], value: [1])))
      cluster.run()
    }
    for voter in 0...2 {
      guard let vote = cluster.sent(.checkpoint, by: voter).first else { continue }
      for index in 0...3 where index != voter { cluster.send(.checkpoint(vote), to: index) }
    }
    return cluster
  }
}

// MARK: - Provocations

/// What the other members do to make a restarted replica contradict itself.
enum Provocation: CaseIterable {
  /// They repeat all messages that don't contain a signature that the replica has lost.
  case replay
  /// The leader of its view proposes other blocks, and all vote for them.
  case otherBlocks
  /// The leader of its view continues from the blocks that the replica holds, and all vote.
  case nextBlocks
  /// They leave for its present view with nothing to show, and its leader opens it again.
  case sameView
  /// They agree on other blocks in a later view.
  case laterView
  /// They leave for one view after the other until the replica has led one.
  case leaving
  /// Clients send requests, nothing is decided, and the replica's timers fire.
  case silence
}

extension ManualCluster {
  /// A copy in which one replica restarts from the first `count` of its records, and the test
  /// signs for the others. What the replica sent while it had no more records is kept.
  func afterCrash(of index: Int, keeping count: Int) throws -> ManualCluster {
    var cluster = self
    cluster.inFlight = []
    cluster.delivers = { _ in true }
    for other in nodes.indices where other != index { cluster.crash(other) }
    let node = nodes[index]
    let kept = node.sent.indices.filter { node.recordsWhenSent[$0] <= count }
    cluster.nodes[index].sent = kept.map { node.sent[$0] }
    cluster.nodes[index].recordsWhenSent = kept.map { _ in 0 }
    cluster.nodes[index].records = Array(node.records.prefix(count))
    cluster.nodes[index].undeletePages()
    try cluster.restart(index)
    return cluster
  }

  mutating func provoke(
    _ index: Int, by provocation: Provocation, of run: ManualCluster
  ) throws {
    switch provocation {
    case .replay:
      let lost = run.signatures(by: index).subtracting(signatures(by: index))
      for other in others(index) {
        for message in run.nodes[other].sent where !Self.contains(message, any: lost) {
          send(message, to: index)
        }
      }
    case .otherBlocks: agreeOnOtherBlocks(with: index)
    case .nextBlocks: agreeOnOtherBlocks(with: index, keepingHeld: true)
    case .sameView: open(self[index].view, with: index)
    case .laterView: open(self[index].view.next, with: index)
    case .leaving: break
    case .silence:
      try submit(request(900, by: 900), to: [index])
      elapse(.seconds(20))
    }
    inFlight = []
  }

  /// The first bytes of each signature that a replica sent.
  private func signatures(by index: Int) -> Set<UInt64> {
    Set(
      nodes[index].sent.compactMap(\.signed?.signature).map {
        $0.withBytes { $0.loadUnaligned(as: UInt64.self) }
      })
  }

  private static func contains(_ message: Message, any signatures: Set<UInt64>) -> Bool {
    message.encoded.withUnsafeBytes { bytes in
      (0..<max(0, bytes.count - 7)).contains {
        signatures.contains(bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self))
      }
    }
  }

  /// The others leave for the next views until the replica has led one, with a request in each.
  mutating func leadOnce(_ index: Int) throws {
    for step in UInt64(1)...UInt64(count) {
      let next = self[index].view.next
      for other in others(index) {
        send(.viewChange(leave(for: next, other, like: index)), to: index)
      }
      try submit(request(1_000 + step, by: 1_000 + step), to: [index])
      inFlight = []
    }
  }

  private func others(_ index: Int) -> [Int] { (0..<count).filter { $0 != index } }

  /// A view-change that shows only the stable checkpoint of the replica itself.
  private func leave(for view: View, _ other: Int, like index: Int) -> ViewChange {
    let replica = self[index]
    return viewChange(to: view, by: other, stable: replica.stableCheckpoint, epoch: replica.epoch)
  }

  private func leader(of view: View, at index: Int) -> Int {
    Int(leader(of: view, members: self[index].members).rawValue)
  }

  /// All others leave for a view with nothing to show, and its leader opens it.
  private mutating func open(_ view: View, with index: Int) {
    let changes = others(index).map { leave(for: view, $0, like: index) }
    for change in changes { send(.viewChange(change), to: index) }
    let leader = leader(of: view, at: index)
    if leader != index {
      let newView = newView(
        view, changes, proposals: [], sequence: self[index].stableCheckpoint?.sequence ?? 0,
        epoch: self[index].epoch, by: leader.replicaID)
      send(.newView(newView), to: index)
    }
    agreeOnOtherBlocks(with: index)
  }

  /// The others propose new blocks on each block that the replica may hold, and vote for them.
  /// With `keepingHeld` they leave its own blocks in place, so that its leader doesn't equivocate.
  private mutating func agreeOnOtherBlocks(with index: Int, keepingHeld: Bool = false) {
    let replica = self[index]
    let leader = leader(of: replica.view, at: index)
    guard leader != index else { return }
    let low = replica.stableCheckpoint?.sequence ?? 0
    var previous = replica.stableCheckpoint?.summary.lastBlock ?? chain
    for step in UInt64(1)...4 {
      let height = low.advanced(by: step)
      let held = height.previous > low ? self[index].window[height.previous].proposal : nil
      if keepingHeld, let own = self[index].window[height].proposal {
        previous = own.header.digest
        continue
      }
      for parent in [previous, held?.header.digest].compactMap({ $0 }) {
        let other = block(
          height, after: parent, by: leader, epoch: replica.epoch, [request(700 + step, by: 700)])
        let voters = others(index)
        send(propose(other, by: leader, view: replica.view), to: index)
        for voter in voters where voter != leader {
          send(prepare(other, by: voter, view: replica.view), to: index)
        }
        for voter in voters { send(commit(other, by: voter, view: replica.view), to: index) }
        previous = other.digest
      }
    }
  }

  /// The evidence in everything that a replica sent before and after its restart.
  func convictions(of index: Int, knowing verifier: Verifier) -> [Evidence] {
    var audit = Audit(verifier)
    for message in nodes[index].sent { audit.add(message) }
    return audit.findings().evidence.filter { $0.culprit == nodes[index].id }
  }
}

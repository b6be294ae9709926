import Witan
import WitanCrypto
import WitanDraw
import WitanSimulation

extension FuzzTarget {
  static let journal = FuzzTarget(
    "Journal", "Recovery from a journal of valid records in any order.",
    drawing: JournalCase.self)
}

/// Valid journal records, in an order in which a replica might never write them.
struct JournalCase: DrawnCase {
  private let interval: UInt64
  private let entries: [Entry]

  private struct Entry: Sendable {
    let kind: UInt64
    let height: UInt64
    let variant: Int
    let view: View
    let seat: Int
    let locks: UInt64
  }

  init?(drawing draw: inout Draw) {
    interval = draw.integer(in: 1...2)
    entries = draw.steps(about: 15, atMost: 64) { draw in
      Entry(
        kind: draw.choice(upTo: 12), height: draw.integer(in: 1...8),
        variant: draw.integer(in: 0...2), view: View(draw.integer(in: 0...4)),
        seat: draw.integer(in: 0...3), locks: draw.integer(in: 0...3))
    }
    guard !entries.isEmpty else { return nil }
  }

  var description: String {
    entries.map { "\($0)" }.joined(separator: "\n")
  }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    var parameters = Parameters.withoutDelays
    parameters.checkpointInterval = interval
    parameters.window = 4
    parameters.epochLength = 2
    guard let network = TestNetwork(weights: [1, 1, 1, 1], parameters: parameters) else { return }
    let records = records(in: BlockTree(network))
    for record in records {
      try expect(
        (try? Journal.Record(decoding: record.encoded)) == record, "record",
        "\(record) decodes to another record")
    }
    let recovery = Journal.Recovery(records)
    try checkCompaction(recovery, of: records)
    let rewritten = try RestartedHost(from: recovery.compacted, in: network)
    guard var restarted = try RestartedHost(from: records, in: network) else {
      return try expect(rewritten == nil, "rewriting", "only the compacted journal is accepted")
    }
    try restarted.expectSame(as: rewritten)
    try restarted.expireTimers()
    trace.record(restarted.host.replica.coarseState(since: 0), after: entries.count)
  }

  /// Recovery must not depend on when, or how often, a journal is compacted.
  private func checkCompaction(
    _ recovery: Journal.Recovery, of records: [Journal.Record]
  ) throws(FindingError) {
    let compacted = recovery.compacted
    try expect(
      Journal.Recovery(compacted).compacted == compacted, "compaction",
      "compacting twice changes the journal")
    var single = Journal.Recovery()
    for record in records { single.replay(record) }
    try expect(
      single.compacted == compacted, "order",
      "record by record, \(single.compacted.count) records remain instead of \(compacted.count)")
    let half = records.count / 2
    let rewritten = Journal.Recovery(records[..<half]).compacted + records[half...]
    try expect(
      Journal.Recovery(rewritten).compacted == compacted, "rewriting",
      "compacting after \(half) records changes the recovery")
  }

  /// The records that the entries stand for.
  func records(in tree: BlockTree) -> [Journal.Record] {
    let network = tree.network
    return entries.map { entry in
      let header = tree.header(entry.height, entry.variant)
      let block = Block(
        height: header.height, previous: header.previous, proposer: header.proposer,
        timestamp: header.timestamp, epoch: 0, requests: [])
      let summary = tree.summary(entry.height / 2 * 2, UInt8(entry.variant))
      // The end of the first epoch. The second one has the same members.
      let ending = network.certificate(
        tree.summary(entry.height / 2 * 2, UInt8(entry.variant), epoch: 1), in: 0, by: [0, 1, 2])
      let viewChange = viewChange(entry, by: entry.seat, tree)
      switch entry.kind {
      case 0: return .preparing(ViewID(entry.view, in: 0))
      case 1: return .block(block)
      case 2: return .locked(.prepared(network.prepared(header, view: entry.view, by: [0, 1, 2])))
      case 3: return .decided(network.committed(header, view: entry.view, by: [0, 1, 2]))
      case 4: return .viewChange(viewChange)
      case 5: return .leftView(viewChange)
      case 6:
        let named = (0..<3).map { self.viewChange(entry, by: $0, tree) }
        let selected = Selection(of: named, chain: network.chain)
        return .opened(
          network.seal(
            .newView, NewViewBody(viewChanges: named.map(\.signed), proposals: []),
            view: entry.view, sequence: selected.base, by: entry.seat))
      case 7: return checkpoint(summary) ?? .block(block)
      case 8: return .stable(network.certificate(summary, by: [0, 1, 2]))
      case 9:
        return .locked(
          .committed(network.committed(header, view: entry.view, by: [1, 2, 3]), header))
      case 10: return .epoch(EpochChange(certificate: ending, members: network.members))
      case 11: return .stable(ending)
      default: return checkpoint(ending.summary, before: network.members) ?? .block(block)
      }
    }
  }

  private func viewChange(_ entry: Entry, by seat: Int, _ tree: BlockTree) -> ViewChange {
    let locks = (0..<entry.locks).map { index in
      Lock.prepared(
        tree.network.prepared(
          tree.header(1 + index, entry.variant), view: entry.view.previous, by: [0, 1, 2]))
    }
    return tree.network.seal(
      .viewChange, ViewChangeBody(stable: nil, locks: locks), view: entry.view, by: seat)
  }

  private func checkpoint(
    _ summary: CheckpointSummary, before next: Membership? = nil
  ) -> Journal.Record? {
    (try? CheckpointRecord(of: summary, before: next)).map { .checkpoint($0) }
  }
}

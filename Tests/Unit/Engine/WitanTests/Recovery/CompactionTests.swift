import Testing
import WitanCrypto

@testable import Witan

/// Compaction doesn't change what a journal recovers to.
struct CompactionTests {
  // Red if reading a proposal drops other blocks for its place.
  @Test("Compaction keeps a locked block beside another proposal for its place")
  func lockedBlock() throws {
    let network = try Network()
    let (proposed, locked) = (network.blocks(1)[0], network.blocks(1, fork: 1)[0])
    #expect(proposed.header.height == locked.header.height && proposed.digest != locked.digest)
    // View 0 proposed one block. The next view proposed the other again, which was fetched and
    // locked.
    let records: [Journal.Record] = [
      .block(proposed), .block(locked),
      .locked(network.lock(locked, view: 1)),
    ]
    for count in 1...records.count {
      let recovery = Journal.Recovery(records.prefix(count))
      let again = Journal.Recovery(recovery.compacted)
      #expect(again.compacted == recovery.compacted)
      let last = count == 1 ? proposed : locked
      #expect(again.slots.first?.block(last.digest) == last)
    }
  }

  @Test("A rewritten journal keeps its lineage when the latest change isn't archived yet")
  func unarchivedChange() throws {
    var parameters = Parameters.withoutDelays
    parameters.epochLength = 64
    let network = try Network(4, parameters: parameters)
    let changes = try [network.renewal(in: 1, at: 64), network.renewal(in: 2, at: 128)]
    var writer = JournalWriter([.epoch(changes[0])], window: 128)
    _ = writer.next(archivingUntil: 0)
    writer.append(.epoch(changes[1]))
    writer.recordArchived()
    guard case .rewrite(let records)? = writer.next(archivingUntil: 0) else {
      Issue.record("the journal isn't rewritten")
      return
    }
    #expect(Journal.Recovery(records).lineage == changes)
  }

  // Red if blocks stay forever once they were locked.
  @Test("Compaction drops blocks that were replaced")
  func supersededBlocks() throws {
    let network = try Network()
    let forks = (UInt64(0)..<6).map { network.blocks(1, fork: $0)[0] }
    var records: [Journal.Record] = []
    for (view, block) in forks.enumerated() {
      records += [.block(block), .locked(network.lock(block, view: View(UInt64(view))))]
    }
    let recovery = Journal.Recovery(records)
    #expect(recovery.slots.first?.blocks == [forks[5]])
    #expect(Journal.Recovery(recovery.compacted).compacted == recovery.compacted)
  }
}

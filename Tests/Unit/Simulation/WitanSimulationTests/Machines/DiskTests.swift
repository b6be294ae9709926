import Testing
import WitanCrypto
import WitanDraw
import WitanLedgerSimulation
import WitanTestSupport

@testable import Witan
@testable import WitanSimulation

/// A disk keeps completed writes, and a random part of those in progress.
struct DiskTests {
  private static let records = (1...8).map { height in
    Journal.Record.block(
      Block(
        height: SequenceNumber(height), previous: .zero, proposer: 0, timestamp: 0, epoch: 0,
        requests: []))
  }

  /// A disk with `count` records and a write in progress.
  private func disk(with count: Int, writing others: Range<Int>, isWhole: Bool = false) -> Disk {
    var disk = Disk()
    disk.write(Array(Self.records.prefix(count)), isWhole: false)
    #expect(disk.finishWriting() == count)
    disk.write(Array(Self.records[others]), isWhole: isWhole)
    return disk
  }

  @Test func `a crash preserves written records and a prefix of those in progress`() throws {
    var lengths: Set<Int> = []
    for seed in 0..<100 as Range<UInt64> {
      var disk = disk(with: 3, writing: 3..<8)
      var draw = Draw(seed: seed)
      let isAllThere = disk.losePower(&draw)
      let left = try disk.records()
      #expect(left == Array(Self.records.prefix(left.count)))
      #expect(isAllThere == (left.count == 8))
      lengths.insert(left.count)
      // After a torn write, the journal continues after the last complete record.
      guard left.count < 8 else { continue }
      disk.write(Array(Self.records[left.count...]), isWhole: false)
      #expect(disk.finishWriting() == 8)
      #expect(try disk.records() == Self.records)
    }
    #expect(lengths == Set(3...8))
  }

  @Test func `the replacement of a journal is atomic`() throws {
    var found: Set<Int> = []
    for seed in 0..<20 as Range<UInt64> {
      var disk = disk(with: 5, writing: 6..<8, isWhole: true)
      var draw = Draw(seed: seed)
      disk.losePower(&draw)
      let left = try disk.records()
      found.insert(left.count)
      #expect(left == Array(left.count == 5 ? Self.records[..<5] : Self.records[6...]))
    }
    #expect(found == [5, 2])
  }

  @Test func `a crash preserves saved pages and any part of those in progress`() throws {
    var policies = StorePolicies()
    policies.entries = 1
    let first = policies.deployment.state
    policies.entries = 40
    let second = policies.deployment.state
    var disk = Disk()
    disk.job = StateJob(.save([first], kept: nil))
    #expect(disk.finishJob() != nil && disk.finishJob() == nil)
    let before = Set(disk.worker.store.digests())
    disk.job = StateJob(.save([second], kept: nil))
    var finished = disk
    _ = finished.finishJob()
    let after = Set(finished.worker.store.digests())
    var found: Set<Set<Digest>> = []
    for seed in 0..<20 as Range<UInt64> {
      var disk = disk
      var draw = Draw(seed: seed)
      disk.losePower(&draw)
      found.insert(Set(disk.worker.store.digests()))
    }
    #expect(!before.isEmpty && found.contains(before) && found.contains(after) && found.count > 2)
    #expect(found.allSatisfy { $0.isSuperset(of: before) && $0.isSubset(of: after) })
  }

  @Test(.sweep) func `a machine with a slow disk restarts after a crash`() throws {
    let scenario = try Scenario(
      parsing: """
        checkpoint 1
        window 2
        latency fixed:1ms
        blocks 24
        10ms..1s slow-disk 3 500ms
        60ms..80ms crash 3
        """)
    var story = try StoryRun(scenario)
    #expect(story.flaws(in: [.safe, .live, .unfit([])]) == [])
    #expect(
      story.run.cluster.machines[3].life > 0 && story.run.cluster.machines[3].state == .running)
  }

  @Test func `every flipped bit is detected`() {
    for seed in 0..<200 as Range<UInt64> {
      var disk = disk(with: 8, writing: 8..<8)
      var draw = Draw(seed: seed)
      let isFlipped = disk.flipBit(&draw)
      #expect(isFlipped)
      #expect(throws: Disk.DamageError.self) { try disk.records() }
    }
  }

  /// A malformed record: a request with too many operations.
  private static let unreadable: Journal.Record = {
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1,
      operations: Array(repeating: [1], count: Bounds.operations + 1), signature: Signature())
    return .block(
      Block(
        height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, requests: [request]))
  }()

  @Test func `a malformed record with a valid checksum isn't disk damage`() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 1))
    cluster.machines[2].disk.write([Self.unreadable], isWhole: true)
    _ = cluster.machines[2].disk.finishWriting()
    cluster.crash(machine: 2)
    #expect(cluster.restart(machine: 2) == .journalUnreadable)
  }

  @Test func `an empty disk has no bit to flip`() throws {
    var disk = Disk()
    var draw = Draw(seed: 1)
    let isFlipped = disk.flipBit(&draw)
    #expect(!isFlipped)
    #expect(try disk.records().isEmpty)
  }
}

extension Disk {
  fileprivate func records() throws -> [Journal.Record] {
    try stored().map { try Journal.Record(decoding: $0) }
  }
}

import Testing
import WitanFuzzTargets
import WitanPropertyKit

@testable import Witan
@testable import WitanNode
@testable import WitanSystem

/// A node's history on a disk in memory. Its journal is durable, as the other property shows.
private struct Historian {
  let system = MemoryFileSystem(sectorBytes: 512)
  let genesis: Genesis
  let signer: Signer
  private var journal: [Journal.Record] = []
  private var backlog: HistoryBacklog
  private var folder: HistoryFolder?
  private(set) var executed: [Decision] = []
  /// Each finished file as an operator has first seen it.
  private var copied: [String: [UInt8]] = [:]

  init(_ genesis: Genesis, _ signer: Signer) {
    self.genesis = genesis
    self.signer = signer
    backlog = HistoryBacklog(after: HistoryPosition(startOf: genesis))
  }

  mutating func start() throws {
    let limits = HistoryFolder.Limits(fileBytes: 6_000, growthBytes: 2_048)
    let folder = try HistoryFolder("history", of: genesis, as: 0, on: system, limits: limits) {
      _, text in
      Issue.record("\(text)")
    }
    self.folder = folder
    backlog = HistoryBacklog(after: folder.position)
    backlog.recover(from: journal)
  }

  mutating func step(_ draw: inout Draw) throws {
    switch draw.integer(in: 0...9) as Int {
    case 0...3: execute(bytes: draw.pick([1, 480, 3_000]) ?? 1)
    // A checkpoint lets the journal forget all blocks that the history doesn't ask it to keep.
    case 4, 5: journal = backlog.journalRecords
    case 6: try folder?.finish()
    case 7:
      defer { system.limitCapacity(to: 1 << 40) }
      system.limitCapacity(to: system.files.values.joined().count + draw.integer(in: 0...4_000))
      do { try sync() } catch is DiskFullError {
        system.limitCapacity(to: 1 << 40)
        try sync()
      }
    default: try sync()
    }
  }

  private mutating func execute(bytes: Int) {
    let request = Request(
      number: 1, expiry: 9, operations: [Array(repeating: 7, count: bytes)], signer: signer,
      chain: genesis.digest)
    let block = Block(
      height: SequenceNumber(UInt64(executed.count + 1)), previous: .zero, proposer: 0,
      timestamp: 0, epoch: 0,
      requests: [request])
    let certificate = CommitCertificate(
      epoch: 0, view: 0, sequence: block.header.height, digest: block.digest,
      commits: SignatureSet(seats: SeatSet(), signatures: []))
    let decision = Decision(certificate: certificate, block: block)
    executed.append(decision)
    journal += [.block(block), .decided(certificate)]
    backlog.add(decision) { _ in [] }
  }

  mutating func restartAndStop() throws {
    try start()
    try sync()
    try folder?.finish()
  }

  private mutating func sync() throws {
    guard !backlog.unsynced.isEmpty else { return }
    try folder?.append(backlog.unsynced)
    backlog.recordSynced(backlog.unsynced.count)
  }

  /// An operator copies the finished files, and may remove them.
  mutating func copyFinishedFiles(removing: Bool) throws {
    for (path, bytes) in system.files where path.hasSuffix(".history") {
      try expect(copied[path] ?? bytes == bytes, "\(path) has changed after it was finished")
      copied[path] = bytes
      if removing { system.delete(path) }
    }
  }

  /// The blocks in the operator's copies.
  func copiedBlocks() throws -> [Decision] {
    let copy = MemoryFileSystem(sectorBytes: 512)
    for (path, bytes) in copied { copy.replace(path, with: bytes) }
    guard !copied.isEmpty else { return [] }
    return try copy.names(in: "history").flatMap { text in
      let name = try #require(HistoryFileName(text))
      var records: [[UInt8]] = []
      try DataFolder("history", on: copy, limits: .init()).readRecordFile(text) { records += $0 }
      let file = HistoryFile(text, from: name.first, to: name.last) { [records] in (records, true) }
      return try file.records(in: file.read(), of: genesis.digest) { Issue.record("\($0)") }
        .compactMap(\.decision)
    }
  }
}

extension PowerFailureTests {
  @Test func `a history has each block once, whenever the process ends or the power fails`() throws
  {
    let network = try NodeFixture(1)
    property(cases: 300) { draw in
      var node = Historian(network.genesis, Signer(network.administrator))
      for _ in 0..<draw.integer(in: 1...8) {
        node.system.end(afterCalls: draw.integer(in: 0...(1 << draw.integer(in: 3...7))))
        do {
          try node.start()
          for _ in 0..<draw.integer(in: 0...24) { try node.step(&draw) }
        } catch is MemoryFileSystem.ProcessEndedError {}
        node.system.end(afterCalls: .max)
        try node.copyFinishedFiles(removing: draw.chance(0.3))
        if draw.chance(0.6) { node.system.cutPower(&draw) }
      }
      try node.restartAndStop()
      try node.copyFinishedFiles(removing: false)
      try expect(
        node.copiedBlocks() == node.executed, "the files have other blocks than were executed")
    }
  }
}

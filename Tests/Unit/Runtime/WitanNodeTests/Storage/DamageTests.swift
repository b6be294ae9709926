import CWitanSystem
import Foundation
import Synchronization
import Testing
import Witan
import WitanFuzzTargets
import WitanStore
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Real nodes whose states have many pages, and which get no request after those are written.
private final class IdleNetwork: Sendable {
  let fixture: NodeFixture
  let log = Mutex<[String]>([])

  /// A row's value names the row, so that a test can find it in the files.
  static func value(_ row: Int) -> [UInt8] {
    Array("<row \(row)>".utf8) + repeatElement(0, count: row % 10 == 0 ? 1_500 : 300)
  }

  init(_ count: Int) async throws {
    var parameters = Parameters()
    parameters.checkpointInterval = 2
    parameters.window = 4
    fixture = try NodeFixture(count, parameters: parameters, running: KeyValueStore())
    try await put(0..<200) { Self.value($0) }
  }

  /// Runs the nodes until all have a certified state with these rows.
  func put(_ rows: Range<Int>, _ value: (Int) -> [UInt8]?) async throws {
    try await run { nodes in
      let client = try ApplicationClient<KeyValueStore>(
        genesis: fixture.genesis, peers: fixture.addresses, key: .generate())
      for first in stride(from: rows.lowerBound, to: rows.upperBound, by: 50) {
        _ = try await client.submit(
          atomically: (first..<min(first + 50, rows.upperBound)).map {
            .put(key: UInt32($0).encoded, value: value($0))
          })
      }
      let last = nodes.map(\.status.executed).max() ?? 0
      try await until {
        try folders.allSatisfy { try $0.checkState()?.sequence ?? 0 >= last }
      }
    }
  }

  var folders: [DataFolder] { fixture.keys.indices.map { DataFolder("\(fixture.folder)/r\($0)") } }

  func run(
    scrubbingEvery interval: Duration = .seconds(86_400),
    _ body: ([Node<KeyValueStore>]) async throws -> Void
  ) async throws {
    let nodes = try fixture.addresses.keys.sorted().map { id in
      var configuration = try fixture.configuration(of: id)
      configuration.scrubInterval = interval
      configuration.log = { [self] _, text in log.withLock { $0.append("\(id): \(text)") } }
      return try Node(KeyValueStore(), configuration)
    }
    try await withThrowingTaskGroup { group in
      for node in nodes {
        group.addTask { await #expect(throws: Never.self) { try await node.run() } }
      }
      try await body(nodes)
      group.cancelAll()
    }
  }

  func until(_ condition: () throws -> Bool) async throws {
    while try !condition() { try await Task.sleep(for: .milliseconds(20)) }
  }

  func segments(of folder: DataFolder) throws -> [String] {
    try File.names(in: folder.file("state")).map { folder.file("state/\($0)") }
  }

  /// The places of all copies of some bytes in a folder's segments.
  func find(_ bytes: [UInt8], in folder: DataFolder) throws -> [(path: String, offset: Int)] {
    try segments(of: folder).flatMap { path in
      try File(path, O_RDONLY).contents().offsets(of: bytes).map { (path, $0) }
    }
  }

  /// Returns the files that were changed.
  @discardableResult
  func inflict(_ damage: Damage, on folder: DataFolder) throws -> Set<String> {
    let source = try folder.readSource()
    let summary = try #require(Journal.Recovery(source.records).foundation?.summary)
    var leaf: Page?
    try source.pages.forEachPage(under: [summary.applicationRoot]) { page in
      if !page.bytes.offsets(of: "<row 77>".utf8).isEmpty { leaf = page }
    }
    let bytes: [UInt8] =
      switch damage {
      case .leaf, .missingSegment: Array("<row 77>".utf8)
      case .longValue: Array("<row 70>".utf8)
      case .systemRoot: try #require(source.pages.page(summary.systemRoot)).bytes
      // A list has each page's digest and size, while a link has other bytes after the digest.
      case .list: try #require(leaf.map { $0.digest.bytes + UInt32($0.bytes.count + 16).encoded })
      }
    let places = try find(bytes, in: folder)
    for (path, offset) in places {
      guard damage != .missingSegment else {
        unlink(path)
        continue
      }
      try File(path, O_RDWR).write([bytes[1] ^ 4], at: offset + 1)
    }
    try #require(!places.isEmpty)
    return Set(places.map(\.path))
  }
}

private enum Damage: CaseIterable { case leaf, longValue, systemRoot, list, missingSegment }

@Suite(.patience(seconds: 300)) struct DamageTests {
  // MARK: Scrubs

  @Test(arguments: Damage.allCases)
  private func `a node repairs damage after its start, without any request`(_ damage: Damage)
    async throws
  {
    let network = try await IdleNetwork(4)
    let folder = network.folders[1]
    let files = try network.inflict(damage, on: folder)
    let check = try #require(try folder.checkState())
    #expect(check.problem != nil)
    #expect(Set(check.damagedFiles).isSubset(of: files))
    #expect(check.damagedFiles.isEmpty == (damage == .missingSegment))

    try await network.run { nodes in
      try await network.until { nodes.allSatisfy { $0.status.lastScrub != nil } }
      #expect(nodes.map { $0.status.damagedPages > 0 } == [false, true, false, false])
      let check = try #require(try folder.checkState())
      #expect(check.problem == nil)
      #expect(nodes[1].status.liveStateBytes == check.bytes)
    }
  }

  @Test func `later scrubs find the damage that members suffer one after the other`() async throws {
    let network = try await IdleNetwork(4)
    try await network.run(scrubbingEvery: .milliseconds(200)) { nodes in
      for (node, folder) in zip(nodes, network.folders) {
        try await network.until { node.status.lastScrub != nil }
        let files = try network.inflict(.leaf, on: folder)
        try await network.until { node.status.damagedPages > 0 && node.status.votes }
        // The page is counted before its intact copy is written.
        try await network.until { try folder.checkState()?.problem == nil }
        #expect(
          network.log.withLock { $0 }.contains { line in files.contains { line.contains($0) } })
      }
    }
  }

  @Test func `a scrub reads the disk, and rewrites a page that only the file cache has`() throws {
    let system = MemoryFileSystem()
    let folder = DataFolder("data", on: system, limits: DataFolder.Limits())
    _ = try folder.open()
    let page = try #require(Page([0xFF, 1, 2, 3]))
    try folder.write([page], deleting: [])
    system.damageDisk(under: "data/state/1") { $0[41] ^= 1 }

    let published = PublishedState()
    for _ in 0..<2 {
      var pass = ScrubPass(folder, published: published, log: { _, _ in }) { _ in true }
      #expect(pass.run(from: [page.digest], readingLeaves: true) == .whole(bytes: 4))
      #expect(published.status.damagedPages == 1)
    }
  }

  @Test func `a survey measures the same state as a scrub`() async throws {
    let network = try await IdleNetwork(1)
    let folder = network.folders[0]
    let summary = try #require(Journal.Recovery(folder.readSource().records).foundation?.summary)
    _ = try folder.open()
    defer { folder.close() }
    let outcomes = [true, false].map { isScrub in
      var pass = ScrubPass(folder, published: PublishedState(), log: { _, _ in }) { _ in true }
      return pass.run(from: summary.roots, readingLeaves: isScrub)
    }
    let bytes = if case .whole(let bytes) = outcomes[0] { bytes } else { 0 }
    #expect(bytes > 200 * 300 && outcomes[1] == outcomes[0])
  }

  @Test func `the memory bound counts the index from the start`() async throws {
    let network = try await IdleNetwork(1)
    try await network.run { nodes in
      try await network.until { nodes[0].status.address != nil }
      #expect(nodes[0].status.indexBytes > 0)
    }
  }

  // MARK: Backups

  @Test func `a backup has no deleted row, and resumes the network`() async throws {
    let network = try await IdleNetwork(1)
    try await network.put(0..<100) { _ in nil }
    let backup = DataFolder("\(network.fixture.folder)/backup")
    let sequence = try network.folders[0].backUp(to: backup.path)

    let files = try (network.segments(of: backup) + [backup.file(DataFolder.backupName)]).map {
      try File($0, O_RDONLY).contents()
    }
    let kept = (0..<200).filter { row in
      files.contains { !$0.offsets(of: "<row \(row)>".utf8).isEmpty }
    }
    #expect(kept == Array(100..<200))
    let succession = try Succession(of: network.fixture.genesis, sources: [backup.readSource()])
    #expect(succession.checkpoint?.sequence == sequence)
  }

  @Test(arguments: Damage.allCases)
  private func `a backup of a damaged folder says so, and a backup repairs it`(_ damage: Damage)
    async throws
  {
    let network = try await IdleNetwork(1)
    let folder = network.folders[0]
    let target = "\(network.fixture.folder)/backup"
    _ = try folder.backUp(to: target)
    try network.inflict(damage, on: folder)

    let error = #expect(throws: WitanError.self) { try folder.backUp(to: target + "2") }
    #expect(error?.cause == .damage)
    #expect(try File.names(in: target + "2").isEmpty)
    #expect(try folder.repairState(from: [folder]).check.problem != nil)

    let before = try network.segments(of: folder).map { ($0, try File($0, O_RDONLY).contents()) }
    let (added, check) = try folder.repairState(from: [DataFolder(target)])
    #expect(added > 0 && check.problem == nil)
    for (path, bytes) in before { #expect(try File(path, O_RDONLY).contents() == bytes) }
    try await network.run { nodes in
      try await network.until { nodes[0].status.lastScrub != nil }
      #expect(nodes[0].status.damagedPages == 0)
      #expect(throws: WitanError.self) { try folder.repairState(from: [DataFolder(target)]) }
    }
  }
}

extension [UInt8] {
  /// The standard library's search is generic, and takes seconds for a megabyte in a debug build.
  fileprivate func offsets(of part: some Sequence<UInt8>) -> [Int] {
    let part = Array(part)
    return withUnsafeBytes { bytes in
      guard let start = bytes.baseAddress else { return [] }
      var offsets: [Int] = []
      var next = 0
      while let found = findBytes(start + next, bytes.count - next, part, part.count) {
        offsets.append(found - start)
        next = found - start + 1
      }
      return offsets
    }
  }
}

@_silgen_name("memmem")
private func findBytes(_: UnsafeRawPointer, _: Int, _: UnsafeRawPointer, _: Int)
  -> UnsafeRawPointer?

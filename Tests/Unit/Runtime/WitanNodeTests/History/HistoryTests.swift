import Foundation
import Testing
import WitanFuzzTargets
import WitanPropertyKit
import WitanText

@testable import Witan
@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// The histories that real nodes keep.
@Suite(.patience(seconds: 200)) struct HistoryTests {
  private let network: NodeFixture
  private let key: Ed25519.SecretKey

  init() throws {
    var parameters = Parameters()
    parameters.checkpointInterval = 2
    parameters.window = 4
    parameters.epochLength = 4
    network = try NodeFixture(4, parameters: parameters)
    key = try .generate()
  }

  private func folder(_ index: Int) -> String { "\(network.folder)/history-\(index)" }

  /// A quorum answers without the slowest node. That one would then fetch a state, and leave a gap in
  /// its history, or have no file at all. So this waits for it, before and after `body`.
  private func run(
    besides offline: Set<ReplicaID> = [],
    _ body: (ApplicationClient<Guestbook>, [Node<Guestbook>]) async throws -> Void
  ) async throws {
    var index = 0
    try await network.run(
      besides: offline, adjusting: { $0.historyFolder = folder(exchange(&index, with: index + 1)) }
    ) { _, nodes in
      let online = Set(network.addresses.keys).subtracting(offline).map { nodes[Int($0.rawValue)] }
      while online.contains(where: { $0.status.connected.count < online.count - 1 }) {
        try await Task.sleep(for: .milliseconds(20))
      }
      try await body(
        ApplicationClient(
          genesis: network.genesis, peers: network.addresses, key: key, timeout: .minutes(10)),
        nodes)
      let last = online.map(\.status.executed).max() ?? 0
      while online.contains(where: { $0.status.executed < last }) {
        try await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  private func history(of nodes: some Sequence<Int>) throws -> History {
    try History(Guestbook(), genesis: network.genesis, folders: nodes.map(folder))
  }

  /// Each command that ran, with its block, sender and reply, and the error that has ended the list.
  private func calls(in history: History) throws -> (texts: [String], error: (any Error)?) {
    var texts: [String] = []
    for element in try history.entries() {
      guard case .success(let entry) = element else { return (texts, element.failure) }
      guard case .commands(let commands, .replies(let replies)) = entry.kind else { continue }
      texts.append("\(entry.block) \(entry.sender?.hex ?? "") \(commands) \(replies)")
    }
    return (texts, nil)
  }

  private func write(_ lines: Range<UInt8>, with client: ApplicationClient<Guestbook>) async throws
    -> [String]
  {
    var texts: [String] = []
    for line in lines {
      let done = try await client.submit([line])
      texts.append("\(done.block) \(key.publicKey.hex) [[\(line)]] [\(done.reply)]")
    }
    return texts
  }

  @Test func `a history has each command and each state, across restarts and epochs`() async throws
  {
    var sent: [String] = []
    try await run { client, nodes in
      sent += try await write(0..<3, with: client)
      let administrator = try await nodes[0].client(network.administrator)
      try await administrator.approve(.set(["batch-delay": 3_000]))
      while nodes[0].status.epoch == 0 { try await Task.sleep(for: .milliseconds(20)) }
    }
    try await run { client, nodes in
      sent += try await write(3..<9, with: client)
      #expect(nodes[0].status.historyBytes ?? 0 > 0)
    }
    var history = try history(of: 0..<4)
    let report = try history.verify()
    let early =
      try history.entries().map { try $0.get() }.filter { $0.changes(Guestbook.text) }.map(\.block)
      .prefix(3).max() ?? 0
    #expect(
      report.verdict == .verified && report.lastCertified > early
        && report.lastExecuted == report.lastBlock)
    #expect(try calls(in: history).texts == sent)
    let kinds = try history.entries().map { try $0.get().kind }
    let approvers = kinds.compactMap {
      if case .approval(_, .adopted, let keys) = $0 { keys } else { nil }
    }
    #expect(approvers == [[network.administrator.publicKey]])
    #expect(kinds.contains { if case .epoch(1, _) = $0 { true } else { false } })
    #expect(try history.state().snapshot[Guestbook.text] == Array(0..<9))
    history.lastBlock = early
    #expect(try history.state().snapshot[Guestbook.text] == [0, 1, 2])
    history.lastBlock = report.lastBlock.next
    #expect(throws: HistoryError.self) { try history.state() }
  }

  @Test func `a node that fetches a state reports its gap, and another node's folder fills it`()
    async throws
  {
    var sent: [String] = []
    try await run(besides: [3]) { client, _ in sent += try await write(0..<16, with: client) }
    try await run(besides: [0]) { client, nodes in
      sent += try await write(16..<20, with: client)
      #expect(nodes[3].status.skippedHistoryBlocks >= 8)
    }
    let alone = try history(of: [3]).verify()
    #expect(alone.verdict == .unanswered && "\(alone)".contains("no folder has a valid block 1,"))
    let (texts, error) = try calls(in: history(of: 0..<4))
    #expect(texts == sent && error == nil)
  }

  @Test func `a follower keeps a history too`() async throws {
    var configuration = try network.configuration(of: 0)
    configuration.key = try .generate()
    configuration.identity = 9
    configuration.address = Address(host: "127.0.0.1", port: 0)
    configuration.sources = exchange(&configuration.peers, with: [:])
    configuration.storage = DataFolder("\(network.folder)/follower")
    configuration.historyFolder = folder(9)
    let follower = try Node(Guestbook(), configuration)
    var sent: [String] = []
    try await run { client, nodes in
      try await nodes[0].client(network.administrator).approve(
        .addFollower(9, key: configuration.key.publicKey))
      let running = Task { try await follower.run() }
      sent = try await write(0..<3, with: client)
      while try await follower.read({ try $0[Guestbook.text] }) != [0, 1, 2] {
        try await Task.sleep(for: .milliseconds(20))
      }
      sent += try await write(3..<4, with: client)
      while try await follower.read({ try $0[Guestbook.text] })?.count != 4 {
        try await Task.sleep(for: .milliseconds(20))
      }
      running.cancel()
      try await running.value
    }
    let own = try FileManager.default.contentsOfDirectory(atPath: folder(9))
    #expect(own.contains { $0.hasPrefix("r9-") && $0.hasSuffix(".history") })
    let (texts, error) = try calls(in: history(of: [0, 1, 9]))
    #expect(texts == sent && error == nil)
  }

  @Test(arguments: [false, true])
  func `a node whose history has no room stops executing, and loses no block`(isStopped: Bool)
    async throws
  {
    let disk = MemoryFileSystem(sectorBytes: 4_096)
    disk.limitCapacity(to: 1 << 20)
    var parameters = network.genesis.parameters
    parameters.epochLength = Parameters().epochLength
    let network = try NodeFixture(1, parameters: parameters)
    let keep = { (configuration: inout NodeConfiguration) in
      configuration.historyFolder = "history"
      configuration.historyFileSystem = disk
    }
    let line = [UInt8](repeating: 7, count: 200_000)
    var acknowledged = 0
    try await network.run(adjusting: keep) { _, nodes in
      let client = try network.client(timeout: .seconds(3))
      while true {
        if (try? await client.submit(line)) != nil {
          acknowledged += 1
          try #require(acknowledged * line.count <= HistoryWriter.byteLimit + (2 << 20))
        } else if nodes[0].status.isDiskFull {
          break
        }
      }
      guard !isStopped else { return }
      disk.limitCapacity(to: 1 << 40)
      _ = try await network.client().submit([1])
      #expect(!nodes[0].status.isDiskFull)
    }
    // The stopped node couldn't write the rest, so it must find that in its compacted journal.
    disk.limitCapacity(to: 1 << 40)
    try await network.run(adjusting: keep) { client, _ in _ = try await client.submit([2]) }
    var history = try History(Guestbook(), genesis: network.genesis, folders: ["history"])
    history.system = disk
    let listed = try history.entries().count {
      if case .commands(_, .replies) = try $0.get().kind { true } else { false }
    }
    #expect(listed > acknowledged && acknowledged > 5)
  }

  @Test func `a backup begins a verification, and a trusted checkpoint bounds it`() async throws {
    try await run { client, nodes in
      _ = try await write(0..<3, with: client)
      while nodes[0].status.stable < 2 { try await Task.sleep(for: .milliseconds(20)) }
    }
    let data = "\(network.folder)/r0"
    let saved = try DataFolder(data).backUp(to: "\(network.folder)/backup")
    try await run { client, nodes in
      _ = try await write(3..<9, with: client)
      while nodes[0].status.stable < 8 { try await Task.sleep(for: .milliseconds(20)) }
    }
    let trusted = try TrustedCheckpoint(latestIn: data, of: network.genesis, from: nil)
    var history = try History(
      Guestbook(), genesis: network.genesis, folders: (0..<4).map(folder) + [data])
    history.backup = "\(network.folder)/backup"
    history.trusted = trusted
    let report = try history.verify()
    #expect(report.verdict == .verified && report.firstBlock == saved.next)
    #expect(report.trustedBlock == trusted.certificate.sequence)
    #expect(try history.state().snapshot[Guestbook.text] == Array(0..<9))
    history.backup = data
    #expect(try history.state().snapshot[Guestbook.text] == Array(0..<9))

    let other = try NodeFixture(1, parameters: network.genesis.parameters)
    try await other.run { client, nodes in
      _ = try await client.submit([1])
      while nodes[0].status.stable == 0 { try await Task.sleep(for: .milliseconds(20)) }
    }
    history.backup = nil
    history.trusted = try TrustedCheckpoint(
      latestIn: "\(other.folder)/r0", of: other.genesis, from: nil)
    #expect(try "\(history.verify().problems)".contains("isn't that of the trusted checkpoint"))
  }

  @Test func `a program with other rules is noticed, and still lists who sent what`() async throws {
    struct Forgetful: ReplicatedApplication {
      static let settings = Guestbook.settings

      func apply(_ line: [UInt8], in tx: inout Transaction) -> [UInt8] { [] }
    }
    try await run { client, _ in _ = try await write(0..<8, with: client) }
    let history = try History(Forgetful(), genesis: network.genesis, folders: (0..<4).map(folder))
    let report = try history.verify()
    #expect("\(report.problems)".contains("ends in another state") && report.lastCertified == 0)
    #expect(try history.entries().count { (try? $0.get().sender) == key.publicKey } == 8)
    #expect(throws: HistoryError.self) { try history.state() }
  }

  @Test func `a node continues its history after its open file is damaged`() async throws {
    var sent: [String] = []
    try await run { client, _ in sent += try await write(0..<2, with: client) }
    for index in 0..<4 {
      let names = try FileManager.default.contentsOfDirectory(atPath: folder(index))
      let open = try #require(names.first { $0.hasSuffix(".open") })
      try Data(repeating: 7, count: 4_096).write(to: URL(filePath: "\(folder(index))/\(open)"))
    }
    try await run { client, _ in sent += try await write(2..<4, with: client) }
    let (texts, error) = try calls(in: history(of: 0..<4))
    #expect(texts == sent && error == nil)
  }

  @Test func `a write to the history that fails ends the node`() async throws {
    let network = try NodeFixture(1)
    let disk = MemoryFileSystem(sectorBytes: 4_096)
    var configuration = try network.configuration(of: 0)
    configuration.historyFolder = "history"
    configuration.historyFileSystem = disk
    let node = try Node(Guestbook(), configuration)
    let running = Task { try await node.run() }
    let client = try network.client()
    _ = try await client.submit([1])
    disk.end(afterCalls: 0)
    let last = Task { try await client.submit([2]) }
    await #expect(throws: MemoryFileSystem.ProcessEndedError.self) { try await running.value }
    last.cancel()
  }

  @Test func `no file is passed over in silence`() async throws {
    try await run { client, _ in _ = try await write(0..<2, with: client) }
    let tag = HistoryFileName.tag(of: network.genesis.digest)
    let names = [
      "copy.history", "r0-00000000-000000000001.open",
      "r0-\(tag)-000000000000-000000000000.history",
    ]
    for name in names + ["r8-\(tag)-000000000001.open"] {
      try Data(repeating: 7, count: 4_096).write(to: URL(filePath: "\(folder(0))/\(name)"))
    }
    let history = try history(of: 0..<4)
    #expect(try history.skippedFiles() == names.sorted().map { "\(folder(0))/\($0)" })
    #expect(
      try history.verify().problems.map(\.file) == ["\(folder(0))/r8-\(tag)-000000000001.open"])
    let foreign = try History(Guestbook(), genesis: NodeFixture(4).genesis, folders: [folder(1)])
    #expect(try "\(foreign.verify().problems)".contains("block 1 belongs to the network"))
  }

  /// The fuzz target `History` has the forger who also corrects the checksums.
  @Test func `no change of a file's bytes or length yields a false command, or goes unnoticed`()
    async throws
  {
    try await run { client, _ in _ = try await write(0..<6, with: client) }
    let whole = try (0..<4).map { try calls(in: history(of: [$0])).texts }
    let node = try #require(whole.indices.max { whole[$0].count < whole[$1].count })
    let names = try FileManager.default.contentsOfDirectory(atPath: folder(node))
    let file = URL(
      filePath: "\(folder(node))/\(try #require(names.first { $0.hasSuffix(".history") }))")
    let original = try Data(contentsOf: file)
    let end = try #require(original.lastIndex { $0 != 0 })
    property(cases: 40) { draw in
      var bytes = original
      let offset = draw.integer(in: 0...end)
      if draw.chance(0.3) {
        bytes = bytes.prefix(offset)
      } else {
        bytes[offset] ^= draw.integer(in: 1...255)
      }
      try bytes.write(to: file)
      let (texts, error) = try calls(in: history(of: [node]))
      #expect(whole[node].starts(with: texts))
      #expect(texts == whole[node] || "\(error as Any)".contains(file.lastPathComponent))
    }
  }
}

extension Result {
  fileprivate var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}

import CWitanSQLite
import Foundation
import Harness
import Testing
import Witan
import WitanClient

/// The example's application, as far as a client needs it.
private struct Log: ReplicatedApplication {
  struct Movement: Codable {
    var item = "bolt"
    var quantity = 1
  }

  static let settings = Settings(name: "stock")

  func apply(_ movement: Movement, in tx: inout Transaction) -> Int { 0 }
}

/// The server of Embedding.md, as real processes.
@Suite(.patienceWithNodes) final class MirrorTests {
  private let folder = "\(NSTemporaryDirectory())/stock-\(UUID())"
  private let port = UInt16.random(in: 30_000...32_000)
  private var servers: [Int: ChildProcess] = [:]

  deinit {
    for server in servers.values { server.kill() }
    try? FileManager.default.removeItem(atPath: folder)
  }

  private func stock(_ command: String, _ words: String...) throws -> ChildProcess {
    let program = URL(filePath: ProcessCluster.witan).deletingLastPathComponent().path + "/stock"
    return try ChildProcess(
      [command, folder] + words, executable: program, environment: ["STOCK_PORT=\(port)"],
      log: "/dev/null")
  }

  /// Waits until each database has applied this many entries, and checks that each counts once.
  private func expect(_ count: Int, at members: some Sequence<Int>) async throws {
    for member in members {
      while number("SELECT applied FROM progress", at: member) < count {
        try #require(servers[member]?.exitCode == nil)
        try await Task.sleep(for: .milliseconds(50))
      }
      #expect(number("SELECT sum(quantity) FROM stock", at: member) == count)
    }
  }

  private func number(_ query: String, at member: Int) -> Int {
    var database: OpaquePointer?
    var statement: OpaquePointer?
    defer {
      sqlite3_finalize(statement)
      sqlite3_close(database)
    }
    sqlite3_open_v2("\(folder)/r\(member).sqlite", &database, SQLITE_OPEN_READONLY, nil)
    sqlite3_busy_timeout(database, 10_000)
    sqlite3_prepare_v2(database, query, -1, &statement, nil)
    return sqlite3_step(statement) == SQLITE_ROW ? Int(sqlite3_column_int64(statement, 0)) : 0
  }

  @Test func `each entry is applied once, through kills, a long absence and a new member`()
    async throws
  {
    try stock("found").wait()
    for member in 0..<4 { servers[member] = try stock("run", "\(member)", "nut") }
    try await expect(4, at: 0..<4)
    let client = try ApplicationClient<Log>(
      genesis: Genesis(decoding: Array(Data(contentsOf: URL(filePath: "\(folder)/genesis")))),
      peers: [0: Address(host: "127.0.0.1", port: port)],
      key: KeyFile.read(from: "\(folder)/admin.key"))
    func append(_ count: Int) async throws -> Int {
      try await client.submit(atomically: Array(repeating: Log.Movement(), count: count)).reply[
        count - 1]
    }

    // Each server is killed as soon as it has begun to apply some entries.
    for member in 0..<4 {
      let last = try await append(200)
      while number("SELECT applied FROM progress", at: member) <= last - 200 {
        try await Task.sleep(for: .milliseconds(2))
      }
      servers[member]?.kill()
      servers[member] = try stock("run", "\(member)")
    }
    try await expect(804, at: 0..<4)

    // More blocks than the window has, and more events than are kept.
    servers[3]?.kill()
    for _ in 0..<150 { _ = try await append(10) }
    servers[3] = try stock("run", "3")
    try await expect(2_304, at: 0..<4)

    try stock("prepare", "4").wait()
    servers[4] = try stock("run", "4", "nut")
    let key = try KeyFile.read(from: "\(folder)/r4.key").publicKey
    #expect(try await client.approve(.add(Member(id: 4, key: key))) == .adopted)
    try await expect(2_305, at: 0..<5)
  }
}

import Foundation
import Harness
import Testing
import Witan
import WitanDraw
import WitanStore
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanCommand
@testable import WitanNode
@testable import WitanProgram
@testable import WitanSystem

extension Processes {
  @Suite("A state of many pages", .patienceWithNodes)
  struct StateTests {
    @Test("The command fills the store, lists its keys and deletes them")
    func commands() throws {
      let cluster = try ProcessCluster(1)
      func client(_ words: String, exitingWith code: ExitCode = .success) throws -> String {
        let arguments = words.split(separator: " ").map(String.init)
        return try cluster.witan(
          ["client", "--cluster", cluster.folder.path] + arguments, exitingWith: code)
      }
      #expect(try client("load --fill", exitingWith: .usage).contains("--keys"))
      // More keys than one reply can list.
      _ = try client("load --keys 700 --fill --clients 3 --bundle 64 --size 16B")
      _ = try client("load --keys 700 --clients 1 --bundle 8 --for 100ms")
      _ = try client("submit colour blue")
      let keys = (0..<700).map { "load \($0)\n" }.sorted().joined()
      #expect(try client("list") == "colour\n" + keys)
      #expect(try client("list col") == "colour\n")
      #expect(try client("delete colour").contains("blue"))
      _ = try client("read colour", exitingWith: .bad)
      #expect(try client("list") == keys)
    }

    // Red if the node stops voting as if its journal were lost, or keeps a damaged page.
    @Test(
      "A node whose state is deleted or overwritten keeps its journal, and repairs itself", .sweep,
      arguments: [true, false])
    func repair(isDeleted: Bool) async throws {
      let cluster = try Self.cluster()
      let writer = try await StateWriter(filling: 600, in: cluster)
      try await writer.writing {
        try await cluster.waitForCheckpoint(of: 1)
        cluster.kill(1)
        let path = "\(cluster.data(of: 1))/state"
        if isDeleted {
          TextFile.deleteFolder(path)
        } else {
          let file = try File("\(path)/1", O_RDWR)
          let third = try file.contents().count / 3
          var draw = Draw(seed: 1)
          try file.write((0..<third).map { _ in draw.integer(in: 0...255) }, at: third)
        }
        try cluster.start(1)
        while try !cluster.log(of: 1).contains("the stored state is damaged") {
          try await cluster.expectService(1)
        }
        try await cluster.waitForCheckpoint(of: 1)
        // r1 is needed now.
        cluster.kill(2)
        try await cluster.expectService(5)
        try cluster.start(2)
      }
      try await writer.checkFiles(of: cluster)
      #expect(try cluster.complaints(of: 1).allSatisfy { $0.contains(" damaged") })
      for index in [0, 2, 3] { #expect(try cluster.complaints(of: index) == []) }
    }

    @Test("Kills during checkpoints, merges and transfers lose no acknowledged write", .sweep)
    func interruptions() async throws {
      let cluster = try Self.cluster()
      let writer = try await StateWriter(
        filling: ProcessCluster.isLong ? 40_000 : 600, in: cluster)
      var draw = Draw(seed: UInt64(getpid()))
      try await writer.writing {
        try await cluster.underLoad(clients: 1) {
          for round in 0..<(ProcessCluster.isLong ? 100 : 4) {
            let isTransfer = round & 1 != 0
            let hitsAll = round & 2 != 0
            // Only r3 ever loses its state: the others must never report damage.
            let losesState = isTransfer && draw.chance(0.5)
            let victim = losesState ? 3 : draw.integer(in: 0...3)
            try await cluster.waitForCheckpoint(of: victim)
            if isTransfer {
              cluster.kill(victim)
              if losesState { TextFile.deleteFolder("\(cluster.data(of: victim))/state") }
              try await Self.beginTransfer(of: victim, in: cluster)
            }
            try await Task.sleep(for: .microseconds(draw.integer(in: 0...20_000)))
            let victims = hitsAll ? Array(0..<4) : [victim]
            for index in victims { cluster.kill(index) }
            for index in victims { try cluster.start(index) }
            try await cluster.waitForCheckpoint(of: victim)
          }
        }
      }
      try await writer.checkFiles(of: cluster)
      #expect(try cluster.complaints(of: 3).allSatisfy { $0.contains(" damaged") })
      for index in 0..<3 { #expect(try cluster.complaints(of: index) == []) }
    }

    private static func cluster() throws -> ProcessCluster {
      try ProcessCluster(4) { parameters in
        parameters.checkpointInterval = 8
        parameters.window = 16
        // This light load then has the proposals, runs and merges of a heavy one.
        parameters.digestThreshold = 0
        parameters.deltaThreshold = 0
      }
    }

    /// Lets a stopped node fall behind, starts it, and returns when it begins to fetch a state.
    private static func beginTransfer(of victim: Int, in cluster: ProcessCluster) async throws {
      for _ in 0..<6 { try await cluster.waitForCheckpoint(of: (victim + 1) % 4) }
      let earlier = try cluster.log(of: victim).utf8.count
      try cluster.start(victim)
      while try !cluster.log(of: victim).utf8.dropFirst(earlier).contains("fetches the state".utf8)
      {
        try await Task.sleep(for: .milliseconds(1))
      }
    }
  }
}

/// A client that writes values all over a large state, and remembers those that were acknowledged.
private final class StateWriter: Sendable {
  private let client: ApplicationClient<KeyValueStore>
  private let count: Int
  private let acknowledged = ConditionLock<[Int: UInt64]>([:])

  init(filling count: Int, in cluster: ProcessCluster) async throws {
    (client, self.count) = (try cluster.client(), count)
    for start in stride(from: 0, to: count, by: 64) {
      try await write(Array(start..<min(count, start + 64)), version: 0)
    }
  }

  private static func key(_ number: Int) -> [UInt8] { Array("key \(number)".utf8) }

  /// Every eighth value is too long for a leaf.
  private static func value(_ number: Int, version: UInt64) -> [UInt8] {
    key(number) + version.encoded + [UInt8](repeating: 1, count: number % 8 == 0 ? 1_500 : 500)
  }

  private func write(_ numbers: [Int], version: UInt64) async throws {
    let operations = numbers.map {
      KeyValueStore.Command.put(key: Self.key($0), value: Self.value($0, version: version))
    }
    _ = try await client.submit(atomically: operations)
    acknowledged.enter { for number in numbers { $0[number] = version } }
  }

  /// Runs `body` while random values are replaced.
  func writing(_ body: () async throws -> Void) async throws {
    let isOver = ConditionLock(false)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { [self] in
        var draw = Draw(seed: 2)
        while !isOver.enter({ $0 }) {
          let numbers = (0..<(ProcessCluster.isLong ? 32 : 4)).map { _ in
            draw.integer(in: 0...count - 1)
          }
          try await write(numbers, version: draw.next())
        }
      }
      try await body()
      isOver.enter { $0 = true }
      try await group.waitForAll()
    }
  }

  /// Stops the nodes, and looks for each acknowledged value in each node's own file.
  func checkFiles(of cluster: ProcessCluster) async throws {
    for index in 0..<4 { try await cluster.waitForCheckpoint(of: index) }
    for index in 0..<4 { cluster.stop(index) }
    for index in 0..<4 {
      let folder = DataFolder(cluster.data(of: index))
      defer { folder.close() }
      // The first record names the journal's owner.
      let records = try #require(try folder.open()).dropFirst()
      let recovery = try Journal.Recovery(records.map { try Journal.Record(decoding: $0) })
      let root = try #require(recovery.foundation).summary.applicationRoot
      let pages = folder.digests(after: .zero, limit: 1 << 20).compactMap(folder.page)
      let store = Snapshot(StateMap(root: root, in: MemoryPages(pages)))
      let lost = try acknowledged.enter { $0 }.filter {
        try store[KeyValueStore.values[Self.key($0)]] != Self.value($0, version: $1)
      }
      #expect(lost.count == 0, "r\(index)")
    }
  }
}

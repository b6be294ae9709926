import Harness
import Testing
import Witan
import WitanDraw

@testable import WitanClient
@testable import WitanCommand
@testable import WitanSystem

extension Processes {
  @Test(
    "A subscriber that is killed while nodes restart sees each event exactly once",
    .patienceWithNodes)
  static func subscriber() async throws {
    let cluster = try ProcessCluster(4)
    let (client, isOver) = (try cluster.client(), ConditionLock(false))
    let writer = Task {
      var count = 0
      while !isOver.enter({ $0 }) {
        try await client.submit(
          atomically: (count..<count + 3).map { .put(key: Array("\($0)".utf8), value: []) })
        count += 3
      }
      return count
    }
    // Its complete lines are all that a subscriber remembers: a cursor and a key.
    var (seen, runs): ([[Substring]], Int) = ([], 0)
    func subscribe(until count: Int) async throws {
      runs += 1
      let log = "\(cluster.folder.path)/watch\(runs)"
      let process = try ChildProcess(
        [
          "client", "--cluster", cluster.folder.path, "watch", "--after",
          String(seen.last?[0] ?? "0@0"),
        ],
        executable: ProcessCluster.witan, log: log)
      func lines() throws -> [[Substring]] {
        try TextFile.read(log, limit: 1 << 24).split(
          separator: "\n", omittingEmptySubsequences: false
        ).dropLast()
          .filter { $0.contains("@") }.map { $0.split(separator: " ") }
      }
      while try seen.count + lines().count < count {
        try #require(process.exitCode == nil)
        try await Task.sleep(for: .milliseconds(1))
      }
      process.kill()
      seen += try lines()
    }
    var draw = Draw(seed: 1)
    for round in 0..<(ProcessCluster.isLong ? 50 : 4) {
      let victims = round % 10 == 3 ? [0, 1, 2, 3] : [draw.integer(in: 0...3)]
      victims.forEach(cluster.kill)
      for victim in victims { try cluster.start(victim) }
      try await subscribe(
        until: seen.count + draw.integer(in: 1...(ProcessCluster.isLong ? 400 : 20)))
    }
    isOver.enter { $0 = true }
    let count = try await writer.value
    try await subscribe(until: count)
    #expect(seen.map { Int($0[1]) } == Array(0..<count))
    print("\(count) events reached a subscriber that was killed \(runs) times")
  }
}

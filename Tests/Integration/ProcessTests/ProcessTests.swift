import Foundation
import Harness
import Testing
import Witan
import WitanCommand
import WitanNode
import WitanStore
import WitanSystem
import WitanText

@testable import WitanProgram

/// The tests with processes. They run one after the other, because each keeps all processors busy.
@Suite("Processes", .serialized)
enum Processes {}

extension ProcessCluster {
  /// `.ci/checks/endurance` sets WITAN_ENDURANCE to an optimised `witan`. The tests then take minutes.
  static let isLong = getenv("WITAN_ENDURANCE") != nil
  static let hasPython = access("/usr/bin/python3", X_OK) == 0

  /// Runs a command of `witan` in this process. Returns its output, or its errors if it has no result.
  func witan(_ arguments: [String], exitingWith expected: ExitCode = .success) throws -> String {
    let (output, errors) = (MemorySink(), MemorySink())
    let code = Program.witan.run(arguments, in: Environment(output: output, errors: errors))
    #expect(code == expected, "\(errors.text)")
    return code == .success || code == .bad ? output.text : errors.text
  }

  /// Runs `body` while clients write, and checks that their history is linearisable.
  func underLoad(clients count: Int = 4, _ body: () async throws -> Void) async throws {
    let isOver = ConditionLock(false)
    let clients = try (0..<count).map { _ in try client() }
    let swaps = try await withThrowingTaskGroup(of: SwapHistory.self) { group in
      for (index, client) in clients.enumerated() {
        group.addTask {
          try await SwapHistory.record(by: client, named: "c\(index)") { isOver.enter { $0 } }
        }
      }
      try await body()
      isOver.enter { $0 = true }
      return try await group.reduce([]) { $0 + $1.swaps }
    }
    let last = try await clients[0].read(KeyValueStore.values[[1]]) ?? []
    #expect(swaps.count > 3 * count)
    SwapHistory(swaps: swaps).check(endingIn: String(decoding: last, as: UTF8.self))
  }

  /// Returns the operations per second.
  @discardableResult
  func load(seconds: Int, clients: Int, bundle: Int = 1) throws -> Double {
    try #require(
      load("--for \(seconds)s --clients \(clients) --bundle \(bundle)")["perSecond"]?.real)
  }

  /// The peak of a node's memory in MiB, and the number of its open files.
  func usage(of index: Int) throws -> (memory: Int, files: Int) {
    let process = try #require(processes[index])
    return (
      Int(memory(of: index, "VmHWM")) >> 20, try File.names(in: "/proc/\(process.id)/fd").count
    )
  }
}

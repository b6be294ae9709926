import Foundation
import Testing
import Witan
import WitanStore
import WitanTestSupport

@testable import WitanCommand
@testable import WitanNode
@testable import WitanProgram
@testable import WitanSystem

/// Each folder of `Samples` has the files of a released version: a store with one member, after six writes. The
/// first four are in its state, and the others only in its journal.
struct SampleTests {
  private static let folder = URL(inRepository: "Tests/Integration/Samples").path

  @Test(arguments: try FileManager.default.contentsOfDirectory(atPath: folder))
  func `a node starts from the files of a released version`(version: String) async throws {
    let path = try TextFile.makeFolder(below: "/tmp")
    defer { TextFile.deleteFolder(path) }
    let archive = "\(Self.folder)/\(version)/node.tar.gz"
    try ChildProcess(
      ["tar", "-xzf", archive, "-C", path], executable: "/usr/bin/env", log: "/dev/null"
    ).wait()
    let errors = MemorySink()
    let verify = ["client", "--genesis", "\(path)/genesis", "verify", "\(path)/receipt"]
    #expect(
      Program.witan.run(verify, in: Environment(output: errors, errors: errors)) == .success,
      "\(errors.text)")

    // The machine may remember a later end of this journal from another run.
    var records: [[UInt8]] = []
    _ = try RecordFile(reading: File("\(path)/data/journal", O_RDONLY), isReadOnly: true) {
      batch, _ in records += batch
    }
    JournalMemory(of: records.first)?.forget()
    let configuration = try NodeConfiguration(
      genesis: Genesis(decoding: TextFile.readBytes("\(path)/genesis", limit: 1 << 20)),
      key: KeyFile.read(from: "\(path)/key"), folder: "\(path)/data",
      listeningAt: Address("127.0.0.1:0"), peers: [:])
    let node = try Node(KeyValueStore(), configuration)
    let running = Task { try await node.run() }
    for _ in 0..<3_000 where node.status.executed < 6 {
      try await Task.sleep(for: .milliseconds(20))
    }
    try #require(node.status.executed >= 6 && !node.status.isRejoining)
    let values = try await node.read { try $0[KeyValueStore.values.all].map(\.value) }
    #expect(values == (1...6).map { Array("value\($0)".utf8) })
    running.cancel()
    try await running.value
  }
}

import Foundation
import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanPropertyKit

@testable import WitanFuzzTargets

/// Each check detects a fault that is planted for it.
struct DetectionTests {
  /// A format with several encodings of true.
  private struct Lax: Canonical, Equatable {
    let flag: Bool

    func encode(to writer: inout ByteWriter) { writer.write(flag) }

    init(from reader: inout ByteReader) throws(FormatError) { flag = try reader.readUInt8() != 0 }
  }

  /// A format that accepts any length.
  private struct Forgiving: Canonical, Equatable {
    let bytes: [UInt8]

    func encode(to writer: inout ByteWriter) { for byte in bytes { writer.write(byte) } }

    init(from reader: inout ByteReader) throws(FormatError) {
      var bytes: [UInt8] = []
      while reader.remaining > 0 { bytes.append(try reader.readUInt8()) }
      self.bytes = bytes
    }
  }

  @Test("Formats with ambiguous encodings or any length are reported")
  func formats() {
    #expect(throws: FindingError.self) { try Format(Lax.self, examples: []).check([7]) }
    #expect(throws: FindingError.self) { try Format(Forgiving.self, examples: []).check([7]) }
  }

  @Test("Equivocation is reported")
  func contradiction() throws {
    let network = TestNetwork.four
    var checker = StatementChecker(network)
    for digest in [Digest.zero, SHA256.hash([1])] {
      try checker.expectConsistency()
      checker.approve(digest)
      checker.check(
        .prepare(
          network.sign(Statement(.prepare, epoch: 0, view: 1, sequence: 1, digest: digest), by: 0)))
    }
    #expect(throws: FindingError.self) { try checker.expectConsistency() }
  }

  @Test("A vote for a block that wasn't validated is reported")
  func unvalidated() throws {
    let network = TestNetwork.four
    let vote = network.sign(
      Statement(.prepare, epoch: 0, view: 1, sequence: 1, digest: .zero), by: 0)
    var checker = StatementChecker(network)
    checker.approve(SHA256.hash([1]))
    checker.check(.prepare(vote))
    #expect(throws: FindingError.self) { try checker.expectConsistency() }
    checker = StatementChecker(network)
    checker.approve(.zero)
    checker.check(.prepare(vote))
    try checker.expectConsistency()
  }

  @Test("A vote in a view before the last view-change is reported")
  func oldView() throws {
    let network = TestNetwork.four
    var checker = StatementChecker(network)
    checker.check(
      .viewChange(
        network.seal(.viewChange, ViewChangeBody(stable: nil, locks: []), view: 2, by: 0)))
    checker.check(
      .commit(
        network.sign(Statement(.commit, epoch: 0, view: 1, sequence: 1, digest: .zero), by: 0)))
    #expect(throws: FindingError.self) { try checker.expectConsistency() }
  }

  @Test("A missing JSON-RPC response is reported, also in a batch")
  func silence() throws {
    let call = #"{"jsonrpc":"2.0","method":"m","id":1}"#
    let notification = #"{"jsonrpc":"2.0","method":"m"}"#
    func check(_ answer: String?, to body: String) throws {
      try RpcChecks.check(answer.map { Array($0.utf8) }, to: Array(body.utf8))
    }
    let answer = #"{"jsonrpc":"2.0","result":0,"id":1}"#
    try check(answer, to: call)
    try check("[\(answer)]", to: "[\(call),\(notification)]")
    for body in [notification, "[\(notification)]"] { try check(nil, to: body) }
    for body in [call, "[\(notification),\(call)]", "[7]", "[]", "{"] {
      #expect(throws: FindingError.self, "\(body)") { try check(nil, to: body) }
    }
    #expect(throws: FindingError.self) { try check("[\(answer)]", to: "[\(call),\(call)]") }
    #expect(throws: FindingError.self) { try check(answer, to: "[\(call)]") }
  }

  @Test("A compacted journal without a lock or a view-change is reported")
  func rewriting() throws {
    let network = TestNetwork.four
    let header = BlockTree(network).header(1, 0)
    let records: [[Journal.Record]] = [
      [.locked(.prepared(network.prepared(header, view: 0, by: [0, 1, 2])))],
      [
        .leftView(network.seal(.viewChange, ViewChangeBody(stable: nil, locks: []), view: 2, by: 0))
      ],
    ]
    let whole = try #require(try RestartedHost(from: Array(records.joined()), in: network))
    try whole.expectSame(as: RestartedHost(from: Array(records.joined()), in: network))
    for kept in records {
      let rewritten = try RestartedHost(from: kept, in: network)
      #expect(throws: FindingError.self) { try whole.expectSame(as: rewritten) }
    }
  }

  @Test("Journals are drawn with all kinds of records")
  func records() {
    var tags: Set<UInt8> = []
    for seed in UInt64(0)..<20 {
      var draw = Draw(seed: seed)
      let records = JournalCase(drawing: &draw)?.records(in: BlockTree(TestNetwork.four)) ?? []

      // The first byte is the version.
      tags.formUnion(records.map { $0.encoded[1] })
    }
    #expect(tags == Set(2...10).union([12]))
  }

  @Test("Files and output of the solver are reported", .urgent)
  func sandbox() async {
    await #expect(processExitsWith: .success) {
      var folders: [String] = []
      func isFound(_ write: () -> Void) -> Bool {
        do throws(FindingError) {
          try SolverSandbox.shared.check {
            folders.append(FileManager.default.currentDirectoryPath)
            write()
          }
        } catch { return true }
        return false
      }
      let found = [isFound {}, isFound { close(creat("file", 0o600)) }, isFound { puts("word") }]
      #expect(found == [false, true, true])
      // A folder with a file remains for inspection.
      #expect(folders.map { FileManager.default.fileExists(atPath: $0) } == [false, true, false])
      try? FileManager.default.removeItem(atPath: folders[1])
    }
  }
}

import Foundation
import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// The byte format. CONTRIBUTING.md says how to change it.
struct GoldenTests {
  @Test(
    "Every kind of value has its recorded bytes, which decode to it", arguments: GoldenVector.all)
  func bytes(of vector: GoldenVector) throws {
    if GoldenVector.isRecording,
      (try? String(contentsOf: vector.file, encoding: .utf8)) != vector.text
    {
      try vector.text.write(to: vector.file, atomically: true, encoding: .utf8)
      Issue.record("recorded \(vector.name); run again without WITAN_RECORD")
      return
    }
    #expect(try String(contentsOf: vector.file, encoding: .utf8) == vector.text)
    let recorded = try vector.recorded()
    #expect(vector.isValue(recorded))
    #expect(vector.rewritten(recorded) == .success(recorded))
    #expect(vector.isAccepted?(recorded) ?? true)
  }

  @Test func `the messages and records of released versions can still be read`() throws {
    let samples = URL(inRepository: "Tests/Integration/Samples")
    for version in try FileManager.default.contentsOfDirectory(atPath: samples.path) {
      let text = try String(
        contentsOf: samples.appending(path: "\(version)/values.txt"), encoding: .utf8)
      for words in text.split(separator: "\n").map({ $0.split(separator: " ") }) {
        let vector = try #require(GoldenVector.all.first { $0.name == words[0] })
        let bytes = try #require(Hex.decode(String(words[1])))
        #expect(
          vector.isValue(bytes) && vector.isAccepted?(bytes) ?? true, "\(words[0]) of \(version)")
      }
    }
  }

  @Test("Every message, record and lock has a golden vector, and every file a value")
  func complete() throws {
    let files = try FileManager.default.contentsOfDirectory(atPath: GoldenVector.folder.path)
      .filter { $0.hasSuffix(".hex") }
    #expect(Set(files) == Set(GoldenVector.all.map { $0.name + ".hex" }))
    #expect(Set(GoldenVector.all.map(\.name)).count == GoldenVector.all.count)
    let messages = GoldenVector.all.filter { $0.name.hasPrefix("message-") }
    let tags = Set(messages.map { $0.bytes[1] })
    let kinds = StatementKind.allCases.filter { $0 != .reply && $0 != .answer }
    #expect(tags == Set(kinds.map(\.rawValue) + [Message.requestTag, Message.compactTag]))
    let records = GoldenVector.all.filter { $0.name.hasPrefix("record-") }
    #expect(Set(records.map { $0.bytes[1] }) == Set(2...10).union([12]))
  }

  @Test("Each kind of statement signs different bytes")
  func signedBytes() throws {
    let network = try Network()
    var signatures: Set<Signature> = []
    for kind in StatementKind.allCases {
      signatures.insert(network.vote(kind, for: network.chain, by: 0).signature)
    }
    #expect(signatures.count == StatementKind.allCases.count)
  }
}

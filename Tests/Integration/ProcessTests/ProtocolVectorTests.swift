import Foundation
import Harness
import Testing
import Witan
import WitanStore
import WitanTestSupport

@testable import WitanCommand
@testable import WitanSystem

@Suite("The test vectors of Protocol.md")
struct ProtocolVectorTests {
  private let page =
    URL(inRepository: "Sources/Documentation/Reference/Protocol.md").path

  /// The bytes in the indented lines after `name:`.
  private func vector(_ name: String) throws -> [UInt8] {
    let lines: [Substring] = try TextFile.read(page, limit: 1 << 20).split(separator: "\n")
    let start = try #require(lines.firstIndex(of: Substring(name + ":")))
    var digits = ""
    for line in lines[(start + 1)...] {
      guard line.first == " " else { break }
      digits.append(contentsOf: line.dropFirst(2))
    }
    return try #require(Hex.decode(digits))
  }

  /// After a change of the formats, `WITAN_RECORD=1` writes new vectors into the page.
  @Test("A member produces them")
  func produced() throws {
    let vectors = try LoneMember.vectors()
    guard getenv("WITAN_RECORD") != nil else {
      for (name, bytes) in vectors { #expect(try vector(name) == bytes, "\(name)") }
      return
    }
    var text = try TextFile.read(page, limit: 1 << 20).components(separatedBy: "genesis:\n  ")[0]
    for (name, bytes) in vectors {
      text += "\(name):\n"
      for start in stride(from: 0, to: bytes.count, by: 56) {
        text += "  \(Hex.encode(Array(bytes[start...].prefix(56))))\n"
      }
    }
    try TextFile.write(text + "```\n", to: page)
    Issue.record("the vectors were recorded: run again without WITAN_RECORD")
  }

  @Test("The library encodes the same calls, and verifies the responses")
  func library() throws {
    let genesis = try Genesis(decoding: vector("genesis"))
    let seed = try vector("seed")
    let signer = Signer(try #require(Ed25519.SecretKey(seed: seed)))
    let (key, value) = (Array("colour".utf8), Array("blue".utf8))
    var client = LightClient(genesis: genesis, timeOfDay: genesis.timestamp)

    let command = try CBOR.encode(KeyValueStore.Command.swap(key: key, value: value))
    let request = Request(
      number: 1, expiry: 1_000, operations: [command], signer: signer, chain: genesis.digest)
    #expect(try vector("request") == Call.request(request).encoded)
    let reply = try Reply(decoding: vector("reply"))
    let null = CallResult.success([0xF6]).encoded
    try client.verify(Receipt(for: request, .result(null), at: 1, replies: [reply]))

    let query = Query(
      number: 2, mode: .certified(since: 1), content: KeyValueStore.values[key].question,
      signer: signer, chain: genesis.digest)
    #expect(try vector("query") == Call.query(query).encoded)
    let answer = try Answer(decoding: vector("answer"))
    let result = try client.verify(answer, to: query)
    let found = try Row<[UInt8]>.value(in: result)
    #expect(found == value)

    try client.follow([EpochChange(decoding: vector("change"))])
    #expect(client.epoch == 1)

    #expect(
      try Receipt(decoding: vector("receipt")).call(of: KeyValueStore.self, in: genesis).block == 1)
    #expect(
      try MerkleProof(decoding: vector("proof")).value(of: KeyValueStore.values[key], in: genesis)
        .content == value)
  }

  @Test(
    "The Python client accepts them, and rejects tampered copies",
    .enabled(if: ProcessCluster.hasPython, "there is no Python"))
  func python() throws {
    let process = try ChildProcess(
      [
        URL(inRepository: "Tests/Examples/PythonClient/client.py").path, "vectors",
        page,
      ], executable: "/usr/bin/python3",
      log: "/dev/null")
    process.wait()
    #expect(process.exitCode == 0)
  }

  @Test(
    "So does the JavaScript client",
    .enabled(if: access("/usr/bin/node", X_OK) == 0, "there is no Node.js"))
  func javaScript() throws {
    let script = URL(inRepository: "Tests/Integration/Clients/vectors.mjs").path
    let process = try ChildProcess([script, page], executable: "/usr/bin/node", log: "/dev/stderr")
    process.wait()
    #expect(process.exitCode == 0)
  }
}

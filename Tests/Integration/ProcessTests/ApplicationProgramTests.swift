import Foundation
import Harness
import Testing
import Witan
import WitanSystem
import WitanTestSupport

/// The registry's first command, as a later reader of its receipts would declare it.
private struct Claims: ReplicatedApplication {
  enum Command: Codable { case claim(namespace: String) }
  enum Failure: String, Codable, Error { case taken }

  static let settings = Settings(name: "registry")

  func apply(_ command: Command, in tx: inout Transaction) throws(Failure) -> String? { nil }
}

/// The program that the example registry gets from `@main`.
@Suite(.patienceWithNodes) struct ApplicationProgramTests {
  private static let program =
    URL(filePath: ProcessCluster.witan).deletingLastPathComponent().path + "/registry"
  private static let digest = String(repeating: "07", count: 32)

  /// The arguments of `registry client`, its exit code, and a part of what it prints.
  private static let transcript: [(line: String, code: Int32, text: String)] = [
    (#"call '{"claim": {"namespace": "a"}}' --receipt done"#, 0, #"{"reply":null,"block":"#),
    (#"call '{"claim": {"namespace": "a"}}' --receipt refused"#, 1, #"{"refused":"taken","#),
    (#"call - <<<'{"claim": {"namespace": "b"}}'"#, 0, "reply"),
    (
      #"call '{"claim": {"name": "c"}}'"#, 2, "'claim' has no field 'name'; did you mean namespace?"
    ),
    ("call claim", 2, "the command isn't JSON"),
    (#"call '{"setPolicy": {"namespace": "a", "rule": "approvals >= 1"}}'"#, 2, "is refuted"),
    (
      #"call '{"propose": {"namespace": "a", "version": "1", "digest": "\#(digest)", "embargo": 0.5}}'"#,
      0, "pending"
    ),
    ("list releases --index stage a pending", 0, #"{"key":{"first":"a","second":"1"},"value":{"#),
    (
      "--key net/r0/key list releases --index stage a pending", 2, "may not read"
    ),
    ("--key net/r0/key read releases a 1", 2, "may not read"),
    ("merkle-proof log a 1 --out absent", 0, "there is none"),
    (#"call '{"approve": {"namespace": "a", "version": "1"}}'"#, 0, "reply"),
    (
      "watch published --after 0@0 --count 1", 0,
      #""event":{"published":{"namespace":"a","version":"1"}}"#
    ),
    ("read roles a net/owner.key", 0, #""owner""#),
    ("read namespaces c", 1, "no value"),
    ("read roles a", 2, "consists of String and PublicKey"),
    ("read namespace a", 2, "did you mean namespaces?"),
    (
      "list namespaces --reverse --count 1", 0,
      #"{"key":"b","value":{"threshold":1},"cursor":"6200"}"#
    ),
    ("list namespaces --reverse --after 6200 | cut -c 9 | xargs echo keys", 0, "keys a\n"),
    ("merkle-proof log --index digest \(digest) --out found", 0, "exactly 1"),
    ("merkle-proof namespaces --count 1 --out part", 0, "only the first 1"),
    ("merkle-proof namespaces --from c --out end", 0, "there is none"),
    ("merkle-proof namespaces --from b --below a --out none", 2, "ends before it begins"),
    ("merkle-proof releases --out private", 2, "is private"),
    (
      "verify absent --json", 0,
      #""table":"log","key":["a","1"],"complete":true,"cursor":null,"rows":[]"#
    ),
    ("verify end --json", 0, #""table":"namespaces","from":["c"],"complete":true"#),
    ("verify found", 0, #""status":"published""#),
    ("verify done", 0, #"{"claim":{"namespace":"a"}}"#),
    ("verify refused", 1, "the call was REFUSED"),
    ("verify refused --json", 1, #""refused":"taken""#),
    ("verify <(LC_ALL=C sed s/published/publishes/ found) --json", 1, #""valid":false,"reason""#),
    ("schema", 0, #""row of log""#),
    ("call --help", 0, "registry client --cluster net --key"),
  ]

  @Test func `a client calls, reads and proves with JSON`() async throws {
    let folder = try TemporaryFolder()
    let cluster = try ChildProcess(
      ["cluster", "--data", folder.path("net"), "--port", "7820"], executable: Self.program,
      name: ChildProcess.dependent, log: "/dev/null")
    defer { cluster.stop() }
    while !FileManager.default.fileExists(atPath: folder.path("net/token")) {
      try #require(cluster.exitCode == nil)
      try await Task.sleep(for: .milliseconds(20))
    }
    let lines = Self.transcript.map { ("client --cluster net \($0.line)", $0.code, $0.text) }
    let others: [(String, Int32, String)] = [
      ("latest --cluster net", 0, #"[{"namespace":"a","#),
      ("node run --adversary silent", 2, "--adversary"),
      ("cluster --adversary silent", 2, "--adversary"),
    ]
    for (line, code, text) in lines + others {
      let script = "cd '\(folder.path(""))' && { '\(Self.program)' \(line); } >output 2>&1"
      let process = try ChildProcess(["-c", script], executable: "/bin/bash", log: "/dev/null")
      while process.exitCode == nil { try await Task.sleep(for: .milliseconds(5)) }
      let output = try TextFile.read(folder.path("output"), limit: 1 << 20)
      #expect(process.exitCode == code && output.contains(text), "\(line): \(output)")
    }

    let genesis = try Genesis(
      decoding: TextFile.readBytes(folder.path("net/genesis"), limit: 1 << 20))
    let refused = try Receipt(decoding: TextFile.readBytes(folder.path("refused"), limit: 1 << 20))
    #expect(throws: Claims.Failure.taken) { try refused.call(of: Claims.self, in: genesis) }
  }
}

import Foundation
import Harness
import Testing
import Witan
import WitanTestSupport
import WitanText

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanSystem

/// Runs each subcommand as a user would, against the real nodes of `witan cluster`.
@Suite(.patienceWithNodes) struct SubcommandTests {
  /// Lines for bash, in order, each with a pattern that its output must contain. `$net` names the
  /// cluster, and `eventually` repeats a command until it prints a pattern.
  private static let cases: KeyValuePairs<String, KeyValuePairs<String, String>> = [
    "store": [
      "witan keygen --out ada.key": "[0-9a-f]{64}",
      "witan client $net submit colour blue --receipt receipt": "block +[1-9]",
      #"witan client $net call '{"swap": {"key": "61", "value": "62"}}'"#: #""reply":null"#,
      "witan client $net read colour": "blue",
      "witan client $net list": "a\ncolour",
      "witan client $net merkle-proof colour --out proof": "proof",
      "witan client --genesis net/genesis verify proof receipt": "(?s)blue.*succeeded",
      "witan client $net watch --after 0@0 --count 2": "(?s)1@.*2@",
      "witan client $net delete a": "previous value +b",
      "witan client $net schema": "\\$defs",
      "witan client $net load --clients 1 --for 100ms": "errors +0",
      "witan client $net status": "tolerates 1 more failure",
      "witan client $net checkpoint net/r0/data trusted": "block +[1-9]",
      "rpc node_getCertificate 1 certifiedBlock a.block; witan client --genesis net/genesis audit a.block a.block":
        "a.block +yes +1",
      "eventually 'states up to' witan history verify $net": "Blocks 1 to \\d+ were decided",
      "witan history list $net colour": #"what\n +1 .*swap.*\n.*\n +row "colour" = "blue"\nwitan"#,
      "witan history read $net --to-block 2 a": #""value":"b""#,
      "! witan history rehearse $net": "no revision after",
      "get metrics": "witan_history_bytes [1-9]",
      "witan node doctor --config net/r0/config || true": "state +fine",
      "witan node inspect net/r0/data": "certified state +[1-9]",
      "witan node backup net/r0/data backup": "certified state +[1-9]",
      "mkdir hurt; cp net/r0/data/journal hurt; witan node repair hurt backup net/r1/data":
        "(?s)added pages +[1-9].*missing pages +0",
      "witan node recover --genesis net/genesis backup --out next --data next.data": "successor",
      "witan node init --data new": "created +new",
      "witan network create --keys ada.key --out lone": "none may fail",
      "timeout 2 witan node run --genesis lone --key ada.key --data new --listen 127.0.0.1:0 || true":
        "r0 of witan listens",
      "witan network $net add 4 ada.key --follower": "adopted",
      "witan network $net show": "follower r4",
      "witan network --genesis net/genesis --through $(cut -d, -f2 net/peers) show": "follower r4",
      "witan network $net remove 4": "adopted",
      "witan network $net set storage-quota=1GiB; witan network $net show --wait":
        "storage-quota +1GiB",
      "eventually 'storage_quota_bytes 1073741824' get metrics": "witan_storage_used_bytes [1-9]",
      "witan network $net replace 3 net/r3/key --power 2 --prepare heavy":
        "r3 has a third of the voting power",
      "witan network $net add 5 ada.key; witan network $net cancel; witan network $net show":
        "pending change +none",
      "witan network $net upgrade --revision 2; witan network $net show": "revision +1, next 2",
      "witan network $net permit ada.key": "adopted",
      "witan network $net restrict on --prepare change": "serve only permitted clients",
      "echo yes | witan network sign change --genesis net/genesis --key net/admin.key --out ok":
        "Signed",
      "witan network $net submit ok; witan client $net --key ada.key read colour":
        "(?s)adopted.*blue",
      "witan network $net revoke ada.key; ! witan client $net --key ada.key submit a b": "permi",
      "witan network $net administrators ada.key; ! witan network $net restrict off":
        "administrator|permi",
    ],
    "ledger": [
      "for key in ada bob eve; do witan keygen --out $key.key; done": "[0-9a-f]{64}",
      "witan ledger $net transfer ada.key 2.5": "block",
      "witan ledger $net balance ada.key": "2\\.5",
      "eventually certified witan node backup net/r0/data backup": "certified state",
      "echo '(assert (distinct (+ 1 1) 2))' >sum.smt2; witan ledger $net prove sum.smt2": "sum",
      "witan ledger $net claims": "distinct",
      "witan ledger $net attribute sum.smt2 --member ada.key --other bob.key --other eve.key":
        "members +3",
      "witan ledger $net stake 5000 --validator bob.key": "stake +5000",
      "eventually stake witan history list $net": "(?s)transfer.*stake",
      "witan ledger $net show": "5,?000",
      "witan ledger $net unstake --validator bob.key": "leaving +5000",
      "eventually changed witan ledger $net transition backup net/r0/data changes":
        "changed rows +[1-9]",
      // The nodes that hand out evidence have also reported it.
      "eventually . rpc node_getEvidence '' evidence evidence; witan ledger $net report evidence || true":
        "already punished",
    ],
    "rollup": [
      "witan keygen --out v.key | grep --only-matching '[0-9a-f]\\{64\\}' | tee key": ".",
      "witan rollup grant v.key $net": "not staked",
      "witan rollup stake v.key $net": "queued",
      "witan rollup add v.key $net": "active",
      #"echo "\"$(<key)\"" | witan client $net ask -"#: "stake",
      "timeout 2 witan rollup validator $net --key v.key --listen 127.0.0.1:0 || true": "listens",
      "timeout 2 witan rollup prover $net --token-file net/token --http $((http + 50)) || true":
        "http",
      "witan rollup status $net": "pending",
      "witan rollup send v.key 25 $net": "final",
      "witan rollup unstake v.key $net": "leaving",
      "witan rollup remove net/v2/key $net": "leaving",
      "witan slash $net net/v3/key": "slashed and removed",
      "witan history verify $net": "certified states up to",
    ],
  ]

  /// The commands that only simulate or compute. The other suites run them in this process.
  private static let withoutNodes: Set = [
    "simulate", "campaign", "replay", "experiment", "report", "dashboard", "events", "prove-claims",
    "prove-protocol", "new", "help", "completions", "rollup fernet", "rollup stress",
  ]

  private static let functions = #"""
    eventually() {
      for _ in {1..100}; do "${@:2}" >tried 2>&1 && grep "$1" tried >/dev/null && cat tried && return; sleep 0.2; done
      cat tried; false
    }
    get() { python3 -c 'import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read().decode())' http://127.0.0.1:$http/$1; }
    rpc() { python3 - "$@" <<END
    import json, sys, urllib.request
    method, argument, field, file = sys.argv[1:]
    body = json.dumps({"method": method, "params": [int(argument)] if argument else []}).encode()
    call = urllib.request.Request("http://127.0.0.1:$http", body, {"Authorization": "Bearer $(<net/token)"})
    result = json.load(urllib.request.urlopen(call))
    value = (result[0] if isinstance(result, list) else result)[field]
    open(file, "wb").write(value.encode() if field == "evidence" else bytes.fromhex(value.removeprefix("0x")))
    print("saved")
    END
    }
    """#

  @Test func `each subcommand has a case`() {
    func names(in syntax: CommandSyntax) -> [String] {
      let name = syntax.path.dropFirst().joined(separator: " ")
      guard !Self.withoutNodes.contains(name) else { return [] }
      return syntax.subcommands.isEmpty ? [name] : syntax.subcommands.flatMap(names)
    }
    let lines = Self.cases.flatMap(\.value).map {
      $0.key.replacing(" $net", with: "").replacing(" --genesis net/genesis", with: "")
    }
    let missing = names(in: Program.witan.syntax).filter { name in
      name != "cluster" && !lines.contains { $0.contains("witan \(name)") }
    }
    #expect(missing == [])
  }

  @Test(arguments: cases.indices) func `each case prints what it should`(index: Int) throws {
    let (application, cases) = Self.cases[index]
    let folder = try TemporaryFolder()
    // Below the ports of `ProcessCluster`, and apart from those of other processes.
    let port = 7_000 + (Int(getpid()) % 3 * 3 + index) * 300
    func launch(_ line: String, log: String) throws -> ChildProcess {
      let programs = URL(filePath: ProcessCluster.witan).deletingLastPathComponent().path
      let script = """
        cd \(folder.path("")); PATH=\(programs):$PATH net='--cluster net' http=\(port + 150) no_proxy='*'
        \(Self.functions)
        \(line)
        """
      return try ChildProcess(["-e", "-c", script], executable: "/bin/bash", log: folder.path(log))
    }
    let adversary = application == "ledger" ? "--adversary double-voter" : ""
    let cluster = try launch(
      "exec -a \(ChildProcess.dependent) witan cluster --data net --application \(application) --port \(port) --http-base $http --history \(adversary)",
      log: "cluster.log")
    defer { cluster.stop() }
    try launch("eventually 'tolerates' witan client $net status", log: "start.log").wait()
    for (number, (line, pattern)) in cases.enumerated() {
      let process = try launch("exec >&2; \(line)", log: "\(number).log")
      process.wait()
      let output = try TextFile.read(folder.path("\(number).log"), limit: 1 << 20)
      let matches = try output.contains(Regex(pattern))
      #expect(process.exitCode == 0 && matches, "\(line)\n\(output)")
    }
  }
}

import WitanProgram

extension Preparation {
  /// What the examples of `witan` need in a fresh clone. `.ci/checks/documents/examples.py` runs
  /// each example after its page's steps.
  static let all: [Preparation] = keys + files + clusters + calls

  private static let rpc =
    #"rpc() { curl -s 127.0.0.1:8600 --oauth2-bearer $(cat net/token) -d "$1"; }"#

  private static let keys: [Preparation] = [
    "a", "b", "c", "d", "new", "client", "ada", "node", "v",
  ].map {
    Preparation(for: "\($0).key", "witan keygen --out \($0).key")
  }

  private static let files: [Preparation] = [
    Preparation(for: "create admin.key", "witan keygen --out admin.key"),
    Preparation(for: "ledger me.key", "witan keygen --out me.key"),
    Preparation(for: "attribute", "for key in a b c; do witan keygen --out $key; done"),
    Preparation(for: "run.scenario search", "witan simulate --save-scenario run.scenario"),
    Preparation(
      for: "crash.scenario", "witan simulate --crash 0@1s..4s --save-scenario crash.scenario"),
    Preparation(
      for: "fork.scenario", unless: "twins", "witan campaign twins --twins 2 --out fork.scenario"),
    Preparation(
      for: "night-*.jsonl", "witan campaign --count 4 --shard 1/2 --out night-1.jsonl",
      "witan campaign --count 4 --shard 2/2 --out night-2.jsonl"),
    Preparation(for: "run.sqlite", unless: "--events", "witan rollup --events run.sqlite"),
    Preparation(for: "absence.json", "cp Tests/Examples/Experiments/absence.json ."),
    Preparation(
      for: "part2", "for n in 1 2; do witan experiment absence.json --shard $n/2 --out part$n; done"
    ),
    Preparation(for: "report absence", "witan experiment absence.json --out absence"),
    Preparation(for: "a.smt2", "echo '(assert (distinct (+ 1 1) 2))' >a.smt2"),
    Preparation(
      for: "command.json", #"echo '{"put": {"key": "01", "value": "02"}}' >command.json"#),
    Preparation(
      for: "run config",
      "witan network create --keys a.key --out genesis && witan node init --data data"),
    Preparation(
      for: "config", unless: "net",
      #"printf 'genesis genesis\nkey a.key\ndata data\nlisten 127.0.0.1:7600' >config"#),
  ]

  private static let clusters: [Preparation] = [
    Preparation(
      for: "ledger net", unless: "report cluster", "witan cluster --data net --application ledger &"
    ),
    Preparation(
      for: "report evidence",
      "witan cluster --data net --application ledger --adversary double-voter &"),
    Preparation(for: "rollup net", "witan cluster --data net --application rollup &"),
    Preparation(for: "slash net", "witan cluster --data net --application rollup &"),
    Preparation(
      for: "ask net", "witan keygen --out validator --json | jq .publicKey >query.json",
      "witan cluster --data net --application rollup &"),
    Preparation(for: "history net", "witan cluster --data net --history &"),
    Preparation(
      for: "net", unless: "cluster history ledger rollup slash ask", "witan cluster --data net &"),
    Preparation(for: "dashboard --rpc", "witan cluster --data net &"),
  ]

  private static let calls: [Preparation] = [
    Preparation(
      for: "net data", unless: "history ledger",
      "witan client --cluster net submit colour blue && sleep 1"),
    Preparation(for: "history net", "witan client --cluster net submit colour blue && sleep 1"),
    Preparation(
      for: "read colour", unless: "history", "witan client --cluster net submit colour blue"),
    Preparation(
      for: "client verify", "witan client --cluster net submit a b --receipt a.receipt",
      "witan client --cluster net merkle-proof a --out proof"),
    Preparation(for: "cancel", "witan network --cluster net add 4 new.key"),
    Preparation(for: "revoke", "witan network --cluster net permit client.key"),
    Preparation(for: "sign change", "witan network --cluster net restrict on --prepare change"),
    Preparation(
      for: "submit ok",
      "witan network sign change --genesis net/genesis --key net/admin.key --out ok"),
    Preparation(for: "ledger me.key", "witan ledger --cluster net transfer me.key 10000"),
    Preparation(
      for: "ledger unstake", "witan ledger --cluster net stake 5000 --validator node.key"),
    Preparation(for: "ledger data", "witan ledger --cluster net transfer net/r0/key 1 && sleep 1"),
    Preparation(
      for: "repair backup", "witan node backup net/r0/data backup && cp -r net/r2/data data"),
    Preparation(for: "recover backup", "witan node backup net/r0/data backup"),
    Preparation(
      for: "transition backup", "witan node backup net/r0/data backup",
      "witan ledger --cluster net transfer net/r1/key 1 && sleep 1"),
    Preparation(for: "attribute", "witan ledger --cluster net prove a.smt2"),
    Preparation(
      for: "audit a.block", rpc, #"rpc '{"method": "node_getCertificate", "params": [1]}' |"#,
      "  jq -r .certifiedBlock | xxd -r -p | tee a.block >b.block"),
    Preparation(
      for: "report evidence", "witan ledger --cluster net transfer net/r0/key 1 && sleep 1", rpc,
      #"rpc '{"method": "node_getEvidence"}' | jq -r '.[0].evidence' >evidence"#),
    Preparation(for: "rollup stake", "witan rollup grant v.key --cluster net"),
    Preparation(for: "rollup add", "witan rollup stake v.key --cluster net"),
    Preparation(for: "rollup validator", "witan rollup stake v.key --cluster net"),
    Preparation(for: "rollup remove", "witan rollup add v.key --cluster net"),
    Preparation(for: "rollup unstake", "witan rollup add v.key --cluster net"),
    Preparation(for: "completions fish", "mkdir -p ~/.config/fish/completions"),
  ]
}

import Witan
import WitanLedger
import WitanNode
import WitanProgram
import WitanText

extension LedgerCommand {
  private struct Folders: Sendable {
    var earlier: String?
    var later: String?
    var file: String?
  }

  static let transition: Command = .client(
    "transition", "prove what has changed between two certified states",
    discussion: [
      "With witan client verify, anyone can check that the changes lead from one root to the other, and conserve the total value."
    ],
    options: Folders(),
    parameters: [
      .operand(\.earlier, .text("EARLIER", .files), isRequired: true, "a backup of a node's data"),
      .operand(
        \.later, .text("LATER", .files), isRequired: true, "a later backup, or a data folder"),
      .operand(\.file, .file, isRequired: true, "a file for the proof"),
    ],
    examples: [
      Example(
        "witan ledger --cluster net transition backup net/r0/data changes",
        "proves the changes since a backup"),
      Example(
        "witan ledger --genesis net/genesis transition backup net/r1/data changes",
        "proves the changes, given a genesis instead of a cluster folder"),
    ]
  ) { folders, network, output in
    try network.expect(LedgerApplication.self)
    let earlier = try Ledger.certified(in: folders.earlier ?? "")
    let later = try Ledger.certified(in: folders.later ?? "")
    let chain = try network.genesisAlone().digest
    let transition = try StateTransition(
      height: later.block, from: earlier.ledger.state, to: later.ledger.state, chain: chain)
    guard transition.after == later.ledger.root else {
      throw WitanError(
        "the ledger stores its state in runs, so no transition leads to its certified root",
        remedy: "create ledgers that need transitions without setting delta-threshold")
    }
    guard earlier.block <= later.block, (try? transition.check(on: chain)) != nil else {
      throw WitanError(
        "the second state doesn't follow the first",
        remedy: "give folders of one ledger, the earlier one first")
    }
    try TextFile.write(transition.encoded, to: folders.file ?? "")
    output.show(transition.facts)
    return .success
  }
}

extension StateTransition {
  var facts: [Fact] {
    [
      Fact("before", .string(before.hex), "root before"),
      Fact("root", .string(after.hex), "root after"),
      Fact("changes", .count(changes.count), "changed rows"),
    ]
  }
}

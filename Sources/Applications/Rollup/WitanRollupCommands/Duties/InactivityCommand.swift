import Witan
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanRollupEvents
import WitanText

/// `witan events inactivity`: validators that missed duties, with the reasons.
package struct InactivityCommand: Sendable {
  var file: String?
  /// The number of epochs for rates.
  var window = InactivityWatch.usualWindow
  /// The trusted node; by default the one that received most blocks.
  var node: Int?
  var epoch: UInt64?
  var validator: Int?

  package static let command: Command = Command(
    "inactivity", .rollUp, "list validators that missed duties, with the reasons",
    discussion: [
      "The list is based on what one trusted node received by gossip and from L1. It has every validator "
        + "that missed a duty since it was last active; the slasher decides whom to slash. An attestation "
        + "is due only in a slot with exactly one valid block. A proposal that the node received never counts as missed.",
      "--json prints the result of node_getSlashable, which witan dashboard serves.",
    ],
    options: Self(),
    parameters: [
      .operand(\.file, .file, isRequired: true, "events recorded by witan rollup --events"),
      .option(
        "epochs", \.window, .integer(1...1_000),
        "number of recent epochs over which miss rates are computed"),
      .option(
        "node", \.node, .integer(0...100_000),
        "node whose observations are trusted (default: the one that received most blocks)"),
      .option(
        "epoch", \.epoch, .integer(0...UInt64.max),
        "show the duties of this epoch, as the node saw them and as they really were"),
      .option(
        "validator", \.validator, .integer(0...100_000),
        "show which nodes received this validator's attestations"),
    ],
    examples: [
      Example("witan events run.sqlite inactivity", "inactive validators, longest streak first"),
      Example(
        "witan events run.sqlite inactivity --json | jq -r '.validators[].address'",
        "prints their addresses for witan slash"),
      Example(
        "witan events run.sqlite inactivity --epoch 3 --node 7",
        "prints the duties of an epoch as node 7 saw them"),
    ]
  ) { options, output in
    guard let file = options.file else { return .usage }
    try options.check()
    let log = try EventLog(of: file, output)
    let node = try trustedNode(options.node, among: log.listeners, of: file)
    if let validator = options.validator {
      var book = DutyBook()
      book.add(contentsOf: log)
      DutyOutput(output: output).show(book.attestations(of: NodeID(validator)), of: validator)
    } else if let epoch = options.epoch {
      try show(epoch, of: log, seenBy: node, output)
    } else {
      var watch = InactivityWatch(trusting: node)
      watch.add(contentsOf: log)
      let report = watch.report(window: options.window)
      DutyOutput(output: output).show(report, seenBy: node, window: options.window)
      output.record(report.json)
    }
    return .success
  }

  /// Checks that a node received blocks; by default, the node that received most.
  static func trustedNode(
    _ number: Int?, among listeners: [NodeID], of file: String
  ) throws(WitanError) -> NodeID {
    guard let best = listeners.first else {
      throw WitanError(
        "it has no received blocks", remedy: "give the events of a network of validators", in: file)
    }
    guard let number else { return best }
    guard listeners.contains(NodeID(number)) else {
      throw WitanError(
        "--node \(number) never received a block", remedy: "give a node that did, such as \(best)")
    }
    return NodeID(number)
  }

  private static func show(
    _ epoch: UInt64, of log: EventLog, seenBy node: NodeID, _ output: Output
  ) throws {
    var book = DutyBook(observer: node)
    book.add(contentsOf: log)
    var back = 0
    while let view = book.view(back: back, seenBy: node), view.number > epoch { back += 1 }
    guard let view = book.view(back: back, seenBy: node), view.number == epoch,
      let real = book.view(back: back, seenBy: nil)
    else {
      let last = book.view(back: 0, seenBy: nil)?.number
      throw WitanError(
        "--epoch \(epoch) isn't finished",
        remedy: last.map { "give one up to \($0)" } ?? "give a longer log")
    }
    DutyOutput(output: output).show(view, beside: real)
  }

  /// Refuses options that the selected output would ignore.
  private func check() throws(WitanError) {
    guard validator != nil || epoch != nil else { return }
    let question = validator == nil ? "epoch" : "validator"
    func conflict(_ name: String) -> WitanError {
      WitanError("--\(name) doesn't go with --\(question)", remedy: "leave one of them out")
    }
    if window != InactivityWatch.usualWindow { throw conflict("epochs") }
    if validator != nil, node != nil { throw conflict("node") }
    if validator != nil, epoch != nil { throw conflict("epoch") }
  }
}

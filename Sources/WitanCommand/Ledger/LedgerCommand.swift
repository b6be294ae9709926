import Witan
import WitanText

/// `witan ledger`
enum LedgerCommand {
  struct Options: Hashable, Sendable {
    var path: String?
    var key: PublicKey?
    var validator: UInt32?
    /// The trusted root.
    var root: Digest?
  }

  static let command: Command = Command(
    "ledger", .run, "inspect a ledger, and have it check claims",
    discussion: [
      "A ledger is a folder that witan simulate --save-ledger wrote. Exits with 1 if it is invalid."
    ],
    examples: [
      Example("witan ledger show out", "prints the supply and all validators"),
      Example("witan ledger --cluster net prove theorem.smt2", "has a network check a claim"),
    ],
    subcommands: [show, balance, ClaimSubmission.command, verify])

  private static let folder = Parameter<Options>.operand(
    \.path, .text("DIR", .files), isRequired: true, "a saved ledger"
  ).reading(SavedLedger.fileName)

  private static let show = subcommand(
    "show", "print the supply and all validators", [folder],
    examples: [
      Example("witan ledger show out", "of the latest state in a folder"),
      Example("witan ledger show out --json | jq .supply", "the same as JSON"),
    ]
  ) { try LedgerReport(saved: SavedLedger($0.path ?? ""), output: $1).printSupply() }

  private static let balance = subcommand(
    "balance", "print an account, or a validator with its owner's account",
    [
      folder, .option("account", \.key, .hexadecimal("KEY"), "public key of an account"),
      .option("validator", \.validator, .integer(0...UInt32.max), "number of a validator"),
    ],
    examples: [
      Example("witan ledger balance out --validator 2", "prints validator 2"),
      Example("witan ledger balance out --account KEY --json", "prints an account as JSON"),
    ]
  ) { options, output in
    guard (options.key == nil) != (options.validator == nil) else {
      throw Diagnostic(
        "an account or a validator is missing", remedy: "give either --account KEY or --validator N"
      )
    }
    let report = LedgerReport(saved: try SavedLedger(options.path ?? ""), output: output)
    if let key = options.key { try report.printAccount(of: key) }
    if let id = options.validator { try report.printValidator(ReplicaID(id)) }
  }

  private static let verify = subcommand(
    "verify", "check the proof of a record, from a node's JSON-RPC",
    [
      .operand(\.path, .file, isRequired: true, "the proof"),
      .option("root", \.root, .hexadecimal("ROOT"), "trusted root; default: the one in the file"),
    ],
    examples: [
      Example("witan ledger verify mine.proof --root ROOT", "checks it against a state"),
      Example("witan ledger verify mine.proof --json", "prints its root and its record"),
    ]
  ) { options, output in
    let bytes = try TextFile.readBytes(options.path ?? "", limit: 1 << 24)
    try LedgerReport.verify(proof: bytes, under: options.root, output)
  }

  /// A subcommand that exits with 1 after ``InvalidLedger``.
  private static func subcommand(
    _ name: String, _ summary: String, _ parameters: [Parameter<Options>], examples: [Example],
    run: @escaping @Sendable (Options, Output) throws -> Void
  ) -> Command {
    Command(name, .run, summary, options: Options(), parameters: parameters, examples: examples) {
      options, output in
      do { try run(options, output) } catch let error as InvalidLedger {
        output.warning(error.description)
        output.record(["valid": false, "reason": .string(error.description)])
        return .bad
      }
      return .success
    }
  }
}

extension ValueKind where Value: FixedBytes {
  /// Bytes in hexadecimal.
  static func hexadecimal(_ placeholder: String) -> ValueKind {
    ValueKind(
      placeholder: placeholder,
      parse: { (text) throws(Diagnostic) in
        if let value = Value(hex: text) { return value }
        throw Diagnostic(
          "has the wrong length or isn't hexadecimal",
          remedy: "give \(2 * Value.byteCount) hexadecimal digits")
      },
      format: { $0.hex })
  }
}

import Witan
import WitanNode
import WitanText

/// `witan client audit`: checks certified blocks with nothing but the genesis.
struct AuditCommand: Sendable {
  private var paths: [String] = []
  private var archives: [String]?

  static let command: Command = .client(
    "audit", "check certified blocks, and name who caused a fork", options: Self(),
    parameters: [
      .operands(\.paths, .file, atLeastOne: true, "blocks from node_getCertificate"),
      .option(
        "archives", \.archives,
        .list(of: .text("DIR", .files), count: 1...4_096, example: "r0/data,r1/data"),
        "nodes' data folders, needed if the forked blocks are from different views"),
    ], network: ClientOptions.offline,
    examples: [
      Example(
        "witan client --genesis net/genesis audit a.block b.block", "exits with 3 after a fork"),
      Example(
        "witan client --cluster net audit a.block b.block --archives net/r0/data",
        "also reads a node's view-changes"),
    ]
  ) { try $0.run($1, $2) }

  private func run(_ options: ClientOptions, _ output: Output) throws -> ExitCode {
    let start = try options.lightClient()
    var valid: [CertifiedBlock] = []
    var verifier = start.verifier
    output.show(
      try paths.map { (path) -> [Fact] in
        let bytes = try TextFile.readBytes(path, limit: 1 << 28)
        guard let block = try? CertifiedBlock(decoding: bytes) else {
          throw WitanError(
            "it isn't a certified block", remedy: "give one from node_getCertificate", in: path)
        }
        var client = start
        var reason: String?
        do {
          try client.follow(block.lineage)
          try client.verify(block.certificate, of: block.header)
          valid.append(block)
          if client.epoch > verifier.latestEpoch { verifier = client.verifier }
        } catch { reason = try options.explain(error) }
        return [
          Fact("file", .string(path), "certified block"), .verdict("valid", reason == nil),
          Fact("block", .unsigned(block.header.height.rawValue), "block"),
          Fact("reason", .optional(reason, JSON.string), "reason"),
        ]
      })
    if try Self.reportFork(of: valid.map(\.certificate), verifier, archives: archives ?? [], output)
    {
      return .safety
    }
    return valid.count == paths.count ? .success : .bad
  }

  /// Two blocks at one height: the network has forked.
  static func reportFork(
    of certificates: [CommitCertificate], _ verifier: Verifier, archives: [String], _ output: Output
  ) throws -> Bool {
    var audit = Audit(verifier)
    for certificate in certificates { audit.add(certificate) }
    let forks = audit.findings().violations
    // A correct member may commit two blocks in two views. Only the view-changes in between show
    // which members hid the first block.
    func isBetween(_ statement: Statement) -> Bool {
      forks.contains {
        statement.epoch == $0.first.epoch
          && ($0.first.view...$0.second.view).contains(statement.view)
      }
    }
    for folder in archives {
      let problems = try DataFolder(folder).readAuditRecords { record in
        switch record {
        case .viewChange(let change), .leftView(let change):
          if isBetween(change.statement) { audit.add(record) }
        case .opened(let newView): if isBetween(newView.statement) { audit.add(record) }
        case .locked(let lock):
          if forks.contains(where: { $0.first.sequence == lock.header.height }) {
            audit.add(record)
          }
        default: break
        }
      }
      for problem in problems { output.warning(problem.problem) }
    }
    let verdict = audit.findings()
    for violation in forks {
      let culprits = verdict.culprits.map(\.description)
      output.line()
      output.line("The network has forked: two blocks were decided at \(violation.first.sequence).")
      output.line(
        culprits.isEmpty
          ? "They were decided in different views. To find the guilty members, give --archives the data folder of a correct node that was in the later view."
          : "Guilty: \(culprits.joined(separator: ", "))")
      output.record([
        "fork": .unsigned(violation.first.sequence.rawValue),
        "guilty": .array(verdict.culprits.map { .count($0.rawValue) }),
      ])
    }
    return !forks.isEmpty
  }
}

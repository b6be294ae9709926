import Witan
import WitanNode
import WitanText

/// `witan client verify`: checks receipts with nothing but the genesis.
enum ReceiptCheck {
  static func run(
    _ paths: [String], _ options: ClientCommand.Options, _ output: Output
  ) throws -> ExitCode {
    guard !paths.isEmpty else {
      throw Diagnostic("verify has no receipt", remedy: "give files that --receipt has written")
    }
    let genesis = try options.genesisAlone()
    let checkpoint = try options.checkpoint.map { try TrustedCheckpoint(file: $0) }
    var verifier = Verifier(genesis: genesis, scheme: .ed25519)
    var receipts: [Receipt] = []
    var records: [[Fact]] = []
    for path in paths {
      let receipt: Receipt
      do { receipt = try Receipt(decoding: TextFile.readBytes(path, limit: 1 << 28)) } catch let
        error as Malformed
      {
        throw Diagnostic(
          "it isn't a receipt: \(error)", remedy: "give a file of --receipt", in: path)
      }
      // Receipts don't expire, although the members of then may have left since.
      var client = LightClient(genesis: genesis, from: checkpoint, timeOfDay: 0)
      var fault: LightClient.Fault?
      do { try client.verify(receipt) } catch { fault = error }
      if fault == nil {
        receipts.append(receipt)
        if client.epoch > verifier.latestEpoch { verifier = client.verifier }
      }
      var reason = fault.map { "\($0)" }
      if fault != nil, let checkpoint, receipt.header.height <= checkpoint.certificate.sequence {
        reason = "it is older than the checkpoint; to trust former members, leave out --checkpoint"
      }
      records.append([
        Fact("file", .string(path), "receipt"),
        Fact("valid", .bool(fault == nil), "valid", nil, fault == nil ? .good : .bad),
        Fact("block", .unsigned(receipt.header.height.rawValue), "block"),
        Fact("client", .string(receipt.request.client.hex), "client"),
        Fact("fault", .optional(reason) { .string($0) }, "reason", reason ?? ""),
      ])
    }
    output.show(records)
    let isForked = try reportFork(receipts, verifier, options.archives ?? [], output)
    return isForked ? .safety : receipts.count == paths.count ? .success : .bad
  }

  /// Two blocks at one height: the network has forked.
  private static func reportFork(
    _ receipts: [Receipt], _ verifier: Verifier, _ archives: [String], _ output: Output
  ) throws -> Bool {
    var audit = Audit(verifier)
    for receipt in receipts { audit.add(receipt.certificate) }
    let forks = audit.verdict().violations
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
    let verdict = audit.verdict()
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

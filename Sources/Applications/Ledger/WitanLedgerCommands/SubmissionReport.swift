import Witan
import WitanLedger
import WitanProgram
import WitanProofs
import WitanText

/// The output of `witan ledger prove`: a row for each claim, and the totals.
struct SubmissionReport {
  let entries: [ClaimSubmission.Entry]
  /// The claims that have failed on this machine.
  let unfit: [(name: String, objection: ClaimSubmission.UnprovedClaimError)]
  let fees: Fees

  var isAllProved: Bool { unfit.isEmpty && entries.allSatisfy { $0.receipt != nil } }

  func show(_ output: Output) {
    output.show(
      entries.map { row($0.name, $0, $0.objection) } + unfit.map { row($0.name, nil, $0.objection) }
    )
    output.line()
    output.table(totals.table)
    if unfit.contains(where: { $0.objection.verdict == "refuted" }) {
      output.note(ProveClaimsCommand.negation)
    }
  }

  /// The whole deposit until the claim is settled, and the fee for the deposit's record.
  private func cost(of entry: ClaimSubmission.Entry) -> Amount {
    guard entry.isPaid else { return 0 }
    let fee = entry.settlement?.fee ?? fees.deposit(for: [entry.signed.claim])
    return Amount(fee.units + fees.record.units)
  }

  private func row(
    _ name: String, _ entry: ClaimSubmission.Entry?,
    _ objection: ClaimSubmission.UnprovedClaimError?
  ) -> [Fact] {
    let receipt = entry?.receipt
    let settled = entry?.settlement?.claim
    let (verdict, reason): (String, String) =
      if let objection {
        (objection.verdict, objection.reason)
      } else if let entry, receipt != nil {
        ("proved", entry.signed.claim.expectation.finding)
      } else {
        ("open", entry?.isPaid == true ? "its deposit is paid" : "it isn't sent yet")
      }
    let cost = entry.map(cost) ?? 0
    return [
      Fact("file", .string(name), "claim", name.harmless),
      Fact("claim", .optional(entry) { .string($0.signed.claim.digest.hex) }),
      Fact("verdict", .string(verdict), "verdict", nil, receipt == nil ? .bad : .good),
      Fact("difficulty", .optional(settled) { .unsigned($0.outcome.difficulty) }, "difficulty"),
      Fact("cost", .unsigned(cost.units), "cost", "\(cost)"),
      Fact(
        "reward", .optional(settled) { .unsigned($0.reward.units) }, "members earn",
        settled.map { "\($0.reward)" }),
      Fact("block", .optional(receipt) { .unsigned($0.block.rawValue) }, "block"),
      Fact("settled", .optional(settled) { .unsigned($0.height.rawValue) }),
      Fact("receipt", .optional(receipt) { .string($0.file) }),
      Fact("reason", .string(reason), "reason", String(reason.prefix(200)).onOneLine),
    ]
  }

  private var totals: [Fact] {
    var files: [String] = []
    for file in entries.compactMap(\.receipt?.file) where !files.contains(file) {
      files.append(file)
    }
    let proved = entries.count { $0.receipt != nil }
    let new = entries.filter { !$0.wasSent }
    let cost = Amount(new.reduce(0) { $0 + self.cost(of: $1).units })
    let reward = Amount(new.reduce(0) { $0 + ($1.settlement?.claim.reward.units ?? 0) })
    let earlier = entries.count - new.count
    let remark =
      earlier == 0 ? "" : ", without \(earlier.counted("claim")) that you had sent before"
    return [
      .text("proved", "\(proved) of \((entries.count + unfit.count).counted("claim"))"),
      .text("cost", "\(cost) tokens\(remark)"),
      .text("members earn", "\(reward) tokens"),
    ] + files.map { .text("receipt", $0) }
  }
}

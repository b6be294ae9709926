import WitanRollupEvents
import WitanService

extension RPCMethod {
  /// `node_getSlashable`, for windows of up to `memory` epochs.
  public static func getSlashable(
    memory: Int, _ report: @escaping @Sendable (_ window: Int) throws -> JSON
  ) -> RPCMethod {
    let validator: Schema = [
      "address": .encoded, "lastBlockProposedAt": .optional(.text),
      "lastBlockAttestedAt": .optional(.text), "missedAttestationsStreak": .count,
      "missedProposalsStreak": .count, "missedProposalsRate": .number,
      "missedAttestationsRate": .number, "joinedAt": .text,
      "why": [["slot": .count, "missed": .text, "event": .any]],
    ]
    let synched: Schema = [
      "l1Block": .optional(.count), "l2Block": .count, "l2BlockHash": .optional(.digest),
    ]
    let window = Parameter(
      "window", .integer(1...UInt64(memory)), default: .count(InactivityWatch.usualWindow),
      "number of epochs for rates")
    return RPCMethod(
      "node_getSlashable", "Validators that missed duties since they were last active, and why.",
      [window], returns: ["synchedTo": synched, "validators": [validator]], cost: .high,
      needsToken: false
    ) { try report($0.count("window")) }
  }
}

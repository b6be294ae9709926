import Witan
import WitanNode
import WitanRollup
import WitanService
import WitanText

extension ServiceHooks<L1> {
  /// The `rollup_` methods, and the heads of the chains as gauges.
  public static var rollup: Self {
    var hooks = Self()
    hooks.methods = { [$0.getContracts, $0.getStakes] }
    hooks.gauges = [
      Gauge("witan_rollup_pending", "The head of the pending chain.") {
        try $0[L1.head]?.pending.rawValue ?? 0
      },
      Gauge("witan_rollup_proven", "The head of the proven chain.") {
        try $0[L1.head]?.proven.rawValue ?? 0
      },
    ]
    return hooks
  }
}

/// Methods of a node that runs the rollup's contracts, as its L1.
extension NodeService<L1> {
  private func latestContracts() throws -> Contracts {
    guard let contracts = try inspect({ Contracts($0.application) }) else {
      throw RPCError.unavailable("the node has no contracts")
    }
    return contracts
  }

  fileprivate var getContracts: RPCMethod {
    let result: Schema = [
      "slasher": .digest, "minimumStake": .text, "validators": .count, "pending": .count,
      "proven": .count, "burnt": .text,
    ]
    return RPCMethod(
      "rollup_getContracts", "The slasher, the number of validators and the heads of the chains.",
      returns: result, needsToken: false
    ) { [self] _ in
      let contracts = try latestContracts()
      return [
        "slasher": .hex(contracts.rules.slasher.bytes),
        "minimumStake": "\(contracts.rules.minimumStake)",
        "validators": .count(contracts.validatorCount),
        "pending": .unsigned(contracts.head.pending.rawValue),
        "proven": .unsigned(contracts.head.proven.rawValue), "burnt": "\(contracts.treasury.burnt)",
      ]
    }
  }

  fileprivate var getStakes: RPCMethod {
    RPCMethod(
      "rollup_getStakes",
      "The stake of each address and its state: queued, active or leaving; null without a stake.",
      [.init("addresses", [.digest], "public keys of validators")],
      returns: [.optional(["stake": .text, "state": .text])], cost: .high, needsToken: false
    ) { [self] arguments in
      let contracts = try latestContracts()
      let keys = (arguments["addresses"].array ?? []).compactMap {
        PublicKey(bytes: $0.bytes ?? [])
      }
      return .list(keys) { key in
        .optional(contracts.stake(of: key)) {
          ["stake": "\($0.amount)", "state": .string($0.state.name)]
        }
      }
    }
  }
}

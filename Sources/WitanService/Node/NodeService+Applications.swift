import Witan
import WitanCrypto
import WitanEvents
import WitanLedger
import WitanNode
import WitanRollup
import WitanText

/// Methods of a node that runs the ledger. Amounts are decimal strings of tokens, because they can
/// exceed the integers of JavaScript.
extension NodeService<Ledger> {
  var ledgerMethods: [RPCMethod] { [getAccount, getValue, getClaim, getRewards] }

  private static let certified = RPCMethod.Parameter(
    "certified", .flag, default: false,
    "read the state of the last stable checkpoint, and add its certificate")

  private static let proof: Schema = [
    "block": .count, "root": .digest, "proof": .encoded, "checkpoint": .optional(.encoded),
  ]

  /// A record, and its proof for `witan ledger verify`.
  private func read(
    _ key: StateKey, _ arguments: RPCMethod.Arguments
  ) throws -> (record: Record?, proof: JSON) {
    let isCertified = arguments["certified"] == true
    let (ledger, block, checkpoint) = try inspect {
      host -> (Ledger?, SequenceNumber, CheckpointCertificate?) in
      guard isCertified else { return (host.application, host.replica.executed, nil) }
      let checkpoint = host.stableCheckpoint
      return (
        checkpoint.flatMap { host.state(at: $0.sequence) }, checkpoint?.sequence ?? 0, checkpoint
      )
    }
    guard let ledger else {
      throw JSONRPC.Failure.unavailable("this node has no certified state yet; leave out certified")
    }
    let proof: JSON = [
      "block": .unsigned(block.rawValue), "root": .hex(ledger.root.bytes),
      "proof": .hex(try LedgerProof(of: key, in: ledger.tree).encoded),
      "checkpoint": .optional(checkpoint) { .hex($0.encoded) },
    ]
    return (try ledger.record(key), proof)
  }

  private var getAccount: RPCMethod {
    RPCMethod(
      "ledger_getAccount", "The balance and the next nonce of an account, with a Merkle proof.",
      [.init("address", .digest, "the account's public key"), Self.certified],
      returns: ["balance": .text, "nonce": .count, "proof": Self.proof]
    ) { [self] arguments in
      let (record, proof) = try read(
        .account(PublicKey(decoding: arguments.bytes("address"))), arguments)
      let account = if case .account(let account)? = record { account } else { Account() }
      return ["balance": "\(account.balance)", "nonce": .unsigned(account.nonce), "proof": proof]
    }
  }

  private var getValue: RPCMethod {
    RPCMethod(
      "ledger_getValue", "Any record of the state, or its absence, with a Merkle proof.",
      [.init("key", .encoded, "an encoded StateKey; 0x06 is the supply"), Self.certified],
      returns: ["value": .optional(.encoded), "proof": Self.proof]
    ) { [self] arguments in
      guard let key = try? StateKey(decoding: arguments.bytes("key")) else {
        throw JSONRPC.Failure.parameters("key isn't an encoded StateKey")
      }
      let (record, proof) = try read(key, arguments)
      return ["value": .optional(record) { .hex($0.encoded) }, "proof": proof]
    }
  }

  private var getClaim: RPCMethod {
    let settlement: Schema = ["block": .count, "difficulty": .count, "reward": .text]
    return RPCMethod(
      "ledger_getClaim", "A proved claim and its settlement; null if no block has proved it.",
      [.init("digest", .digest, "the claim's digest")],
      returns: .optional([
        "block": .count, "submitter": .digest, "settlement": .optional(settlement),
      ])
    ) { [self] arguments in
      let (ledger, digest) = (
        try inspect { $0.application }, try Digest(decoding: arguments.bytes("digest"))
      )
      guard case .proof(let proved)? = try ledger.record(.proof(digest)) else { return nil }
      var settlement: JSON = nil
      if case .claim(let claim)? = try ledger.record(.claim(digest)) {
        settlement = [
          "block": .unsigned(claim.height.rawValue),
          "difficulty": .unsigned(claim.outcome.difficulty),
          "reward": "\(claim.reward)",
        ]
      }
      return [
        "block": .unsigned(proved.height.rawValue), "submitter": .hex(proved.submitter.bytes),
        "settlement": settlement,
      ]
    }
  }

  private var getRewards: RPCMethod {
    let validator: Schema = [
      "replica": .count, "stake": .text, "earned": .text, "slashed": .text, "accuracy": .number,
    ]
    return RPCMethod(
      "ledger_getRewards",
      "The supply, and each validator's stake, rewards, penalties and accuracy.",
      returns: ["issued": .text, "rewarded": .text, "burnt": .text, "validators": [validator]],
      cost: .high
    ) { [self] _ in
      let ledger = try inspect { $0.application }
      let supply = try ledger.supply()
      let validators = JSON.list(try ledger.validators()) { validator in
        [
          "replica": .count(validator.id.rawValue), "stake": "\(validator.stake)",
          "earned": "\(validator.earned)", "slashed": "\(validator.slashed)",
          "accuracy": .number(Double(validator.accuracy.permille) / 1e3),
        ]
      }
      return [
        "issued": "\(supply.issued)", "rewarded": "\(supply.rewarded)", "burnt": "\(supply.burnt)",
        "validators": validators,
      ]
    }
  }
}

/// Methods of a node that runs the rollup's contracts, as its L1.
extension NodeService<Contracts> {
  var rollupMethods: [RPCMethod] { [getContracts, getStakes] }

  private var getContracts: RPCMethod {
    let result: Schema = [
      "slasher": .digest, "minimumStake": .text, "validators": .count, "pending": .count,
      "proven": .count, "burnt": .text,
    ]
    return RPCMethod(
      "rollup_getContracts", "The slasher, the number of validators and the heads of the chains.",
      returns: result
    ) { [self] _ in
      let contracts = try inspect { $0.application }
      return [
        "slasher": .hex(contracts.rules.slasher.bytes),
        "minimumStake": "\(contracts.rules.minimumStake)",
        "validators": .count(contracts.validatorCount),
        "pending": .unsigned(contracts.head.pending.rawValue),
        "proven": .unsigned(contracts.head.proven.rawValue), "burnt": "\(contracts.treasury.burnt)",
      ]
    }
  }

  private var getStakes: RPCMethod {
    RPCMethod(
      "rollup_getStakes",
      "The stake of each address and its state: queued, active or leaving; null without a stake.",
      [.init("addresses", [.digest], "public keys of validators")],
      returns: [.optional(["stake": .text, "state": .text])], cost: .high
    ) { [self] arguments in
      let contracts = try inspect { $0.application }
      let keys = (arguments["addresses"].array ?? []).compactMap {
        PublicKey(bytes: $0.bytes ?? [])
      }
      return .list(keys) { key in
        .optional(contracts.stake(of: key)) { stake in
          let state: JSON =
            switch stake.state {
            case .queued: "queued"
            case .active: "active"
            case .leaving: "leaving"
            }
          return ["stake": "\(stake.amount)", "state": state]
        }
      }
    }
  }
}

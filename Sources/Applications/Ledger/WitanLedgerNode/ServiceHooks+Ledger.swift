import Witan
import WitanEvents
import WitanLedger
import WitanNode
import WitanProofs
import WitanService
import WitanText

extension ServiceHooks<Ledger.Rules> {
  /// The `ledger_` methods, the events of verdicts and rewards, and an alert for wrong verdicts.
  public static var ledger: Self {
    var hooks = Self()
    hooks.methods = { [$0.getAccount, $0.getValue, $0.getClaim, $0.getProofBlocks, $0.getRewards] }
    hooks.record = { Ledger.record($0, after: $1, by: $2, in: &$3) }
    let rule = "Less than 95 % of a validator's latest verdicts were right."
    hooks.alerts = [
      Alert("low_accuracy", rule: rule) { try inaccuracy(of: Ledger.validators(in: $0)) }
    ]
    return hooks
  }

  static func inaccuracy(of validators: [Validator]) -> String? {
    let low = validators.filter { $0.accuracy.permille < 950 }
    let texts = low.map { "\($0.id) has an accuracy of \($0.accuracy.permille / 10) %" }
    return texts.isEmpty ? nil : texts.joined(separator: "; ")
  }
}

/// Methods of a node that runs the ledger. Amounts are decimal strings of tokens, because they can
/// exceed the integers of JavaScript.
extension NodeService<Ledger.Rules> {
  private static let certified = RPCMethod.Parameter(
    "certified", .flag, default: false,
    "read the state of the last stable checkpoint, and add its certificate")

  private static let proof: Schema = [
    "block": .count, "root": .digest, "proof": .encoded, "checkpoint": .optional(.encoded),
  ]

  /// A record, and its proof for `witan client verify`.
  private func read(
    _ key: StateKey, _ arguments: RPCMethod.Arguments
  ) throws -> (record: Record?, proof: JSON) {
    let isCertified = arguments["certified"] == true
    let (state, block, checkpoint) = try inspect {
      host -> (StateMap?, SequenceNumber, CheckpointCertificate?) in
      guard isCertified else { return (host.application.state, host.replica.executed, nil) }
      let checkpoint = host.stableCheckpoint
      return (
        checkpoint.flatMap { host.state(at: $0.sequence) }, checkpoint?.sequence ?? 0, checkpoint
      )
    }
    guard let state else {
      throw RPCError.unavailable("this node has no certified state yet; leave out certified")
    }
    let shown = try LedgerProof(of: key, in: state)
    let proof: JSON = [
      "block": .unsigned(block.rawValue), "root": .hex(shown.root.bytes),
      "proof": .hex(shown.encoded), "checkpoint": .optional(checkpoint) { .hex($0.encoded) },
    ]
    return (try shown.record(under: shown.root), proof)
  }

  fileprivate var getAccount: RPCMethod {
    RPCMethod(
      "ledger_getAccount", "The balance and the next nonce of an account, with a Merkle proof.",
      [.init("address", .digest, "the account's public key"), Self.certified],
      returns: ["balance": .text, "nonce": .count, "proof": Self.proof], needsToken: false
    ) { [self] arguments in
      let (record, proof) = try read(
        .account(PublicKey(decoding: arguments.bytes("address"))), arguments)
      let account = if case .account(let account)? = record { account } else { Account() }
      return ["balance": "\(account.balance)", "nonce": .unsigned(account.nonce), "proof": proof]
    }
  }

  fileprivate var getValue: RPCMethod {
    RPCMethod(
      "ledger_getValue", "Any record of the state, or its absence, with a Merkle proof.",
      [.init("key", .encoded, "an encoded StateKey; 0x06 is the supply"), Self.certified],
      returns: ["value": .optional(.encoded), "proof": Self.proof], needsToken: false
    ) { [self] arguments in
      guard let key = try? StateKey(decoding: arguments.bytes("key")) else {
        throw RPCError.parameters("key isn't an encoded StateKey")
      }
      let (record, proof) = try read(key, arguments)
      return ["value": .optional(record) { .hex($0.encoded) }, "proof": proof]
    }
  }

  private static let settlement = Schema.optional([
    "block": .count, "difficulty": .count, "reward": .text,
  ])

  /// Null until a quorum has given verdicts on the claim.
  private static func settlement(of digest: Digest, in ledger: Ledger) throws -> JSON {
    guard case .claim(let claim)? = try ledger.record(.claim(digest)) else { return nil }
    return [
      "block": .unsigned(claim.height.rawValue), "difficulty": .unsigned(claim.outcome.difficulty),
      "reward": "\(claim.reward)",
    ]
  }

  fileprivate var getClaim: RPCMethod {
    RPCMethod(
      "ledger_getClaim", "A proved claim and its settlement; null if no block has proved it.",
      [.init("digest", .digest, "the claim's digest")],
      returns: .optional(["block": .count, "submitter": .digest, "settlement": Self.settlement]),
      needsToken: false
    ) { [self] arguments in
      let ledger = try Ledger(state: inspect { $0.application.state })
      let digest = try Digest(decoding: arguments.bytes("digest"))
      guard case .proof(let proved)? = try ledger.record(.proof(digest)) else { return nil }
      return [
        "block": .unsigned(proved.height.rawValue), "submitter": .hex(proved.submitter.bytes),
        "settlement": try Self.settlement(of: digest, in: ledger),
      ]
    }
  }

  fileprivate var getProofBlocks: RPCMethod {
    let claim: Schema = [
      "digest": .digest, "title": .text, "finding": .text, "lastAssertion": .text,
      "settlement": Self.settlement,
    ]
    return RPCMethod(
      "ledger_getProofBlocks", "The recent blocks that have proved new claims, newest first.",
      [.init("count", .integer(1...20), default: 6, "number of blocks")],
      returns: [["block": .count, "claims": [claim]]], cost: .high
    ) { [self] arguments in
      let recent = recentBlocks
      let ledger = try Ledger(state: inspect { $0.application.state })
      var blocks: [JSON] = []
      for (height, requests) in recent.reversed() where blocks.count < arguments.count("count") {
        var claims: [JSON] = []
        for operation in requests.flatMap(\.commands) where LedgerOperation.carriesClaim(operation)
        {
          guard case .prove(let signed)? = try? LedgerOperation(decoding: operation) else {
            continue
          }
          let claim = signed.claim
          let digest = claim.digest
          guard case .proof(let proved)? = try ledger.record(.proof(digest)),
            proved.height == height
          else { continue }
          claims.append([
            "digest": .hex(digest.bytes), "title": .string(claim.title),
            "finding": .string(claim.expectation.finding),
            "lastAssertion": .string(claim.lastAssertion),
            "settlement": try Self.settlement(of: digest, in: ledger),
          ])
        }
        guard !claims.isEmpty else { continue }
        blocks.append(["block": .unsigned(height.rawValue), "claims": .array(claims)])
      }
      return .array(blocks)
    }
  }

  fileprivate var getRewards: RPCMethod {
    let validator: Schema = [
      "replica": .count, "stake": .text, "earned": .text, "slashed": .text, "accuracy": .number,
    ]
    return RPCMethod(
      "ledger_getRewards",
      "The supply, and each validator's stake, rewards, penalties and accuracy.",
      returns: ["issued": .text, "rewarded": .text, "burnt": .text, "validators": [validator]],
      cost: .high, needsToken: false
    ) { [self] _ in
      let ledger = try Ledger(state: inspect { $0.application.state })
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

import Witan
import WitanLedger
import WitanRollup
import WitanService

extension ValidatorNode {
  var methods: [RPCMethod] {
    let slashable = RPCMethod.getSlashable(memory: ValidatorDuties.memory) { [self] window in
      state.withLock { $0.duties }.report(window: window)
    }
    return [getStatus, getAccount, sendTransactions, getTransaction, slashable]
  }

  /// An earlier state would give wrong balances and nonces.
  private func synced<Value: Sendable>(_ body: (inout State) -> Value) throws -> Value {
    if let value = state.withLock({ $0.validator.isSynced ? body(&$0) : nil }) { return value }
    throw RPCError.unavailable("the validator is syncing from L1")
  }

  private var getStatus: RPCMethod {
    let result: Schema = [
      "chain": .digest, "slot": .count, "epoch": .count, "pending": .count, "proven": .count,
      "finalised": .count, "stateRoot": .digest,
      "pendingTransactions": .count, "provenTransactions": .count, "waitingTransactions": .count,
      "peers": .count, "committee": [.digest], "steps": .any,
    ]
    return RPCMethod(
      "rollup_getStatus",
      "The three chains, the committee, and this validator's total time for each step.",
      returns: result, needsToken: false
    ) { [self] _ in
      let state = try synced { $0 }
      let validator = state.validator
      let table = state.validator.state.rules.timetable
      let proven = validator.chain.unproven.reduce(validator.chain.transactions) {
        $0 - Int($1.transactions)
      }
      let steps = RollupValidator.Step.allCases.map { step in
        let (count, transactions, time) = state.steps[step] ?? (0, 0, 0)
        return JSON.Member(
          key: step.rawValue,
          value: [
            "count": .count(count), "transactions": .count(transactions),
            "micros": .count(time.rawValue),
          ])
      }
      return [
        "chain": .hex(genesis.chain.bytes),
        "slot": .count(table.slot(at: Micros(SystemClock.timeOfDay)).rawValue),
        "epoch": .count(table.epoch(at: Micros(SystemClock.timeOfDay)).rawValue),
        "pending": .count(validator.state.number.rawValue),
        "proven": .count(validator.status?.head.proven.rawValue ?? 0),
        "finalised": .count(state.finalised.rawValue),
        "stateRoot": .hex(validator.state.root.bytes),
        "pendingTransactions": .count(validator.chain.transactions),
        "provenTransactions": .count(proven), "waitingTransactions": .count(validator.queue.count),
        "peers": .count(validator.peers),
        "committee": .list(validator.status?.committee.members ?? []) { .hex($0.bytes) },
        "steps": .object(steps),
      ]
    }
  }

  private var getAccount: RPCMethod {
    RPCMethod(
      "rollup_getAccount", "An account's balance on the pending chain, and its next free nonce.",
      [.init("address", .digest, "the account's public key")],
      returns: ["balance": .text, "nonce": .count], needsToken: false
    ) { [self] arguments in
      let key = try PublicKey(decoding: arguments.bytes("address"))
      let validator = try synced { $0.validator }
      return [
        "balance": "\(validator.state[key].balance)",
        "nonce": .unsigned(validator.queue.nextNonce(of: key, in: validator.state)),
      ]
    }
  }

  private var sendTransactions: RPCMethod {
    RPCMethod(
      "rollup_sendTransactions",
      "Gossips signed transactions. For each, returns null, known, or the reason for refusing it.",
      [.init("transactions", [.hex(bytes: 144)], "encoded transactions")],
      returns: [.optional(.text)], needsToken: false
    ) { [self] arguments in
      .array(
        try (arguments["transactions"].array ?? []).map { text in
          try synced { state -> JSON in
            do {
              return try state.validator.submit(RollupTransaction(decoding: text.bytes ?? []))
                ? .null : "known"
            } catch { return "\(error)" }
          }
        })
    }
  }

  private var getTransaction: RPCMethod {
    RPCMethod(
      "rollup_getTransaction",
      "The block of a recent transaction, and its chain: pending, proven or finalised; null without a block.",
      [.init("digest", .digest, "the transaction's digest")],
      returns: .optional(["block": .count, "chain": .text]), needsToken: false
    ) { [self] arguments in
      let digest = try Digest(decoding: arguments.bytes("digest"))
      let state = try synced { $0 }
      guard let block = state.validator.queue.block(of: digest) else { return nil }
      let isProven = block <= state.validator.status?.head.proven ?? 0
      return [
        "block": .count(block.rawValue),
        "chain": block <= state.finalised ? "finalised" : isProven ? "proven" : "pending",
      ]
    }
  }
}

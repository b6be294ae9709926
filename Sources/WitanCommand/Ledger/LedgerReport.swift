import Witan
import WitanLedger
import WitanText

/// The output of `witan ledger`.
struct LedgerReport {
  let saved: SavedLedger
  let output: Output

  private var heightFact: Fact { Fact("height", .unsigned(saved.height.rawValue), "height") }
  private var rootFact: Fact { Fact("root", .string(saved.ledger.root.hex), "root") }

  func printSupply() throws {
    let ledger = saved.ledger
    let (supply, validators) = (try ledger.supply(), try ledger.validators())
    let staked = validators.reduce(UInt64(0)) { sum, validator in
      sum &+ validator.stake.units &+ validator.leaving.reduce(0) { $0 &+ $1.amount.units }
    }
    let bound = staked &+ supply.burnt.units &+ supply.pool.units &+ supply.held.units
    func amount(_ key: String, _ title: String?, _ amount: Amount) -> Fact {
      Fact(key, .unsigned(amount.units), title, "\(amount)")
    }
    let amounts = [
      amount("issued", "issued", supply.issued),
      amount("rewarded", "issued as rewards", supply.rewarded),
      amount("staked", "staked", Amount(staked)),
      amount(
        "circulating", "in accounts",
        Amount(supply.issued.units &- min(bound, supply.issued.units))),
      amount("pool", "reward pool", supply.pool), amount("held", "held", supply.held),
      amount("burnt", "burnt", supply.burnt),
    ]
    let list = ValidatorList(validators, floor: ledger.economy.accuracyFloor)
    let allowance = ledger.economy.allowance(at: saved.height)
    output.table(
      ([heightFact, rootFact] + amounts + [.text("maximum of rewards", "\(allowance)")]).table)
    output.line()
    output.table(list.table)
    output.record(
      [
        heightFact, rootFact, Fact("supply", amounts.json),
        Fact("validators", .array(list.records.map(\.json))),
      ].json)
  }

  func printAccount(of key: PublicKey) throws {
    let account = try saved.ledger.account(of: key)
    output.show([Fact("key", .string(key.hex), "key")] + facts(of: account))
  }

  /// Prints a validator, and the account of its owner.
  func printValidator(_ id: ReplicaID) throws {
    guard let validator = try saved.ledger.validator(id) else {
      throw Diagnostic("there is no validator \(id)", remedy: "see witan ledger show")
    }
    let account = try saved.ledger.account(of: validator.owner)
    let list = ValidatorList([validator])
    output.table(list.table)
    output.line()
    output.show(
      [
        Fact("validator", list.records[0].json), .text("owner", validator.owner.hex),
      ] + facts(of: account))
  }

  private func facts(of account: WitanLedger.Account) -> [Fact] {
    [
      Fact("balance", .unsigned(account.balance.units), "balance", "\(account.balance) tokens"),
      Fact("nonce", .unsigned(account.nonce), "nonce"), heightFact, rootFact,
    ]
  }

  // MARK: Proofs

  /// Verifies a proof under a trusted root, or under the root that the proof names.
  static func verify(proof bytes: [UInt8], under root: Digest?, _ output: Output) throws {
    let (proof, record) = try InvalidLedger.wrapping("the proof is invalid") {
      let proof = try LedgerProof(decoding: bytes)
      return (proof, try proof.record(under: root ?? proof.root))
    }
    if root == nil { output.note("this is the root in the proof; give --root to check another") }
    output.show([
      Fact("valid", true, "valid", "yes", .good),
      Fact("root", .string((root ?? proof.root).hex), "root"), fact(of: record),
    ])
  }

  private static func fact(of record: Record?) -> Fact {
    let (json, text): (JSON, String) =
      switch record {
      case .account(let account)?:
        (
          ["balance": .unsigned(account.balance.units), "nonce": .unsigned(account.nonce)],
          "an account with \(account.balance) tokens"
        )
      case .validator(let validator)?:
        (
          ValidatorList([validator]).records[0].json,
          "validator \(validator.id) with a stake of \(validator.stake) tokens"
        )
      case let record?: (.string(Hex.encode(record.encoded)), "of another kind")
      case nil: (.null, "none")
      }
    return Fact("record", json, "record", text)
  }
}

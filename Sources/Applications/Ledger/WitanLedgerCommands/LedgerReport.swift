import Witan
import WitanLedger
import WitanNode
import WitanProgram
import WitanText

/// The output of `witan ledger`.
struct LedgerReport {
  let read: (StateKey) throws -> Record?

  /// Reads a live network.
  init(_ options: ClientOptions) throws {
    try options.expect(LedgerApplication.self)
    let client = try options.client(of: Ledger.Rules.self)
    read = { key in try options.wait { try await client.read(key.row) } }
  }

  /// Reads the last certified state in a node's folder, and checks all its records.
  init(folder: String) throws {
    let ledger = try Ledger.certified(in: folder).ledger
    read = { try ledger.record($0) }
  }

  func printSupply(_ output: Output) throws {
    let supply = try read(.supply).supply
    let validators: [Validator] = try read(.roster).roster.compactMap {
      try read(.validator($0)).validator
    }
    let members = try read(.epochMembers).epochMembers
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
    let list = ValidatorList(validators, floor: Economy().accuracyFloor)
    let ids = members?.seats.map(\.id) ?? []
    let seats = Fact(
      "members", .list(ids) { .count($0.rawValue) }, "members",
      ids.map(\.description).joined(separator: " "))
    output.table((amounts + [seats]).table)
    output.line()
    output.table(list.table)
    output.record(
      [seats, Fact("supply", amounts.json), Fact("validators", .array(list.records.map(\.json)))]
        .json)
  }

  func printAccount(of key: PublicKey, _ output: Output) throws {
    let account = try read(.account(key)).account
    output.show([
      Fact("key", .string(key.hex), "key"),
      Fact("balance", .unsigned(account.balance.units), "balance", "\(account.balance) tokens"),
      Fact("nonce", .unsigned(account.nonce), "nonce"),
    ])
  }

  // MARK: Proofs

  /// What a transition or the proof of a record shows, under a trusted root or the one that it
  /// names. Nil for any other file.
  static func facts(
    ofProof bytes: [UInt8], on chain: Digest, under root: Digest?, _ output: Output
  ) throws -> [Fact]? {
    if let transition = try? StateTransition(decoding: bytes) {
      try transition.check(on: chain)
      if let root, root != transition.after {
        throw TransitionError.wrongRoot(claimed: root, found: transition.after)
      }
      output.note("compare the root before with a certified one, too")
      return transition.facts
    }
    guard let proof = try? LedgerProof(decoding: bytes) else { return nil }
    let record = try proof.record(under: root ?? proof.root)
    return [Fact("root", .string((root ?? proof.root).hex), "root"), fact(of: record)]
  }

  private static func fact(of record: Record?) -> Fact {
    func row(_ json: JSON, _ text: String) -> Fact { Fact("record", json, "record", text) }
    switch record {
    case .account(let account)?:
      return row(
        ["balance": .unsigned(account.balance.units), "nonce": .unsigned(account.nonce)],
        "an account with \(account.balance) tokens")
    case .validator(let validator)?:
      return row(
        ValidatorList([validator]).records[0].json,
        "validator \(validator.id) with a stake of \(validator.stake) tokens")
    case let record?: return row(.string(Hex.encode(record.encoded)), "of another kind")
    case nil: return row(.null, "none")
    }
  }
}

extension Ledger {
  /// The last certified state in a node's folder.
  static func certified(in folder: String) throws -> (ledger: Ledger, block: SequenceNumber) {
    let source = try DataFolder(folder).readSource(includingDistrusted: false)
    guard let summary = Journal.Recovery(source.records).foundation?.summary else {
      throw WitanError(
        "it has no certified state yet", remedy: "ask the network with --cluster", in: folder)
    }
    guard
      let ledger = try? Ledger(state: StateMap(root: summary.applicationRoot, in: source.pages)),
      (try? ledger.audit().holdings) == 0
    else {
      throw WitanError(
        "its state is damaged, or isn't a ledger", remedy: "give another node's folder", in: folder)
    }
    return (ledger, summary.sequence)
  }
}

import Witan
import WitanCrypto
import WitanLedger
import WitanNode
import WitanText

/// The output of `witan ledger`.
struct LedgerReport {
  let place: LedgerPlace
  let output: Output

  private var heightFact: Fact { Fact("height", .unsigned(place.height.rawValue), "height") }
  private var rootFact: Fact { Fact("root", .string(place.tree.root.hex), "root") }

  func printSupply() throws {
    let ledger = try place.ledger()
    let (supply, validators) = try InvalidLedger.wrapping {
      (try ledger.supply(), try ledger.validators())
    }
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
    let allowance = ledger.economy.allowance(at: place.height)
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
    let account = try InvalidLedger.wrapping { try place.ledger().account(of: key) }
    output.show([Fact("key", .string(key.hex), "key")] + facts(of: account))
  }

  /// Prints a validator, and the account of its owner.
  func printValidator(_ id: ReplicaID) throws {
    let found = try InvalidLedger.wrapping { () -> (Validator, WitanLedger.Account)? in
      let ledger = try place.ledger()
      return try ledger.validator(id).map { ($0, try ledger.account(of: $0.owner)) }
    }
    guard let (validator, account) = found else {
      throw Diagnostic("there is no validator \(id)", remedy: "see witan ledger show")
    }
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

  /// Proves the record of a key, or that there is none.
  func prove(_ key: StateKey, to path: String?) throws {
    let (proof, record) = try InvalidLedger.wrapping {
      let proof = try LedgerProof(of: key, in: place.tree)
      return (proof, try proof.record(under: place.tree.root))
    }
    let bytes = proof.encoded
    if let path { try TextFile.write(bytes, to: path) }
    let size = Human.bytes(Int64(bytes.count))
    output.show([
      rootFact, heightFact, Self.fact(of: record),
      Fact(
        "proof", .string(Hex.encode(bytes)), "proof",
        path.map { "\(size) in \($0)" } ?? "\(size); give --out to save it"),
    ])
  }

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

  // MARK: Verification

  /// Checks the whole ledger and its history.
  func verify(under root: Digest?) throws {
    if let root, root != place.tree.root {
      throw InvalidLedger("the root is \(place.tree.root), not \(root)")
    }
    let (entries, surplus, blocks) = try InvalidLedger.wrapping {
      if let backing = place.backing { _ = try TreeStore(backing).verify() }
      let (entries, surplus) = try place.tree.audit()
      return (entries, surplus, try place.backing.map(checkHistory) ?? 0)
    }
    guard surplus == 0 else {
      throw InvalidLedger("the records differ by \(surplus) units from the issued amount")
    }
    output.show([
      Fact("valid", true, "valid", "yes", .good), heightFact, rootFact,
      Fact("entries", .count(entries), "entries"), Fact("blocks", .count(blocks), "blocks checked"),
    ])
  }

  /// Follows the history from the first root to the last. Returns the number of blocks.
  private func checkHistory(_ backing: SQLiteBacking) throws -> Int {
    guard let first = try backing.roots().first, let genesis = try backing.genesis() else {
      return 0
    }
    var history = LedgerHistory(
      chain: genesis.digest, height: SequenceNumber(first.height), root: first.root,
      economy: try place.ledger().economy)
    var blocks = 0
    while let transition = try backing.transition(from: history.height.next) {
      try InvalidLedger.wrapping("block \(transition.height)") { try history.append(transition) }
      blocks += 1
    }
    guard history.root == place.tree.root else {
      throw InvalidLedger(
        "the history leads to \(history.root), but the state is \(place.tree.root)")
    }
    return blocks
  }

  /// Prints the changes of each block. Returns whether all of them are valid.
  func printHistory(_ first: UInt64, _ last: UInt64) throws -> Bool {
    guard let backing = place.backing else {
      throw Diagnostic("a snapshot has no history", remedy: "give a folder")
    }
    var records: [[Fact]] = []
    var isValid = true
    try InvalidLedger.wrapping {
      var next = SequenceNumber(first)
      let chain = try backing.genesis()?.digest ?? .zero
      while let transition = try backing.transition(from: next), transition.height.rawValue <= last
      {
        var fault: String?
        do { try transition.check(on: chain) } catch { fault = "\(error)" }
        isValid = isValid && fault == nil
        records.append(Self.facts(of: transition, fault))
        guard transition.height.rawValue < .max else { break }
        next = transition.height.next
      }
    }
    output.show(records)
    return isValid
  }

  private static func facts(of transition: StateTransition, _ fault: String?) -> [Fact] {
    func growth(_ key: String, _ amount: (Supply) -> Amount, _ style: TextStyle? = nil) -> Fact {
      let growth = transition.supplies.map { Amount(amount($1).units &- amount($0).units) }
      return Fact(key, .unsigned(growth?.units ?? 0), key, growth.map { "\($0)" } ?? "", style)
    }
    return [
      Fact(
        "height", .unsigned(transition.height.rawValue), "block", "#\(transition.height)", .strong),
      Fact("before", .string(transition.before.hex), "before", transition.before.short, .faint),
      Fact("after", .string(transition.after.hex), "after", transition.after.short, .faint),
      Fact("changes", .count(transition.changes.count), "changes"),
      Fact("sum", .string("\(transition.sum)")), growth("rewards", \.rewarded),
      growth("burnt", \.burnt, .bad),
      Fact(
        "fault", .optional(fault, JSON.string), "", fault ?? "valid", fault == nil ? .good : .bad),
    ]
  }
}

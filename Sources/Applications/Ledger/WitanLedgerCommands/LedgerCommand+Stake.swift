import Witan
import WitanLedger
import WitanNode
import WitanProgram

extension LedgerCommand {
  private static let validator = Parameter<Options>.option(
    "validator", \.subject, .text("KEY"),
    "the validator's node key; a new validator needs the key file, not the public key (default: --key)"
  )

  static let stake = transaction(
    "stake", "stake tokens, to become a member",
    "A validator needs a stake of 1,000 tokens to be a member, and its stake is its voting power. This command prints the validator's number: run its node with that number as --replica. The validator becomes a member once its node has caught up, but the ledger changes its members at most once per term. Staking any amount also ends a suspension.",
    [amount(isRequired: true), validator], example: "5000 --validator node.key"
  ) { options, client, own in
    let known = try await client.validator(with: options.subject)
    var id = known?.id ?? 0
    var operations = [LedgerOperation]()
    if known == nil {
      let signer = Signer(try ClientOptions(key: options.subject).secret())
      let followers = try await client.governance().followers
      id = followers.first { $0.key == signer.publicKey }?.id ?? 0
      let taken = followers.filter { $0.key != signer.publicKey }.map(\.id)
      while try await client[.validator(id)] != nil || taken.contains(id) {
        id = ReplicaID(id.rawValue + 1)
      }
      let signed = LedgerOperation.registration(id, owner: own, chain: client.genesis.digest)
      operations = [
        .register(id, key: signer.publicKey, signature: signed.withUnsafeBytes(signer.sign))
      ]
    }
    operations.append(
      .stake(id, amount: options.amount ?? 0, nonce: try await client[.account(own)].account.nonce))
    try await client.submit(atomically: operations)
    return try await client.facts(of: id)
  }

  static let unstake = transaction(
    "unstake", "take stake back, by default all of it",
    "Below 1,000 tokens a validator stops being a member. The tokens can be slashed for 21 more days. Then call this again without an amount, to have them paid out.",
    [amount(isRequired: false), validator], example: "--validator node.key"
  ) { options, client, _ in
    guard let known = try await client.validator(with: options.subject) else {
      throw LedgerError.unknownValidator
    }
    let isDue = known.leaving.contains { $0.due.map { $0 <= SystemClock.timeOfDay } == true }
    let amount = options.amount ?? (isDue ? 0 : known.stake)
    try await client.submit(amount == 0 ? .withdraw(known.id) : .unstake(known.id, amount: amount))
    return try await client.facts(of: known.id)
  }
}

extension ApplicationClient<Ledger.Rules> {
  fileprivate func validator(with key: String?) async throws -> Validator? {
    guard
      case .name(let id) = try await self[
        .validatorKey(PublicKey(argument: key ?? "", of: "--validator"))]
    else { return nil }
    return try await self[.validator(id)].validator
  }
}

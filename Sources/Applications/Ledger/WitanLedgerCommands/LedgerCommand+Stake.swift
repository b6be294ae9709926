import Witan
import WitanLedger
import WitanNode
import WitanProgram

extension LedgerCommand {
  private static let validator = Parameter<Options>.option(
    "validator", \.subject, .text("KEY"),
    "the key of its node; a file for a new validator (default: --key)")

  static let stake = transaction(
    "stake", "stake tokens, to become a member",
    "With 1,000 tokens a validator is a member, and its stake is its voting power. Then run its node with the number that this prints as --replica.",
    [amount(isRequired: true), validator], example: "5000 --validator node.key"
  ) { options, client, own in
    let (amount, members) = try await (options.amount ?? 0, client.governance().members)
    let known = try await client.validator(with: options.subject)
    var id = known?.id ?? 0
    var operations = [LedgerOperation]()
    if known == nil {
      while try await client[.validator(id)] != nil { id = ReplicaID(id.rawValue + 1) }
      let signer = Signer(try ClientOptions(key: options.subject).secret())
      let signed = LedgerOperation.registration(id, owner: own, chain: client.genesis.digest)
      operations = [
        .register(id, key: signer.publicKey, signature: signed.withUnsafeBytes(signer.sign))
      ]
    }
    operations.append(
      .stake(id, amount: amount, nonce: try await client[.account(own)].account.nonce))
    return try await client.change(
      id, to: amount.plus(known?.stake ?? 0), among: members, by: operations)
  }

  static let unstake = transaction(
    "unstake", "take stake back, by default all of it",
    "Below 1,000 tokens a validator stops being a member. The tokens can be slashed for 21 more days. Then call this again without an amount, to have them paid out.",
    [amount(isRequired: false), validator], example: "--validator node.key"
  ) { options, client, _ in
    guard let known = try await client.validator(with: options.subject) else {
      throw LedgerRefusal.unknownValidator
    }
    let isDue = known.leaving.contains { $0.due.map { $0 <= SystemClock.timeOfDay } == true }
    let amount = options.amount ?? (isDue ? 0 : known.stake)
    return try await client.change(
      known.id, to: known.stake.minus(amount), among: client.governance().members,
      by: [amount == 0 ? .withdraw(known.id) : .unstake(known.id, amount: amount)])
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

  /// Changes a stake unless that would stop the network, and waits for the epoch with the new voting power.
  fileprivate func change(
    _ id: ReplicaID, to stake: Amount, among members: Membership, by operations: [LedgerOperation]
  ) async throws -> [Fact] {
    let power = stake < Economy().minimumStake ? 0 : stake.units
    let next =
      members.members.filter { $0.id != id }.map { ($0.id, $0.power.rawValue) } + [(id, power)]
    let statuses = await self.statuses(within: .seconds(2))
    let voting = next.filter { statuses[$0.0]?["votes"] == true }.reduce(0) { $0 + $1.1 }
    guard 3 * voting > 2 * next.reduce(0, { $0 + $1.1 }) else {
      throw Diagnostic(
        "the members that vote now would have no quorum",
        remedy: "change the stake by less, and start all nodes before the next step")
    }
    try await submit(atomically: operations)
    if try await self.governance().parameters.epochLength > 0 {
      try await wait(for: .epochMembers) {
        $0.epochMembers?.seats.first { $0.id == id }?.power.rawValue ?? 0 == power
      }
    }
    return try await facts(of: id)
  }
}

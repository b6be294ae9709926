import Witan
import WitanEvents
import WitanLedger
import WitanLedgerNode
import WitanNodeProofs
import WitanProgram
import WitanProofs
import WitanService

/// The ledger on the nodes of `witan`. Each member stakes its voting power, and the owner has a
/// million tokens.
package enum LedgerApplication: NodeApplication {
  /// The application's data in the genesis.
  private struct Founding: CanonicalAsCBOR {
    let owner: PublicKey
    let start: Timestamp
    let term: Micros
  }

  package static let power = VotingPower(Amount.tokens(10_000).units)
  package static let hooks = ServiceHooks<Ledger.Rules>.ledger
  package static let term = Parameter<Micros?>.option(
    "term", \.self, .duration(.seconds(1)...Micros.seconds(86_400)),
    "minimum time between changes of a new ledger's members (default: 60m)")

  package static let files = ApplicationFiles(
    of: name,
    claim: { operation in
      guard case .prove(let signed)? = try? LedgerOperation(decoding: operation) else { return nil }
      return signed.claim
    }, facts: LedgerReport.facts(ofProof:on:under:_:))

  package static func genesis(
    from draft: GenesisDraft, owner: PublicKey, term: Micros? = nil
  ) throws -> Genesis {
    var draft = draft
    // A ledger's members follow its stakes.
    draft.parameters.epochLength = draft.parameters.checkpointInterval &* 4
    // A transition leads from one certified root to another only if roots depend on nothing but the
    // rows.
    draft.parameters.deltaThreshold = .max
    draft.parameters.apply(draft.settings)
    let founding = Founding(
      owner: owner, start: SystemClock.timeOfDay, term: term ?? Micros(Economy().term))
    return try draft.genesis(of: Self.self, data: founding.encoded) {
      Ledger.Rules(ledger($0, founding))
    }
  }

  package static func application(of genesis: Genesis) throws -> Ledger.Rules {
    Ledger.Rules(
      ledger(genesis.members.members, try Founding(decoding: genesis.applicationData)),
      network: Ledger.Network(genesis: genesis, scheme: .remembered(VerificationCache())))
  }

  package static func founding(of genesis: Genesis) throws -> JSON {
    let founding = try Founding(decoding: genesis.applicationData)
    return [
      "owner": .string(founding.owner.hex), "start": .string(Micros(founding.start).date),
      "term": "\(founding.term)",
    ]
  }

  package static func agent(for configuration: NodeConfiguration) -> (any NodeAgent)? {
    ValidatorAgent(for: configuration)
  }

  private static func ledger(_ members: [Member], _ founding: Founding) -> LedgerGenesis {
    var genesis = LedgerGenesis()
    genesis.economy.start = founding.start
    genesis.economy.term = Duration(founding.term)
    // Nodes pay a fee to report a vote for false claims.
    genesis.balances =
      [(founding.owner, .tokens(1_000_000))] + members.map { ($0.key, .tokens(1_000)) }
    genesis.seats = members.map {
      LedgerGenesis.Seat(id: $0.id, key: $0.key, owner: $0.key, stake: Amount($0.power.rawValue))
    }
    return genesis
  }
}

extension LedgerError: ApplicationRefusal {}

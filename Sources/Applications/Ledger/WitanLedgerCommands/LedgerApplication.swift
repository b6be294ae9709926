import Witan
import WitanLedger
import WitanLedgerNode
import WitanNodeProofs
import WitanProgram
import WitanProofs
import WitanService

/// The ledger on the nodes of `witan`. Each member stakes its voting power, and the owner has a million
/// tokens.
package enum LedgerApplication: NodeApplication {
  /// The application's data in the genesis.
  private struct Founding: CanonicalAsCBOR {
    let owner: PublicKey
    let start: Micros
  }

  package static let name = Ledger.Rules.name
  package static let power = VotingPower(Amount.tokens(10_000).units)
  package static let hooks = ServiceHooks<Ledger>.ledger

  package static let theorem = ReceiptTheorem(of: name) { operation in
    guard case .prove(let signed)? = try? LedgerOperation(decoding: operation) else { return nil }
    return signed.claim.theorem
  }

  package static func genesis(from draft: GenesisDraft, owner: PublicKey) throws -> Genesis {
    var draft = draft
    // A ledger's members follow its stakes. Shorter epochs would also shorten the leaders' turns.
    draft.parameters.epochLength = draft.parameters.checkpointInterval &* 4
    draft.parameters.apply(draft.settings)
    try draft.chooseSolver()
    let founding = Founding(owner: owner, start: SystemClock.timeOfDay)
    return try draft.genesis(of: Self.self, data: founding.encoded) { try ledger($0, founding) }
  }

  package static func firstState(for configuration: inout NodeConfiguration) throws -> Ledger {
    try configuration.judgeClaims(of: ledger(of: configuration.genesis))
  }

  package static func firstState(of genesis: Genesis) throws -> Ledger {
    var ledger = try ledger(of: genesis)
    ledger.network = Ledger.Network(genesis: genesis, adjudicator: ProofPool())
    return ledger
  }

  private static func ledger(of genesis: Genesis) throws -> Ledger {
    try ledger(genesis.members.members, Founding(decoding: genesis.applicationData))
  }

  private static func ledger(_ members: [Member], _ founding: Founding) throws -> Ledger {
    var genesis = LedgerGenesis()
    genesis.economy.start = founding.start
    // Nodes pay a deposit to report a vote for false claims.
    genesis.balances =
      [(founding.owner, .tokens(1_000_000))] + members.map { ($0.key, .tokens(1_000)) }
    genesis.seats = members.map {
      LedgerGenesis.Seat(id: $0.id, key: $0.key, owner: $0.key, stake: Amount($0.power.rawValue))
    }
    return try Ledger(genesis)
  }
}

extension LedgerRefusal: ApplicationRefusal {}

import Witan
import WitanEvents

extension Cluster {
  /// The voting power for a weight of one in the scenario. For a ledger, that is many tokens.
  var powerOfOne: UInt64 {
    guard let first = genesis.members.members.first else { return 1 }
    let weight = configuration.powers.first?.rawValue ?? 1
    return max(1, first.power.rawValue / max(1, weight))
  }

  /// A voting power as a weight of the scenario, in decimal.
  public func weight(of power: VotingPower) -> String { power.votes(ofOne: powerOfOne) }
}

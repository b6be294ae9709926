import Witan
import WitanSimulation

extension Scenario {
  /// The names of a replica's adversaries.
  func roles(of name: ReplicaID) -> [String] {
    adversaries.filter { $0.machines.contains(Int(name.rawValue)) }.map(\.adversary)
  }
}

extension Cluster {
  /// The voting power as a number of replicas, or as a weight if the replicas' weights differ.
  func text(of power: VotingPower, roundedUp: Bool = false) -> String {
    let powers = Set(genesis.members.members.map(\.power.rawValue))
    guard powers.count == 1, let one = powers.first, one > 0 else {
      return "weight \(weight(of: power))"
    }
    let (count, rest) = power.rawValue.quotientAndRemainder(dividingBy: one)
    return "\(roundedUp && rest > 0 ? count + 1 : count)"
  }
}

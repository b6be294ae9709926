import Testing
import Witan
import WitanSimulation

/// Collects the events of a trial about which properties make statements. It judges nothing.
struct History: Checker {
  var context: CheckerContext
  let findings = Findings()
  private(set) var suspected: Set<ReplicaID> = []
  private(set) var entered: [(view: View, leader: ReplicaID)] = []
  /// The blocks that correct replicas found invalid.
  private(set) var refused: Set<Digest> = []
  private(set) var approvedByFaulty: Set<Digest> = []

  static func trial(of scenario: Scenario) throws -> (Trial, History) {
    let trial = try Trial(ofNarrow: scenario) { [History(context: $0)] }
    return (trial, try #require(trial.checkers.first as? History))
  }

  mutating func observe(_ observation: Observation) {
    let isCorrect = context.isCorrect(observation.node)
    switch observation.event {
    case .report(.suspected(let leader, _, _)): suspected.insert(leader)
    case .report(.enteredView(_, let view, let leader)): entered.append((view, leader))
    case .validated(let block, .invalid) where isCorrect: refused.insert(block.digest)
    case .sent(.prepare(let vote), _) where !isCorrect:
      approvedByFaulty.insert(vote.statement.digest)
    default: break
    }
  }
}

import Synchronization
import Witan
import WitanCrypto
import WitanSimulation

/// The results of a completed scenario. Properties that use the same cases share them.
final class ScenarioResult: Sendable {
  let violations: [Violation]
  /// Whether all blocks were decided, and all requests executed.
  let isLive: Bool
  let noProgressReason: NoProgressReason?
  /// The number of blocks executed by every correct member.
  let decided: SequenceNumber
  /// The decided blocks, in order.
  let blocks: [Run.DecidedBlock]
  /// The suspected leaders, and the requested views.
  let suspicions: [(leader: ReplicaID, asks: View)]
  /// The entered views and their leaders.
  let entered: [(view: View, leader: ReplicaID)]
  /// The evidence held by correct replicas.
  let proofs: [Evidence]
  /// The behaviour of the faulty machines.
  let culprits: [Run.Culprit]
  /// The last executed sequence number and state root of each running correct machine.
  let ends: [(executed: SequenceNumber, root: Digest)]
  /// The number of rejected blocks.
  let refusals: Int
  /// The number of blocks rejected by correct replicas that a faulty one voted for.
  let falseApprovals: Int

  init(_ scenario: Scenario) throws {
    var run = try Run(scenario, keepsLog: false)
    var blocks: [Run.DecidedBlock] = []
    var suspicions: [(ReplicaID, View)] = []
    var entered: [(View, ReplicaID)] = []
    var refusals = 0
    var (refused, vouched): (Set<Digest>, Set<Digest>) = ([], [])
    let faulty = run.cluster.faulty
    let outcome = run.complete(
      scenario, onDecision: { blocks.append($0) },
      onObservations: { observations in
        for observation in observations {
          switch observation.event {
          case .report(.suspected(let leader, let view, _)): suspicions.append((leader, view))
          case .report(.enteredView(_, let view, let leader)): entered.append((view, leader))
          case .validated(let block, .invalid):
            refusals += 1
            if !faulty.contains(observation.node) { refused.insert(block.digest) }
          case .sent(.prepare(let vote), _) where faulty.contains(observation.node):
            vouched.insert(vote.statement.digest)
          default: break
          }
        }
      })
    violations = run.violations
    (isLive, noProgressReason, decided) = (outcome.isLive, outcome.noProgressReason, run.decided)
    (self.blocks, self.suspicions, self.entered) = (blocks, suspicions, entered)
    (proofs, culprits, self.refusals) = (run.proofs, run.culprits, refusals)
    falseApprovals = refused.intersection(vouched).count
    let context = run.oracle.context
    func correctMachines() -> [Int] {
      zip(run.cluster.replicas.indices, run.cluster.liveness).compactMap { machine, isUp in
        isUp && context.isCorrect(machine) ? machine : nil
      }
    }
    // The run doesn't wait for the last replica to catch up.
    for _ in 0..<20 where outcome.isLive && outcome.noProgressReason == nil {
      let heights = Set(correctMachines().map { run.cluster.replica(at: $0).executed })
      guard heights.count > 1 else { break }
      run.cluster.run(for: .milliseconds(500))
    }
    let roots = run.cluster.stateRoots
    ends = correctMachines().map { (run.cluster.replica(at: $0).executed, roots[$0]) }
  }

  private static let known = Mutex<[Scenario: ScenarioResult]>([:])

  /// The results of a scenario, from the cache if possible.
  static func of(_ scenario: Scenario) throws -> ScenarioResult {
    if let result = known.withLock({ $0[scenario] }) { return result }
    let result = try ScenarioResult(scenario)
    known.withLock { $0[scenario] = result }
    return result
  }

  /// The violations of these kinds.
  func violations(_ kinds: Set<Violation.Kind>) -> [String] {
    violations.filter { kinds.contains($0.kind) }.map(\.description)
  }
}

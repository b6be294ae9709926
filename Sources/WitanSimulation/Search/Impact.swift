import Witan
import WitanCrypto

/// The harm that a run's faults did, short of a violation, and the situations that they caused.
package struct Impact: Sendable {
  private struct Proposal: Hashable {
    let sequence: SequenceNumber
    let view: View
    let digest: Digest
  }

  /// The correct machines that accepted and prepared a proposal.
  private struct Support {
    var accepted: NodeSet = []
    var prepared: NodeSet = []
  }

  /// Something that a correct machine did.
  private enum Step: Hashable {
    case sent(StatementKind?)
    case rejected(Rejection)
    case suspected(String, isCorrect: Bool)
  }

  /// The longest time that a client waited for a write or an uncertified read.
  package private(set) var longestWait: Micros = 0
  /// The number of requests and reads that finished, and the time of the last one.
  private var finished: (count: UInt64, at: Micros) = (0, 0)
  private var waitingSince: [Int: Micros] = [:]
  private var proposals: [Proposal: Support] = [:]
  private var executed: [SequenceNumber: Digest] = [:]
  private var steps: [Step: UInt64] = [:]

  /// The number of requests and reads that finished in a second, on average.
  package var throughput: Double {
    Double(finished.count) * 1e6 / Double(max(1, finished.at.rawValue))
  }

  /// The most correct machines that sent commits, in one view, for a block that was abandoned. In a
  /// fork they complete a quorum with the faulty members.
  package var abandonedCommits: Int { abandoned.map(\.value.prepared.count).max() ?? 0 }

  private var abandoned: [Proposal: Support] {
    proposals.filter { proposal, _ in
      executed[proposal.sequence].map { $0 != proposal.digest } ?? false
    }
  }

  /// The situations that occurred, each as a number: what correct machines sent, rejected and
  /// suspected, with the magnitude of its count, and how far abandoned proposals got. A search
  /// prefers runs with new ones.
  package var situations: [UInt64] {
    var names = steps.map { step, count in "\(Self.name(of: step)) \(Self.magnitude(count))" }
    names.append("waited \((longestWait.rawValue / 200_000).leadingZeroBitCount)")
    for rivals in Dictionary(grouping: abandoned, by: \.key.sequence).values {
      let stages = rivals.map { "\($0.value.accepted.count)/\($0.value.prepared.count)" }
      names.append("abandoned \(stages.sorted().suffix(2))")
    }
    return Set(names.map(Self.number)).sorted()
  }

  private static func magnitude(_ count: UInt64) -> Int { (67 - count.leadingZeroBitCount) / 4 }

  /// The name of a step, without the numbers in it.
  private static func name(of step: Step) -> String {
    switch step {
    case .sent(let kind): "sent \(kind?.rawValue ?? 0)"
    case .rejected(let rejection): "rejected \(rejection.description.filter(\.isLetter))"
    case .suspected(let reason, let isCorrect): "suspected \(isCorrect) \(reason)"
    }
  }

  /// FNV-1a, since `Hasher` differs between processes.
  private static func number(_ name: String) -> UInt64 {
    name.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  // MARK: Observing

  mutating func observe(_ observation: Observation, _ context: CheckerContext) {
    let node = observation.node
    switch observation.event {
    case .called(.submit), .called(.read(_, _, .fast)), .called(.read(_, _, .ordered)):
      waitingSince[node] = observation.time
    case .finished:
      finished = (finished.count + 1, observation.time)
      guard let since = waitingSince.removeValue(forKey: node) else { return }
      longestWait = max(longestWait, observation.time - since)
    case .sent(let message, _) where context.isCorrect(node):
      steps[.sent(message.kind), default: 0] += 1
    case .executed(let execution) where context.isCorrect(node):
      executed[execution.sequence] = execution.header.digest
    case .report(let report) where context.isCorrect(node): observe(report, at: node, context)
    default: break
    }
  }

  private mutating func observe(_ report: Report, at node: Int, _ context: CheckerContext) {
    switch report {
    case .accepted(let sequence, let digest, let view):
      let proposal = Proposal(sequence: sequence, view: view, digest: digest)
      proposals[proposal, default: Support()].accepted.insert(node)
    case .prepared(let sequence, let digest, let view):
      let proposal = Proposal(sequence: sequence, view: view, digest: digest)
      proposals[proposal, default: Support()].prepared.insert(node)
    case .rejected(let rejection, _, _): steps[.rejected(rejection), default: 0] += 1
    case .suspected(let leader, _, let suspicion):
      let reason = String(suspicion.description.prefix { !$0.isNumber })
      steps[.suspected(reason, isCorrect: !context.isFaulty(leader)), default: 0] += 1
    default: break
    }
  }

  /// Counts the requests that still wait at the end.
  mutating func end(at now: Micros) {
    longestWait = max(longestWait, now - (waitingSince.values.min() ?? now))
  }
}

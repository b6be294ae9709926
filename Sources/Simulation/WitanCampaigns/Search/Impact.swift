import Witan
import WitanSimulation

/// The harm that a run's faults did, short of a violation, and the situations that they caused.
package struct Impact: Checker {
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

  /// The progress of a proposal, if the faulty members add their votes.
  private enum Stage: Comparable {
    case proposed
    /// They can assemble a prepared certificate that no correct replica has.
    case certifiable
    case locked
    case decidable
  }

  /// Something that a correct machine did. `isCorrect` is about the member that it concerns.
  private enum Step: Hashable {
    case sent(StatementKind?)
    case rejected(MessageError, isCorrect: Bool)
    case suspected(String, isCorrect: Bool)
  }

  package var context: CheckerContext
  package var findings: Findings { Findings() }
  /// The longest time that a client waited for a write or an uncertified read.
  package private(set) var longestWait: Micros = 0
  /// The number of requests and reads that finished, and the time of the last one.
  private var finished: (count: UInt64, at: Micros) = (0, 0)
  private let blocks: UInt64
  private var waitingSince: [Int: Micros] = [:]
  private var proposals: [Proposal: Support] = [:]
  private var executed: [SequenceNumber: Digest] = [:]
  private var steps: [Step: UInt64] = [:]

  /// The throughput is measured until `blocks` are executed: the load has pauses afterwards.
  package init(_ context: CheckerContext, blocks: UInt64 = .max) {
    self.context = context
    self.blocks = blocks
  }

  /// The impact that was among the checkers of a trial. Requests that still wait count, too.
  package init?(in trial: Trial) {
    guard let impact = trial.checkers.first as? Impact else { return nil }
    self = impact
    longestWait = max(longestWait, trial.span - (waitingSince.values.min() ?? trial.span))
  }

  /// The number of requests and reads that finished in a second, on average.
  package var throughput: Double {
    Double(finished.count) * 1e6 / Double(max(1, finished.at.rawValue))
  }

  /// The most correct machines that sent commits, in one view, for a block that was abandoned. In a
  /// fork they complete a quorum with the faulty members.
  package var abandonedCommits: Int {
    proposals.filter { proposal, _ in
      executed[proposal.sequence].map { $0 != proposal.digest } ?? false
    }.map(\.value.prepared.count).max() ?? 0
  }

  /// The kinds of message that correct machines sent.
  var sent: MessageKinds { MessageKinds(MessageKinds.each.filter { steps[.sent($0)] != nil }) }

  /// The situations that occurred, each as a number: what correct machines sent, rejected and
  /// suspected, with the magnitude of its count, how many of them accepted each proposal, and the
  /// history of the first sequence number with several. A search prefers runs with new ones.
  package var situations: [UInt64] {
    var names = steps.map(Self.name)
    names.append("waited \((longestWait.rawValue / 200_000).leadingZeroBitCount)")
    // Later ones depend on the first by chance.
    let contested = Dictionary(grouping: proposals.keys, by: \.sequence).filter { $1.count > 1 }
    if let first = contested.keys.min() { names.append(history(of: contested[first] ?? [])) }
    names += proposals.values.map { "accepted \($0.accepted.count) \($0.prepared.isEmpty)" }
    return Set(names.map(Self.number)).sorted()
  }

  /// The block that got furthest in each of the first views of a sequence number. For example
  /// "0 locked, 1 proposed, 0 decidable": the first block returns after another one.
  private func history(of rivals: [Proposal]) -> String {
    var blocks: [Digest] = []
    var entries: [String] = []
    for view in Set(rivals.map(\.view)).sorted() {
      let furthest = rivals.filter { $0.view == view }.max {
        (stage(of: $0), $0.digest) < (stage(of: $1), $1.digest)
      }
      guard let proposal = furthest else { continue }
      if !blocks.contains(proposal.digest) { blocks.append(proposal.digest) }
      let entry = "\(blocks.firstIndex(of: proposal.digest) ?? 0) \(stage(of: proposal))"
      if entry != entries.last { entries.append(entry) }
    }
    return entries.prefix(3).joined(separator: ", ")
  }

  private func stage(of proposal: Proposal) -> Stage {
    let members = context.genesis.members
    func suffices(_ machines: NodeSet) -> Bool {
      let voters = members.members.filter { member in
        context.isFaulty(member.id) || machines.contains { context.names[$0] == member.id }
      }
      return members.quorum.isReached(by: voters.reduce(0) { $0 + $1.power })
    }
    let support = proposals[proposal] ?? Support()
    if !support.prepared.isEmpty { return suffices(support.prepared) ? .decidable : .locked }
    return suffices(support.accepted) ? .certifiable : .proposed
  }

  /// The name of a step, without the numbers in it. It doesn't matter how many messages of faulty
  /// members were rejected.
  private static func name(of step: Step, count: UInt64) -> String {
    let magnitude = (67 - count.leadingZeroBitCount) / 4
    return switch step {
    case .sent(let kind): "sent \(kind?.rawValue ?? 0) \(magnitude)"
    case .rejected(let rejection, let isCorrect):
      "rejected \(rejection.description.filter(\.isLetter)) \(isCorrect ? magnitude : 0)"
    case .suspected(let reason, let isCorrect): "suspected \(isCorrect) \(reason) \(magnitude)"
    }
  }

  /// FNV-1a, since `Hasher` differs between processes.
  private static func number(_ name: String) -> UInt64 {
    name.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  // MARK: Observing

  package mutating func observe(_ observation: Observation) {
    let node = observation.node
    switch observation.event {
    case .called(let call, _) where call.certifiedAfter == nil:
      waitingSince[node] = observation.time
    case .finished:
      if executed.count <= blocks { finished = (finished.count + 1, observation.time) }
      guard let since = waitingSince.removeValue(forKey: node) else { return }
      longestWait = max(longestWait, observation.time - since)
    case .sent(let message, _) where context.isCorrect(node):
      steps[.sent(message.kind), default: 0] += 1
    case .executed(let execution) where context.isCorrect(node):
      executed[execution.sequence] = execution.header.digest
    case .report(let report) where context.isCorrect(node): observe(report, at: node)
    default: break
    }
  }

  private mutating func observe(_ report: Report, at node: Int) {
    switch report {
    case .accepted(let sequence, let digest, let view):
      let proposal = Proposal(sequence: sequence, view: view, digest: digest)
      proposals[proposal, default: Support()].accepted.insert(node)
    case .prepared(let sequence, let digest, let view):
      let proposal = Proposal(sequence: sequence, view: view, digest: digest)
      proposals[proposal, default: Support()].prepared.insert(node)
    case .rejected(let rejection, _, let signer):
      let isCorrect = signer.map { !context.isFaulty($0) } ?? false
      steps[.rejected(rejection, isCorrect: isCorrect), default: 0] += 1
    case .suspected(let leader, _, let suspicion):
      let reason = String(suspicion.description.prefix { !$0.isNumber })
      steps[.suspected(reason, isCorrect: !context.isFaulty(leader)), default: 0] += 1
    default: break
    }
  }
}

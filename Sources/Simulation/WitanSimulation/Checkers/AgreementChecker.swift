import Witan
import WitanEvents

/// Checks agreement: the applications of all correct machines execute the same chain of blocks,
/// without gaps, even across restarts.
///
/// The checker compares the blocks that were really executed, not the replicas' reports. It
/// remembers every sequence number, so that machines that join or return late are compared as well
/// (F52).
package struct AgreementChecker: Checker {
  private struct Position: Sendable {
    let block: Digest
    /// The digests of the requests that ran, in order.
    let runs: [Digest]
    let timestamp: Timestamp
  }

  /// How far one machine's application has come in the chain.
  private struct Standing: Sendable {
    var executed: SequenceNumber = 0
    var last: Digest
    /// The highest sequence number that the machine has executed or fetched, even before a restart.
    var furthest: SequenceNumber = 0
    /// Whether `executed` and `last` are valid. They aren't while the machine restores its state
    /// after a start, or replaces a damaged state.
    var isKnown = true
  }

  /// The machines that have found their state damaged or diverged, and haven't replaced it yet.
  /// They may install an earlier state, even if they first finish a block that they had begun.
  private var underRepair = NodeSet()
  package var context: CheckerContext
  package private(set) var findings = Findings()
  private var order: [SequenceNumber: Position] = [:]
  private var standings: [Standing]
  /// The sequence numbers at which correct machines executed different blocks.
  package private(set) var forks: [SequenceNumber] = []

  package init(_ context: CheckerContext) {
    self.context = context
    length = context.genesis.firstHeight
    let origin = Standing(executed: length, last: context.genesis.firstParent, furthest: length)
    standings = Array(repeating: origin, count: context.names.count)
  }

  /// The highest sequence number that a correct machine executed.
  package private(set) var length: SequenceNumber

  /// The block executed at a sequence number.
  package func block(at sequence: SequenceNumber) -> Digest? { order[sequence]?.block }

  /// The last sequence number executed by a machine.
  package func executed(by node: Int) -> SequenceNumber { standings[node].executed }

  package mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return }
    switch observation.event {
    case .executed(let execution): executed(execution, observation)
    case .installed(let summary): installed(summary, observation)
    // Count a state transfer from its beginning. The fetched state reaches the journal before its
    // installation is reported, so after a crash the machine may restart from it.
    case .report(.transferBegan(let sequence)):
      standings[observation.node].furthest = max(standings[observation.node].furthest, sequence)
    // The machine will replace its state by the last certified one, which may be earlier. Its
    // position is unknown until then.
    case .report(.damaged), .report(.diverged):
      standings[observation.node].isKnown = false
      underRepair.insert(observation.node)
    case .started:
      standings[observation.node].isKnown = false
      underRepair.remove(observation.node)
    case .restored(let sequence, _): restored(sequence, observation)
    default: break
    }
  }

  private mutating func executed(_ execution: Execution, _ observation: Observation) {
    let sequence = execution.sequence
    let header = execution.header
    let standing = standings[observation.node]
    if standing.isKnown {
      if sequence != standing.executed.next {
        findings.add(
          .order, at: observation, sequence,
          detail: "executed \(sequence) right after \(standing.executed)")
      } else if header.previous != standing.last {
        findings.add(
          .chain, at: observation, sequence,
          detail:
            "the block follows \(header.previous.short(among: [standing.last])), but the last executed one is \(standing.last.short(among: [header.previous]))"
        )
      }
    }
    compare(execution, observation)
    standings[observation.node] = Standing(
      executed: sequence, last: header.digest, furthest: max(standing.furthest, sequence))
  }

  private mutating func compare(_ execution: Execution, _ observation: Observation) {
    let sequence = execution.sequence
    let header = execution.header
    guard let known = order[sequence] else {
      return append(execution, observation)
    }
    guard known.block == header.digest else {
      if forks.last != sequence { forks.append(sequence) }
      return findings.add(
        .fork, at: observation, sequence,
        detail:
          "executed block \(header.digest.short(among: [known.block])), but another correct replica executed \(known.block.short(among: [header.digest]))"
      )
    }
    if !known.runs.elementsEqual(execution.requests, by: { $0 == $1.digest }) {
      findings.add(
        .sessions, at: observation, sequence,
        detail:
          "runs \(execution.requests.count) requests of block \(header.digest.short); others ran \(known.runs.count), or different ones"
      )
    }
  }

  private mutating func append(_ execution: Execution, _ observation: Observation) {
    let sequence = execution.sequence
    let header = execution.header
    let before = order[sequence.previous]
    if sequence > context.genesis.firstHeight.next, before == nil {
      findings.add(
        .order, at: observation, sequence,
        detail: "no correct machine executed the previous sequence number")
    }
    if header.timestamp < before?.timestamp ?? context.genesis.timestamp {
      findings.add(
        .invalid, at: observation, sequence, detail: "its timestamp is before its parent's")
    }
    length = max(length, sequence)
    order[sequence] = Position(
      block: header.digest, runs: execution.requests.map(\.digest), timestamp: header.timestamp)
  }

  private mutating func restored(_ sequence: SequenceNumber, _ observation: Observation) {
    if sequence > standings[observation.node].furthest {
      findings.add(
        .order, at: observation, sequence,
        detail:
          "restarts at \(sequence), but had only executed \(standings[observation.node].furthest)"
      )
    }
    let last =
      sequence == context.genesis.firstHeight ? context.genesis.firstParent : order[sequence]?.block
    stand(at: sequence, last: last, observation)
  }

  /// Checks a state that a machine installs by state transfer. Unless it repairs a damaged state,
  /// it must not be older than the machine's own, or requests would be executed again.
  private mutating func installed(_ summary: CheckpointSummary, _ observation: Observation) {
    let standing = standings[observation.node]
    let isRepair = underRepair.contains(observation.node)
    underRepair.remove(observation.node)
    if standing.isKnown, !isRepair, summary.sequence < standing.executed {
      findings.add(
        .order, at: observation, summary.sequence,
        detail:
          "installs the state after \(summary.sequence), but had executed \(standing.executed)"
      )
    }
    stand(at: summary.sequence, last: summary.lastBlock, observation)
  }

  private mutating func stand(
    at sequence: SequenceNumber, last: Digest?, _ observation: Observation
  ) {
    if let last, let known = order[sequence], known.block != last {
      findings.add(
        .fork, at: observation, sequence,
        detail:
          "installed a state after block \(last.short(among: [known.block])), others executed \(known.block.short(among: [last]))"
      )
      if forks.last != sequence { forks.append(sequence) }
    }
    let furthest = max(standings[observation.node].furthest, sequence)
    standings[observation.node] = Standing(
      executed: sequence, last: last ?? .zero, furthest: furthest, isKnown: last != nil)
  }
}

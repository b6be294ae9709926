import Witan

/// Agreement: the applications of all correct machines execute one chain of blocks, without gaps,
/// across restarts.
///
/// It compares the executed blocks rather than the replicas' reports, and remembers all sequence
/// numbers, so that machines that join or return late are compared as well (F52).
package struct AgreementChecker: Checker {
  private struct Position: Sendable {
    let block: Digest
    /// The digests of the requests that ran, in order.
    let runs: [Digest]
    let timestamp: Timestamp
  }

  /// The state of a machine's application.
  private struct Standing: Sendable {
    var executed: SequenceNumber = 0
    var last: Digest
    /// The highest sequence number that it executed or fetched, in any life.
    var furthest: SequenceNumber = 0
    /// Whether the position is known: not between a start and the restored state.
    var isKnown = true
  }

  /// The machines that have found their states wrong. They may still finish a block that they had
  /// begun.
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
    // A fetched state is in the journal before its installation is reported.
    case .report(.transferBegan(let sequence)):
      standings[observation.node].furthest = max(standings[observation.node].furthest, sequence)
    // A damaged state is replaced by the last certified one, which may be earlier.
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
            "the block follows \(header.previous.short), but the last executed one is \(standing.last.short)"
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
          "executed block \(header.digest.short), but another correct replica executed \(known.block.short)"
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

  /// An installed state must not go back: the machine would execute requests again.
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
        detail: "installed a state after block \(last.short), others executed \(known.block.short)")
      if forks.last != sequence { forks.append(sequence) }
    }
    let furthest = max(standings[observation.node].furthest, sequence)
    standings[observation.node] = Standing(
      executed: sequence, last: last ?? .zero, furthest: furthest, isKnown: last != nil)
  }
}

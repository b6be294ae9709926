import Witan
import WitanEvents

/// Remembers the latest steps of agreement, from which the story of a failure is told.
struct StepLog: Sendable {
  enum Step: Hashable, Sendable {
    case proposed(Digest)
    case accepted(Digest)
    case refused(Digest, reason: String)
    case sentPrepare(Digest)
    case locked(Digest)
    case sentCommit(Digest)
    case decided(Digest, by: SeatSet)
    case sentCheckpoint(Digest)
    case adoptedCheckpoint(Digest, by: SeatSet)
    case installedState
    /// The reason is nil at the end of a leader's turn.
    case leftView(leader: ReplicaID, reason: Suspicion?)
    case sentViewChange(stable: SequenceNumber, locks: [ShownLock])
    case sentNewView(from: [ReplicaID], stable: SequenceNumber, proposals: Int)
    case enteredView(leader: ReplicaID)
    case enteredEpoch(Epoch)
    case crashed
    case restarted
    case lostJournal
  }

  struct ShownLock: Hashable, Sendable {
    let height: SequenceNumber
    let block: Digest
    let view: View
  }

  struct Entry: Sendable {
    /// Orders the steps of one instant.
    let number: UInt64
    let time: Micros
    let node: Int
    /// For the steps of a view change, the view that is asked for.
    let view: View?
    /// Nil for a step that concerns all heights.
    let height: SequenceNumber?
    let step: Step
  }

  /// The messages with which a machine repeats itself or asks for help, and the help that it gets.
  struct Repetitions: Sendable {
    var viewChange: (statement: Statement, count: Int, last: Micros)?
    /// Counted since the machine last decided a block.
    var statuses = 0
    var decisions = 0
    var states = 0
  }

  /// The latest request of a client.
  struct OpenRequest: Sendable {
    let request: Request
    let since: Micros
    /// The last reply of each machine that has reached the client.
    var replies: [Int: Outcome] = [:]
  }

  /// The steps of correct machines, and those of faulty ones, whose floods must not displace them.
  private var histories = [History<Entry>(limit: kept), History<Entry>(limit: kept)]
  private(set) var count: UInt64 = 0
  private(set) var repetitions: [Repetitions]
  /// The decisions that machines have sent to others in the whole run.
  private(set) var sentDecisions = 0
  private(set) var requests: [Int: OpenRequest] = [:]
  /// The members of each epoch, with the number of the first entry that belongs to it.
  private var epochs: [(since: UInt64, epoch: Epoch, members: Membership)]

  static let kept = 1 << 14

  init(_ context: CheckerContext) {
    repetitions = Array(repeating: Repetitions(), count: context.names.count)
    epochs = [(0, context.genesis.firstEpoch, context.genesis.members)]
  }

  /// Oldest first.
  var entries: [Entry] { histories.joined().sorted { $0.number < $1.number } }

  /// The members whose seats signed the certificate of an entry.
  func signers(_ seats: SeatSet, of entry: Entry) -> [ReplicaID] {
    guard let members = epochs.last(where: { $0.since <= entry.number })?.members else { return [] }
    return seats.filter { $0.index < members.count }.map { members[$0].id }
  }

  mutating func observe(_ observation: Observation, in context: borrowing CheckerContext) {
    let node = observation.node
    var found: (step: Step, view: View?, height: SequenceNumber?)?
    switch observation.event {
    case .report(let report): found = step(of: report, at: node)
    case .sent(let message, let receiver):
      found = step(of: message, to: receiver, observation, names: context.names)
    case .installed(let summary): found = (.installedState, nil, summary.sequence)
    case .died: found = (.crashed, nil, nil)
    case .started(let life) where life > 0: found = (.restarted, nil, nil)
    case .unfit(.journalDamaged): found = (.lostJournal, nil, nil)
    case .asked(let request) where requests[node]?.request.digest != request.digest:
      requests[node] = OpenRequest(request: request, since: observation.time)
    case .gotReply(let reply, let sender) where requests[node]?.request.digest == reply.body.request:
      requests[node]?.replies[sender] = reply.body.outcome
    default: break
    }
    guard let (step, view, height) = found else { return }
    histories[context.isCorrect(node) ? 0 : 1].append(
      Entry(
        number: count, time: observation.time, node: node, view: view, height: height, step: step))
    count += 1
  }

  private mutating func step(of report: Report, at node: Int) -> (Step, View?, SequenceNumber?)? {
    switch report {
    case .accepted(let height, let block, let view): return (.accepted(block), view, height)
    case .refusedBlock(let height, let block, let reason):
      return (.refused(block, reason: reason.description), nil, height)
    case .prepared(let height, let block, let view): return (.locked(block), view, height)
    case .decided(let certificate, let header):
      repetitions[node] = Repetitions(viewChange: repetitions[node].viewChange)
      return (
        .decided(header.digest, by: certificate.commits.seats), certificate.view, header.height
      )
    case .stable(let certificate):
      let step = Step.adoptedCheckpoint(
        certificate.summary.digest, by: certificate.signatures.seats)
      return (step, nil, certificate.sequence)
    case .suspected(let leader, let view, let reason):
      return (.leftView(leader: leader, reason: reason), view, nil)
    case .turnEnded(let leader, let view):
      return (.leftView(leader: leader, reason: nil), view, nil)
    case .enteredView(_, let view, let leader): return (.enteredView(leader: leader), view, nil)
    case .enteredEpoch(let epoch, let members):
      if epoch > epochs[epochs.count - 1].epoch { epochs.append((count, epoch, members)) }
      return (.enteredEpoch(epoch), nil, nil)
    default: return nil
    }
  }

  private mutating func step(
    of message: Message, to receiver: ReplicaID?, _ observation: Observation, names: [ReplicaID]
  ) -> (Step, View?, SequenceNumber?)? {
    let node = observation.node
    // A machine also relays the messages of others.
    guard node < names.count, let signed = message.signed, signed.signer == names[node] else {
      return nil
    }
    let statement = signed.statement
    let helped = receiver.map { Int($0.rawValue) }.flatMap { $0 < names.count ? $0 : nil }
    switch message {
    case .prePrepare, .compactPrePrepare:
      return (.proposed(statement.digest), statement.view, statement.sequence)
    case .prepare: return (.sentPrepare(statement.digest), statement.view, statement.sequence)
    case .commit: return (.sentCommit(statement.digest), statement.view, statement.sequence)
    case .checkpoint: return (.sentCheckpoint(statement.digest), nil, statement.sequence)
    case .viewChange(let change):
      let earlier = repetitions[node].viewChange.flatMap {
        $0.statement == statement ? $0.count : nil
      }
      repetitions[node].viewChange = (statement, (earlier ?? 0) + 1, observation.time)
      guard earlier == nil else { return nil }
      let locks = change.body.locks.map {
        ShownLock(height: $0.header.height, block: $0.header.digest, view: $0.view)
      }
      return (.sentViewChange(stable: statement.sequence, locks: locks), statement.view, nil)
    case .newView(let newView):
      let step = Step.sentNewView(
        from: newView.body.viewChanges.map(\.signer), stable: statement.sequence,
        proposals: newView.body.proposals.count)
      return (step, statement.view, nil)
    case .status(let status) where !status.body.probe.isAnswer: repetitions[node].statuses += 1
    case .decision:
      sentDecisions += 1
      if let helped { repetitions[helped].decisions += 1 }
    case .manifest: if let helped { repetitions[helped].states += 1 }
    default: break
    }
    return nil
  }
}

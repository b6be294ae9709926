import Witan

/// The only place that knows which column holds which part of a ``ClusterEvent``.
/// `Documentation/Studies/Experiments.md` has a table of the main kinds.
extension Event {
  public init(_ content: ClusterEvent, at time: Micros, by actor: NodeID) {
    self = content.row
    self.time = time
    self.actor = actor
  }

  /// Nil for the kinds of other systems, and for a row with an unknown code.
  public var content: ClusterEvent? {
    switch kind {
    case .networkBegan: .networkBegan(powerOfOne: value, window: extra)
    case .machinePresent: .machinePresent(name: subject.replica, isByzantine: detail != 0)
    case .machineStarted: .machineStarted(earlierStarts: value)
    case .machineDied: DownCause(rawValue: detail).map { .machineDied($0) }
    case .machinePaused: .machinePaused
    case .machineResumed: .machineResumed
    case .machineParted: .machineParted(part: value, parts: count)
    case .faultPlanned:
      PlannedFaultKind(rawValue: detail).map {
        .faultPlanned($0, machines: value, begins: extra != 0)
      }
    case .timerFired: .timerFired(detail)
    case .mempoolChanged: .mempoolChanged(requests: value, permille: count)
    case .epochEntered: .epochEntered(Epoch(value), members: count)
    case .memberSeated: .memberSeated(subject.replica, power: VotingPower(value), seat: count)
    case .membersRefused: .membersRefused(height)
    case .viewEntered: .viewEntered(View(value), leader: subject.replica)
    case .viewAwaited: .viewAwaited(View(value))
    case .leaderSuspected:
      SuspicionReason(rawValue: detail).map {
        .leaderSuspected(subject.replica, nextView: View(extra), $0, measure: value)
      }
    case .messageSent: .messageSent(message, receiver: subject)
    case .messageReceived: .messageReceived(message, signer: subject)
    case .messageLost: .messageLost(message, signer: subject)
    case .messageRefused:
      RefusalReason(rawValue: detail).map {
        .messageRefused(StatementKind(rawValue: UInt8(clamping: extra)), signer: subject, $0)
      }
    case .proposalAccepted: .proposalAccepted(height, block: value, View(extra))
    case .proposalRefused: .proposalRefused(height, block: value, code: extra)
    case .prepared: .prepared(height, block: value, View(extra))
    case .decided: .decided(height, block: value, View(extra), proposer: subject.replica)
    case .decisionSigned: .decisionSigned(height, seats: value, firstSeat: count)
    case .executed: .executed(height, block: value, proposer: subject.replica, requests: count)
    case .claimsProved: .claimsProved(height, claims: count, difficulty: value)
    case .checkpointReached: .checkpointReached(height, root: value)
    case .checkpointStable: .checkpointStable(height, block: value)
    case .transferStarted: .transferStarted(height)
    case .stateInstalled: .stateInstalled(height, root: value)
    case .stateRestored: .stateRestored(height, root: value)
    case .stateDiverged: .stateDiverged(height, root: value, isDamaged: detail != 0)
    case .misbehaved: ByzantineAct(rawValue: detail).map { .misbehaved($0) }
    case .faultProved: .faultProved(conviction)
    case .evidencePiece: .evidencePiece(piece, culprit: subject.replica)
    case .verdictGiven:
      .verdictGiven(height, validator: subject.replica, claim: value, isRight: detail != 0)
    case .rewardPaid: .rewardPaid(height, validator: subject.replica, units: value)
    case .slashed: .slashed(height, validator: subject.replica, units: value, offence: detail)
    case .requestSent: .requestSent(number: value, operations: count, isUnawaited: detail != 0)
    case .requestReceived: .requestReceived(number: value, client: subject)
    case .readAsked: ReadKind(rawValue: detail).map { .readAsked($0, since: SequenceNumber(value)) }
    case .replySent: .replySent(number: value, client: subject)
    case .askingEnded: AskingOutcome(rawValue: detail).map { .askingEnded($0, sequence) }
    case .simulationStart: .simulationStart(machines: value)
    case .simulationEnd: .simulationEnd(events: value)
    case .violationFound:
      .violationFound(
        sequence, instant: Micros(value),
        of: Guarantee(rawValue: UInt8(clamping: detail)) ?? .safety)
    case .runJudged: .runJudged(violations: value)
    case .scenarioRun: .scenarioRun(exceedsFaultBound: detail != 0)
    case .textPiece: .textPiece(piece)
    default: nil
    }
  }

  private var height: SequenceNumber { sequence ?? 0 }

  private var message: MessageSummary {
    MessageSummary(
      kind: StatementKind(rawValue: detail), view: View(extra), sequence: sequence, digest: value)
  }

  private var conviction: Conviction {
    Conviction(
      culprit: subject.replica, fault: ProvedFault(rawValue: detail), view: View(extra),
      sequence: sequence, digest: value)
  }

  private var piece: [UInt8] {
    (0..<min(detail, 8)).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
  }
}

extension ClusterEvent {
  fileprivate var row: Event {
    switch self {
    case .networkBegan(let powerOfOne, let window):
      Self.row(.networkBegan, value: powerOfOne, extra: window)
    case .machinePresent(let name, let isByzantine):
      Self.row(.machinePresent, subject: NodeID(name), detail: isByzantine ? 1 : 0)
    case .machineStarted(let earlierStarts): Self.row(.machineStarted, value: earlierStarts)
    case .machineDied(let cause): Self.row(.machineDied, detail: cause.rawValue)
    case .machinePaused: Self.row(.machinePaused)
    case .machineResumed: Self.row(.machineResumed)
    case .machineParted(let part, let parts):
      Self.row(.machineParted, value: part, extra: UInt64(clamping: parts))
    case .faultPlanned(let fault, let machines, let begins):
      Self.row(.faultPlanned, value: machines, detail: fault.rawValue, extra: begins ? 1 : 0)
    case .timerFired(let timer): Self.row(.timerFired, detail: timer)
    case .mempoolChanged(let requests, let permille):
      Self.row(.mempoolChanged, value: requests, extra: UInt64(clamping: permille))
    case .epochEntered(let epoch, let members):
      Self.row(.epochEntered, value: epoch.rawValue, extra: UInt64(clamping: members))
    case .memberSeated(let member, let power, let seat):
      Self.row(
        .memberSeated, subject: NodeID(member), value: power.rawValue, extra: UInt64(clamping: seat)
      )
    case .membersRefused(let height): Self.row(.membersRefused, height)
    case .viewEntered(let view, let leader):
      Self.row(.viewEntered, subject: NodeID(leader), value: view.rawValue)
    case .viewAwaited(let view): Self.row(.viewAwaited, value: view.rawValue)
    case .leaderSuspected(let leader, let nextView, let reason, let measure):
      Self.row(
        .leaderSuspected, subject: NodeID(leader), value: measure, detail: reason.rawValue,
        extra: nextView.rawValue)
    case .messageSent(let message, let receiver): Self.row(.messageSent, message, subject: receiver)
    case .messageReceived(let message, let signer):
      Self.row(.messageReceived, message, subject: signer)
    case .messageLost(let message, let signer): Self.row(.messageLost, message, subject: signer)
    case .messageRefused(let message, let signer, let reason):
      Self.row(
        .messageRefused, subject: signer, detail: reason.rawValue,
        extra: UInt64(message?.rawValue ?? 0))
    case .proposalAccepted(let height, let block, let view):
      Self.row(.proposalAccepted, height, value: block, extra: view.rawValue)
    case .proposalRefused(let height, let block, let code):
      Self.row(.proposalRefused, height, value: block, extra: code)
    case .prepared(let height, let block, let view):
      Self.row(.prepared, height, value: block, extra: view.rawValue)
    case .decided(let height, let block, let view, let proposer):
      Self.row(.decided, height, subject: NodeID(proposer), value: block, extra: view.rawValue)
    case .decisionSigned(let height, let seats, let firstSeat):
      Self.row(.decisionSigned, height, value: seats, extra: UInt64(clamping: firstSeat))
    case .executed(let height, let block, let proposer, let requests):
      Self.row(
        .executed, height, subject: NodeID(proposer), value: block,
        extra: UInt64(clamping: requests))
    case .claimsProved(let height, let claims, let difficulty):
      Self.row(.claimsProved, height, value: difficulty, extra: UInt64(clamping: claims))
    case .checkpointReached(let height, let root): Self.row(.checkpointReached, height, value: root)
    case .checkpointStable(let height, let block): Self.row(.checkpointStable, height, value: block)
    case .transferStarted(let height): Self.row(.transferStarted, height)
    case .stateInstalled(let height, let root): Self.row(.stateInstalled, height, value: root)
    case .stateRestored(let height, let root): Self.row(.stateRestored, height, value: root)
    case .stateDiverged(let height, let root, let isDamaged):
      Self.row(.stateDiverged, height, value: root, detail: isDamaged ? 1 : 0)
    case .misbehaved(let act): Self.row(.misbehaved, detail: act.rawValue)
    case .faultProved(let conviction): Self.row(.faultProved, conviction)
    case .evidencePiece(let bytes, let culprit):
      Self.row(.evidencePiece, bytes, subject: NodeID(culprit))
    case .verdictGiven(let height, let validator, let claim, let isRight):
      Self.row(
        .verdictGiven, height, subject: NodeID(validator), value: claim, detail: isRight ? 1 : 0)
    case .rewardPaid(let height, let validator, let units):
      Self.row(.rewardPaid, height, subject: NodeID(validator), value: units)
    case .slashed(let height, let validator, let units, let offence):
      Self.row(.slashed, height, subject: NodeID(validator), value: units, detail: offence)
    case .requestSent(let number, let operations, let isUnawaited):
      Self.row(
        .requestSent, value: number, detail: isUnawaited ? 1 : 0,
        extra: UInt64(clamping: operations))
    case .requestReceived(let number, let client):
      Self.row(.requestReceived, subject: client, value: number)
    case .readAsked(let read, let since):
      Self.row(.readAsked, value: since.rawValue, detail: read.rawValue)
    case .replySent(let number, let client): Self.row(.replySent, subject: client, value: number)
    case .askingEnded(let outcome, let block):
      Self.row(.askingEnded, block, detail: outcome.rawValue)
    case .simulationStart(let machines): Self.row(.simulationStart, value: machines)
    case .simulationEnd(let events): Self.row(.simulationEnd, value: events)
    case .violationFound(let block, let instant, let guarantee):
      Self.row(
        .violationFound, block, value: instant.rawValue, detail: numericCast(guarantee.rawValue))
    case .runJudged(let violations): Self.row(.runJudged, value: violations)
    case .scenarioRun(let exceedsFaultBound):
      Self.row(.scenarioRun, detail: exceedsFaultBound ? 1 : 0)
    case .textPiece(let bytes): Self.row(.textPiece, bytes)
    }
  }

  private static func row(
    _ kind: EventKind, _ sequence: SequenceNumber? = nil, subject: NodeID = .noNode,
    value: UInt64 = 0, detail: UInt8 = 0, extra: UInt64 = 0
  ) -> Event {
    var row = Event(kind, at: 0, subject: subject, value: value, detail: detail, extra: extra)
    row.sequence = sequence
    return row
  }

  private static func row(_ kind: EventKind, _ message: MessageSummary, subject: NodeID) -> Event {
    row(
      kind, message.sequence, subject: subject, value: message.digest,
      detail: message.kind?.rawValue ?? 0, extra: message.view.rawValue)
  }

  private static func row(_ kind: EventKind, _ conviction: Conviction) -> Event {
    row(
      kind, conviction.sequence, subject: NodeID(conviction.culprit), value: conviction.digest,
      detail: conviction.fault.rawValue, extra: conviction.view.rawValue)
  }

  private static func row(_ kind: EventKind, _ bytes: [UInt8], subject: NodeID = .noNode) -> Event {
    let piece = bytes.prefix(8)
    return row(
      kind, subject: subject, value: piece.reversed().reduce(0) { $0 << 8 | UInt64($1) },
      detail: UInt8(piece.count))
  }
}

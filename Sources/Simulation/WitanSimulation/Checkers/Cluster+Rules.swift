import Witan
import WitanEvents

/// The rules that are checked at a correct machine itself, because they need more than
/// observations.
extension Cluster {
  /// Floods would take too long, and repeat themselves.
  private static let judgedLimit = 1_500

  mutating func checkArrival(_ position: UInt32, at index: Int) {
    let sender = fabric.packets[position].sender
    guard sender < machines.count else { return }
    let content = fabric.packets.content(at: position)
    if case .message(.status(let status)) = content, status.body.probe.isAnswer,
      machines[sender].isHonest || !faulty.contains(sender) || exceedsFaultBound(at: index)
    {
      let uptime = machines[index].clock.monotonic(at: fabric.now)
      machines[index].timeouts.add(roundTrip: uptime - status.body.probe.sentAt)
    }
    guard !machines[sender].isHonest, attackers.judged < Self.judgedLimit,
      let rule = ruleBroken(by: content, from: sender, at: index)
    else { return }
    let detail = "it accepts from \(name(of: sender)) \(rule)"
    fabric.emit(.reports, index, .lapsed(detail, kind: .forgery))
  }

  /// Records how long the answers to a machine's probes have waited for their check.
  mutating func recordWaits(of frames: [Unchecked], at index: Int) {
    for unchecked in frames where unchecked.frame.dropFirst().first == StatementKind.status.rawValue
    {
      guard case .replica(let peer) = unchecked.source,
        fabric.homes(of: peer).allSatisfy({ machines[$0].isHonest }),
        case .status(let status)? = try? Message(decoding: unchecked.frame),
        status.body.probe.isAnswer
      else { continue }
      let uptime = machines[index].clock.monotonic(at: fabric.now)
      machines[index].timeouts.add(roundTripUntilCheck: uptime - status.body.probe.sentAt)
    }
  }

  private mutating func ruleBroken(
    by content: Packet.Content, from sender: Int, at index: Int
  ) -> String? {
    let verifier = machines[index].host.engine.replica.verifier
    switch content {
    case .message(let message):
      // Most are the replica's own votes.
      guard
        !message.isVote || message.signed?.signer != fabric.names[sender]
          || fabric.events.isMultiple(of: 4)
      else { return nil }
      attackers.judged += 1
      guard (try? verifier.verify(message, from: fabric.names[sender])) != nil else { return nil }
      let rules = MessageRules(
        message, from: fabric.names[sender], to: machines[index].host, in: genesis, scheme: scheme)
      return rules.broken.map { "a \(message.kind?.name ?? "request") against the rule that \($0)" }
    case .request(let request) where !request.isSigned(chain: genesis.digest, scheme: scheme):
      return (try? verifier.verify(request)).map { _ in "a request that its client hasn't signed" }
    case .query(let query) where !query.isSigned(chain: genesis.digest, scheme: scheme):
      return (try? verifier.verify(query)).map { _ in "a query that its client hasn't signed" }
    default: return nil
    }
  }

  /// A replica must not fetch a state that it knows to be more than a window old. Only faulty
  /// members may still have it. For the same reason, it must ask the latest members that it knows.
  mutating func checkTransfer(_ step: Engine.Output, at index: Int) {
    switch step {
    case .restart:
      machines[index].oldestUsefulState = 0
      machines[index].stateQuestions.receivers = []
    case .message(.fetchState(let query), let receiver?) where query.body.pages.isEmpty:
      checkQuestion(to: receiver, knowing: query.body.knownEpoch, at: index)
    case .offered(let sequence, let epoch):
      guard let signers = machines[index].host.verifier.members(of: epoch) else { return }
      let window = SequenceNumber((signers.parameters ?? genesis.parameters).window)
      let oldest = SequenceNumber(sequence.distance(after: window))
      machines[index].oldestUsefulState = max(machines[index].oldestUsefulState, oldest)
    case .fetches(let sequence) where sequence < machines[index].oldestUsefulState:
      let detail =
        "it fetches the state after block \(sequence), although correct members have a later one"
      fabric.emit(.reports, index, .lapsed(detail))
    default: break
    }
  }

  private mutating func checkQuestion(to receiver: ReplicaID, knowing epoch: Epoch, at index: Int) {
    if machines[index].stateQuestions.knownEpoch != epoch {
      machines[index].stateQuestions = ([], epoch)
    }
    machines[index].stateQuestions.receivers.append(receiver)
    // Two laps, in which it asks three peers at a time with each of its keys.
    let limit = 6 * machines.count * (1 + machines[index].laterSigners.count)
    guard machines[index].stateQuestions.receivers.count >= limit else { return }
    let asked = exchange(&machines[index].stateQuestions.receivers, with: []) + [name(of: index)]
    let latest = machines[index].host.verifier.members(of: epoch)?.members ?? []
    guard let omitted = latest.first(where: { !asked.contains($0.id) }) else { return }
    let detail = "it keeps asking for a state, but not \(omitted.id), a member of epoch \(epoch)"
    fabric.emit(.reports, index, .lapsed(detail))
  }

  /// The time of a block may be only a little ahead of what some clock has shown.
  mutating func checkTime(of header: BlockHeader, at index: Int) {
    let tolerance = machines[index].host.clockTolerance
    guard header.timestamp > max(faultPlan.latestTimeShown, genesis.timestamp) + tolerance,
      machines.indices.allSatisfy({
        header.timestamp > machines[$0].clock.timeOfDay(at: fabric.now) + tolerance
      })
    else { return }
    fabric.emit(.reports, index, .lapsed("it validates a block from the future", kind: .invalid))
  }

  /// A request that fits into no block would hold up all that follow it.
  mutating func checkWaitingRequests(at index: Int) {
    let host = machines[index].host
    let limit = max(
      host.engine.replica.parameters.requestByteLimit, host.governance.parameters.requestByteLimit)
    // The queue is revised when a view begins, which waits for the journal.
    guard machines[index].tasks.isEmpty, host.engine.replica.phase == .active,
      host.oldestWaitingRequests(64).contains(where: { $0.footprint > limit })
    else { return }
    fabric.emit(.reports, index, .lapsed("a waiting request exceeds the limit of \(limit) bytes"))
  }

  /// A replica may get blocks and states only from epochs in which, or after which, it is a member.
  mutating func checkDisclosure(_ message: Message, from index: Int, to receiver: ReplicaID) {
    var first: Epoch?
    switch message {
    case .decision(let decision): first = decision.body.certificate.epoch
    case .block(let block): first = block.body.header.epoch
    case .manifest(let manifest): first = manifest.body.certificate?.epoch
    // Pages don't say which state they belong to.
    case .chunk: first = machines[index].host.verifier.latestEpoch
    default: break
    }
    guard let first else { return }
    let verifier = machines[index].host.verifier
    let isEntitled = (first.rawValue...max(first, verifier.latestEpoch).rawValue).reversed()
      .contains {
        verifier.members(of: Epoch($0)).map { $0.seat(of: receiver) != nil } ?? true
      }
    guard !isEntitled else { return }
    let detail =
      "it sends a \(message.kind?.name ?? "request") of epoch \(first) to \(receiver), which is no longer a member"
    fabric.emit(.reports, index, .lapsed(detail, kind: .disclosure))
  }

  /// A machine that is epochs behind may know only members that have left and misuse their keys.
  private func exceedsFaultBound(at index: Int) -> Bool {
    machines[index].host.engine.replica.currentMembers.hasCorrectMember(faulty.map(name(of:)))
  }

  mutating func checkTimeouts(at index: Int) {
    guard let fault = machines[index].timeouts.fault(of: machines[index].host.engine.replica) else {
      return
    }

    // A report of a failed view waits for the journal.
    guard machines[index].tasks.isEmpty else {
      return
    }
    fabric.emit(.reports, index, .lapsed(fault, kind: .timeout))
  }
}

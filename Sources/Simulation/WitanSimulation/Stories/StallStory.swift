import Witan
import WitanEvents
import WitanText

/// Tells where a cluster is stuck: how the views have ended since the oldest waiting request was
/// sent, and what each replica has and lacks now.
struct StallStory {
  private let cluster: Cluster
  private let log: StepLog
  private let connections: Connections
  /// The correct machines that run.
  private let running: [Int]
  private let waiting: (client: Int, call: StepLog.OpenRequest)?
  private var draft: StoryDraft

  /// The lines for the views. The others are for the present.
  private static let pastLimit = 10

  init(of cluster: Cluster, _ log: StepLog? = nil) {
    let context = CheckerContext(of: cluster)
    let log = log ?? StepLog(context)
    self.cluster = cluster
    self.log = log
    connections = Connections(in: cluster)
    running = cluster.machines.indices.filter {
      context.isCorrect($0) && cluster.machines[$0].state == .running
    }
    waiting = cluster.clients.indices.filter { cluster.clients[$0].engine.unfinished > 0 }
      .map { $0 + cluster.machineCount }
      .compactMap { client in log.requests[client].map { (client, $0) } }
      .min { $0.1.since < $1.1.since }
    draft = StoryDraft(context)
  }

  consuming func told() -> FailureStory {
    addViews()
    addAbsences()
    if waiting != nil { addNow(for: running, whereaboutsOfRequest) }
    addNow(for: running, view)
    addNow(for: running.filter { cluster.replica(at: $0).phase != .active }, repetitions)
    addNow(for: running, progress)
    addTimeouts()
    let subject = waiting.map { "the request of \(draft.context.label(of: $0.client))" }
    return draft.story(titled: "Where \(subject ?? "the cluster") is stuck")
  }

  // MARK: The past

  private mutating func addViews() {
    let entries = log.entries
    let since =
      waiting?.call.since
      ?? entries.last { if case .decided = $0.step { true } else { false } }?.time ?? 0
    if let (client, _) = waiting { draft.add("sent the request", by: client, at: since) }
    var askedAt: [Int: Micros] = [:]
    // The first replica speaks for all that have the same reason, although each has its own wait.
    var reasons: [String: String] = [:]
    for entry in entries where draft.context.isCorrect(entry.node) {
      var text: String
      switch entry.step {
      case .leftView(_, let reason):
        text = entry.step.reasonForLeaving ?? ""
        let kind =
          "\(entry.view ?? 0) \(text.prefix { $0 != ":" }) \(reason?.description.prefix(12) ?? "")"
        if let asked = askedAt.updateValue(entry.time, forKey: entry.node),
          reason == .viewNeverOpened
        {
          text += ", \(Human.time(entry.time - asked)) after it was asked for"
        }
        text = reasons[kind] ?? text
        reasons[kind] = text
      case .sentNewView: text = "sent the new-view"
      case .enteredView: text = "entered this view"
      case .enteredEpoch(let epoch): text = "entered epoch \(epoch), whose views begin at 0"
      default: continue
      }
      if entry.time >= since { draft.add(text, by: entry.node, at: entry.time, in: entry.view) }
    }
    draft.shorten(to: Self.pastLimit)
  }

  // MARK: The present

  /// Adds a line for each different description, of which at most four are shown.
  private mutating func addNow(for nodes: [Int], _ describe: (Int) -> String?) {
    let groups = nodes.compactMap { node in describe(node).map { (node: node, text: $0) } }
      .grouped(by: \.text)
    for (text, group) in groups.prefix(4) { addNow(text, for: group.map(\.node)) }
    addNow("… in other situations", for: groups.dropFirst(4).flatMap { $0.1.map(\.node) })
  }

  private mutating func addNow(_ text: String, for nodes: [Int]) {
    guard !nodes.isEmpty else { return }
    draft.rows.append(StoryDraft.Row(time: cluster.now, view: nil, text: text, nodes: nodes))
  }

  private mutating func addAbsences() {
    let machines = cluster.machines.indices
    addNow("down", for: machines.filter { cluster.machines[$0].state == .down })
    addNow("paused", for: machines.filter { cluster.machines[$0].state == .paused })
    addNow(
      "running, but can't be relied on", for: cluster.faulty.filter { cluster.machines[$0].isUp })
    addNow(
      "without a vote since losing the journal",
      for: running.filter { cluster.replica(at: $0).hasLostVotes })
    let members = connections.members
    let core = Array(connections.core)
    let cutOff = running.filter {
      !core.contains($0) && members.seat(of: cluster.name(of: $0)) != nil
    }
    if !core.isEmpty { addNow("cut off from \(draft.names(core))", for: cutOff) }

    let voters = core.filter { !cluster.replica(at: $0).hasLostVotes }
    let power = members.power(of: voters.map(cluster.name(of:)))
    let needed = members.quorum.leastSum(of: members.members.map(\.power))
    let verdict = power < needed ? "no quorum" : "a quorum"
    addNow(
      "connected, and \(verdict): \(cluster.weight(of: power)) of the \(cluster.weight(of: needed)) needed",
      for: voters)
  }

  private func whereaboutsOfRequest(at node: Int) -> String? {
    guard let call = waiting?.call else { return nil }
    let host = cluster.machines[node].host
    let digest = call.request.digest
    let queue = host.oldestWaitingRequests(host.waitingRequests)
    guard let place = queue.firstIndex(where: { $0.digest == digest }) else {
      return switch call.replies[node] {
      case .refused(let refusal)?: "refused the request: \(refusal)"
      case _?: "executed the request, and replied"
      case nil: "without the request, and with no reply that has arrived"
      }
    }
    let endorsers = running.map { cluster.machines[$0].host.engine.endorsers(of: digest) }
    let own = host.engine.endorsers(of: digest)
    let endorsements =
      endorsers.allSatisfy(\.isEmpty) ? "" : ", \(votes("endorsements", of: own, at: node))"
    return "holding the request\(place == 0 ? "" : " behind others")\(endorsements)"
  }

  private func view(at node: Int) -> String {
    let replica = cluster.replica(at: node)
    let leader = draft.names([replica.currentLeader])
    let name = "view \(replica.view)\(replica.epoch == 0 ? "" : " of epoch \(replica.epoch)")"
    let later = replica.askedViews.filter { $0.view > replica.view }.map(\.member)
    let pull = later.isEmpty ? "" : "; with view-changes for later views from \(draft.names(later))"
    guard replica.phase != .active else { return "in \(name), led by \(leader)\(pull)" }
    guard replica.missingViewChanges == 0 else {
      return
        "with the new-view for \(name), but without \(replica.missingViewChanges) of its view-changes"
    }
    let asking = replica.askedViews.filter { $0.view == replica.view }.map(\.member)
    return
      "waiting for \(leader) to open \(name), \(votes("view-changes", of: asking, at: node))\(pull)"
  }

  private func repetitions(at node: Int) -> String? {
    guard let (statement, count, last) = log.repetitions[node].viewChange else { return nil }
    let times = count == 1 ? "only once" : "repeatedly"
    // Replicas that are still repeating it share a line.
    let end = cluster.now - last > .seconds(10) ? ", last at \(Human.time(last))" : ""
    return "sent the view-change for view \(statement.view) \(times)\(end)"
  }

  /// What a replica lacks for its next block.
  private func progress(at node: Int) -> String {
    let replica = cluster.replica(at: node)
    let next = replica.executed.next
    let most = running.map { cluster.replica(at: $0).executed }.max() ?? 0
    guard replica.executed == most else {
      let holders = running.filter { cluster.machines[$0].host.decision(at: next) != nil }
      let lack =
        holders.isEmpty
        ? "a state, as no replica keeps #\(next)"
        : "#\(next), which \(draft.names(holders)) can send"
      let help = log.repetitions[node]
      return "at #\(replica.executed) of \(most), lacking \(lack); sent \(help.statuses) statuses, "
        + "and got \(help.decisions) decisions and \(help.states) offers of a state"
        + (log.sentDecisions == 0 ? "; nobody has sent a decision in this run" : "")
    }
    guard let slot = replica.slotProgress.first(where: { $0.sequence == next }) else {
      return "at #\(most), with no proposal for #\(next)"
    }
    let block = "#\(next)\(slot.block.map { " \($0.short(among: rivals(at: next)))" } ?? "")"
    let state: String =
      switch slot.stage {
      case .open where slot.lockedIn != nil && slot.prepares.isEmpty:
        "locked on \(block) since view \(slot.lockedIn ?? 0), with no proposal for it now"
      case .open: "with no proposal for \(block), \(votes("prepares", of: slot.prepares, at: node))"
      case .proposed where slot.lacksBlock: "with the proposal \(block), but without its block"
      case .proposed:
        "with the proposal \(block), \(votes("prepares", of: slot.prepares, at: node))"
      case .refused: "having refused the proposal \(block)"
      case .prepared: "locked on \(block), \(votes("commits", of: slot.commits, at: node))"
      case .decided, .executed: "having decided \(block), but not executed it"
      }
    return "at #\(most), \(state)"
  }

  private func rivals(at height: SequenceNumber) -> [Digest] {
    running.compactMap {
      cluster.replica(at: $0).slotProgress.first { $0.sequence == height }?.block
    }
  }

  /// The votes that a replica has, and the members whose votes it lacks.
  private func votes(_ kind: String, of voters: [ReplicaID], at node: Int) -> String {
    let members = cluster.replica(at: node).currentMembers
    guard !members.quorum.isReached(by: members.power(of: voters)) else {
      return "with a quorum of \(kind)"
    }
    let others = members.members.map(\.id).filter { !voters.contains($0) }
    return "with the \(kind) of \(draft.names(voters)), but not of \(draft.names(others))"
  }

  private mutating func addTimeouts() {
    let replicas = running.map(cluster.replica(at:))
    let timeouts = replicas.map(\.viewTimeout)
    guard let least = timeouts.min(), let most = timeouts.max() else { return }
    let texts = [least, most].map { Human.time($0) }
    let range = texts[0] == texts[1] ? texts[0] : texts.joined(separator: " to ")
    let doublings = replicas.map(\.backoff).max() ?? 0
    let growth = doublings == 0 ? "not doubled" : "doubled up to \(doublings.counted("time"))"
    addNow("with a view timeout of \(range), \(growth)", for: running)
  }
}

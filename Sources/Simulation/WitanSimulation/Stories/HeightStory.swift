import Witan
import WitanEvents

/// Tells what happened at one height, up to a violation.
struct HeightStory {
  private typealias Entry = StepLog.Entry

  private let log: StepLog
  private let violation: Violation
  private let height: SequenceNumber
  /// The steps at this height, and those of view changes and machines since it was reached.
  private let entries: [Entry]
  private let digests: Set<Digest>
  private var draft: StoryDraft

  /// Nil unless the steps of agreement can explain this kind of violation.
  init?(of violation: Violation, in log: StepLog, _ context: CheckerContext) {
    guard violation.kind.concernsAgreement, context.names.indices.contains(violation.node) else {
      return nil
    }
    let all = log.entries.filter { $0.time <= violation.time }
    // A rule about views or the journal names no height. Its story is that of the replica's next
    // block, or of its last one if the next hasn't begun.
    let last = all.last { $0.node == violation.node && $0.step.completesHeight }?.height
    let next = (last ?? context.genesis.firstHeight).next
    let isBegun = all.contains { $0.height == next } || all.last?.height == nil
    let height = violation.sequence != 0 ? violation.sequence : isBegun ? next : last ?? next
    let start = all.firstIndex {
      context.isCorrect($0.node)
        && ($0.height == height || $0.height == height.previous && $0.step.completesHeight)
    }
    // A restart may explain a step long after it.
    let restart = all.lastIndex { $0.node == violation.node && $0.step == .restarted }
    // A faulty leader's proposal comes before the first step of a correct replica.
    entries = all.enumerated().filter {
      $1.height == height || $1.height == nil && $0 >= start ?? 0 || $0 == restart
    }.map(\.element)
    digests = Set(entries.flatMap { $0.step.digests(at: height) })
    self.log = log
    self.violation = violation
    self.height = height
    draft = StoryDraft(context)
  }

  consuming func told() -> FailureStory? {
    // Why the violating replica has left or entered its last views may be the cause. For all others
    // that would only lengthen the story.
    let changes = entries.filter { $0.node == violation.node && $0.step.changesView }.suffix(2)
    let shown = entries.filter(isRelevant)
    for entry in shown
    where !entry.step.changesView || changes.contains(where: { $0.number == entry.number }) {
      draft.add(words(for: entry), by: entry.node, at: entry.time, in: entry.view)
    }
    joinSteps("accepted ", "sent a prepare for ", as: ", and sent a prepare")
    joinSteps("locked ", "sent a commit for ", as: ", and sent a commit")
    // Lies go first, the oldest of them first.
    while draft.rows.count > StoryDraft.lineLimit,
      let lie = draft.rows.dropLast(4).firstIndex(where: {
        !$0.nodes.contains(where: draft.context.isCorrect)
      })
    {
      draft.rows.remove(at: lie)
    }
    draft.shorten(to: StoryDraft.lineLimit)
    return draft.rows.isEmpty ? nil : draft.story(titled: "What happened at #\(height)")
  }

  /// Of a Byzantine machine, only the messages count. A leader accepts its own proposal.
  private func isRelevant(_ entry: Entry) -> Bool {
    switch entry.step {
    case .proposed, .sentPrepare, .sentCommit, .sentViewChange, .sentNewView: true
    case .sentCheckpoint: concernsCheckpoint
    case .adoptedCheckpoint: concernsCheckpoint && draft.context.isCorrect(entry.node)
    case .accepted(let block):
      draft.context.isCorrect(entry.node)
        && !entries.contains {
          $0.node == entry.node && $0.view == entry.view && $0.step == .proposed(block)
        }
    default: draft.context.isCorrect(entry.node)
    }
  }

  private var concernsCheckpoint: Bool {
    violation.kind == .certificate || violation.detail.contains("checkpoint")
  }

  /// Makes one line of a step and the vote that follows it, if the same correct replicas took both.
  private mutating func joinSteps(_ step: String, _ vote: String, as ending: String) {
    func correct(_ row: StoryDraft.Row) -> Set<Int> {
      Set(row.nodes.filter(draft.context.isCorrect))
    }
    var index = 0
    while index < draft.rows.count {
      defer { index += 1 }
      let row = draft.rows[index]
      guard row.text.hasPrefix(step),
        let later = draft.rows[index...].firstIndex(where: {
          $0.view == row.view && $0.text == vote + row.text.dropFirst(step.count)
            && correct($0) == correct(row)
        })
      else { continue }
      draft.rows[index].text += ending
      draft.rows[later].nodes.removeAll(where: correct(row).contains)
      if draft.rows[later].nodes.isEmpty { draft.rows.remove(at: later) }
    }
  }

  private func name(_ digest: Digest) -> String { digest.short(among: digests) }

  private func words(for entry: Entry) -> String {
    switch entry.step {
    case .proposed(let block): "proposed \(name(block))"
    case .accepted(let block): "accepted \(name(block))\(replaced(by: entry))"
    case .refused(let block, let reason): "refused \(name(block)): \(reason)"
    case .sentPrepare(let block): "sent a prepare for \(name(block))"
    case .locked(let block): "locked \(name(block))"
    case .sentCommit(let block): "sent a commit for \(name(block))"
    case .decided(let block, let seats):
      "DECIDED \(name(block)), on the commits of \(draft.names(log.signers(seats, of: entry)))"
    case .sentCheckpoint(let state): "voted for the checkpoint \(name(state))"
    case .adoptedCheckpoint(let state, let seats):
      "adopted the checkpoint \(name(state)), on the votes of \(draft.names(log.signers(seats, of: entry)))"
    case .installedState: "installed a state that it had fetched"
    case .leftView: entry.step.reasonForLeaving ?? ""
    case .sentViewChange(let stable, let locks):
      "sent a view-change with \(shown(locks, above: stable))"
    case .sentNewView(let signers, let stable, let proposals):
      "sent a new-view on those of \(draft.names(signers)), which \(kept(proposals, after: stable, by: entry))"
    case .enteredView(let leader): "entered this view, led by \(leader)"
    case .enteredEpoch(let epoch): "entered epoch \(epoch), whose views begin at 0"
    case .crashed: "crashed"
    case .restarted: "restarted"
    case .lostJournal: "lost the journal"
    }
  }

  /// The words for another block that the replica had accepted in the same view, if any.
  private func replaced(by entry: Entry) -> String {
    for earlier in entries.prefix(while: { $0.number < entry.number }).reversed()
    where earlier.node == entry.node {
      // Views begin anew with each epoch.
      if case .enteredEpoch = earlier.step { break }
      guard case .accepted(let block) = earlier.step, earlier.view == entry.view else { continue }
      return earlier.step == entry.step ? "" : " IN PLACE OF \(name(block))"
    }
    return ""
  }

  private func shown(_ locks: [StepLog.ShownLock], above stable: SequenceNumber) -> String {
    guard stable < height else { return "a checkpoint that covers #\(height)" }
    return locks.first { $0.height == height }.map {
      "a lock on \(name($0.block)) of view \($0.view)"
    }
      ?? "no lock"
  }

  /// A new-view doesn't name its blocks, so this looks at what correct replicas did in its view.
  private func kept(_ proposals: Int, after stable: SequenceNumber, by newView: Entry) -> String {
    guard stable < height else { return "begins after #\(height)" }
    guard height.distance(after: stable) <= proposals else { return "keeps no block" }
    let block = entries.lazy.filter {
      $0.height != nil && $0.view == newView.view && $0.time >= newView.time
        && draft.context.isCorrect($0.node)
    }.flatMap { $0.step.digests(at: height) }.first
    return "keeps \(block.map(name) ?? "a block")"
  }
}

extension StepLog.Step {
  fileprivate var changesView: Bool {
    switch self {
    case .leftView, .enteredView: true
    default: false
    }
  }

  fileprivate var completesHeight: Bool {
    switch self {
    case .decided, .installedState: true
    default: false
    }
  }

  fileprivate func digests(at height: SequenceNumber) -> [Digest] {
    switch self {
    case .proposed(let digest), .accepted(let digest), .refused(let digest, _),
      .sentPrepare(let digest), .locked(let digest), .sentCommit(let digest),
      .decided(let digest, _), .sentCheckpoint(let digest), .adoptedCheckpoint(let digest, _):
      [digest]
    case .sentViewChange(_, let locks): locks.filter { $0.height == height }.map(\.block)
    default: []
    }
  }
}

extension Violation.Kind {
  fileprivate var concernsAgreement: Bool {
    isDeviation
      || [.fork, .order, .chain, .invalid, .unvouched, .certificate, .invariant, .falseEvidence]
        .contains(self)
  }
}

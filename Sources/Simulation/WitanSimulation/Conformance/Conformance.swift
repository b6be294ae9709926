import Witan
import WitanCrypto
import WitanSpecification

/// Checks that correct replicas follow the specification. It translates each step of a replica into
/// actions of the specification, and performs them on a model of the specification's state. A step
/// is a violation if a rule of one of its actions doesn't hold.
///
/// ```
/// step                        actions
/// --------------------------  ----------------------------------------------------------
/// starts                      restart, then as if it took its position and installed its state
/// records that it prepares    begin
/// records a lock              count-prepares, anchor…, lock; or decide, lock-decided
/// records a decision          decide
/// records a checkpoint        certify
/// takes a position            adopt or adopt-epoch
/// executes a block            execute, apply
/// replaces its state          install
/// replies, or answers a read  reply, read
/// records a new-view          select, enter
/// signs                       accept and prepare; commit, attest, leave or announce
/// lets a signature out        send-…
/// loses its journal           lose-journal, the others' answer…, rejoin
/// ```
///
/// The simulator passes a step to this check only once all journal records before it are on disk.
/// Steps that a crash loses never arrive, so a signature that was sent because of such a step
/// breaks a rule.
///
/// The model changes only through steps that the replica has taken. After each input that changes
/// the replica's epoch or window, both must equal those in the model.
///
/// This type only chooses actions and their arguments; the rules come from the specification. A
/// wrong choice shows up as a false alarm.
package struct Conformance: Sendable {
  /// Prepares and commits are remembered for at least this many heights below the latest
  /// checkpoint. Older ones are eventually discarded to bound memory, and are then no longer
  /// checked.
  private static let memory = 1_024

  var model: Interpreter
  /// The first rule that was broken. The simulator clears it when it reports the
  /// violation.
  var broken: BrokenRule?
  /// For each member, the number of the journal that it uses, and the model's tables as they were
  /// for each journal that it has lost since it last voted. The tables are restored if that journal
  /// returns.
  private var journals: [(number: UInt32, lost: [UInt32: [Interpreter.Table]])]
  private var gathered: [ViewChange] = []
  /// The model's number for the last block of the highest certified checkpoint.
  private var latest = 0
  private var floor = 0

  init(_ genesis: Genesis, members: Int) {
    model = Interpreter(Facts(genesis, members: members))
    journals = Array(repeating: (0, [:]), count: members)
    for n in 0..<members { enterFirstEpoch(n) }
  }

  /// Puts member `n` into the first view of the network's first epoch, without checking rules. The
  /// specification begins in epoch 0, but a network that succeeds another one begins in a later
  /// epoch.
  private mutating func enterFirstEpoch(_ n: Int) {
    let view = model.facts.subjects[0].epochAfter * Facts.viewsPerEpoch
    _ = model.perform(.enter, SIMD4(n, view, 0, 0), isChecked: false)
  }

  /// Tells the model, without checking the rules for leaving a view, that a member had signed and
  /// sent this view-change before the run began.
  mutating func assume(_ change: ViewChange) {
    let n = Int(change.signer.rawValue)
    let subject = model.facts.number(change)
    _ = model.perform(.leave, SIMD4(n, change.statement.place, subject, 0), isChecked: false)
    send(change.statement, of: n)
  }

  @discardableResult
  private mutating func allows(_ action: Action, _ a: Int, _ b: Int = 0, _ c: Int = 0) -> Bool {
    model.perform(action, SIMD4(a, b, c, 0)) == nil
  }

  private mutating func demand(
    _ action: Action, _ a: Int, _ b: Int = 0, _ c: Int = 0, _ d: Int = 0
  ) {
    if let rule = model.perform(action, SIMD4(a, b, c, d)) {
      broken = broken ?? BrokenRule(action.rules[rule].name, in: model)
    }
  }

  // MARK: Steps

  mutating func record(_ step: Tracer.Output, of n: Int) {
    switch step {
    case .restart: demand(.restart, n)
    case .adopted(let position): adopt(position, by: n)
    case .stands(let epoch, let low): compare(epoch, low: low, of: n)
    case .executed(let header): demand(.apply, n, model.facts.number(header))
    case .installed(let block, let sequence): demand(.install, n, number(block, at: sequence))
    case .reply(let statement):
      let height = Int(clamping: statement.sequence.rawValue)
      demand(.reply, n, Facts.number(0, in: statement.epoch), height)
    case .offered, .fetches: break
    case .fastRead(let epoch): demand(.read, n, Facts.number(0, in: epoch))
    case .record(let record): self.record(record, of: n)
    case .message(.status(let status), let peer?)
    where status.body.probe.isAnswer && status.body.standing != .rejoining:
      let height = Int(clamping: max(status.statement.sequence, status.body.stable).rawValue)
      demand(.answer, Int(peer.rawValue), n, height, status.statement.place)
    case .message(let message, _):
      guard let signed = message.signed, signed.signer.rawValue == n else { return }
      sign(signed.statement, by: n)
      guard case .newView = message else { return }
      let opening = model.facts.subjects[model.facts.number(signed.statement.digest)]
      for block in chain(to: opening.tip, above: opening.height) {
        sign(.prepare, n, signed.statement.place, block)
      }
    }
  }

  private mutating func record(_ record: Journal.Record, of n: Int) {
    switch record {
    case .preparing: demand(.begin, n)
    case .locked(let lock):
      let view = Facts.number(lock.view, in: lock.epoch)
      let block = model.facts.number(lock.header)
      count(lock, by: n)
      guard !lock.isDecided else { return demand(.lockDecided, n, view, block) }
      if allows(.lock, n, view, block) { return }
      let lowest = model.facts.subjects[model.value(named: "stable", of: n)].height
      for earlier in chain(to: block, above: lowest).dropLast() {
        allows(.anchor, n, view, earlier)
      }
      demand(.lock, n, view, block)
    case .decided(let certificate):
      count(.decide, certificate.statement, certificate.commits, by: n)
    case .block(let block): _ = model.facts.number(block.header)
    case .checkpoint(let own):
      _ = model.facts.number(own.summary)
      if let members = own.nextMembers { model.facts.memberships[members.digest] = members }
    case .stable(let certificate): certify(certificate, by: n, isVerified: true)
    case .epoch(let change): certify(change.certificate, by: n)
    case .leftView(let change):
      _ = model.facts.number(change)
      sign(change.statement, by: n)
      model.facts.locks = [:]
    case .viewChange(let change): gathered.append(change)
    case .opened(let newView):
      let view = newView.statement.place
      let opening = model.facts.number(newView.statement.digest)
      let named = exchange(&gathered, with: []).filter {
        newView.body.viewChanges.contains($0.signed)
      }
      if model.facts.subjects[opening].tip > 0, allows(.enter, n, view, opening) { return }
      select(newView, from: named)
      demand(.enter, n, view, opening)
    case .rejoining(nil): rejoin(n)
    case .rejoining: break
    }
  }

  /// Checks that member `n` may execute a block. Replies follow the execution at once, so the rule
  /// `reply.durable` is checked here too: according to the steps that are on disk, the member must
  /// have locked the block, or have a stable checkpoint that covers it.
  mutating func execute(_ header: BlockHeader, by n: Int) {
    demand(.execute, model.facts.number(header))
    let stable = model.facts.subjects[position(of: n).block].height
    if header.height.rawValue > max(stable, model.value(named: "mayHaveReached", of: n)) {
      broken =
        broken
        ?? BrokenRule(
          name: "reply.durable", height: header.height,
          missing:
            "Its journal has neither a lock on #\(header.height) nor a checkpoint that covers it.")
    }
  }

  /// Checks that member `n` may let a statement that it has signed leave its machine.
  mutating func send(_ statement: Statement, of n: Int) {
    guard let kind = statement.specified, let send = Action.send[kind] else { return }
    let subject = model.facts.number(statement.digest, at: statement.sequence)
    if !isForgotten(kind, subject) { demand(send, n, statement.place, subject) }
  }

  // MARK: Signatures and certificates

  private func isForgotten(_ kind: Statements, _ subject: Int) -> Bool {
    (kind == .prepare || kind == .commit) && model.facts.subjects[subject].height < floor
  }

  private mutating func sign(_ statement: Statement, by n: Int) {
    guard let kind = statement.specified else { return }
    sign(kind, n, statement.place, model.facts.number(statement.digest, at: statement.sequence))
  }

  /// Performs the actions with which member `n` signs a statement, unless it has signed that
  /// statement before: repeating one is always allowed. The model then treats the statement as
  /// sent, because from here on it may leave at any time.
  private mutating func sign(_ kind: Statements, _ n: Int, _ view: Int, _ subject: Int) {
    guard !isForgotten(kind, subject), let send = Action.send[kind], !allows(send, n, view, subject)
    else { return }
    if !journals[n].lost.isEmpty, model.value(named: "isRejoining", of: n) == 0 {
      journals[n].lost = [:]
    }
    switch kind {
    case .prepare:
      if allows(.prepare, n, view, subject) { break }
      demand(.accept, n, subject)
      demand(.prepare, n, view, subject)
    case .commit: demand(.commit, n, view, subject)
    case .checkpoint: demand(.attest, n, view, subject)
    case .viewChange: demand(.leave, n, view, subject)
    case .newView: demand(.announce, n, view, subject)
    }
    demand(send, n, view, subject)
  }

  private mutating func count(_ lock: Lock, by n: Int?) {
    switch lock {
    case .prepared(let certificate):
      count(.countPrepares, certificate.statement(.prepare), certificate.prepares, by: n)
    case .committed(let certificate, _):
      count(.decide, certificate.statement, certificate.commits, by: n)
    }
  }

  private mutating func count(
    _ action: Action, _ statement: Statement, _ votes: SignatureSet, by n: Int?
  ) {
    for index in journals.indices { model.facts.signers[index] = nil }
    if let members = members(of: statement.epoch) {
      for seat in votes.seats where seat.index < members.count { add(signer: members[seat].id) }
      if statement.kind == .prepare { add(signer: members[members.leader(of: statement.view)].id) }
    }
    let subject = model.facts.number(statement.digest, at: statement.sequence)
    let isChecked = statement.kind == .checkpoint || !isForgotten(.commit, subject)
    guard model.perform(action, SIMD4(statement.place, subject, 0, 0), isChecked: isChecked) != nil
    else { return }
    // The certificate was refused, perhaps because it contains a vote of this replica that the
    // model hasn't seen. After a restart, a replica may count its own vote before it sends it. So
    // let the replica sign that vote, and check the certificate again.
    if let n, model.facts.signers[n] != nil { sign(statement, by: n) }
    demand(action, statement.place, subject)
  }

  func members(of epoch: Epoch) -> Membership? {
    epoch.rawValue < model.facts.epochs.count
      ? model.facts.epochs[Int(epoch.rawValue)].members : nil
  }

  private mutating func add(signer: ReplicaID, with change: Int = 0) {
    if signer.rawValue < journals.count { model.facts.signers[Int(signer.rawValue)] = change }
  }

  // MARK: Checkpoints and views

  /// Checks a checkpoint certificate, and records the state that it certifies. Replicas recognise
  /// the checkpoint that begins an epoch by its digest, and may not verify its signatures again. So
  /// if the model knows that checkpoint already, its signatures are checked only if `isVerified` is
  /// set.
  private mutating func certify(
    _ certificate: CheckpointCertificate, by n: Int?, isVerified: Bool = false
  ) {
    let summary = certificate.summary
    let block = model.facts.subjects[model.facts.number(summary)].block
    guard block != 0 else { return }
    let subject = model.facts.subjects[block]
    if isVerified || !certificate.endsEpoch || subject.watermark == 0 {
      count(.certify, certificate.statement, certificate.signatures, by: n)
    }
    guard broken == nil, let members = model.facts.memberships[summary.members] else { return }
    model.facts.recordState(
      after: block, epoch: Int(clamping: summary.epoch.rawValue), of: members,
      plannedEnd: Int(clamping: summary.plannedEnd.rawValue))
    guard subject.height > model.facts.subjects[latest].height else { return }
    demand(.assume, latest, block)
    if certificate.endsEpoch, let former = self.members(of: certificate.epoch) {
      model.facts.recordState(
        after: subject.block, epoch: Int(certificate.epoch.rawValue), of: former,
        plannedEnd: subject.height)
    }
    latest = block
    if subject.height > floor + 2 * Self.memory { forgetVotes(below: subject.height - Self.memory) }
  }

  private mutating func forgetVotes(below height: Int) {
    floor = height
    for place in journals.indices.flatMap({
      model.places(of: $0) { ["prepare", "commit"].contains($0.name) }
    }) {
      // any order: whether an entry is kept doesn't depend on the others
      model.tables[place].entries = model.tables[place].entries.filter {
        !isForgotten(.commit, $0.key.second)
      }
    }
  }

  /// The model's number for the last block of a state. A replica without a state reports sequence
  /// zero, even in a network whose genesis is at a greater height, so zero always maps to the
  /// genesis.
  private mutating func number(_ block: Digest, at sequence: SequenceNumber) -> Int {
    sequence == 0 ? 0 : model.facts.number(block, at: sequence)
  }

  /// The last stable block and the epoch of a member in the model.
  private func position(of n: Int) -> (block: Int, epoch: Int) {
    (model.value(named: "stable", of: n), model.value(named: "view", of: n) / Facts.viewsPerEpoch)
  }

  /// Performs `adopt` or `adopt-epoch` for a replica that has adopted a stable checkpoint. The
  /// action is chosen by the epoch that the replica says it is in, not by the one that the
  /// checkpoint names. A replica that stays in an epoch which has ended thus breaks a rule.
  private mutating func adopt(_ next: Position, by n: Int) {
    let block = number(next.lastBlock, at: next.low)
    let present = position(of: n)
    if next.epoch.rawValue != present.epoch {
      demand(.adoptEpoch, n, block, Facts.number(0, in: next.epoch))
    } else if block != present.block {
      demand(.adopt, n, block)
    }
  }

  private mutating func compare(_ epoch: Epoch, low: SequenceNumber, of n: Int) {
    let present = position(of: n)
    if epoch.rawValue != present.epoch || low.rawValue != model.facts.subjects[present.block].height
    {
      let height = model.facts.subjects[present.block].height
      broken =
        broken
        ?? BrokenRule(
          name: "position", height: low,
          missing: "Its steps lead to #\(height) in epoch \(present.epoch).")
    }
  }

  /// Checks with the action `select` that a new-view follows from its view-changes. The message
  /// says how many blocks it proposes, but doesn't name them. So this tries each locked block that
  /// could be the last one, unless `last` names it.
  private mutating func select(
    _ newView: NewView, from changes: [ViewChange], upTo last: Digest? = nil
  ) {
    let statement = newView.statement
    let opening = model.facts.number(newView.statement.digest)
    let stable = changes.compactMap(\.body.stable).first { $0.sequence == statement.sequence }
    if let stable { certify(stable, by: nil) }
    let base = stable.map { model.facts.number($0.summary.lastBlock) } ?? 0
    let end = statement.sequence.advanced(by: UInt64(newView.body.proposals.count))
    let locks = changes.flatMap(\.body.locks).filter { $0.header.height > statement.sequence }
    let tips = locks.filter {
      $0.header.height == end && last ?? $0.header.digest == $0.header.digest
    }.map { model.facts.number($0.header) }.distinct
    defer { model.facts.locks = [:] }
    // The model usually knows all prepared certificates already, from the journals of correct
    // members. So first try without checking those in the view-changes, and check them only if that
    // fails.
    for unknown in [[], locks] {
      for lock in unknown { count(lock, by: nil) }
      model.facts.signers = journals.map { _ in nil }
      for change in changes { add(signer: change.signer, with: model.facts.number(change)) }
      for tip in tips.isEmpty ? [base] : tips {
        model.facts.subjects[opening] = Facts.Subject(
          height: model.facts.subjects[base].height, block: base, tip: tip)
        if allows(.select, statement.place, opening) { return }
      }
    }
    demand(.select, statement.place, opening)
  }

  /// The name of the rule that a new-view breaks, given its view-changes, or nil if it breaks none.
  /// It must belong to the first epoch. All signatures are taken to be genuine.
  package static func rule(
    against newView: NewView, from changes: [ViewChange], upTo last: Digest?, in genesis: Genesis
  ) -> String? {
    var check = Conformance(genesis, members: genesis.members.count)
    check.model.facts.isCorrect = check.journals.map { _ in false }
    check.select(newView, from: changes, upTo: last)
    return check.broken?.name
  }

  /// The block and its ancestors above `height`, in ascending order.
  private func chain(to block: Int, above height: Int) -> [Int] {
    let subjects = model.facts.subjects
    return sequence(first: block) { subjects[$0].block }.prefix {
      subjects[$0].height > max(subjects[0].height, height)
    }.reversed()
  }

  // MARK: Lost journals

  /// Declares that the next steps of member `n` come from the journal with this number. If the
  /// journal is new, the member has lost its previous one. If it is a journal that was lost
  /// earlier, the model restores the state that belongs to it, which is allowed only if the member
  /// has signed nothing in the meantime.
  mutating func use(journal number: UInt32, by n: Int) {
    guard number != journals[n].number else { return }
    let former = exchange(&journals[n].number, with: number)
    journals[n].lost[former] = model.tables
    guard let tables = journals[n].lost.removeValue(forKey: number) else {
      demand(.loseJournal, n)
      return enterFirstEpoch(n)
    }
    for place in model.places(of: n, where: { $0.place == .memory }) {
      model.tables[place] = tables[place]
    }
  }

  mutating func copy(journal number: UInt32, as copy: UInt32, of n: Int) {
    journals[n].lost[copy] = number == journals[n].number ? model.tables : journals[n].lost[number]
  }

  /// Checks that member `n` may vote again after losing its journal. The replica doesn't say which
  /// block and view justify the action `rejoin`. So try each known checkpoint, with the latest view
  /// of its epoch that the member has left behind.
  private mutating func rejoin(_ n: Int) {
    let view = model.value(named: "view", of: n)
    var furthest = 0
    for (block, subject) in model.facts.subjects.enumerated() where subject.watermark > 0 {
      let passed = min(view, (subject.epochAfter + 1) * Facts.viewsPerEpoch) - 1
      guard let rule = model.perform(.rejoin, SIMD4(n, block, passed, 0)) else { return }
      furthest = max(furthest, rule)
    }
    broken = broken ?? BrokenRule(name: Action.rejoin.rules[furthest].name, height: 0, missing: nil)
  }
}

extension Statement {
  fileprivate var place: Int { Facts.number(view, in: epoch) }

  fileprivate var specified: Statements? {
    switch kind {
    case .prePrepare, .prepare: .prepare
    case .commit: .commit
    case .checkpoint: .checkpoint
    case .viewChange: .viewChange
    case .newView: .newView
    default: nil
    }
  }
}

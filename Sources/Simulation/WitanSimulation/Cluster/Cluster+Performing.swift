import Witan

/// The actions of the machines' hosts.
extension Cluster {
  func homes(of id: ReplicaID) -> [Int] {
    let index = Int(id.rawValue)
    return homes.indices.contains(index) ? homes[index] : []
  }

  /// Passes an event to a machine's host, and performs the resulting actions.
  mutating func handle(_ event: consuming HostEvent, at index: Int) {
    machines[index].host.handle(consume event, at: machines[index].clock.moment(at: now))
    perform(at: index)
  }

  /// The same for a message. Most of them cause no action.
  @inline(__always)
  mutating func deliver(_ message: Verified<Message>, at index: Int) {
    let hasActions = machines[index].host.deliver(
      message, at: machines[index].clock.moment(at: now))
    if hasActions || observed.contains(.figures) || machines[index].alarm == nil {
      perform(at: index)
    } else {
      prepare(index)
    }
  }

  /// Enables reports and delegated questions only where they are needed: for observers and
  /// adversaries. A pending crash after a number of actions needs both, so that the number doesn't
  /// depend on who observes.
  @inline(__always)
  private mutating func prepare(_ index: Int) {
    let isObserved =
      observed.contains(.reports) || !lightClients.isEmpty || machines[index].actionsLeft != nil
      || !machines[index].isHonest
    let isAsked =
      observed.contains(.seam) || hasCosts || !machines[index].isHonest
      || machines[index].falseVoteDetector != nil
      || machines[index].actionsLeft != nil
    let topics: Question.Topics =
      isAsked ? .all : configuration.validationTime == nil ? [] : .judging
    guard machines[index].isObserved != isObserved || machines[index].host.delegated != topics
    else {
      return
    }
    machines[index].isObserved = isObserved
    machines[index].host.hasReports = isObserved
    machines[index].host.delegated = topics
  }

  /// Performs the actions of a host.
  mutating func perform(at index: Int) {
    prepare(index)
    while let action = machines[index].host.next() {
      // Only machines with a pending crash count their actions.
      if let left = machines[index].actionsLeft {
        guard left > 0 else { return die(index) }
        machines[index].actionsLeft = left - 1
      }
      if machines[index].host.engine.isTraced { check(action, at: index) }
      perform(consume action, at: index)
      guard machines[index].isUp else { return }
    }
    setAlarm(at: index)
    emitGauges(at: index)
  }

  private mutating func perform(_ action: consuming HostAction, at index: Int) {
    switch consume action {
    case .write(let records): write(records, isWhole: false, at: index)
    case .rewrite(let records): write(records, isWhole: true, at: index)
    case .archive(let records, _):
      if observed.contains(.messages) { machines[index].disk.archive(records) }
      machines[index].host.handle(.archived, at: machines[index].clock.moment(at: now))
    case .work(let job, let delay): begin(job, after: delay, at: index)
    case .read(let request):
      machines[index].host.handle(request.read(), at: machines[index].clock.moment(at: now))
    case .send(let message, let receiver): send(message, from: index, to: receiver)
    case .reply(let reply): send(reply, from: index)
    case .answer(let answer): send(answer, from: index)
    case .ask(let question): ask(question, at: index)
    case .report(let report): record(report, at: index)
    case .check(let frame): beginCheck(of: frame, at: index)
    }
  }

  private mutating func record(_ report: Report, at index: Int) {
    emit(.reports, index, .report(report))
    if case .outdated = report {
      machines[index].isOutdated = true
      return die(index)
    }
    if case .transferEnded(let summary) = report { emit(.seam, index, .installed(summary)) }
    if case .damaged = report, !machines[index].wasDamaged {
      emit(.reports, index, .lapsed("it lacks pages of its state, although its disk is intact"))
    }
    guard !lightClients.isEmpty else { return }
    if case .executed(let execution) = report { schedulePublication(execution.sequence, at: index) }
    if case .enteredEpoch(let epoch, _) = report, epoch > 0,
      let change = machines[index].host.change(to: epoch)
    {
      record(change)
    }
  }

  // MARK: Disks

  private mutating func write(_ records: [Journal.Record], isWhole: Bool, at index: Int) {
    machines[index].disk.write(records, isWhole: isWhole)
    for case .checkpoint(let own) in records where !isWhole && observed.contains(.seam) {
      emit(.seam, index, .reached(own.summary.sequence, root: own.summary.applicationRoot))
    }
    if machines[index].disk.syncTime == 0, !machines[index].disk.isFull {
      finishWriting(at: index)
    } else {
      schedule(.written, at: index)
    }
  }

  private mutating func finishWriting(at index: Int) {
    if let (records, isWhole) = machines[index].disk.writing {
      let end = machines[index].writes + 1
      machines[index].writes = end
      machines[index].disk.end = end
      machines[index].ends.record([end], after: records, isWhole: isWhole)
    }
    let size = machines[index].disk.finishWriting()
    if machines[index].host.engine.isTraced { checkSteps(at: index) }
    let hadCheckpoint = machines[index].life == 0 || machines[index].host.stableCheckpoint != nil
    machines[index].host.handle(
      .written(journalSize: size), at: machines[index].clock.moment(at: now))
    if !hadCheckpoint { emitStableCheckpoint(at: index) }
  }

  private mutating func begin(_ job: StateJob, after delay: Micros, at index: Int) {
    machines[index].disk.job = job
    if delay == 0, machines[index].disk.syncTime == 0, !machines[index].disk.isFull {
      finishJob(at: index)
    } else {
      schedule(.saved, after: delay, at: index)
    }
  }

  private mutating func finishJob(at index: Int) {
    guard let done = machines[index].disk.finishJob() else { return }
    machines[index].host.handle(.worked(done), at: machines[index].clock.moment(at: now))
  }

  private mutating func schedule(
    _ kind: ScheduledEvent.Kind, after delay: Micros = 0, at index: Int
  ) {
    queue.schedule(
      kind, node: index, number: machines[index].life,
      at: now + delay + machines[index].disk.syncTime)
  }

  /// A disk has finished a write, unless it is full.
  mutating func written(_ event: ScheduledEvent) {
    guard machines[event.node].life == event.number, isAwake(event.node, for: event) else {
      return
    }
    guard !machines[event.node].disk.isFull else {
      emit(.reports, event.node, .diskFull)
      return machines[event.node].disk.stalled.append(event)
    }
    if event.kind == .written {
      finishWriting(at: event.node)
    } else {
      finishJob(at: event.node)
    }
    perform(at: event.node)
  }

  // MARK: Clients

  private mutating func send(_ meant: consuming Reply, from index: Int) {
    if !machines[index].isHonest {
      guard let observed = dishonest(meant, at: index) else { return }
      meant = observed
    } else if meant.statement.sequence > machines[index].host.engine.replica.executed.next {
      // The replies to a checkpoint's block leave before the replica counts it as executed.
      emit(.reports, index, .lapsed("it replies from sessions that are newer than its state"))
    }
    if observed.contains(.messages) { emit(.messages, index, .replied(copy meant)) }
    guard let client = clientIndices[meant.body.client] else { return }
    send(.reply(meant), from: index, client)
  }

  private mutating func send(_ meant: Answer, from index: Int) {
    let observed = machines[index].isHonest ? meant : dishonest(meant, at: index)
    guard let answer = observed, let client = clientIndices[answer.body.client] else { return }
    emit(.messages, index, .answered(answer))
    if hasCosts { spend(costs.sign, at: index) }
    send(.answer(answer), from: index, client)
  }

  // MARK: Applications

  /// Passes a question to the application or its adversary, at once or after a delay.
  private mutating func ask(_ question: Question, at index: Int) {
    guard !setAside(question, at: index), let response = response(to: question, at: index) else {
      return
    }
    machines[index].host.handle(.response(response), at: machines[index].clock.moment(at: now))
  }

  /// The response of the application, or of the adversary in its place.
  mutating func response(to question: Question, at index: Int) -> Response? {
    var response = machines[index].host.respond(to: question)
    if hasCosts, case .execute(let execution) = question {
      // The replies to a block share one signature.
      spend(costs.execute * UInt64(execution.requests.count) + costs.sign, at: index)
    }
    if !machines[index].isHonest {
      response = dishonest(response, to: question, at: index)
    } else if case .validate(let block) = question, case .validated(_, .invalid)? = response {
      denounce(block, at: index)
    }
    switch (question, response) {
    case (.validate(let block), .validated(_, let verdict)?):
      emit(.seam, index, .validated(block, verdict))
    case (_, .damaged?): break
    case (.execute(let execution), _):
      emit(.seam, index, .executed(execution))
      if observed.contains(.figures) { emitAccount(of: execution, at: index) }
    default: break
    }
    return response
  }

  // MARK: Time

  /// Schedules an alarm for the host's next timer.
  private mutating func setAlarm(at index: Int) {
    guard let due = machines[index].host.engine.alarm else { return }
    // An early alarm finds nothing to do, and is set again.
    if let alarm = machines[index].alarm, alarm.due <= due { return }
    machines[index].alarms &+= 1
    let number = machines[index].life << 24 | machines[index].alarms & 0xFF_FFFF
    machines[index].alarm = (due, number)
    let local = machines[index].clock.monotonic(at: now)
    queue.schedule(
      .alarm, node: index, number: number, at: now + machines[index].clock.span(due - local))
  }

  mutating func wake(_ event: ScheduledEvent) {
    let index = event.node
    guard machines[index].alarm?.number == event.number, isAwake(index, for: event) else {
      return
    }
    machines[index].alarm = nil
    if let timer = machines[index].host.engine.replica.nextTimer,
      timer.due <= machines[index].clock.monotonic(at: now)
    {
      emit(.deliveries, index, .fired(timer.kind.rawValue))
    }
    handle(.alarm, at: index)
  }

  /// Whether a machine is running. `mutating` only to avoid copying the cluster.
  mutating func isAwake(_ index: Int) -> Bool { machines[index].state == .running }

  mutating func isAwake(_ index: Int, for event: ScheduledEvent) -> Bool {
    !isPaused(index, for: event) && isAwake(index)
  }
}

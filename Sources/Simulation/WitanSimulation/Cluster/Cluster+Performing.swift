import Witan
import WitanDraw

/// The actions of the machines' hosts.
extension Cluster {
  /// Passes an event to a machine's host, and performs the resulting actions.
  mutating func handle(_ event: consuming HostEvent, at index: Int) {
    machines[index].host.handle(consume event, at: machines[index].clock.moment(at: fabric.now))
    perform(at: index)
  }

  /// The same for a message. Most of them cause no action.
  @inline(__always)
  mutating func deliver(_ message: Verified<Message>, at index: Int) {
    let hasActions = machines[index].host.deliver(
      message, at: machines[index].clock.moment(at: fabric.now))
    if hasActions || fabric.log.observed.contains(.figures) || machines[index].alarm == nil {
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
      fabric.log.observed.contains(.reports) || machines[index].actionsLeft != nil
      || !machines[index].isHonest
    let isAsked =
      fabric.log.observed.contains(.seam) || hasCosts || machines[index].bug != nil
      || machines[index].actionsLeft != nil || configuration.executionTime != nil
    let topics: Question.Topics =
      !machines[index].isHonest
      ? .all : isAsked ? [.judging, .blocks] : configuration.validationTime == nil ? [] : .judging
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
    switch copy action {
    case .send(let message, let receiver):
      if case .commit = message { machines[index].disk.awaitsFirstVote = false }
      send(message, from: index, to: receiver)
    case .reply(let reply, let connections): send(reply, from: index, over: connections)
    case .answer(let answer, let connections): send(answer, from: index, over: connections)
    case .report(let report): record(report, at: index)
    default: begin(action, at: index)
    }
  }

  private mutating func record(_ report: Report, at index: Int) {
    fabric.emit(.reports, index, .report(report))
    if case .suspected = report { machines[index].timeouts.suspicions += 1 }
    if case .diverged = report { machines[index].lastWrongVote = machines[index].lastCheckpoint }
    if case .outdated = report {
      machines[index].isOutdated = true
      return die(index)
    }
    if case .transferEnded(let summary) = report { fabric.emit(.seam, index, .installed(summary)) }
    if case .damaged = report, !machines[index].wasDamaged {
      fabric.emit(
        .reports, index, .lapsed("it lacks pages of its state, although its disk is intact"))
    }
  }

  // MARK: Work

  /// Begins the work of an action, and completes it now or when its time has passed.
  private mutating func begin(_ action: HostAction, at index: Int) {
    switch action {
    case .write(let records):
      for case .checkpoint(let own) in records {
        fabric.emit(.seam, index, .reached(own.summary.sequence, root: own.summary.applicationRoot))
      }
      machines[index].recordCheckpoints(in: records)
    case .check(let frame):
      if hasCosts { spend(timeToCheck([frame]), at: index) }
      if machines[index].host.engine.isTraced { recordWaits(of: [frame], at: index) }
    case .checkInBackground(let frames) where machines[index].host.engine.isTraced:
      recordWaits(of: frames, at: index)
    case .rewrite(let records): machines[index].recordCheckpoints(in: records)
    case .archive: machines[index].disk.keepsArchive = fabric.log.observed.contains(.messages)
    case .ask(.withdraw(let digests)) where configuration.validationTime != nil:
      machines[index].tasks = machines[index].tasks.filter {
        if case .ask(let question) = $0.value, let subject = question.subject {
          !digests.contains(subject)
        } else {
          true
        }
      }
    default: break
    }
    machines[index].begin(action)
    guard let span = duration(of: action, at: index) else { return complete(action, at: index) }
    machines[index].lastTask &+= 1
    let number = machines[index].lastTask
    machines[index].tasks[number] = action
    switch action {
    case .write, .checkInBackground:
      let uptime = machines[index].clock.monotonic(at: fabric.now)
      machines[index].timeouts.begin(task: number, at: uptime)
    case .ask(.execute(let execution)):
      let job = machines[index].host.begin(execution)
      machines[index].executions[number] = job
      if job == nil { machines[index].tasks[number] = nil }
    default: break
    }
    fabric.queue.schedule(.task, node: index, number: number, at: fabric.now + span)
  }

  /// Nil for work that takes no time. Other work ends in any order, as on a node's threads.
  private mutating func duration(of action: HostAction, at index: Int) -> Micros? {
    func sample(_ time: Distribution?) -> Micros? {
      time.map { Micros(machines[index].taskDraw.sample($0)) }
    }
    func onDisk(after delay: Micros) -> Micros? {
      let span = delay + machines[index].disk.syncTime
      return span == 0 && !machines[index].disk.isFull ? nil : span
    }
    switch action {
    case .write, .rewrite: return onDisk(after: 0)
    case .work(_, let delay):
      return onDisk(after: Micros(delay) + (sample(configuration.saveTime) ?? 0))
    // Up to the time of two signatures.
    case .checkInBackground(let frames):
      return sample(.uniform(low: 0, high: 150)).map { $0 + timeToCheck(frames) }
    case .query: return sample(configuration.queryTime)
    case .ask(.execute(let execution)):
      let commands = execution.requests.reduce(0) { $0 + $1.commands.count }
      return sample(configuration.executionTime).map {
        $0 + configuration.commandTime * UInt64(commands)
      }
    case .solve: return sample(configuration.solverTime)
    // A block is delayed even if its requests were checked before: an immediate response would test
    // less.
    case .ask(.offer), .ask(.validate): return sample(configuration.validationTime)
    default: return nil
    }
  }

  /// The time of a task has passed. Writes wait while the disk is full.
  mutating func endTask(_ event: ScheduledEvent) {
    let index = event.node
    guard let action = machines[index].tasks[event.number], isAwake(index, for: event) else {
      return
    }
    switch action {
    case .write, .rewrite, .work:
      guard machines[index].disk.isFull else { break }
      fabric.emit(.reports, index, .diskFull)
      machines[index].host.handle(.diskFull, at: machines[index].clock.moment(at: fabric.now))
      return machines[index].disk.stalled.append(event)
    default: break
    }
    machines[index].tasks[event.number] = nil
    let uptime = machines[index].clock.monotonic(at: fabric.now)
    machines[index].timeouts.end(task: event.number, at: uptime)
    complete(action, at: index, job: machines[index].executions.removeValue(forKey: event.number))
    if machines[index].isUp { perform(at: index) }
  }

  private mutating func complete(_ action: HostAction, at index: Int, job: ExecutionJob? = nil) {
    let moment = machines[index].clock.moment(at: fabric.now)
    switch action {
    case .ask(let question):
      guard let response = response(to: question, at: index, job: job) else { return }
      machines[index].host.handle(.response(response), at: moment)
    case .write, .rewrite:
      let hadCheckpoint = machines[index].life == 0 || machines[index].host.stableCheckpoint != nil
      machines[index].recordEndOfJournal()
      machines[index].complete(action, at: moment)
      if machines[index].host.engine.isTraced { checkSteps(at: index) }
      if !hadCheckpoint { emitStableCheckpoint(at: index) }
    default: machines[index].complete(action, at: moment)
    }
  }

  // MARK: Clients

  private mutating func send(
    _ meant: consuming Reply, from index: Int, over connections: [UInt64]
  ) {
    if !machines[index].isHonest {
      guard let lie = dishonest(meant, at: index, over: connections) else { return }
      meant = lie
    } else if meant.statement.sequence > machines[index].host.engine.replica.executed.next {
      // The replies to a checkpoint's block leave before the replica counts it as executed.
      fabric.emit(
        .reports, index, .lapsed("it replies from sessions that are newer than its state"))
    } else if meant.body.number == 0, meant.body.outcome != .refused(.notServing),
      !connections.isEmpty, machines[index].journalWatch != nil,
      let replied = machines[index].repliedNumbers[meant.body.client], replied.at < fabric.now,
      meant.statement.sequence.next < replied.sequence, meant.body.lastNumber < replied.number
    {
      // Only probes show this. Other refusals may be those of a block that is executed again.
      // Refusals are signed in batches, so replies of the same instant may overtake them.
      fabric.emit(
        .reports, index, .lapsed("it answers a probe from a state older than its earlier replies"))
    }
    if case .result = meant.body.outcome {
      machines[index].repliedUpTo = max(machines[index].repliedUpTo, meant.statement.sequence)
      if meant.statement.sequence == machines[index].repliedUpTo {
        machines[index].repliedNumbers[meant.body.client] = (
          meant.body.number, meant.statement.sequence, fabric.now
        )
      }
    }
    if fabric.log.observed.contains(.messages) {
      fabric.emit(.messages, index, .replied(copy meant))
    }
    send(.reply(meant), from: index, over: connections)
  }

  private mutating func send(_ meant: Answer, from index: Int, over connections: [UInt64]) {
    let sent = machines[index].isHonest ? meant : dishonest(meant, at: index, over: connections)
    guard let answer = sent else { return }
    fabric.emit(.messages, index, .answered(answer))
    if hasCosts { spend(costs.sign, at: index) }
    send(.answer(answer), from: index, over: connections)
  }

  // MARK: Applications

  /// The response of the application, or of the adversary in its place.
  mutating func response(
    to question: Question, at index: Int, job: ExecutionJob? = nil
  ) -> Response? {
    var response =
      if let job { machines[index].host.finish(job.run()) } else {
        machines[index].host.respond(to: question)
      }
    if job != nil, response == nil { return nil }
    if hasCosts, case .execute(let execution) = question {
      // The replies to a block share one signature.
      spend(costs.execute * UInt64(execution.requests.count) + costs.sign, at: index)
    }
    if !machines[index].isHonest {
      response = dishonest(response, to: question, at: index)
    }
    if let bug = machines[index].bug, case .executed? = response {
      machines[index].host.hosted.update {
        try? $0.set([0xFF, 0xFF, 0xFF], to: UInt64(bug).encoded)
      }
    }
    switch (question, response) {
    case (.validate(let block), .validated(_, let verdict)?):
      fabric.emit(.seam, index, .validated(block, verdict))
      if machines[index].isHonest { checkTime(of: block.header, at: index) }
    case (_, .damaged?): break
    case (.execute(var execution), _):
      if case .executed(let result)? = response { execution = execution.completed(by: result) }
      let governance = machines[index].host.governance
      recordRemovedFollowers(in: governance, before: execution.sequence)
      let floor = machines[index].host.sessionFloor
      fabric.emit(
        .seam, index, .governed(governance, sessionFloor: floor, before: execution.sequence))
      fabric.emit(.seam, index, .executed(execution))
      if fabric.log.observed.contains(.figures) { emitAccount(of: execution, at: index) }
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
    let local = machines[index].clock.monotonic(at: fabric.now)
    fabric.queue.schedule(
      .alarm, node: index, number: number, at: fabric.now + machines[index].clock.span(due - local))
  }

  mutating func wake(_ event: ScheduledEvent) {
    let index = event.node
    guard machines[index].alarm?.number == event.number, isAwake(index, for: event) else {
      return
    }
    machines[index].alarm = nil
    if let timer = machines[index].host.engine.replica.nextTimer,
      timer.due <= machines[index].clock.monotonic(at: fabric.now)
    {
      fabric.emit(.deliveries, index, .fired(timer.kind.rawValue))
    }
    handle(.alarm, at: index)
    guard machines[index].host.engine.isTraced, machines[index].isUp else { return }
    checkTimeouts(at: index)
    if administration.isActive { checkWaitingRequests(at: index) }
  }

  /// Whether a machine is running. `mutating` only to avoid copying the cluster.
  mutating func isAwake(_ index: Int) -> Bool { machines[index].state == .running }

  /// Whether a node is suspended. The event then waits for it.
  mutating func isPaused(_ node: Int, for event: ScheduledEvent) -> Bool {
    guard node < machines.count, machines[node].state == .paused else { return false }
    machines[node].missed.append(event.ticket)
    return true
  }

  mutating func isAwake(_ index: Int, for event: ScheduledEvent) -> Bool {
    !isPaused(index, for: event) && isAwake(index)
  }
}

import Witan
import WitanEvents

/// Performs the actions of the host, as a node's threads would.
extension Machine {
  /// Passes an event to the host, and performs the resulting actions.
  mutating func handle(_ event: consuming HostEvent, in environment: inout Environment) {
    host.handle(consume event, at: clock.moment(at: environment.fabric.now))
    perform(in: &environment)
  }

  /// Passes a verified message to the host, and performs the resulting actions. This is a fast path
  /// beside `handle`, because most messages cause no action.
  @inline(__always)
  mutating func deliver(_ message: Verified<Message>, in environment: inout Environment) {
    let hasActions = host.deliver(message, at: clock.moment(at: environment.fabric.now))
    if hasActions || environment.fabric.log.observed.contains(.figures) || !timer.isSet {
      perform(in: &environment)
    } else {
      chooseReportsAndQuestions(in: &environment)
    }
  }

  mutating func wake(_ event: ScheduledEvent, in environment: inout Environment) {
    guard timer.isAwaited(event), isReady(for: event) else { return }
    timer.cancel()
    if let timer = host.engine.replica.nextTimer,
      timer.due <= clock.monotonic(at: environment.fabric.now)
    {
      environment.fabric.emit(.deliveries, index, .fired("\(timer.kind)"))
    }
    handle(.timer, in: &environment)
    guard host.engine.tracer.isOn, isUp else { return }
    environment.checker.checkAfterTimer(&self, on: &environment.fabric)
  }

  /// Tells the host whether to emit reports, and which questions for the application to hand out as
  /// actions instead of answering them itself. Both are enabled only if the simulator needs them:
  /// to observe them, to delay them, or to let an adversary or a bug interfere.
  ///
  /// A crash that is due after a number of actions also enables both. Otherwise the point of the
  /// crash would depend on what is being observed.
  @inline(__always)
  private mutating func chooseReportsAndQuestions(in environment: inout Environment) {
    let observed = environment.fabric.log.observed
    let hasReports = observed.contains(.reports) || actionsLeft != nil || !isHonest
    let isAsked =
      observed.contains(.seam) || processor.hasCosts || bug != nil || actionsLeft != nil
      || environment.configuration.executionTime != nil
      || !environment.configuration.unitTimes.isEmpty
    let topics: Question.Topics =
      if !isHonest { .all } else if isAsked { [.validation, .blocks] } else {
        environment.configuration.validationTime == nil ? [] : .validation
      }
    if host.hasReports != hasReports { host.hasReports = hasReports }
    if host.delegated != topics { host.delegated = topics }
  }

  mutating func perform(in environment: inout Environment) {
    chooseReportsAndQuestions(in: &environment)
    while let action = host.next() {
      // Only machines with a pending crash count their actions.
      if let left = actionsLeft {
        guard left > 0 else { return crash(on: &environment.fabric) }
        actionsLeft = left - 1
      }
      if host.engine.tracer.isOn {
        environment.checker.check(action, at: &self, on: &environment.fabric)
      }
      perform(consume action, in: &environment)
      guard isUp else { return }
    }
    if let due = host.engine.timerDue {
      timer.set(for: due, by: clock, of: index, on: &environment.fabric)
    }
    if environment.fabric.log.observed.contains(.figures) { emitGauges(on: &environment.fabric) }
  }

  private mutating func perform(_ action: consuming HostAction, in environment: inout Environment) {
    switch copy action {
    case .send(let message, let receiver): send(message, to: receiver, in: &environment)
    case .reply(let reply, let connections): send(reply, over: connections, in: &environment)
    case .answer(let answer, let connections): send(answer, over: connections, in: &environment)
    case .report(let report): record(report, in: &environment)
    default: beginTask(action, in: &environment)
    }
  }

  private mutating func record(_ report: Report, in environment: inout Environment) {
    environment.fabric.emit(.reports, index, .report(report))
    switch report {
    case .suspected: environment.checker.recordSuspicion(at: index)
    case .diverged: recordDivergence()
    case .outdated: stopAsOutdated(on: &environment.fabric)
    case .transferEnded(let summary): environment.fabric.emit(.seam, index, .installed(summary))
    case .damaged where !wasDamaged:
      environment.fabric.report(
        "it lacks pages of its state, although its disk is intact", at: index)
    default: break
    }
  }

  /// Emits an observation if the number of pending requests, or the view that the replica is
  /// waiting to enter, has changed.
  private mutating func emitGauges(on fabric: inout Fabric) {
    let isActive = host.engine.replica.phase == .active
    let latest = ReplicaGauges(
      waiting: host.waitingRequests, awaited: isActive ? nil : host.engine.replica.view)
    guard exchange(&gauges, with: latest) != latest else { return }
    fabric.emit(.figures, index, .stands(latest))
  }

  // MARK: Sending

  private mutating func send(
    _ message: Message, to receiver: ReplicaID?, in environment: inout Environment
  ) {
    if case .commit = message { disk.awaitsFirstVote = false }
    if receiver == nil, !environment.fabric.followers.isEmpty {
      environment.fabric.findSeatedFollowers(among: host.engine.replica.currentMembers)
    }
    guard isHonest else {
      intercept { $0.send(message, to: receiver, from: &$1, in: &environment) }
      return
    }
    let now = environment.fabric.now
    let departure = processor.hasCosts ? processor.sign(message, as: id, at: now) : now
    environment.fabric.transmit(message, from: index, to: receiver, at: departure)
  }

  private mutating func send(
    _ reply: Reply, over connections: [UInt64], in environment: inout Environment
  ) {
    let sent =
      isHonest
      ? reply : intercept { $0.replace(reply, over: connections, at: &$1, in: &environment) }
    guard let sent else { return }
    environment.checker.check(sent, over: connections, at: &self, on: &environment.fabric)
    environment.fabric.emit(.messages, index, .replied(sent))
    send(.reply(sent), over: connections, in: &environment)
  }

  private mutating func send(
    _ answer: Answer, over connections: [UInt64], in environment: inout Environment
  ) {
    let sent =
      isHonest
      ? answer : intercept { $0.replace(answer, over: connections, at: &$1, in: &environment) }
    guard let sent else { return }
    environment.fabric.emit(.messages, index, .answered(sent))
    spend(processor.costs.sign, at: environment.fabric.now)
    send(.answer(sent), over: connections, in: &environment)
  }

  /// Sends a reply or an answer to the clients on these connections. A simulated client's
  /// connection has the same number as its node. Other connections are ignored, unless they are the lanes of members.
  mutating func send(
    _ content: Packet.Content, over connections: [UInt64], in environment: inout Environment
  ) {
    if case let lanes = connections.filter({ Tunnel.owner(of: $0) != nil }), !lanes.isEmpty {
      respond(with: content, overLanes: lanes, in: &environment)
    }
    let receivers = connections.map { Int(clamping: $0) }.filter(
      environment.fabric.clients.contains)
    let departure = spend(0, at: environment.fabric.now)
    environment.fabric.post(content, from: index, to: receivers, at: departure)
  }

  /// Charges `work` to the replica's thread, and returns the time at which the thread is free
  /// again. Machines with an adversary work for free.
  @discardableResult
  private mutating func spend(_ work: Micros, at now: Micros) -> Micros {
    processor.hasCosts && isHonest ? processor.spend(work, at: now) : now
  }

  // MARK: Tasks

  /// Begins the work of an action, and completes it now or when its time has passed.
  private mutating func beginTask(_ action: HostAction, in environment: inout Environment) {
    let now = environment.fabric.now
    switch action {
    case .write(let records):
      for case .checkpoint(let own) in records {
        environment.fabric.emit(
          .seam, index, .reached(own.summary.sequence, root: own.summary.applicationRoot))
      }
      recordCheckpoints(in: records)
    case .rewrite(let records): recordCheckpoints(in: records)
    case .check(let frame): spend(Stranger.timeToCheck([frame], at: processor.costs), at: now)
    case .archive: disk.keepsArchive = environment.fabric.log.observed.contains(.messages)
    case .ask(.withdraw(let digests)) where environment.configuration.validationTime != nil:
      tasks.withdraw(digests)
    default: break
    }
    begin(action)
    guard var span = tasks.duration(of: action, at: id, on: disk, in: environment.configuration)
    else {
      return finish(action, job: nil, in: &environment)
    }
    var job: ExecutionJob?
    var isRefused = false
    if case .ask(.execute(let execution)) = action {
      job = host.begin(execution)
      isRefused = job == nil
      // Execute the block on trial to learn its cost, and lengthen the task accordingly. Machines
      // with an adversary don't spend that time.
      if isHonest, case let time = environment.configuration.unitTime(of: id), time > 0 {
        span = span + time * UInt64(job?.run().cost ?? 0)
      }
    }
    let number = tasks.add(action, job: job)
    if isRefused { tasks.remove(number) }
    environment.checker.recordStart(of: action, asTask: number, at: index, clock.monotonic(at: now))
    environment.fabric.queue.schedule(.task, node: index, number: number, at: now + span)
  }

  /// Completes a task whose duration has passed. If the task writes to a full disk, it waits until
  /// space is freed.
  mutating func endTask(_ event: ScheduledEvent, in environment: inout Environment) {
    guard let action = tasks[event.number], isReady(for: event) else { return }
    let now = environment.fabric.now
    switch action {
    case .write, .rewrite, .work:
      guard disk.isFull else { break }
      environment.fabric.emit(.reports, index, .diskFull)
      host.handle(.diskFull, at: clock.moment(at: now))
      return disk.stalled.append(event)
    default: break
    }
    environment.checker.recordEnd(ofTask: event.number, at: index, clock.monotonic(at: now))
    finish(action, job: tasks.remove(event.number), in: &environment)
    if isUp { perform(in: &environment) }
  }

  private mutating func finish(
    _ action: HostAction, job: ExecutionJob?, in environment: inout Environment
  ) {
    let moment = clock.moment(at: environment.fabric.now)
    switch action {
    case .ask(let question):
      guard let response = respond(to: question, job: job, in: &environment) else { return }
      host.handle(.response(response), at: moment)
    case .solve(let job)
    where environment.configuration.solverTime(for: job.claim, at: id) ?? 0 > Micros(job.timeLimit):
      host.handle(job.finished(with: Ruling(.rejected(.timedOut))), at: moment)
    case .write, .rewrite:
      let hadCheckpoint = life == 0 || host.stableCheckpoint != nil
      recordEndOfJournal()
      complete(action, at: moment)
      if host.engine.tracer.isOn {
        environment.checker.checkSteps(of: &self, on: &environment.fabric)
      }
      // A restarted host exposes its stable checkpoint only once its journal has been synced again.
      // Report the checkpoint at that moment, for the recording.
      if !hadCheckpoint, let stable = host.stableCheckpoint {
        environment.fabric.emit(.figures, index, .report(.stable(stable)))
      }
    default: complete(action, at: moment)
    }
  }

  // MARK: The application

  /// The response of the application, or of the adversary in its place.
  private mutating func respond(
    to question: Question, job: ExecutionJob?, in environment: inout Environment
  ) -> Response? {
    var response = if let job { host.finish(job.run()) } else { host.respond(to: question) }
    if job != nil, response == nil { return nil }
    if case .execute(let execution) = question {
      // The replies to a block share one signature.
      let work = processor.costs.execute * UInt64(execution.requests.count) + processor.costs.sign
      spend(work, at: environment.fabric.now)
    }
    if !isHonest {
      response = intercept { $0.replace(response, to: question, at: &$1, in: &environment) }
    }
    if let bug, case .executed? = response {
      // Simulate a buggy program by writing a key outside all tables. This changes the state's
      // digest but no result, whereas a quota or a migration would notice a row in a table.
      let key = [Access.private.rawValue, 0xFF]
      host.hosted.update { try? $0.set(key, to: UInt64(bug).encoded) }
    }
    switch (question, response) {
    case (.validate(let block), .validated(_, let verdict)?):
      environment.fabric.emit(.seam, index, .validated(block, verdict))
      if isHonest {
        environment.checker.checkTime(of: block.header, at: &self, on: &environment.fabric)
      }
    case (_, .damaged?): break
    case (.execute(let execution), .executed(let result)?):
      emit(execution.completed(by: result), in: &environment)
    case (.execute(let execution), _): emit(execution, in: &environment)
    default: break
    }
    return response
  }

  private mutating func emit(_ execution: Execution, in environment: inout Environment) {
    let governance = host.governance
    environment.checker.record(governance, before: execution.sequence)
    environment.fabric.emit(
      .seam, index,
      .governed(governance, sessionFloor: host.sessionFloor, before: execution.sequence))
    environment.fabric.emit(.seam, index, .executed(execution))

    // The application's events for a block are the same on all correct machines, so only the first
    // machine that executes the block reports them.
    guard environment.fabric.log.observed.contains(.figures), isHonest,
      execution.sequence > environment.fabric.log.accounted
    else { return }
    environment.fabric.log.accounted = execution.sequence
    var recorder = ReplicaRecorder()
    recorder.now = environment.fabric.now
    environment.configuration.application.workload.record(
      host, after: execution, by: NodeID(index), in: &recorder)
    if !recorder.events.isEmpty {
      environment.fabric.emit(.figures, index, .accounted(recorder.events))
    }
  }
}

/// Makes the attempts that the `ReadStrategy` of a call asks for, until one succeeds.
extension ClientEngine {
  mutating func attemptRead(_ tag: UInt64) {
    calls[tag]?.strategy?.advance()
    guard let open = calls[tag], let strategy = open.strategy else { return }
    switch (strategy.attempt, open.call.kind, open.call.reading) {
    case (.sharedFast, .row(let key), _): rows.add(.init([Request.separateCalls + key], tag: tag))
    case (.inRequest, .row(let key), _):
      let operation = Request.operation(reading: key, in: quorumClient.light.epoch)
      requests.add([operation], tag: tag, isAlone: !sharesRequests)
    case (.barrier, _, _): requests.add([ReadStrategy.barrier], tag: tag, isAlone: !sharesRequests)
    case (.ownNode(let node), _, let reading?):
      startRead(reading.question, .ownNode(node), for: tag)
    case (.fast, .governance, _): startRead(Governance.question, .fast(.sameAnswer), for: tag)
    case (.fast, _, let reading?): startRead(reading.question, .fast(), for: tag)
    case (.certified(let block), .row(let key), _):
      startRead(
        .rows(range: RowRange(start: key, end: key + [0]), limit: 1), since: block, for: tag)
    case (.certified(let block), _, let reading?): startRead(reading, since: block, for: tag)
    default: scheduleNextRead(tag, since: open.began)
    }
  }

  /// Schedules the next attempt of a read. The pause grows with the age of the call, from 40 ms to
  /// 250 ms, because a call that polls for events may wait for days.
  private mutating func scheduleNextRead(_ tag: UInt64, since began: Micros) {
    let span = max(.milliseconds(40), min((now.uptime - began) / 8, .milliseconds(250)))
    pauses.add(tag, at: now.uptime + span)
  }

  private mutating func startRead(_ reading: Reading, since block: SequenceNumber, for tag: UInt64)
  {
    let since = max(block, certified)
    startRead(
      reading.question, reading.hasProof ? .certified(since: since) : .attested(since: since),
      for: tag)
  }

  private mutating func startRead(_ question: [UInt8], _ mode: QuorumClient.Read, for tag: UInt64) {
    lastQuery += 1
    queries[lastQuery] = tag
    calls[tag]?.query = lastQuery
    feed(.read(tag: lastQuery, question: question, mode))
  }

  /// Ends a call, or continues a read whose attempt has ended.
  mutating func endOrRetry(
    _ open: OpenCall, _ tag: UInt64, with result: Result<CallOutcome, ClientError>
  ) {
    guard let strategy = open.strategy else { return endCall(tag, result) }
    switch result {
    case .success(let outcome) where !outcome.results.isEmpty:
      if case .certified = strategy.attempt { certified = max(certified, outcome.block) }
      if calls[tag]?.strategy?.acceptAsFinal(outcome) == true { return endCall(tag, result) }
      scheduleNextRead(tag, since: open.began)
    case .failure(.forbidden), .failure(.notSent(.expired)),
      .failure(.notSent(.tooLarge)):
      endCall(tag, result)
    default: attemptRead(tag)
    }
  }
}

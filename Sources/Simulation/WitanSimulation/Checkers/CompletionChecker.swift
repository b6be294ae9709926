import Witan

/// Checks that a client completes a call only after matching statements from enough members of one
/// epoch, regardless of whether those statements are true. Also checks that a correct replica
/// answers reads only from a state that is recent enough.
///
/// ```
/// the client                           needs equal statements of
/// -----------------------------------  ------------------------------------------------
/// returns the result of a request      a quorum
/// returns a read                       a quorum, or one with a Merkle proof
/// returns its own node's answer        see `OwnNodeReports`
/// reports "declined" or "forbidden"    a quorum
/// reports "superseded"                 f + 1, that the number has run
/// signs a number again                 f + 1, that the first request has expired
/// ```
package struct CompletionChecker: Checker {
  private struct Word: Hashable {
    let epoch: Epoch
    let sequence: SequenceNumber
    let outcome: Outcome
  }

  private typealias Support = [(member: ReplicaID, word: Word)]

  private struct Read {
    let query: Query
    /// The query's digest. The checker hashes the encoded query itself, so that an answer matches
    /// only if its digest covers the whole query.
    let digest: Digest
    /// For each machine, the last block for which it had sent results when the read began. Its
    /// answer to a fast read must not come from an older state.
    let replied: [SequenceNumber]
    /// The number of the client's earlier queries.
    let position: Int
    var support: Support = []
  }

  private struct Client {
    /// The latest request of each session, and the replies to it.
    var requests: [SessionName: (request: Request, support: Support)] = [:]
    var highestSerial: UInt64 = 0
    var reads: [Read] = []
    var reports = OwnNodeReports()
    /// The last reply or answer that the client received. If a call completes, this must be the
    /// statement that enough members support.
    var last: (word: Word, session: SessionName?, read: Read?, hasProof: Bool)?
    /// False for a hostile client, which sends requests without calls.
    var hasCalled = false
    /// The digests of the client's first probe since its last restart, and before that restart. A
    /// probe is a request with the number 0, which asks for the client's last used number.
    var probe: Digest?
    var earlierProbe: Digest?
  }

  package var context: CheckerContext
  package private(set) var findings = Findings()

  private var clients: [Client]
  private var replied: [SequenceNumber]
  /// For each epoch, `answered` has the latest block from whose state a correct member answered a
  /// fast read, and `ends` has the epoch's last block.
  private var answered: [Epoch: SequenceNumber] = [:]
  private var ends: [Epoch: SequenceNumber] = [:]
  private var memberships: [Epoch: Membership]

  package init(_ context: CheckerContext) {
    self.context = context
    clients = context.clients.map { _ in Client() }
    replied = context.names.map { _ in 0 }
    memberships = [context.genesis.firstEpoch: context.genesis.members]
  }

  package mutating func observe(_ observation: Observation) {
    let client = observation.node - context.names.count
    let problem =
      clients.indices.contains(client)
      ? observe(observation.event, client: client)
      : context.isCorrect(observation.node)
        ? observe(observation.event, machine: observation.node) : nil
    if let problem { findings.add(.completion, at: observation, detail: problem) }
  }

  // MARK: Replicas

  private mutating func observe(_ event: Observation.Event, machine: Int) -> String? {
    switch event {
    case .report(.enteredEpoch(let epoch, let members)): memberships[epoch] = members
    case .report(.stable(let certificate)) where certificate.endsEpoch:
      ends[certificate.epoch] = certificate.sequence
      return problem(atEndOf: certificate.epoch)
    case .unfit(.journalDamaged): replied[machine] = 0
    case .replied(let reply):
      if case .result = reply.body.outcome {
        replied[machine] = max(replied[machine], reply.statement.sequence)
      }
    case .answered(let answer):
      guard case .result = answer.body.outcome,
        let client = context.clients.firstIndex(of: answer.body.client),
        let read = clients[client].reads.last(where: { $0.digest == answer.body.query })
      else { break }
      let least =
        switch read.query.mode {
        case .fast: min(read.replied[machine], replied[machine])
        case .certified(let since), .attested(let since): since
        }
      if answer.statement.sequence < least {
        return "answers from block \(answer.statement.sequence), although the read needs \(least)"
      }
      guard read.query.mode == .fast else { break }
      let epoch = answer.statement.epoch
      answered[epoch] = max(answered[epoch] ?? 0, answer.statement.sequence)
      return problem(atEndOf: epoch)
    default: break
    }
    return nil
  }

  /// Reports a fault if a correct member has answered a fast read from the final state of its
  /// epoch. That state may be outdated, because the next epoch's members can execute writes without
  /// any of the former members.
  private func problem(atEndOf epoch: Epoch) -> String? {
    guard let end = ends[epoch], answered[epoch] ?? 0 >= end else { return nil }
    return "a member of epoch \(epoch) has called its last state the latest one"
  }

  // MARK: Clients

  private mutating func observe(_ event: Observation.Event, client: Int) -> String? {
    switch event {
    case .called(let call, let tag):
      clients[client].hasCalled = true
      if let node = call.ownNode { clients[client].reports.begin(at: node.id, tag: tag) }
    case .clientRestarted: clients[client] = Client(earlierProbe: clients[client].probe)
    case .asked(let probe) where probe.number == 0:
      clients[client].probe = clients[client].probe ?? probe.digest
      guard probe.digest == clients[client].earlierProbe else { break }
      return "repeats a probe of an earlier run, so that outdated replies would count"
    case .asked(let request)
    where request != clients[client].requests[SessionName(request)]?.request:
      defer {
        clients[client].requests[SessionName(request)] = (request, [])
        clients[client].highestSerial = max(
          clients[client].highestSerial, SessionName.serial(of: request.number))
      }
      return problem(inSigning: request, after: clients[client])
    case .queried(let query)
    where !clients[client].reads.contains { $0.query == query }:
      if clients[client].reads.count == 256 { clients[client].reads.removeFirst(64) }
      clients[client].reads.append(
        Read(
          query: query, digest: SHA256.hash(query.encoded), replied: replied,
          position: clients[client].reports.queryCount))
      clients[client].reports.recordQuery()
    case .gotReply(let reply, let sender):
      let word = Word(
        epoch: reply.statement.epoch, sequence: reply.statement.sequence,
        outcome: reply.body.outcome)
      let session = SessionName(reply.body.client, number: reply.body.number)
      clients[client].last = (word, session, nil, false)
      guard reply.body.request == clients[client].requests[session]?.request.digest else { break }
      let member = author(reply.signer, sender)
      clients[client].requests[session]?.support.append((member, word))
    case .gotAnswer(let answer, let sender):
      let word = Word(
        epoch: answer.statement.epoch, sequence: answer.statement.sequence,
        outcome: answer.body.outcome)
      let index = clients[client].reads.lastIndex { $0.digest == answer.body.query }
      let member = author(answer.signer, sender)
      if let index { clients[client].reads[index].support.append((member, word)) }
      let read = index.map { clients[client].reads[$0] }
      clients[client].last = (word, nil, read, answer.body.certification != nil)
      if let read, read.query.mode == .fast, case .result = answer.body.outcome {
        clients[client].reports.record(answer.statement, of: member, toQueryAt: read.position)
      }
    case .finished(let finished):
      let block = try? finished.result.get().block
      if clients[client].reports.end(finished.tag, at: block, memberships: memberships) { break }
      return problem(in: finished.result, of: clients[client])
    default: break
    }
    return nil
  }

  /// The member to whom a reply or answer is attributed. A faulty signer counts as named, since any
  /// faulty machine may have its key. Otherwise only the machine that sent it counts, so that
  /// nothing can be attributed to a correct member that didn't send it.
  private func author(_ signer: ReplicaID, _ sender: Int) -> ReplicaID {
    context.isFaulty(signer) ? signer : context.names[sender]
  }

  private func problem(inSigning request: Request, after client: Client) -> String? {
    let serial = SessionName.serial(of: request.number)
    guard client.hasCalled, serial <= client.highestSerial else { return nil }
    let complaint = "signs the number \(serial) after \(client.highestSerial), which may have run"
    guard let earlier = client.requests[SessionName(request)]?.request else { return complaint }
    let hasExpired = isSaid(to: client, byQuorum: false) {
      $0.outcome == .refused(.expired) && $0.sequence >= earlier.expiry
    }
    return hasExpired && request.number == earlier.number
      && request.operations == earlier.operations
      ? nil : complaint
  }

  private func problem(in result: Result<CallOutcome, ClientError>, of client: Client) -> String? {
    let isSupported: Bool
    switch (result, client.last?.read?.query) {
    case (.success, let query?) where query.content == Governance.question:
      isSupported = isSaid(to: client, byQuorum: true) { $0.outcome == client.last?.word.outcome }
    case (.success(let outcome), let query):
      if case .certified(let since)? = query?.mode, outcome.block < since {
        return "accepts the state after block \(outcome.block), although the read needs \(since)"
      }
      let isProved = client.last?.hasProof == true && query?.mode != .fast
      isSupported =
        isProved
        || isSaid(to: client, byQuorum: true) {
          $0 == client.last?.word && $0.sequence == outcome.block
        }
    case (.failure(.superseded), _):
      isSupported = isSaid(to: client, byQuorum: false) { $0.outcome == .refused(.stale) }
    case (.failure(.declined), _), (.failure(.refuted), _):
      isSupported = isSaid(to: client, byQuorum: true) { $0.outcome == .refused(.declined) }
    case (.failure(.forbidden), _):
      isSupported = isSaid(to: client, byQuorum: true) { $0.outcome == .refused(.forbidden) }
    case (.failure, _): isSupported = true
    }
    return isSupported ? nil : "ends a call on the word of too few members of one epoch"
  }

  private func isSaid(to client: Client, byQuorum: Bool, _ matches: (Word) -> Bool) -> Bool {
    guard let last = client.last else { return false }
    // Skip the check if the epoch's members are unknown. A client may hear of an epoch before any
    // correct replica reports it.
    guard let members = memberships[last.word.epoch] else { return true }
    let support = last.read?.support ?? last.session.flatMap { client.requests[$0]?.support } ?? []
    let names = support.filter {
      $0.word.epoch == last.word.epoch && matches($0.word)
    }.map(\.member)
    return byQuorum ? members.hasQuorum(names) : members.hasCorrectMember(names)
  }
}

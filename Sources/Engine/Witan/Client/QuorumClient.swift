/// The protocol layer below a `ClientEngine`: it signs requests and queries, and counts the
/// members' responses until they form a quorum. It gets *bundles* (lists of operations, each sent
/// as one request) executed exactly once, and reads the state. It trusts no single replica, and no
/// single replica can stop it from making progress.
///
/// The client has one request at a time in each session, and the engine chooses the sessions. The
/// effect of each input on a session:
///
/// ```
/// input           idle             probing                    requesting
/// --------------  ---------------  -------------------------  -----------------------------------
/// submit          probes, or       refused                    refused
///                 sends a request
/// reply           ignored          with a quorum: sends the   with a quorum of equal ones:
///                                  request                    finished
/// ... "expired"   ignored          the same                   with f + 1: signs and sends again
/// ... "stale"     ignored          the same                   with f + 1: finished as superseded
/// ... "busy"      ignored          the same                   with f + 1: reports congestion
/// timer           ignored          probes again               sends again, less and less often
/// ```
///
/// A *probe* is a request that is never valid. The members' refusals tell the client the network's
/// latest sequence, and the last request number of this key. Reads don't depend on the phases in
/// the table.
///
/// **Numbers.** A request expires after a part of the session horizon, which is the number of
/// blocks for which replicas remember a client's last request. It is sent to all members, so that
/// each of them checks whether the leader proposes it (F49). If it expires without being executed,
/// it is signed again *with the same number*. At most one request with a number is executed:
/// replicas remember the number for a horizon after it ran, and the client signs again only if a
/// correct replica confirms, within a horizon of the first signature, that it has executed blocks
/// beyond the expiry and the number hadn't run by then.
///
/// **Quorums.** A result needs equal replies from a quorum, not only from f + 1. Then correct
/// members with more than f voting power have executed the request, and every later quorum that
/// answers a fast read contains one of them. With f + 1 replies, only one correct replica might
/// know of the write, and a read could miss it (Berger, Reiser & Bessani, *Making Reads in BFT
/// State Machine Replication Fast, Linearizable, and Live*, 2021).
package struct QuorumClient: Sendable {
  struct Bundle: Sendable {
    let tag: UInt64
    let operations: [[UInt8]]
    var needsReceipt = true
    var session = 0
  }

  let signer: Signer
  /// The parameters of the latest known epoch.
  package var parameters: Parameters { light.verifier.parameters }
  let options: ClientSettings

  /// The members by epoch, and the latest certified state that the client has seen.
  package internal(set) var light: LightClient
  /// The members of the latest known epoch.
  package private(set) var members: Membership
  var now: Micros = 0
  /// The time of day at the client's first input. `origin` is the monotonic time of that input,
  /// and the two together give the present time of day.
  private let startedAt: Timestamp
  private(set) var origin: Micros?
  var pacing: ClientPacing

  // Requests.
  /// The bundles in progress, oldest first.
  var requests: [PendingRequest] = []
  /// The serial of the next request, in whichever session.
  var serial: UInt64
  /// The latest probe: a request that is never valid, because no sequence is that low. Every
  /// replica refuses it, and its reply contains the last sequence that it executed, and the last
  /// number of this key.
  var probe: Request?

  /// For each member, the highest serial of this key that it has executed, according to its
  /// reply to the present probe.
  var lastNumbers: [Seat: UInt64] = [:]
  /// False until a probe has shown that no request with `serial` has run.
  var isNumberChecked = false
  var executed: ReportedProgress
  /// The time at which the members last confirmed the network's latest block (`executed`). If that
  /// is too long ago, the next request begins with a probe.
  var confirmedAt: Micros?

  // Reads.
  var reads: [PendingRead] = []
  var ownNodeReads: OwnNodeReads
  var queryNumber: UInt64
  /// The members that recently answered a certified read late, or not at all.
  var slowMembers: Set<ReplicaID> = []
  var followsAgainAt: Micros = 0
  /// The time at which this client last asked for later epochs because no quorum had answered.
  var askedForEpochsAt: Micros?
  /// The time at which another client on the same connections last heard a quorum or asked for
  /// later epochs. Nil if there is no such client, or this client's own check is the latest.
  var othersCheckedMembersAt: Micros?

  /// Starts a client for this signer's key.
  ///
  /// The client numbers its requests from `firstNumber` on, or after the key's last executed
  /// number if that is higher. Queries are also numbered from `firstNumber` on, and their numbers
  /// must differ from those of earlier clients. The time of day in microseconds is a suitable
  /// value for both purposes. Two simultaneous clients with one key make each other's requests
  /// fail as superseded.
  ///
  /// A client that starts later than the trusting period after the genesis needs a recent
  /// checkpoint: see ``LightClient``.
  package init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, signer: Signer,
    timeOfDay: Timestamp, firstNumber: UInt64 = 1,
    scheme: SignatureScheme = .ed25519, options: ClientSettings = ClientSettings()
  ) {
    self.signer = signer
    self.options = options

    light = LightClient(
      genesis: genesis, from: checkpoint, timeOfDay: timeOfDay,
      trustingPeriod: options.trustingPeriod, scheme: scheme)
    startedAt = timeOfDay
    members = checkpoint?.members ?? genesis.members
    pacing = ClientPacing(options)
    serial = max(1, firstNumber)
    // Start the query numbers at `firstNumber` too. If a query repeated the number of an earlier
    // client with this key, an old answer could be replayed for it.
    queryNumber = serial - 1
    executed = ReportedProgress(peers: members.count)
    ownNodeReads = OwnNodeReads(among: members)
  }

  /// The number of bundles and reads in progress.
  package var unfinished: Int { tags.count }

  /// Skips the serials that another client with this key may have used in the meantime.
  package mutating func skipSerials(below next: UInt64) { serial = max(serial, next) }

  /// The tags of the bundles and the reads in progress.
  package var tags: [UInt64] { reads.map(\.tag) + ownNodeReads.tags + requests.map(\.bundle.tag) }

  /// The time at which the next request or probe is sent again.
  var repeatsAt: Micros? { requests.reduce(nil) { min($0 ?? $1.repeatsAt, $1.repeatsAt) } }

  /// The time of the next timeout.
  package var timerDue: Micros? {
    let first = reads.reduce(repeatsAt) { min($0 ?? $1.deadline, $1.deadline) }
    return ownNodeReads.timerDue.map { min($0, first ?? $0) } ?? first
  }

  /// Handles an input, and appends the resulting effects. `now` is a monotonic clock. It also
  /// measures the trusting period, and should therefore continue while the machine sleeps.
  package mutating func handle(_ input: Input, at now: Micros, into effects: inout [Effect]) {
    self.now = max(self.now, now)
    light.timeOfDay = startedAt + Duration(self.now - (origin ?? self.now))
    origin = origin ?? self.now
    guard !light.isExpired else { return handleAfterTrustingPeriod(input, into: &effects) }
    switch input {
    case .submit(let tag, let operations, let needsReceipt, let session):
      let bundle = Bundle(
        tag: tag, operations: operations, needsReceipt: needsReceipt, session: session)
      submit(bundle, into: &effects)
    case .read(let tag, let question, let read):
      beginRead(read, tag: tag, question: question, into: &effects)
    case .abandon(let tag): abandon(tag, into: &effects)
    case .reply(let reply, let key): onReply(reply, authenticatedKey: key, into: &effects)
    case .answer(let answer): onAnswer(answer, into: &effects)
    case .timer: handleTimeouts(into: &effects)
    }
  }

  /// Handles an input after the trusting period has run out, so that the known members are no
  /// longer trusted. Everything in progress ends, and new requests and reads fail as expired.
  private mutating func handleAfterTrustingPeriod(_ input: Input, into effects: inout [Effect]) {
    for tag in tags { abandon(tag, into: &effects) }
    reads.removeAll(where: \.isLineage)
    switch input {
    case .submit(let tag, _, _, _), .read(let tag, _, _):
      effects.append(.finished(tag: tag, .failure(.notSent(.expired))))
    default: break
    }
  }

  private mutating func handleTimeouts(into effects: inout [Effect]) {
    if ownNodeReads.timerDue != nil { advanceOwnNodeReads(into: &effects) }
    for late in reads where late.deadline <= now {
      guard let index = reads.firstIndex(where: { $0.query.number == late.query.number }) else {
        continue
      }
      timeOut(readAt: index, into: &effects)
    }
    for index in requests.indices where requests[index].repeatsAt <= now {
      let heard = heard(by: requests[index])
      requests[index].attempts.recordTimeout(heard: heard)
      sendRequest(at: index, into: &effects)
      sendLineageQueryIfNoQuorum(into: &effects)
    }
  }

  // MARK: Epochs

  /// The time at which this client last heard a quorum, or asked whether the members have changed.
  var membersCheckedAt: Micros { max(confirmedAt ?? 0, askedForEpochsAt ?? 0) }

  /// Renews the trusting period after a quorum has answered: the answers show that these members
  /// were still in office at `askedAt`, when the client asked them.
  mutating func renewTrustingPeriod(askedAt: Micros) {
    light.confirm(at: light.timeOfDay - Duration(now - askedAt))
  }

  /// Adopts the epoch changes that another client with the same settings has already verified.
  package mutating func catchUp(
    with other: LightClient, at now: Micros, into effects: inout [Effect]
  ) {
    self.now = max(self.now, now)
    let before = light.epoch
    light.catchUp(with: other)
    if light.epoch > before { enterLatestEpoch(into: &effects) }
  }

  /// Switches to the members of the latest known epoch. Responses of the former members no longer
  /// count, so this discards them, gives up reads that need a quorum, and sends the requests in
  /// progress to the new members.
  mutating func enterLatestEpoch(into effects: inout [Effect]) {
    guard let members = light.verifier.members(of: light.epoch) else { return }
    self.members = members
    effects.append(.enteredEpoch(light.epoch, members))
    executed = ReportedProgress(peers: members.count, known: executed.known)
    lastNumbers = [:]
    // The new epoch may have a lower size limit than a request needs. Replicas drop an oversized
    // request without a reply, so stop waiting for one.
    for pending in requests
    where pending.tally?.request.footprint ?? 0 > parameters.requestByteLimit {
      abandon(pending.bundle.tag, into: &effects)
    }
    for index in reads.indices.reversed() where reads[index].needsQuorum {
      giveUp(readAt: index, into: &effects)
    }
    for tag in exchange(&ownNodeReads, with: OwnNodeReads(among: members)).tags {
      effects.append(.finished(tag: tag, .failure(.unanswered(nil))))
    }
    for index in requests.indices {
      if let request = requests[index].tally?.request {
        requests[index].tally = ReplyTally(for: request, among: members, in: light.epoch)
      }
      sendRequest(at: index, into: &effects)
    }
  }
}

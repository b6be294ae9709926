import Witan
import WitanText

/// The connections to the replicas that one or several clients use.
final class ClientLink: @unchecked Sendable {
  // Unchecked: used only on the loop's thread once that runs.

  let loop: EventLoop
  let log: LogFunction
  /// The clients, by their keys.
  var drivers: [PublicKey: ClientDriver] = [:]
  /// The latest members that any of the clients has verified.
  private(set) var members: Membership
  var window = SendWindow<PublicKey>()
  private var light: LightClient
  private let connector: ClientConnector
  private var inquiries: [UInt64: Inquiry] = [:]
  private var relays: [Digest: RelayedRequest] = [:]
  private var lastInquiry: UInt64 = 0
  /// The number of signatures that each replica may still have checked. A correct one needs about
  /// two for each call.
  private var credit: [ReplicaID: Int] = [:]

  /// A question that goes to all replicas.
  private struct Inquiry {
    var results: [ReplicaID: JSON] = [:]
    let end: ([ReplicaID: JSON]) -> Void
    var answered: Set<ReplicaID> = []
  }

  init(
    from light: LightClient, among members: Membership, over route: ClientRoute,
    log: @escaping LogFunction
  ) throws(WitanError) {
    self.members = members
    self.light = light
    self.log = log
    loop = try EventLoop()
    connector = try ClientConnector(
      route, among: members, chain: light.verifier.chain, on: loop, log: log)
    if case .local(let connection) = route { connection.attach(self) }
  }

  /// Keeps the connections open until the loop stops.
  func run() {
    connector.replicas.lineage = (
      { [unowned self] in lineageQuery }, { [unowned self] in onLineage($0) }
    )
    connector.replicas.isNeeded = { [unowned self] in
      !inquiries.isEmpty || !relays.isEmpty || drivers.values.contains(where: \.hasCalls)
    }
    connector.run { [unowned self] event in
      switch event {
      case .frame(let frame, let id, let key): onFrame(frame, from: id, authenticatedKey: key)
      case .reached(let id):
        // All members that the clients know may have left, but their node knows the later ones.
        if connector.isForwarded { askForLineage(of: [id]) }
        for relay in relays.values { send(relay, to: connector.isForwarded ? memberIDs : [id]) }
      case .lost(let id): for driver in drivers.values { driver.handle(.disconnected(id)) }
      case .failed(let objection):
        for driver in drivers.values { driver.endCalls(because: objection) }
      }
    }
  }

  var memberIDs: [ReplicaID] { members.members.map(\.id) }

  func remove(_ client: PublicKey) {
    drivers[client] = nil
    connector.remove(client)
  }

  /// Takes over what a client has verified, and returns what all of them have. A new or idle client
  /// would otherwise ask former members, or trust none any more.
  @discardableResult
  func share(_ verified: LightClient) -> LightClient {
    light.catchUp(with: verified)
    members = light.verifier.members(of: light.epoch) ?? members
    connector.admit(members)
    return light
  }

  /// Continues from a recent checkpoint, if no client had news for the trusting period.
  func renewTrust(with recent: LightClient) {
    light.timeOfDay = recent.timeOfDay
    if light.isExpired { share(recent) }
  }

  func send(_ outgoing: ClientConnector.Outgoing) {
    for replica in outgoing.receivers where outgoing.client != nil {
      credit[replica] = min(4_096, credit[replica, default: 0] + 4)
    }
    connector.send(outgoing)
  }

  func onFrame(_ frame: [UInt8], from replica: ReplicaID, authenticatedKey: PublicKey? = nil) {
    guard !Call.isQuestion(frame) else { return onAnswerToQuestion(frame, from: replica) }
    // Invalid frames are ignored: other replicas answer, too. A frame in another member's name
    // would make a client give up on that member.
    if frame.first == StatementKind.reply.rawValue, let reply = try? Reply(decoding: frame) {
      if reply.signer == replica { onReplyToRelayedRequest(reply) }
      // A faulty leader can make correct replicas refuse many old requests: that costs no credit.
      guard reply.signer == replica, let driver = drivers[reply.body.client], driver.awaits(reply)
      else { return }
      if takeCredit(of: replica) {
        pass(.reply(reply, authenticatedKey: authenticatedKey), in: reply.body.session, to: driver)
      }
    } else if let answer = try? Answer(decoding: frame), answer.signer == replica {
      guard takeCredit(of: replica) else { return }
      if let driver = drivers[answer.body.client] {
        pass(.answer(answer), in: 0, to: driver)
      } else {
        onLineage(frame)
      }
    }
  }

  private func pass(_ response: ClientEngine.Event, in session: Int, to driver: ClientDriver) {
    let before = driver.waitingSince(in: session)
    driver.handle(response)
    if driver.waitingSince(in: session) != before {
      connector.recordProgress(of: driver.key, session: session)
    }
  }

  /// It reveals no client's key, and is refused with the changes of members.
  private var lineageQuery: [UInt8] {
    guard let key = Ed25519.SecretKey.random() else { return [] }
    let query = Query(
      number: 0, mode: .certified(since: SequenceNumber(.max)), knownEpoch: light.epoch,
      content: [],
      signer: Signer(key), chain: light.verifier.chain)
    return Call.query(query).encoded
  }

  private func askForLineage(of receivers: [ReplicaID]) {
    send(.init(frame: lineageQuery, receivers: receivers, client: PublicKey()))
  }

  private func onLineage(_ frame: [UInt8]) {
    light.timeOfDay = SystemClock.timeOfDay
    let known = light.epoch
    try? light.follow(Answer(decoding: frame).body.lineage)
    share(light)
    if light.epoch > known {
      for digest in relays.keys { relays[digest]?.begin(light.epoch, with: members) }
      for relay in relays.values { send(relay, to: memberIDs) }
    }
    for driver in drivers.values { driver.catchUp() }
  }

  private func takeCredit(of replica: ReplicaID) -> Bool {
    guard let left = credit[replica], left > 0 else { return false }
    credit[replica] = left - 1
    return true
  }

  // MARK: Requests that others have signed

  /// Sends a request to all members, and gathers their replies for some time at most.
  func relay(
    _ request: Request, of sender: UInt64, within time: Micros, grace: Micros,
    _ end: @escaping (RequestRelay.Result) -> Void
  ) {
    let digest = request.digest
    guard relays[digest] == nil else {
      relays[digest]?.callers.append(end)
      return
    }
    var relay = RelayedRequest(
      ReplyTally(for: request, among: members, in: light.epoch), of: sender, grace: grace, for: end)
    relay.timers = [loop.after(time) { [weak self] in self?.endRelay(of: digest) }]
    relays[digest] = relay
    send(relay, to: memberIDs)
  }

  private func send(_ relay: RelayedRequest, to receivers: [ReplicaID]) {
    connector.send(
      .init(frame: relay.frame, receivers: receivers, sender: relay.sender), keeping: false)
  }

  private func onReplyToRelayedRequest(_ reply: Reply) {
    let digest = reply.body.request
    guard relays[digest]?.takeCredit(of: reply.signer) == true else { return }
    guard reply.statement.epoch <= light.epoch else {
      return askForLineage(of: [reply.signer])
    }
    guard let verified = try? light.verifier.verify(reply) else { return }
    switch relays[digest]?.add(verified, among: members) {
    case .complete: endRelay(of: digest)
    case .refused:
      let grace = relays[digest]?.grace ?? 0
      let timer = loop.after(grace) { [weak self] in self?.endRelay(of: digest) }
      relays[digest]?.timers.append(timer)
    case .open, nil: break
    }
  }

  private func endRelay(of digest: Digest) {
    guard let relay = relays.removeValue(forKey: digest) else { return }
    for timer in relay.timers { loop.cancel(timer) }
    let result = relay.result(lineage: light.lineage)
    // The members may have changed, and a former one replies nothing.
    if case .replies(let few, _) = result,
      !members.quorum.isReached(by: members.power(of: few.map(\.signer)))
    {
      connector.recordStall()
      askForLineage(of: memberIDs)
    }
    for end in relay.callers { end(result) }
  }

  // MARK: Questions to nodes

  /// Asks all replicas until all have answered or the time is over.
  func ask(
    _ question: NodeQuestion, within time: Micros, _ end: @escaping ([ReplicaID: JSON]) -> Void
  ) {
    lastInquiry += 1
    let number = lastInquiry
    inquiries[number] = Inquiry(end: end)
    repeatInquiry(number, question)
    loop.after(time) { [weak self] in self?.endInquiry(number) }
  }

  private func endInquiry(_ number: UInt64) {
    guard let inquiry = inquiries.removeValue(forKey: number) else { return }
    if inquiry.results.isEmpty { connector.recordStall() }
    inquiry.end(inquiry.results)
  }

  /// The replicas may not be connected yet, or still be executing the block.
  private func repeatInquiry(_ number: UInt64, _ question: NodeQuestion) {
    guard let inquiry = inquiries[number] else { return }
    let missing = memberIDs.filter { !inquiry.answered.contains($0) }
    send(.init(frame: question.frame(id: number), receivers: missing))
    loop.after(.milliseconds(250)) { [weak self] in self?.repeatInquiry(number, question) }
  }

  private func onAnswerToQuestion(_ frame: [UInt8], from replica: ReplicaID) {
    // Parsing a frame of many small values would delay all replies.
    guard inquiries.values.contains(where: { !$0.answered.contains(replica) }),
      frame.count(where: { $0 == UInt8(ascii: ",") }) < 3 * members.count + 64,
      let json = try? JSON(parsing: String(decoding: frame, as: UTF8.self)),
      let number = json["id"]?.unsigned, let inquiry = inquiries[number],
      !inquiry.answered.contains(replica), let result = json["result"], result != .null
    else { return }
    let isFirst = inquiries[number]?.results.updateValue(result, forKey: replica) == nil
    // Other members may have to be asked. This one answers again when the question is repeated.
    if isFirst, result["epoch"]?.unsigned ?? 0 > light.epoch.rawValue {
      return askForLineage(of: [replica])
    }
    inquiries[number]?.answered.insert(replica)
    if members.members.allSatisfy({ $0.id == replica || inquiry.answered.contains($0.id) }) {
      endInquiry(number)
    }
  }
}

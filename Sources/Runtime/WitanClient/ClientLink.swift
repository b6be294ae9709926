import Witan
import WitanText

/// The way on which a node's own clients reach the replicas, if they can't dial them.
package struct FrameCarrier: Sendable {
  let node: ReplicaID
  let send: @Sendable ([UInt8], _ receiver: ReplicaID) -> Void

  package init(of node: ReplicaID, send: @escaping @Sendable ([UInt8], ReplicaID) -> Void) {
    self.node = node
    self.send = send
  }
}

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
  private let connections: Connections
  private let replicas: MemberConnections
  /// Carries all frames in place of those connections.
  private let carrier: FrameCarrier?
  /// For each replica without a connection, the latest frame in each lane of each client, and the
  /// latest question.
  private var unsent: [ReplicaID: [PublicKey?: [UInt64: [UInt8]]]] = [:]
  private var inquiries: [UInt64: Inquiry] = [:]
  private var relays: [Digest: RelayedRequest] = [:]
  private var lastInquiry: UInt64 = 0
  /// The number of signatures that each replica may still have checked. A correct one needs about
  /// two for each call.
  private var credit: [ReplicaID: Int] = [:]
  /// The replicas whose addresses were given, those with a connection, and those at whose address
  /// another network has answered.
  private let peers: Set<ReplicaID>
  private var connected: Set<ReplicaID> = []
  private var foreign: Set<ReplicaID> = []

  /// A question that goes to all replicas.
  private struct Inquiry {
    var results: [ReplicaID: JSON] = [:]
    let end: ([ReplicaID: JSON]) -> Void
    var answered: Set<ReplicaID> = []
  }

  init(
    from light: LightClient, among members: Membership, at peers: [ReplicaID: Address],
    carrier: FrameCarrier? = nil, log: @escaping LogFunction
  ) throws(Diagnostic) {
    self.members = members
    self.light = light
    self.log = log
    self.carrier = carrier
    self.peers = Set(peers.keys)
    loop = try EventLoop()
    connections = Connections(on: loop)
    replicas = MemberConnections(
      of: nil, among: members.members, at: peers,
      try TLSContext(chain: light.verifier.chain, secret: nil),
      connections, on: loop)
  }

  /// Keeps the connections open until the loop stops.
  func run() {
    if let carrier {
      // All members that the clients know may have left, but their own node knows the later ones.
      send(lineageQuery, to: carrier.node, for: PublicKey())
      return loop.run()
    }
    loop.iterationEnded = { [unowned self] in connections.flush() }
    replicas.lineage = (
      { [unowned self] in lineageQuery }, { [unowned self] in receive(lineage: $0) }
    )
    replicas.isNeeded = { [unowned self] in
      !inquiries.isEmpty || !relays.isEmpty || drivers.values.contains(where: \.hasCalls)
    }
    replicas.foundOtherNetwork = { [unowned self] in recordOtherNetwork(at: $0) }
    replicas.start { [unowned self] event in
      switch event {
      case .frame(let frame, .replica(let id)):
        receive(frame, from: id, provedKey: replicas.provedKey(of: id))
      case .disconnected(let id, _):
        connected.remove(id)
        for driver in drivers.values { driver.handle(.disconnected(id)) }
      case .connected(let id):
        connected.insert(id)
        foreign = []
        for relay in relays.values { replicas.send(relay.frame, to: id, .client) }
        // Otherwise the calls would wait for their next retransmission.
        for (key, frames) in unsent.removeValue(forKey: id) ?? [:] {
          for (lane, frame) in frames { send(frame, to: id, for: key, lane: lane) }
        }
      case .unreachable(let id, let address, let reason):
        log(.notice, "can't reach \(id) at \(address): \(reason)")
      default: break
      }
    }
    loop.run()
    replicas.stop()
    connections.closeAll()
  }

  /// Ends all calls if the network of this genesis is gone, as after a recovery. One faulty member
  /// must not be able to cause that, so it takes all given addresses, or more than f voting power.
  private func recordOtherNetwork(at replica: ReplicaID) {
    foreign.insert(replica)
    guard connected.isEmpty,
      foreign.isSuperset(of: peers) || members.quorum.includesCorrect(members.power(of: foreign))
    else { return }
    foreign = []
    log(.error, "\(ClientFailure.Objection.otherNetwork)")
    for driver in drivers.values { driver.endCallsToOtherNetwork() }
  }

  func remove(_ client: PublicKey) {
    drivers[client] = nil
    for replica in unsent.keys { unsent[replica]?[client] = nil }
  }

  /// Takes over what a client has verified, and returns what all of them have. A new or idle client
  /// would otherwise ask former members, or trust none any more.
  @discardableResult
  func share(_ verified: LightClient) -> LightClient {
    light.catchUp(with: verified)
    members = light.verifier.members(of: light.epoch) ?? members
    if carrier == nil { replicas.admit(members.members) }
    return light
  }

  /// Continues from a recent checkpoint, if no client had news for the trusting period.
  func renewTrust(with recent: LightClient) {
    light.timeOfDay = recent.timeOfDay
    if light.isExpired { share(recent) }
  }

  func send(_ frame: [UInt8], to replica: ReplicaID, for client: PublicKey?, lane: UInt64 = 0) {
    if client != nil { credit[replica] = min(4_096, credit[replica, default: 0] + 4) }
    if let carrier { return carrier.send(frame, replica) }
    if !replicas.send(frame, to: replica, .client) {
      unsent[replica, default: [:]][client, default: [:]][lane] = frame
    }
  }

  func receive(_ frame: [UInt8], from replica: ReplicaID, provedKey: PublicKey? = nil) {
    guard !NodeQuestion.isQuestion(frame) else { return receive(answer: frame, of: replica) }
    // Invalid frames are ignored: other replicas answer, too. A frame in another member's name
    // would make a session give up on that member.
    if frame.first == StatementKind.reply.rawValue, let reply = try? Reply(decoding: frame) {
      if reply.signer == replica { receive(relayed: reply) }
      // A faulty leader can make correct replicas refuse many old requests: that costs no credit.
      guard reply.signer == replica, let driver = drivers[reply.body.client], driver.awaits(reply)
      else { return }
      if takeCredit(of: replica) { driver.handle(.reply(reply, provedKey: provedKey)) }
    } else if let answer = try? Answer(decoding: frame), answer.signer == replica {
      guard takeCredit(of: replica) else { return }
      if let driver = drivers[answer.body.client] {
        driver.handle(.answer(answer))
      } else {
        receive(lineage: frame)
      }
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

  private func receive(lineage frame: [UInt8]) {
    light.timeOfDay = SystemClock.timeOfDay
    let known = light.epoch
    try? light.follow(Answer(decoding: frame).body.lineage)
    share(light)
    if light.epoch > known {
      for digest in relays.keys { relays[digest]?.begin(light.epoch, with: members) }
      for relay in relays.values { broadcast(relay.frame) }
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
    _ request: Request, within time: Micros, grace: Micros,
    _ end: @escaping (RequestRelay.Result) -> Void
  ) {
    let digest = request.digest
    guard relays[digest] == nil else {
      relays[digest]?.callers.append(end)
      return
    }
    var relay = RelayedRequest(
      ReplyTally(for: request, among: members, in: light.epoch), grace: grace, for: end)
    relay.timers = [loop.after(time) { [weak self] in self?.endRelay(of: digest) }]
    relays[digest] = relay
    broadcast(relay.frame)
  }

  private func broadcast(_ frame: [UInt8]) {
    for member in members.members { replicas.send(frame, to: member.id, .client) }
  }

  private func receive(relayed reply: Reply) {
    let digest = reply.body.request
    guard relays[digest]?.takeCredit(of: reply.signer) == true else { return }
    guard reply.statement.epoch <= light.epoch else {
      return send(lineageQuery, to: reply.signer, for: PublicKey())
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
      let query = lineageQuery
      for member in members.members { send(query, to: member.id, for: PublicKey()) }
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
    if let inquiry = inquiries.removeValue(forKey: number) { inquiry.end(inquiry.results) }
  }

  /// The replicas may not be connected yet, or still be executing the block.
  private func repeatInquiry(_ number: UInt64, _ question: NodeQuestion) {
    guard let inquiry = inquiries[number] else { return }
    for replica in members.members.map(\.id) where !inquiry.answered.contains(replica) {
      send(question.frame(id: number), to: replica, for: nil)
    }
    loop.after(.milliseconds(250)) { [weak self] in self?.repeatInquiry(number, question) }
  }

  private func receive(answer frame: [UInt8], of replica: ReplicaID) {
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
      return send(lineageQuery, to: replica, for: PublicKey())
    }
    inquiries[number]?.answered.insert(replica)
    if members.members.allSatisfy({ $0.id == replica || inquiry.answered.contains($0.id) }) {
      endInquiry(number)
    }
  }
}

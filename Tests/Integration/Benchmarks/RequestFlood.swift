import Foundation
import Harness
import Witan
import WitanClient

/// Sends requests of many keys to four nodes, as a stranger would: it checks no signatures, and can
/// repeat old requests.
struct RequestFlood {
  private let genesis: Genesis
  private var peers: [ReplicaID: Address] = [:]

  init(_ network: ProcessCluster) throws {
    genesis = network.folder.genesis
    peers = network.folder.addresses
  }

  func requestOfNewKey(expiry: SequenceNumber) -> Request? {
    Ed25519.SecretKey.random().map {
      Request(
        number: 1, expiry: expiry, operations: [Request.separateCalls],
        signer: Signer($0), chain: genesis.digest)
    }
  }

  /// Sends `count` requests, about a thousand at a time, and counts the outcomes that r0 reports.
  /// `request` receives an index and an expiry.
  func send(_ count: Int, _ request: @escaping (Int, SequenceNumber) -> Request?) throws
    -> [Outcome: Int]
  {
    let loop = try EventLoop()
    let connections = Connections(on: loop)
    let context = try TLSContext(chain: genesis.digest, secret: nil)
    let links = (0..<16).map { _ in
      MemberConnections(
        of: nil, among: genesis.members.members, at: peers, context, connections, on: loop)
    }
    var open: [PublicKey: (frame: [UInt8], link: MemberConnections, sentAt: Micros)] = [:]
    var (sent, latest, outcomes): (Int, SequenceNumber, [Outcome: Int]) = (0, 0, [:])
    let lifetime = genesis.parameters.sessionHorizon - genesis.parameters.window

    func sendNext(over link: MemberConnections) {
      guard sent < count, let next = request(sent, latest.advanced(by: lifetime)) else { return }
      let frame = Call.request(next).encoded
      (sent, open[next.client]) = (sent + 1, (frame, link, SystemClock.uptime))
      for peer in peers.keys { _ = link.send(frame, to: peer, .client) }
    }
    func retransmit() {
      for (frame, link, sentAt) in open.values where SystemClock.uptime - sentAt > .seconds(2) {
        for peer in peers.keys { _ = link.send(frame, to: peer, .client) }
      }
      loop.after(.seconds(2), retransmit)
    }
    func receive(_ event: TransportEvent) {
      guard case .frame(let frame, .replica(0)) = event, let reply = try? Reply(decoding: frame),
        reply.body.outcome != .refused(.busy),
        let call = open.removeValue(forKey: reply.body.client)
      else { return }
      outcomes[reply.body.outcome, default: 0] += 1
      latest = max(latest, reply.statement.sequence)
      sendNext(over: call.link)
      if open.isEmpty { loop.stop() }
    }

    for link in links {
      link.start(receive)
      for _ in 0..<ApplicationClient<NoApplication>.sharingLimit { sendNext(over: link) }
    }
    retransmit()
    loop.turnEnded = connections.flush
    loop.run()
    for link in links { link.stop() }
    connections.closeAll()
    return outcomes
  }
}

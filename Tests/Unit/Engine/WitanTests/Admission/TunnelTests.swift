import Testing

@testable import Witan

/// The tunnel of r0, among four members. `LivenessTests` shows what its turns achieve.
struct TunnelTests {
  private let network: Network
  private var tunnel: Tunnel

  init() throws {
    network = try Network()
    tunnel = Tunnel(of: 0, among: network.members, under: network.genesis.parameters)
  }

  private mutating func actions() -> [Tunnel.Action] {
    var all: [Tunnel.Action] = []
    while let action = tunnel.next() { all.append(action) }
    return all
  }

  /// Returns whether the request has left at once. Each client has its own connection.
  @discardableResult
  private mutating func forward(
    _ request: Request, of client: UInt64 = 1, to receivers: [ReplicaID] = [0, 1, 2, 3],
    in lane: Tunnel.Lane = .organisation, at now: Micros = 0
  ) -> Bool {
    let frame = Call.request(request).encoded
    tunnel.forward(frame, to: receivers, in: lane, from: client, of: client, at: now)
    return actions().contains(.send(.call(frame, lane), to: [1, 2, 3]))
  }

  /// Returns the connections that get the response.
  @discardableResult
  private mutating func respond(
    to request: Request, isBusy: Bool = false, from member: ReplicaID,
    in lane: Tunnel.Lane = .organisation
  ) -> [UInt64] {
    let name = CallName(digest: request.digest, isRequest: true)
    let response = CallResponse(name: name, isBusy: isBusy, frame: [1])
    tunnel.onFrame(.response(response, lane), from: member, at: 0)
    return actions().compactMap { if case .deliver(_, _, let client) = $0 { client } else { nil } }
  }

  @Test mutating func `a member's calls arrive over two connections, and a stranger's not at all`()
  {
    for member: ReplicaID in [1, 2, 9] {
      for lane in Tunnel.Lane.allCases { tunnel.onFrame(.call([7], lane), from: member, at: 0) }
    }
    let owners = actions().map { action -> String? in
      guard case .serve([7], let connection) = action else { return nil }
      return Tunnel.owner(of: connection).map { "\($0.member) \($0.lane)" }
    }
    #expect(owners == ["r1 organisation", "r1 gateway", "r2 organisation", "r2 gateway"])
    #expect(Tunnel.owner(of: 0xFF) == nil && Tunnel.owner(of: .max) == nil)
  }

  @Test mutating func `a response reaches only the clients of its call, and twice at most`() {
    let (first, second) = (network.request(1), network.request(2))
    forward(first, of: 1)
    forward(first, of: 2)
    forward(second, of: 3)
    #expect(respond(to: first, from: 1, in: .gateway) == [])
    #expect(respond(to: first, isBusy: true, from: 1) == [1, 2])
    #expect(respond(to: first, isBusy: true, from: 1) == [])
    #expect(respond(to: first, from: 1) == [1, 2])
    #expect(respond(to: first, from: 1) == [])
    #expect(respond(to: network.request(3), from: 2) == [])
    // A quorum may include a liar, so the client also needs the last response.
    for member: ReplicaID in [0, 1, 2, 3] { #expect(respond(to: second, from: member) == [3]) }
  }

  @Test mutating func `a new request goes to all members, and again to one that has connected`() {
    let request = network.request()
    #expect(forward(request, to: [1]) == true)
    respond(to: request, from: 2)
    for member: ReplicaID in [2, 3] { tunnel.resendCalls(to: member) }
    #expect(actions() == [.send(.call(Call.request(request).encoded, .organisation), to: [3])])
  }

  @Test(arguments: [3, 60_000])
  mutating func `a sender whose calls are never answered leaves room for the next`(bytes: Int) {
    let operations = [[UInt8](repeating: 1, count: bytes)]
    var sent: UInt64 = 0
    while forward(network.request(sent, operations: operations)) { sent += 1 }
    let limit = AdmissionLimits.bytesInFlight(under: network.genesis.parameters)
    #expect((8...1_024).contains(sent) && (Int(sent) - 1) * bytes < limit)
    #expect(forward(network.request(client: 1), of: 2) == true)
    #expect(forward(network.request(client: 2), in: .gateway) == true)

    #expect(tunnel.timerDue == AdmissionLimits.longestFlight)
    tunnel.sendReadyCalls(at: AdmissionLimits.longestFlight)
    #expect(actions().count == 2 && tunnel.timerDue == nil)
  }

  @Test(arguments: [1, 2] as [UInt32])
  mutating func `the window shrinks only if a correct member is busy, and grows with time`(
    refusers: UInt32
  ) {
    forward(network.request(0))
    for member in 1...refusers {
      respond(to: network.request(0), isBusy: true, from: ReplicaID(member))
    }
    let sent = (1...20).count { forward(network.request($0)) }
    #expect(sent == (refusers == 1 ? 20 : 2))
    tunnel.sendReadyCalls(at: .minutes(1))
    #expect(tunnel.timerDue == nil)
  }

  @Test mutating func `requests that wait for the solver leave the window to plain ones`() {
    let claims = (0..<UInt64(8)).map {
      network.request(Request.number(serial: $0, in: 48 + Int($0)))
    }
    forward(claims[0])
    for member: ReplicaID in [1, 2] {
      #expect(respond(to: claims[0], isBusy: true, from: member) == [1])
    }
    let sent = (
      claims: claims.dropFirst().count { forward($0) },
      plain: (1...20).count { forward(network.request($0)) }
    )
    #expect(sent == (2, 20))
  }

  @Test(arguments: [(senders: 64, sent: 16), (senders: 1, sent: 4)] as [(UInt64, Int)])
  mutating func `a collapsed window doubles for many senders, but not for one sender's backlog`(
    senders: UInt64, sent: Int
  ) {
    forward(network.request(0))
    for member: ReplicaID in [1, 2] { respond(to: network.request(0), isBusy: true, from: member) }
    let first = (1...64).count { forward(network.request($0), of: $0 % senders) }
    tunnel.sendReadyCalls(at: AdmissionLimits.windowGrowthInterval * 2)
    let later = actions().count { if case .send = $0 { true } else { false } }
    #expect(first + later == sent)
  }
}

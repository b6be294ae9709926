import Testing
import WitanStore

@testable import Witan

/// What the clients on one link share.
struct SendWindowTests {
  private let network: Network
  private let idle: ClientEngine
  private var window = SendWindow<Int>()
  private var clients: [ClientEngine] = []
  private var sent: [Request] = []

  init() throws {
    network = try Network()
    var client = ClientHarness(network)
    client.synchronize(at: 10)
    idle = ClientEngine(of: KeyValueStore.settings, client.quorumClient)
  }

  private var isFull: Bool {
    var newcomer = idle
    window.configure(&newcomer, of: clients.count)
    return newcomer.room.requests == 0
  }

  /// Adds a client that begins a call, and returns its request or probe.
  @discardableResult
  private mutating func send(bytes: Int = 1, at now: Micros = 0) throws -> Request {
    clients.append(idle)
    let command = KeyValueStore.Command.put(key: [1], value: Array(repeating: 2, count: bytes))
    handle(.call(try .submit([command]), tag: 1), by: clients.count - 1, at: now)
    var request: Request?
    while let action = clients[clients.count - 1].next() {
      if case .broadcast(.request(let sent), _) = action { request = sent }
    }
    return try #require(request)
  }

  private mutating func handle(_ event: ClientEngine.Event, by client: Int, at now: Micros = 0) {
    window.configure(&clients[client], of: client)
    clients[client].handle(event, at: Moment(now, timeOfDay: 0))
    window.recordInFlight(of: client, with: clients[client])
  }

  @Test(arguments: [Refusal.busy, .solverBusy])
  mutating func `1 MiB may be in flight, besides the requests that were refused`(
    as refusal: Refusal
  ) throws {
    for _ in 0..<15 { try send(bytes: 64 << 10) }
    #expect(!isFull)
    let request = try send(bytes: 64 << 10)
    for member in 0...1 {
      #expect(isFull, "one member's refusal may be a lie")
      let reply = network.reply(to: request, .refused(refusal), at: 11, by: member)
      handle(.reply(reply), by: 15)
    }
    #expect(!isFull)
    try send(bytes: 64 << 10)
    #expect(isFull)
  }

  /// Begins calls that each need a request of their own, and returns the sessions of those that are sent.
  private mutating func sendTransactions(_ count: UInt64, hasClaims: Bool, by client: Int) throws
    -> [Int]
  {
    while clients.count <= client { clients.append(idle) }
    var sessions: [Int] = []
    for _ in 0..<count {
      var call = try ClientCall.submit([1, 2])
      call.hasClaims = hasClaims
      handle(.call(call, tag: UInt64(clients[client].unfinished)), by: client)
      while let action = clients[client].next() {
        guard case .broadcast(.request(let request), _) = action else { continue }
        sessions.append(request.session)
        sent.append(request)
      }
    }
    return sessions
  }

  /// A new client sends nothing else until its first request has a result.
  private mutating func settle(_ client: Int) throws {
    _ = try sendTransactions(1, hasClaims: false, by: client)
    let request = sent.removeLast()
    for member: ReplicaID in [0, 1, 2] {
      handle(.reply(network.reply(to: request, .result([]), at: 11, by: member)), by: client)
    }
  }

  @Test mutating func `64 requests may be in flight, and claims leave room for plain ones`() throws
  {
    for client in 0...3 { try settle(client) }
    #expect(try sendTransactions(30, hasClaims: true, by: 0) == [0] + Array(48...63))
    #expect(try sendTransactions(30, hasClaims: true, by: 1).count == 15)
    #expect(try sendTransactions(30, hasClaims: true, by: 2) == [0])
    #expect(try sendTransactions(60, hasClaims: false, by: 3) == Array(0...30))
    #expect(isFull)
    let request = sent[1]
    for member: ReplicaID in [0, 1, 2] {
      handle(.reply(network.reply(to: request, .result([]), at: 12, by: member)), by: 0)
    }
    let next = window.next()
    #expect(next == 3, "the room goes to the client that waits for it")
  }

  @Test(arguments: [(rest: 30, probes: false), (rest: 90, probes: true)] as [(UInt64, Bool)])
  mutating func `a rested key probes only if all keys have rested`(rest: UInt64, probes: Bool)
    throws
  {
    let first = try send()
    for member in 0...2 {
      let reply = network.reply(to: first, .result([]), at: 5_000, by: member)
      handle(.reply(reply), by: 0, at: .seconds(100))
    }
    let request = try send(at: .seconds(100 + rest))
    #expect((request.number == 0) == probes)
    #expect(probes || request.expiry > first.expiry.advanced(by: 4_000))
  }
}

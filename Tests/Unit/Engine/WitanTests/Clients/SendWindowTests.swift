import Testing
import WitanStore

@testable import Witan

/// What the clients on one link share.
struct SendWindowTests {
  private let network: Network
  private let idle: ClientEngine
  private var window = SendWindow<Int>()
  private var clients: [ClientEngine] = []

  init() throws {
    network = try Network()
    var client = ClientHarness(network)
    client.synchronize(at: 10)
    idle = ClientEngine(of: KeyValueStore.settings, client.quorumClient)
  }

  private var isFull: Bool {
    var newcomer = idle
    window.configure(&newcomer, of: clients.count)
    return newcomer.isHeldBack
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
    window.recordBytesInFlight(of: client, with: clients[client])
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

import Testing
import WitanStore

@testable import Witan

/// When the clients of one gateway hold each other back.
struct SendWindowTests {
  private let network: Network
  private let idle: ClientEngine
  private var window = SendWindow<Int>()
  private var clients: [ClientEngine] = []

  init() throws {
    network = try Network()
    var client = ClientHarness(network)
    client.synchronize(at: 10)
    idle = ClientEngine(of: KeyValueStore.settings, client.session)
  }

  private var isFull: Bool {
    var newcomer = idle
    window.configure(&newcomer, of: clients.count)
    return newcomer.isHeldBack
  }

  /// Adds a client that sends a request at the time 0, and returns that request.
  @discardableResult
  private mutating func send(bytes: Int = 1) throws -> Request {
    clients.append(idle)
    let command = KeyValueStore.Command.put(key: [1], value: Array(repeating: 2, count: bytes))
    handle(.call(try .submit([command]), tag: 1), by: clients.count - 1)
    var request: Request?
    while let action = clients[clients.count - 1].next() {
      if case .broadcast(.request(let sent), _) = action { request = sent }
    }
    return try #require(request)
  }

  private mutating func handle(_ event: ClientEngine.Event, by client: Int, at now: Micros = 0) {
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
}

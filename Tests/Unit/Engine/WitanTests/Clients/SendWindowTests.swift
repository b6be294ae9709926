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

  /// Adds a client whose request the members refuse.
  private mutating func send(refusedAs refusal: Refusal) throws {
    let request = try send()
    for member in 0...1 {
      let reply = network.reply(to: request, .refused(refusal), at: 11, by: member)
      handle(.reply(reply), by: clients.count - 1)
    }
  }

  private mutating func handle(_ event: ClientEngine.Event, by client: Int, at now: Micros = 0) {
    clients[client].handle(event, at: Moment(now, timeOfDay: 0))
    window.recordBytesInFlight(of: client, with: clients[client])
  }

  @Test mutating func `a busy solver doesn't shrink the window`() throws {
    try send(refusedAs: .solverBusy)
    for _ in 0..<100 { try send() }
    #expect(!isFull)
  }

  @Test mutating func `a slow request fills a shrunk window until it is overdue`() throws {
    try send(refusedAs: .busy)
    #expect(!isFull, "a refused request leaves room for another")
    try send()
    handle(.timer, by: 1, at: .milliseconds(2_900))
    #expect(isFull)
    handle(.timer, by: 1, at: .seconds(3))
    #expect(!isFull)
  }

  @Test mutating func `overdue requests count fully towards the 1 MiB`() throws {
    while !isFull, clients.count < 100 {
      try send(bytes: 64 << 10)
      handle(.timer, by: clients.count - 1, at: .seconds(3))
    }
    #expect(clients.count == 16)
  }
}

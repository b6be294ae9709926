import Glibc
import Witan
import WitanCrypto
import WitanNode
import WitanText

/// `witan client load`: clients that each send one request after the other.
struct LoadTest: Sendable {
  /// The results of one or all clients.
  struct Tally: Sendable {
    var operations = 0
    var errors = 0
    var firstError: ClientFailure?
    /// In nanoseconds; sorted in the end.
    var latencies: [UInt64] = []

    /// The latency that this share of the requests didn't exceed.
    func latency(_ share: Double) -> Double {
      let place = Int(share * Double(latencies.count - 1))
      return latencies.isEmpty ? 0 : Double(latencies[place])
    }

    static func += (a: inout Tally, b: Tally) {
      a.operations += b.operations
      a.errors += b.errors
      a.firstError = a.firstError ?? b.firstError
      a.latencies += b.latencies
    }
  }

  private let options: ClientCommand.Options

  init(_ options: ClientCommand.Options) { self.options = options }

  private func makeClients() throws -> [Client] {
    var clients: [Client] = []
    for number in 0..<options.clients {
      let other = number.isMultiple(of: options.sharing) ? nil : clients.last
      clients.append(
        try other.map { try Client(key: options.secret(), sharing: $0) } ?? options.client())
    }
    return clients
  }

  /// Returns what was done, and the seconds that it took.
  func measure() throws -> (tally: Tally, seconds: Double) {
    let clients = try makeClients()
    let connecting = Micros.milliseconds(200 + 30 * UInt64(clients.count / options.sharing))
    let total = ConditionLock(Tally())
    let began = ConditionLock(Clock.wall.nanoseconds)
    var signals = Signals()
    try signals.run {
      // The handshakes aren't measured.
      await withDiscardingTaskGroup { group in
        for first in stride(from: 0, to: clients.count, by: options.sharing) {
          group.addTask { _ = await clients[first].statuses(within: connecting) }
        }
      }
      let start = Clock.wall.nanoseconds
      began.enter { $0 = start }
      let end = start + options.duration.rawValue * 1_000
      await withTaskGroup(of: Tally.self) { group in
        for (number, client) in clients.enumerated() {
          group.addTask { await use(client, number, until: end) }
        }
        for await tally in group { total.enter { $0 += tally } }
      }
    }
    var tally = total.enter { $0 }
    tally.latencies.sort()
    return (tally, Double(Clock.wall.nanoseconds - began.enter(\.self)) / 1e9)
  }

  func run(_ output: Output) throws -> ExitCode {
    let (tally, seconds) = try measure()
    let speed = Double(tally.operations) / seconds
    let millis = [("p50", 0.5), ("p99", 0.99), ("max", 1)].map { ($0, tally.latency($1) / 1e6) }
    output.show([
      Fact("operations", .count(tally.operations), "operations"),
      Fact("perSecond", .number(speed), "per second", Human.number(speed)),
      Fact(
        "latencyMillis", .object(millis.map { .init(key: $0.0, value: .number($0.1)) }), "latency",
        millis.map { "\($0.0) \(Human.decimal($0.1, places: 1)) ms" }.joined(separator: ", ")),
      Fact("errors", .count(tally.errors), "errors"),
    ])
    if let error = tally.firstError { output.warning("\(error)") }
    return tally.operations == 0 ? .liveness : .success
  }

  private func use(_ client: Client, _ number: Int, until end: UInt64) async -> Tally {
    var tally = Tally()
    let value = [UInt8](repeating: 0x61, count: Int(options.size))
    let operations = (0..<options.bundle).map { place in
      KeyValueStore.Operation.put(key: Array("load \(number) \(place)".utf8), value: value).bytes
    }
    while !Task.isCancelled, Clock.wall.nanoseconds < end {
      let start = Clock.wall.nanoseconds
      do throws(ClientFailure) {
        _ = try await client.submit(operations)
        tally.operations += operations.count
        tally.latencies.append(Clock.wall.nanoseconds - start)
      } catch {
        guard !Task.isCancelled else { break }
        tally.errors += 1
        tally.firstError = tally.firstError ?? error
        // Nothing else would come of it.
        if case .notSent = error { break }
      }
    }
    return tally
  }
}

import Glibc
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
      let index = Int(share * Double(latencies.count - 1))
      return latencies.isEmpty ? 0 : Double(latencies[index])
    }

    static func += (a: inout Tally, b: Tally) {
      a.operations += b.operations
      a.errors += b.errors
      a.firstError = a.firstError ?? b.firstError
      a.latencies += b.latencies
    }
  }

  struct Options: Sendable {
    var clients = 16
    var size: UInt64 = 128
    var bundle = 1
    var sharing = 1
    var duration: Micros = .seconds(10)
  }

  private static let parameters: [Parameter<Options>] = [
    .option("clients", \.clients, .integer(1...10_000), "number of clients"),
    .option(
      "sharing", \.sharing, .integer(1...Client.sharingLimit),
      "number of clients that share connections"),
    .option("size", \.size, .size(1...(1 << 15)), "size of each value"),
    .option("bundle", \.bundle, .integer(1...4_096), "number of operations in each request"),
    .option("for", \.duration, .duration(.milliseconds(100)...Micros.seconds(86_400)), "duration"),
  ]

  static let command: Command = .client(
    "load", "measure the throughput and the latency", options: Options(), parameters: parameters,
    examples: [
      Example("witan client --cluster net load --clients 1", "measures the latency"),
      Example(
        "witan client --cluster net load --clients 64 --bundle 16", "measures the throughput"),
    ]
  ) { options, network, output in
    try network.expect(.store)
    return try LoadTest(options: options, network: network).run(output)
  }

  let options: Options
  let network: ClientOptions

  private func makeClients() throws -> [Client] {
    var clients: [Client] = []
    for number in 0..<options.clients {
      let other = number.isMultiple(of: options.sharing) ? nil : clients.last
      clients.append(
        try other.map { try Client(key: network.secret(), sharing: $0) } ?? network.client())
    }
    return clients
  }

  /// Returns what was done, and the seconds that it took.
  func measure() throws -> (tally: Tally, seconds: Double) {
    let clients = try makeClients()
    let connecting = Micros.milliseconds(200 + 30 * UInt64(clients.count / options.sharing))
    let total = ConditionLock(Tally())
    let began = ConditionLock(Stopwatch.wall.nanoseconds)
    var signals = Signals()
    try signals.run {
      // The handshakes aren't measured.
      await withDiscardingTaskGroup { group in
        for first in stride(from: 0, to: clients.count, by: options.sharing) {
          group.addTask { _ = await clients[first].statuses(within: connecting) }
        }
      }
      let start = Stopwatch.wall.nanoseconds
      began.enter { $0 = start }
      let end = start + options.duration.rawValue * 1_000
      await withTaskGroup(of: Tally?.self) { group in
        for (number, client) in clients.enumerated() {
          group.addTask { await use(client, number, until: end) }
        }
        // Requests that are open at the end are given up after the time-out.
        group.addTask {
          try? await Task.sleep(for: .microseconds((options.duration + network.timeout).rawValue))
          return nil
        }
        var open = clients.count
        for await tally in group {
          if let tally { total.enter { $0 += tally } }
          open = tally == nil ? 0 : open - 1
          if open == 0 { group.cancelAll() }
        }
      }
    }
    var tally = total.enter { $0 }
    tally.latencies.sort()
    return (tally, Double(Stopwatch.wall.nanoseconds - began.enter(\.self)) / 1e9)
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
    guard tally.operations == 0 else { return .success }
    throw Diagnostic.environment("no operation was executed", remedy: "see witan client status")
  }

  private func use(_ client: Client, _ number: Int, until end: UInt64) async -> Tally {
    var tally = Tally()
    let value = [UInt8](repeating: 0x61, count: Int(options.size))
    let operations = (0..<options.bundle).map { position in
      KeyValueStore.Operation.put(key: Array("load \(number) \(position)".utf8), value: value).bytes
    }
    while !Task.isCancelled, Stopwatch.wall.nanoseconds < end {
      let start = Stopwatch.wall.nanoseconds
      do throws(ClientFailure) {
        _ = try await client.submit(operations)
        tally.operations += operations.count
        tally.latencies.append(Stopwatch.wall.nanoseconds - start)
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

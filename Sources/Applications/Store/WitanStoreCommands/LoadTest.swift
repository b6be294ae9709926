import Witan
import WitanDraw
import WitanNode
import WitanProgram
import WitanStore
import WitanText

/// `witan client load`: clients whose tasks each make one call after the other.
package struct LoadTest: Sendable {
  /// The results of one or all clients.
  struct Tally: Sendable {
    var operations = 0
    var errors = 0
    var firstError: (any Error)?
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
    var tasks = 1
    var size: UInt64 = 128
    var bundle = 1
    var sharing = 1
    var keys: Int?
    var fills = false
    var duration: Micros = .seconds(10)
  }

  private static let parameters: [Parameter<Options>] = [
    .option("clients", \.clients, .integer(1...10_000), "number of clients, each with its own key"),
    .option("tasks", \.tasks, .integer(1...10_000), "number of concurrent calls per client"),
    .option(
      "sharing", \.sharing, .integer(1...ApplicationClient<KeyValueStore>.sharingLimit),
      "number of clients that share one set of connections"),
    .option("size", \.size, .size(1...(1 << 20)), "size of each value"),
    .option("bundle", \.bundle, .integer(1...4_096), "number of operations in each call"),
    .option(
      "keys", \.keys, .integer(1...1_000_000_000),
      "number of store keys to write at random (default: each task rewrites its own key)"),
    .flag("fill", \.fills, "write each of the --keys once, in order, however long that takes"),
    .option(
      "for", \.duration, .duration(.milliseconds(100)...Micros.seconds(86_400)),
      "duration of the test"),
  ]

  static let command: Command = .client(
    "load", "measure the throughput and the latency", options: Options(), parameters: parameters,
    examples: [
      Example("witan client --cluster net load --clients 1", "measures the latency"),
      Example(
        "witan client --cluster net load --clients 1 --tasks 1024", "measures the throughput"),
      Example(
        "witan client --cluster net load --keys 1000000 --fill --bundle 256", "makes a large state"),
    ]
  ) { options, network, output in
    try network.expect(StoreApplication.self)
    guard !options.fills || options.keys != nil else {
      throw WitanError("--fill needs --keys", remedy: "give the number of keys to write")
    }
    guard options.clients * options.tasks <= 100_000 else {
      throw WitanError(
        "--clients and --tasks give \(options.clients * options.tasks) tasks",
        remedy: "use at most 100000 in all")
    }
    return try LoadTest(options: options, network: network).run(output)
  }

  let options: Options
  let network: ClientOptions
  /// The number of keys that clients have begun to fill.
  private let filled = ConditionLock(0)

  private func makeClients() throws -> [ApplicationClient<KeyValueStore>] {
    var clients: [ApplicationClient<KeyValueStore>] = []
    for number in 0..<options.clients {
      let other = number.isMultiple(of: options.sharing) ? nil : clients.last
      clients.append(
        try other.map { try ApplicationClient<KeyValueStore>(key: network.secret(), sharing: $0) }
          ?? network.client(of: KeyValueStore.self))
    }
    return clients
  }

  /// Returns what was done, and the seconds that it took.
  func measure() throws -> (tally: Tally, seconds: Double) {
    let clients = try makeClients()
    let connecting = Micros.milliseconds(200 + 30 * UInt64(clients.count / options.sharing))
    var signals = Signals()
    return try signals.run { () async -> (tally: Tally, seconds: Double) in
      // The handshakes aren't measured.
      await withDiscardingTaskGroup { group in
        for first in stride(from: 0, to: clients.count, by: options.sharing) {
          group.addTask { _ = await clients[first].statuses(within: connecting) }
        }
      }
      let start = Stopwatch.wall.nanoseconds
      var total = Tally()
      let duration = options.fills ? .seconds(7 * 86_400) : options.duration
      let end = start + duration.rawValue * 1_000
      await withTaskGroup(of: Tally?.self) { group in
        for number in 0..<clients.count * options.tasks {
          group.addTask { await use(clients[number / options.tasks], number, until: end) }
        }
        // Requests that are open at the end are given up after the timeout.
        group.addTask {
          try? await Task.sleep(for: .microseconds((duration + network.timeout).rawValue))
          return nil
        }
        var open = clients.count * options.tasks
        for await tally in group {
          if let tally { total += tally }
          open = tally == nil ? 0 : open - 1
          if open == 0 { group.cancelAll() }
        }
      }
      total.latencies.sort()
      return (total, Double(Stopwatch.wall.nanoseconds - start) / 1e9)
    }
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
    throw WitanError.environment("no operation was executed", remedy: "see witan client status")
  }

  /// The numbers of the keys in a task's next call.
  private func nextKeys(of task: Int) -> [Int] {
    let bundle = options.bundle
    guard let keys = options.keys else { return Array(task * bundle..<(task + 1) * bundle) }
    guard options.fills else {
      var draw = Draw(seed: .random(in: 0 ... .max))
      return (0..<bundle).map { _ in draw.integer(in: 0...keys - 1) }
    }
    return filled.enter { filled in
      defer { filled = min(keys, filled + bundle) }
      return Array(filled..<min(keys, filled + bundle))
    }
  }

  private func use(
    _ client: ApplicationClient<KeyValueStore>, _ number: Int, until end: UInt64
  ) async -> Tally {
    var tally = Tally()
    var filler = [UInt8](repeating: 0x61, count: Int(options.size))
    // Writing the same value again would leave the state as it is, and cost less.
    var stamp = UInt64.random(in: 0 ... .max)
    func value() -> [UInt8] {
      stamp &+= 1
      for index in 0..<min(16, filler.count) {
        filler[index] = 0x61 + UInt8(stamp >> (4 * index) & 15)
      }
      return filler
    }
    while !Task.isCancelled, Stopwatch.wall.nanoseconds < end {
      let operations = nextKeys(of: number).map {
        KeyValueStore.Command.put(key: Array("load \($0)".utf8), value: value())
      }
      guard !operations.isEmpty else { break }
      let start = Stopwatch.wall.nanoseconds
      do {
        _ = try await client.submit(atomically: operations)
        tally.operations += operations.count
        tally.latencies.append(Stopwatch.wall.nanoseconds - start)
      } catch {
        tally.errors += 1
        tally.firstError = tally.firstError ?? error
        // Nothing else would come of it.
        if case ClientError.notSent = error { break }
      }
    }
    return tally
  }
}

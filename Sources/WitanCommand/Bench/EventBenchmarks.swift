import Witan
import WitanEventFiles
import WitanEvents
import WitanRollupSimulation
import WitanSimulation

/// Benchmarks of recorded events.
enum EventBenchmarks {
  static let all: [Benchmark] = [
    .time(
      "events.recording", "sorting and storing the events of a run: at most 15 % of the rest",
      against: simulation, goal: .ratio(atMost: 0.15 / 1.15), prepare: recording),
    .time(
      "events.memory", "sorting and storing an event in memory", against: .sha256Of128Bytes,
      goal: .value(atMost: 1_000), prepare: storing),
    .time(
      "events.sqlite", "writing an event to a database with its indexes", against: bareRow,
      goal: .value(atMost: 1e9 / 300_000), maxRounds: 7,
      // Long enough to include the work that is done once in 65,536 events.
      comparison: Comparison(stretch: 500_000_000), prepare: { try writing(to: "sqlite") }),
    .time(
      "events.jsonl", "writing an event as a line of JSON", against: .sha256Of128Bytes,
      prepare: { try writing(to: "jsonl") }),
    .time(
      "events.view", "the view of a validator at an instant, out of 10 million events",
      against: .sha256(of: 1 << 20), goal: .value(atMost: 50e6), prepare: view),
    .once(
      "events.inactivity",
      "finding inactive validators, 1,000 validators and 50 epochs of 4 slots", in: .seconds,
      goal: .value(atMost: 0.2), read: inactivity),
    // A published implementation needs 39 to 60 s.
    .once(
      "events.slashing", "votes on slashing, 50 validators and 256 slots", in: .seconds,
      goal: .value(atMost: 0.039), read: slashing),
    overhead("events.replicas.n4", "a run of 4 replicas with all events recorded", of: 4),
    overhead("events.replicas.n31", "the same with 31 replicas", of: 31),
  ]

  /// The events of 100 validators in 40 slots, as the simulation emits them: by slot and author.
  private static let history = Result {
    var run = try RollupRun(RollupBenchmarks.scenario(100))
    var slots: [[Event]] = []
    while !run.isOver {
      slots.append([])
      try run.step { slots[slots.count - 1] += $0 }
    }
    slots.append([])
    try run.settle { slots[slots.count - 1] += $0 }
    return slots.map { events in
      events.enumerated().sorted {
        ($0.element.actor, $0.offset) < ($1.element.actor, $1.offset)
      }.map(\.element)
    }
  }

  private static func log(of scenario: RollupScenario) throws -> EventLog {
    var log = EventLog()
    var run = try RollupRun(scenario)
    try run.complete { log.append(contentsOf: $0) }
    return log
  }

  private static let simulation = Workload("the run with its events") {
    { operations in
      for _ in 0..<operations { consume(try log(of: RollupBenchmarks.scenario(100))) }
    }
  }

  private static let recording: @Sendable () throws -> (Int) throws -> Void = {
    let slots = try history.get()
    return { operations in
      for _ in 0..<operations { consume(sorted(slots)) }
    }
  }

  private static func sorted(_ slots: some Sequence<some Sequence<Event>>) -> EventLog {
    var log = EventLog()
    var sorter = EventSorter()
    for events in slots {
      for event in events { sorter.record(event) }
      sorter.release(before: Micros(.max)) { log.append(contentsOf: $0) }
    }
    return log
  }

  private static let storing: @Sendable () throws -> (Int) throws -> Void = {
    let slots = try history.get()
    var next = 0
    return { operations in
      var left = operations
      let batches = sequence(state: ()) { _ -> ArraySlice<Event>? in
        guard left > 0 else { return nil }
        defer { next = (next + 1) % slots.count }
        let events = slots[next].prefix(left)
        left -= events.count
        return events
      }
      consume(sorted(batches))
    }
  }

  /// Writes the history repeatedly, as one long run.
  private static func writing(to ending: String) throws -> (Int) throws -> Void {
    var events = try history.get().flatMap(\.self)
    events.sort { $0.time < $1.time }
    let span = (events.last?.time ?? 0) + 1
    let file = TemporaryFile(ending)
    let writer = try EventWriter(path: file.path)
    var next = 0
    return { operations in
      _ = file
      var left = operations
      while left > 0 {
        let count = min(left, events.count - next)
        writer.write(events[next..<next + count])
        (left, next) = (left - count, next + count)
        guard next == events.count else { continue }
        for index in events.indices { events[index].time = events[index].time + span }
        next = 0
      }
      if let failure = writer.failure { throw failure }
    }
  }

  private static let bareRow = Workload("a row of nine numbers in SQLite") {
    let file = TemporaryFile("db")
    let database = try SQLite(path: file.path, isReadOnly: false)
    try database.run("PRAGMA journal_mode = WAL")
    try database.run("CREATE TABLE numbers (a INTEGER PRIMARY KEY, b, c, d, e, f, g, h, i)")
    let insert = try database.statement(
      "INSERT INTO numbers VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)")
    var count: Int64 = 0
    return { operations in
      _ = file
      try database.run("BEGIN")
      for _ in 0..<operations {
        count += 1
        insert.bind(count, at: 1)
        for place in Int32(2)...9 { insert.bind(count >> Int64(place), at: place) }
        _ = try insert.next()
        insert.reset()
      }
      try database.run("COMMIT")
    }
  }

  /// Reads the view of another validator at another time in each operation.
  private static let view: @Sendable () throws -> (Int) throws -> Void = {
    let file = TemporaryFile("sqlite")
    var scenario = RollupBenchmarks.scenario(1_000)
    scenario.epochs = 1_000
    var run = try RollupRun(scenario)
    let writer = try EventWriter(path: file.path)
    var end: Micros = 1
    while writer.count < 10_000_000, !run.isOver {
      try run.step { events in
        writer.write(events)
        end = events.last?.time ?? end
      }
    }
    try writer.finish()
    var number: UInt64 = 0
    return { operations in
      for _ in 0..<operations {
        number &+= 0x9E37_79B9_7F4A_7C15
        let node = NodeID(Int(number >> 32 % 1_000))
        consume(try ValidatorView(of: node, at: Micros(number % end.rawValue), in: file.path))
      }
    }
  }

  // MARK: Duties

  private static func median(_ work: () throws -> Void) rethrows -> Double {
    try (0..<5).map { _ in try Clock.thread.seconds(of: work) }.median
  }

  private static let inactivity: @Sendable () throws -> Double = {
    var scenario = RollupBenchmarks.scenario(1_000)
    scenario.epochs = 50
    let log = try Self.log(of: scenario)
    return try median {
      var watch = InactivityWatch(trusting: log.listeners.first ?? NodeID(0))
      watch.take(log)
      try require(!watch.report().validators.isEmpty, "no validator was inactive")
    }
  }

  private static let slashing: @Sendable () throws -> Double = {
    let log = try Self.log(of: slashingScenario)
    return try median {
      var trial = SlashingTrial(["payload": PayloadModel(.largest)], trusting: NodeID(0))
      trial.take(log)
      try require(trial.outcomes.first?.rounds.isEmpty == false, "no validator voted")
    }
  }

  /// The published configuration.
  static var slashingScenario: RollupScenario {
    var scenario = RollupBenchmarks.scenario(50)
    (scenario.committee, scenario.epochs, scenario.slotsPerEpoch) = (16, 16, 16)
    scenario.shares = .init(0.7, 0.2, 0.1)
    scenario.proposing.lazy = 0.75
    scenario.attesting.lazy = 0.75
    scenario.downtime.lazy = 0.1
    scenario.recovery.lazy = 0.05
    scenario.response.honest = .normal(mean: 1_000_000, deviation: 500_000)
    scenario.response.lazy = .normal(mean: 3_000_000, deviation: 3_000_000)
    scenario.latency = .normal(mean: 150_000, deviation: 150_000)
    (scenario.mesh.low, scenario.mesh.lazy) = (4, 8)
    return scenario
  }

  // MARK: Replicas

  /// The same run with and without recording its events.
  private static func overhead(_ name: String, _ summary: String, of replicas: Int) -> Benchmark {
    .pairs(
      name, summary, in: .seconds, against: "the same run, not recorded",
      goal: .ratio(atMost: 1.15), rounds: { min(max(5, $0), 15) }
    ) {
      { round in
        // The second run finds warm caches, so the order alternates.
        if round.isMultiple(of: 2) {
          let recorded = try run(replicas, isRecorded: true)
          return (recorded, try run(replicas, isRecorded: false))
        }
        let plain = try run(replicas, isRecorded: false)
        return (try run(replicas, isRecorded: true), plain)
      }
    }
  }

  /// Returns seconds.
  private static func run(_ replicas: Int, isRecorded: Bool) throws -> Double {
    var scenario = Scenario()
    scenario.replicas = replicas
    scenario.clients = 4
    scenario.blocks = UInt64(40_000 / (replicas * replicas))
    scenario.quality.latency = .uniform(low: 18_000, high: 22_000)
    var log = EventLog()
    let seconds = try Clock.thread.seconds {
      var run = try Run(scenario)
      if isRecorded { run.cluster.record() }
      _ = run.complete(
        scenario,
        onObservations: {
          if isRecorded { for page in $0.lazy.compactMap(\.page) { log.append(contentsOf: page) } }
        })
      if isRecorded { log.append(contentsOf: run.cluster.endRecord()) }
    }
    try require(!isRecorded || log.count > 10_000, "there are too few events")
    return seconds
  }
}

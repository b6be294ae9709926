import CWitanSystem
import Synchronization
import Witan
import WitanEventFiles
import WitanEvents
import WitanNode
import WitanReport
import WitanText

/// A run of the dashboard: a process of `witan` whose events are read while it writes them, or a
/// file of events. In its own process a simulation can be stopped at any time.
package final class LabRun: Sendable {
  /// The source of a run's results.
  package enum Model: Sendable {
    case simulator(any Simulator)
    case scenario, shrink, file

    var name: String {
      if case .simulator(let simulator) = self { simulator.name } else { "\(self)" }
    }

    var recordsEvents: Bool {
      switch self {
      case .simulator(let simulator): simulator.reportOfResult == nil
      case .scenario: true
      case .shrink, .file: false
      }
    }
  }

  package struct Plan: Sendable {
    let model: Model
    let title: String
    /// Empty for a file.
    var arguments: [String] = []
    var settings: JSON = [:]
    /// The expected number of slots or blocks; 0 if it is unknown.
    var length: UInt64 = 0
  }

  package enum Phase: String {
    case running, done, cancelled, failed
  }

  package struct State: Sendable {
    var phase = Phase.running
    var problem: String?
    /// The JSON that the command printed.
    var result: JSON = nil
    var report: (any EventReport)?
    var slots: UInt64 = 0
    /// The time and number of each new block.
    var heights: [(time: Micros, number: UInt64)] = []
    var end: Micros = 0
    /// The page of a run that has ended.
    var page: JSON?
  }

  let id: Int
  let plan: Plan
  /// Has all files of the run, except for events that the operator named.
  let folder: String
  package let events: String
  private let laboratory: Laboratory
  private let shared = Mutex(State())
  private let isCancelled = Atomic(false)

  /// The limit of a simulation's memory, and of its file.
  private static let byteLimit = 2 << 30

  package init(
    _ id: Int, _ plan: Plan, in folder: String, events: String?, _ laboratory: Laboratory
  ) {
    self.laboratory = laboratory
    self.id = id
    self.plan = plan
    self.folder = folder
    self.events = events ?? "\(folder)/events.sqlite"
  }

  var state: State { shared.withLock { $0 } }

  func cancel() { isCancelled.store(true, ordering: .relaxed) }

  /// Returns when the run has ended.
  func perform() {
    var problem: String?
    do { try follow(plan.arguments.isEmpty ? nil : start()) } catch {
      problem = "\(error)"
    }
    let wasCancelled = isCancelled.load(ordering: .relaxed)
    let page =
      if case .simulator(let simulator) = plan.model, let report = simulator.reportOfResult {
        report(state.result)
      } else { state.report.map { Self.page(of: $0) } }
    shared.withLock { state in
      state.page = page
      state.problem = problem
      state.phase = wasCancelled ? .cancelled : problem == nil ? .done : .failed
    }
  }

  private func start() throws -> ChildProcess {
    let recording = plan.model.recordsEvents ? ["--events", events] : []
    // The process must end with this one, which enforces its limits.
    let process = try ChildProcess(
      plan.arguments + ["--json"] + recording,
      name: ChildProcess.dependent, log: "\(folder)/log", output: "\(folder)/result")
    // A node on the same machine comes first.
    witan_lower_priority(process.id)
    return process
  }

  private func follow(_ process: ChildProcess?) throws {
    defer { process?.kill() }
    var reader = process == nil ? try EventReader(path: events) : nil
    while !isCancelled.load(ordering: .relaxed) {
      let isOver = process == nil || process?.exitCode != nil
      if let process, !isOver { try checkSize(of: process) }
      reader = reader ?? (try? EventReader(path: events))
      let batch = try (isOver ? reader?.next() : reader?.nextUnlessBusy()) ?? []
      if !batch.isEmpty {
        add(batch)
      } else if isOver {
        return try process.map(finish) ?? ()
      } else {
        witan_usleep(20_000)
      }
    }
  }

  private func checkSize(of process: ChildProcess) throws(WitanError) {
    guard max(witan_stat(events).size, witan_resident_bytes(process.id)) > Self.byteLimit else {
      return
    }
    throw WitanError(
      "the run needs more than \(Human.bytes(Self.byteLimit))",
      remedy: "make it smaller, or run its command in a terminal")
  }

  /// A violation of safety or liveness is a result, too.
  private func finish(_ process: ChildProcess) throws {
    guard let result = try? JSON(parsing: TextFile.read("\(folder)/result", limit: 1 << 24)) else {
      let log = try TextFile.read("\(folder)/log", limit: 1 << 20).replacing("\(folder)/", with: "")
      throw RunError(
        description: log.split(separator: "\n").last { !$0.hasPrefix("try ") }.map(String.init)
          ?? "witan ended with code \(process.exitCode ?? 0)")
    }
    shared.withLock { $0.result = result }
  }

  private struct RunError: Error, CustomStringConvertible { let description: String }

  /// Works on a copy, so that requests needn't wait. Only this thread changes the state.
  private func add(_ batch: [Event]) {
    var state = state
    state.report = state.report ?? laboratory.report(for: batch)
    // A single event of a hostile file can take long.
    for event in batch where !isCancelled.load(ordering: .relaxed) {
      state.report?.add(event)
      state.end = event.time
      let height = event.sequence?.rawValue ?? 0
      let (slot, number) =
        event.kind == .decided ? (height, height) : laboratory.study.progress(of: event)
      state.slots = max(state.slots, slot)
      if number > state.heights.last?.number ?? 0 { state.heights.append((event.time, number)) }
    }
    shared.withLock { [state] in $0 = state }
  }

  /// The events that match any filter.
  func read(_ filters: [EventFilter], skipping offset: Int = 0, limit: Int = 1 << 20) throws
    -> [Event]
  {
    let reader = try EventReader(path: events, matching: filters)
    var found = [Event]()
    var skipped = 0
    while found.count < limit, case let batch = try reader.next(), !batch.isEmpty {
      found += batch.dropFirst(offset - skipped)
      skipped = min(offset, skipped + batch.count)
    }
    return Array(found.prefix(limit))
  }

  /// The timeline is too large to be sent again and again while a run lasts.
  static func page(of report: any EventReport, isFinal: Bool = true) -> JSON {
    let blocks = report.blocks.filter { if case .timeline = $0 { isFinal } else { true } }
    return ["summary": .string(report.summary), "blocks": .list(blocks, \.json)]
  }
}

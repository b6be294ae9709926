import CWitanSystem
import Synchronization
import Witan
import WitanEventFiles
import WitanEvents
import WitanNode
import WitanProgram
import WitanService
import WitanText

/// The runs of a dashboard, with their files in a temporary folder.
package final class Lab: Sendable {
  private struct State {
    var runs: [(run: LabRun, thread: SystemThread)] = []
    var last = 0
    var folder: String?
  }

  let laboratory: Laboratory
  /// The program whose commands answer questions about recordings.
  private let program: Program
  private let state = Mutex(State())
  /// A question may load all events of a file, so only one is answered at a time.
  private let lock = Mutex(())

  /// The oldest run is deleted to make room for a new one.
  private static let limit = (kept: 24, running: 2)

  package init(_ laboratory: Laboratory, of program: Program) {
    self.laboratory = laboratory
    self.program = program
  }

  /// Runs a scenario file.
  package func start(scenario file: String) throws {
    let text = try ScenarioRequest.read(file, in: laboratory).description
    try start { (try plan(scenario: text, shrinks: false, in: $0), nil) }
  }

  /// Stops all runs, and deletes their files.
  package func close() {
    for run in runs { delete(run) }
    if let folder = state.withLock({ $0.folder }) { TextFile.deleteFolder(folder) }
  }

  var runs: [LabRun] { state.withLock { $0.runs.map(\.run) } }

  package func run(_ id: Int) throws(WitanError) -> LabRun {
    guard let run = runs.first(where: { $0.id == id }) else {
      throw WitanError("there is no run \(id)", remedy: "start it again")
    }
    return run
  }

  /// Starts a run. `prepare` receives its folder, and returns its plan and any existing events.
  @discardableResult
  package func start(
    _ prepare: (String) throws -> (plan: LabRun.Plan, events: String?)
  ) throws -> LabRun {
    let old = runs.dropLast(Self.limit.kept - 1)
    // The operator's own file stays.
    for run in old where run.id > 1 || !run.plan.arguments.isEmpty { delete(run) }
    return try state.withLock { state in
      guard state.runs.count(where: { $0.run.state.phase == .running }) < Self.limit.running else {
        throw WitanError.environment(
          "\(Self.limit.running) runs are in progress", remedy: "wait for one, or cancel it")
      }
      let temporary = witan_getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
      let parent = try state.folder ?? TextFile.makeFolder(below: temporary)
      state.folder = parent
      let folder = try TextFile.makeFolder(below: parent)
      do {
        let (plan, events) = try prepare(folder)
        let run = LabRun(state.last + 1, plan, in: folder, events: events, laboratory)
        state.runs.append((run, try SystemThread { run.perform() }))
        state.last += 1
        return run
      } catch {
        TextFile.deleteFolder(folder)
        throw error
      }
    }
  }

  /// Reads a file of events. Given `bytes`, they are its content.
  @discardableResult
  package func open(_ path: String, named title: String, bytes: [UInt8]? = nil) throws -> LabRun {
    try start { folder in
      let isText = path.hasSuffix(".csv")
      let file = bytes == nil && !isText ? path : "\(folder)/events.sqlite"
      if isText {
        try convert(bytes ?? TextFile.readBytes(path, limit: 1 << 30), named: title, to: file)
      } else if let bytes {
        try TextFile.write(bytes, to: file)
      }
      do throws(WitanError) { _ = try EventReader(path: file).next() } catch {
        throw WitanError(error.problem, remedy: error.remedy, in: title)
      }
      return (LabRun.Plan(model: .file, title: title), file)
    }
  }

  private func convert(_ csv: [UInt8], named title: String, to file: String) throws {
    let rows = try TextFile.text(csv, of: title).split { $0 == "\n" || $0 == "\r\n" }
    let events = EventLines(.csv, of: laboratory.study.events).events(inRows: rows.dropFirst())
      .compactMap(\.self)
    guard !events.isEmpty, events.count == rows.count - 1 else {
      throw WitanError(
        "it isn't a table of events", remedy: "give a file that Witan wrote", in: title)
    }
    let writer = try EventWriter(path: file, of: laboratory.study.events)
    writer.write(events[...])
    try writer.finish()
  }

  func delete(_ run: LabRun) {
    run.cancel()
    let thread = state.withLock { state in
      state.runs.firstIndex { $0.run === run }.map { state.runs.remove(at: $0).thread }
    }
    thread?.join()
    TextFile.deleteFolder(run.folder)
  }

  /// Runs a short command of `witan` in this process, and returns its JSON.
  package func ask(_ arguments: [String]) throws -> JSON {
    try lock.withLock { _ in try program.json(of: arguments) }
  }
}

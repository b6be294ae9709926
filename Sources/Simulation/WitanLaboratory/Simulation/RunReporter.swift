import Witan
import WitanClient
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// Runs a scenario to its end, and prints its progress and its report.
struct RunReporter {
  let scenario: Scenario
  /// Whether to print every event.
  let traces: Bool
  var hasDetails = false
  /// The file for all events.
  var events: String?
  /// The command that repeats the run.
  var command: String?
  let output: Output
  let laboratory: Laboratory

  func complete(_ run: inout Run) throws -> ExitCode {
    let start = Stopwatch.wall.nanoseconds
    var recorder: RunRecorder?
    if traces || events != nil {
      let file = try events.map { try EventWriter(path: $0, command: command) }
      recorder = RunRecorder(of: &run, scenario, traces: traces, in: file)
    }
    var log = BlockLog(blocks: scenario.blocks, isShown: !traces, output: output)

    let outcome = run.complete(
      scenario, onDecision: { log.record($0) },
      onObservations: {
        recorder?.record($0, output)
        log.update($0)
      }, unless: output.isInterrupted)
    log.finish()
    if case .tooManyFaulty(let power, let bound) = run.noProgressReason {
      let faulty = run.cluster.text(of: power)
      let tolerated = run.cluster.text(of: bound)
      output.warning(
        "safety and liveness aren't guaranteed (faulty replicas: \(faulty), tolerated: \(tolerated))"
      )
    }

    let judgement = Run.Judgement(of: run, scenario, outcome)
    let wall = Double(Stopwatch.wall.nanoseconds - start) / 1e6
    if traces { output.line() }
    let report = RunReport(
      scenario: scenario, run: run, judgement: judgement, wallMillis: wall,
      isInterrupted: outcome.decidedAt == nil && output.isInterrupted(),
      rewards: laboratory.application.rewards(run))
    let recording = Result { try recorder?.finish(run, report) }
    report.print(to: output, withDetails: hasDetails)
    if let decidedAt = outcome.decidedAt,
      let idle = scenario.faults.first(where: { $0.begins >= decidedAt })?.description
        ?? scenario.adversaries.first(where: { $0.corruptedAt > decidedAt })?.description
    {
      output.note(
        "all \(scenario.blocks) blocks were decided by \(Human.time(decidedAt)), before \(idle); "
          + "ask for more blocks to see its effect")
    }
    try output.save(despite: report.exitCode) { try recording.get() }
    return report.exitCode
  }
}

/// Prints a line for each decided block, and omits most of a long series in one view.
struct BlockLog {
  private let output: Output
  private let blocks: UInt64
  private let isShown: Bool
  private let progress: Progress
  private var count: UInt64 = 0
  private var view: View?
  /// The last omitted blocks, which are printed when the series ends.
  private var folded: [DecidedBlock] = []
  private var foldedCount = 0

  /// The number of blocks printed at the beginning, and at the end of a series.
  private static let head = UInt64(24)
  private static let tail = 3

  init(blocks: UInt64, isShown: Bool, output: Output) {
    self.blocks = blocks
    self.isShown = isShown
    self.output = output
    progress = output.progress("deciding")
  }

  mutating func record(_ block: DecidedBlock) {
    count += 1
    guard isShown else { return }
    let isNew = view != block.view
    view = block.view
    // Omitting a few blocks isn't worth a line.
    let head = blocks <= Self.head + 4 ? max(blocks, Self.head) : Self.head
    if isNew || count <= head {
      unfold()
      print(block)
    } else {
      folded.append(block)
      foldedCount += 1
      if folded.count > Self.tail { folded.removeFirst() }
    }
  }

  /// Updates the progress bar.
  func update(_ observations: [Observation]) {
    guard isShown, let time = observations.last?.time else { return }
    progress.update(
      Int(clamping: count), of: Int(clamping: blocks),
      detail: "at \(Human.decimal(Double(time.rawValue) / 1e6, places: 1)) s")
  }

  mutating func finish() {
    unfold()
    progress.finish()
    if isShown, count > 0 { output.line() }
  }

  private mutating func unfold() {
    let hidden = foldedCount - folded.count
    if hidden > 0 { output.line(output.paint("     ⋮  \(Human.count(hidden)) more", .faint)) }
    for block in folded { print(block) }
    folded = []
    foldedCount = 0
  }

  private func print(_ block: DecidedBlock) {
    let sequence = "#\(block.sequence)".padded(to: 6, .right)
    let time = Human.decimal(Double(block.time.rawValue) / 1e6, places: 3).padded(to: 9, .right)
    output.line(
      "\(output.paint(sequence, .strong)) \(time) s  \(output.paint(block.digest.short, .faint))  "
        + "view \(block.view)  \("\(block.proposer)".padded(to: 4)) "
        + "\(block.requests.counted("request").padded(to: 11))"
        + "  final after \(Human.time(block.finality).padded(to: 8, .right))")
  }
}

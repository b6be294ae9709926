import Witan
import WitanSimulation

/// The history and the backups of one member of a simulated network.
struct HistoryRecording: Sendable {
  /// All that a reader was told.
  struct Reading: Sendable {
    /// The entries of each block, as text.
    private(set) var blocks: [String] = []
    /// The rows after each block that was executed.
    private(set) var states: [SequenceNumber: [[UInt8]]] = [:]
    let report: HistoryReport

    init(_ verifier: HistoryVerifier) throws(FindingError) {
      var verifier = verifier
      do {
        while true {
          if let state = verifier.state { states[state.block] = try Self.rows(of: state) }
          let last = verifier.report.lastBlock
          guard let entries = try verifier.next() else { break }
          guard verifier.report.lastBlock > last else { continue }
          blocks.append(
            entries.map { "\($0.sender?.hex ?? "") \($0.time) \($0.kind) \($0.events)" }.joined())
        }
      } catch { throw FindingError("error", "\(error)") }
      report = verifier.report
    }

    private static func rows(of state: RecordedState) throws -> [[UInt8]] {
      var rows: [[UInt8]] = []
      var cursor = state.map.entries()
      while let (key, value) = try cursor.next() { rows += [key, value] }
      return rows
    }
  }

  /// Three of the four founders are replaced, so their retired keys are a quorum of the first epoch.
  static let own = try? Self(seed: 1, "20ms reconfigure 3 4 5 6")
  /// What the founders' keys could have signed instead, with other commands.
  static let alternative = try? Self(seed: 1, "operations 2")
  static let foreign = try? Self(seed: 2, "20ms reconfigure 3 4 5 6")

  private static let member = 3

  let run: Run
  let records: [HistoryRecord]
  /// A backup after each new certified state.
  private(set) var backups: [Backup] = []
  /// The results of verifying the true history: with execution, and of its order alone.
  let truth: (executed: Reading, ordered: Reading)

  struct Backup: @unchecked Sendable {
    // Unchecked: its pages are a value in memory.
    let source: Succession.Source
  }

  var blocks: [String] { truth.executed.blocks }

  private init(seed: Int, _ statement: String) throws {
    let scenario = try Scenario(
      parsing: "seed \(seed)\nreserve 3\nblocks 20\ncheckpoint 2\nwindow 4\nepoch 4\n\(statement)\n"
    )
    var run = try Run(scenario, isChecked: false, keepsLog: false)
    var records: [HistoryRecord] = []
    var certified = 0
    for time in stride(from: UInt64(50), through: 10_000, by: 50)
    where records.count(where: { $0.decision != nil }) < 20 {
      records = run.recordHistories(until: .milliseconds(time))[Self.member]
      let count = records.count { $0.decision == nil }
      if exchange(&certified, with: count) < count {
        backups.append(Backup(source: run.backup(of: Self.member)))
      }
    }
    // A node writes each certificate soon after its block.
    records.sort {
      ($0.sequence, $0.decision == nil ? 1 : 0) < ($1.sequence, $1.decision == nil ? 1 : 0)
    }
    self.run = run
    self.records = records
    let files = [HistoryFile("true/all", records)]
    truth = try (
      Reading(run.historyVerifier(of: files)),
      Reading(run.historyVerifier(of: files, executes: false))
    )
  }
}

extension HistoryFile {
  /// A file that is still open, and begins with its first block.
  init(_ path: String, _ records: [HistoryRecord]) {
    let first = records.first { $0.decision != nil }?.sequence ?? 1
    let bytes = records.map(\.encoded)
    self.init(path, from: first, to: nil) { (bytes, true) }
  }
}

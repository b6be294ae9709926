import Foundation
import Testing
import WitanEventFiles
import WitanEvents
import WitanRollupEvents
import WitanSimulation

@testable import WitanCommand

/// Reads each format with one line of pandas.
struct DataFrameTests {
  private static func python(_ script: String, _ arguments: String...) throws -> ProcessRun {
    // Python may be anywhere in the path, and needs its environment.
    try ProcessRun(
      "/usr/bin/env", ["python3", "-c", script] + arguments,
      environment: ProcessInfo.processInfo.environment)
  }

  private static let hasPandas = (try? python("import pandas"))?.code == 0

  @Test(
    .enabled(if: hasPandas, "pandas isn't there; pip install pandas"),
    arguments: [
      ("csv", "pandas.read_csv(path)"),
      ("jsonl", "pandas.read_json(path, lines=True)"),
      ("sqlite", "pandas.read_sql('SELECT * FROM events', sqlite3.connect(path))"),
    ])
  func `an export is a data frame in one line`(ending: String, line: String) throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let run = folder.appending(path: "run.sqlite").path
    let out = folder.appending(path: "out.\(ending)").path
    let options = "--preset local --epochs 1 --l1-finality 2 --proving off"
    #expect(Session(line: "rollup \(options) --events \(run)").code == .success)
    #expect(Session(line: "events \(run) export --out \(out)").code == .success)
    let frame = try Self.python(
      """
      import pandas, sqlite3, sys
      path = sys.argv[1]
      events = \(line)
      blocks = events[events.event_type == 'BLOCK_PROPOSED']
      print(len(events), len(blocks), int(blocks.slot.sum()), round(events.timestamp_ms.max() * 1000))
      """, out)
    #expect(frame.errors == "")
    let log = try EventLog(contentsOf: run)
    let blocks = log.filter { $0.kind == .blockProposed }
    let expected = [
      log.count, blocks.count, blocks.reduce(0) { $0 + Int($1.slot) },
      Int(log.last?.time.rawValue ?? 0),
    ]
    #expect(frame.output == expected.map(String.init).joined(separator: " ") + "\n")
  }
}

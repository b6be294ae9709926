import Foundation
import Testing
import Witan
import WitanDraw
import WitanRollupSimulation
import WitanTestSupport

@testable import WitanEventFiles
@testable import WitanEvents
@testable import WitanRollupEvents
@testable import WitanText

struct EventDatabaseTests {
  private let folder: TemporaryFolder
  private let events = (0..<100).map {
    Event(
      .blockProposed, at: .milliseconds(UInt64($0)), slot: UInt32($0), actor: NodeID(1), value: 9)
  }

  init() throws { folder = try TemporaryFolder() }

  private func record(_ name: String = "a.sqlite") throws -> String {
    let writer = try EventWriter(path: folder.path(name), of: .rollup)
    writer.write(events[...])
    try writer.finish()
    return folder.path(name)
  }

  @Test func `a finished database is a single file with a view`() throws {
    let path = try record()
    #expect(!FileManager.default.fileExists(atPath: path + "-wal"))
    let database = try SQLite(path: path, isReadOnly: true)
    var count = 0
    try database.run(
      """
      SELECT * FROM events WHERE event_type = 'BLOCK_PROPOSED' AND timestamp_ms = slot AND actor = 1
      AND subject IS NULL AND value = 9 AND detail = 0 AND extra IS NULL
      """
    ) { _ in count += 1 }
    #expect(count == events.count)
  }

  private func integrity(of path: String) throws -> [String?] {
    var findings: [String?] = []
    try SQLite(path: path, isReadOnly: true).run("PRAGMA integrity_check") {
      findings.append($0.text(0))
    }
    return findings
  }

  /// A batch ends its leaf, so that small batches make a tree of three levels.
  @Test(arguments: [(0, 1), (1, 1), (400, 400), (450, 1), (3_000, 3), (3_000, 3_000)])
  func `SQLite accepts the written pages`(count: Int, batch: Int) throws {
    var draw = Draw(seed: UInt64(count))
    let events = (0..<count).map { number in
      let bits = UInt64.max >> (number % 64)
      return Event(
        draw.pick(EventCatalogue.rollup.kinds) ?? .slotEnd, at: Micros(UInt64(number) << 40),
        slot: UInt32(truncatingIfNeeded: bits), actor: NodeID(number), value: bits,
        detail: UInt8(truncatingIfNeeded: number), extra: UInt64(truncatingIfNeeded: bits))
    }
    let path = folder.path("pages.sqlite")
    let writer = try EventWriter(path: path, of: .rollup)
    let follower = try EventReader(path: path)
    var followed: [Event] = []
    for start in stride(from: 0, to: count, by: batch) {
      writer.write(events[start..<start + batch])
      writer.flush()
      while case let part = try follower.next(), !part.isEmpty { followed += part }
      try #require(followed.count == start + batch)
    }
    #expect(try integrity(of: path) == ["ok"])
    try writer.finish()
    #expect(try integrity(of: path) == ["ok"])
    #expect(followed == events && follower.isOver)
    #expect(try Array(EventLog(contentsOf: path)) == events)
  }

  @Test func `a file that stays locked has no events yet`() throws {
    let path = try record()
    let reader = try EventReader(path: path)
    let writer = try SQLite(path: path, isReadOnly: false)
    try writer.run("BEGIN EXCLUSIVE")
    #expect(try reader.nextUnlessBusy().isEmpty)
    try writer.run("ROLLBACK")
    #expect(try reader.nextUnlessBusy().first == events.first)
  }

  /// A commit writes the header first, so the file is shorter than stated until the commit ends.
  @Test func `a reader waits for the end of a commit`() throws {
    let path = try record()
    let whole = try Data(contentsOf: URL(filePath: path))
    let file = try FileHandle(forWritingTo: URL(filePath: path))
    let writer = try SQLite(path: path, isReadOnly: false)
    try writer.run("BEGIN EXCLUSIVE")
    try file.truncate(atOffset: UInt64(8_192))
    let hasRead = DispatchSemaphore(value: 0)
    Thread.detachNewThread {
      _ = hasRead.wait(timeout: .now() + 0.3)
      #expect(pwrite(file.fileDescriptor, Array(whole), whole.count, 0) == whole.count)
      try? writer.run("ROLLBACK")
    }
    defer { hasRead.signal() }
    let log = try EventLog(contentsOf: path)
    #expect(Array(log) == events && log.shortfall == nil)
  }

  #if os(Linux)
    /// Closing any descriptor of a file releases all POSIX locks that the process has on it.
    @Test func `a second reader leaves the lock of the first`() throws {
      let path = try record()
      let first = try SQLite(path: path, isReadOnly: true)
      try first.run("BEGIN")
      try first.run("SELECT count(*) FROM log")
      #expect(try EventLog(contentsOf: path).count == events.count)
      let file = try FileHandle(forUpdating: URL(filePath: path))
      var lock = flock(l_type: Int16(F_WRLCK), l_whence: 0, l_start: 0, l_len: 0, l_pid: 0)
      // F_OFD_GETLK also reports the locks of this process.
      #expect(fcntl(file.fileDescriptor, 36, &lock) == 0 && lock.l_type == F_RDLCK)
      try first.run("COMMIT")
    }
  #endif

  @Test(arguments: ["sqlite", "jsonl", "csv"])
  func `a second writer is refused`(ending: String) throws {
    let path = folder.path("shared.\(ending)")
    let first = try EventWriter(path: path, of: .rollup)
    first.write(events[...])
    first.flush()
    let error = #expect(throws: WitanError.self) { try EventWriter(path: path, of: .rollup) }
    #expect(error?.problem == "another process is writing it")
    try first.finish()
    if ending == "sqlite" { #expect(try Array(EventLog(contentsOf: path)) == events) }
    try EventWriter(path: path, of: .rollup).finish()
  }

  @Test func `an interrupted run leaves its written events`() throws {
    let path = folder.path("killed.sqlite")
    do {
      let writer = try EventWriter(path: path, of: .rollup)
      writer.write(events[...])
      writer.flush()
      writer.write(events[99...])
    }
    let log = try EventLog(contentsOf: path)
    #expect(Array(log) == events)
    #expect(log.shortfall?.contains("left unfinished; it has 100 events") ?? false)
  }

  @Test(
    arguments: [
      ("UPDATE log SET kind = 250 WHERE id = 7", "event 7 is of kind 250, which this version"),
      ("UPDATE log SET kind = 'x' WHERE id = 7", "event 7 has no time or no kind"),
      ("UPDATE log SET slot = 'x' WHERE id = 7", "the slot of event 7 can't be"),
      ("UPDATE log SET detail = 256 WHERE id = 7", "the detail of event 7 can't be"),
      ("UPDATE log SET fields = '{}' WHERE id = 7", "the fields of event 7 aren't"),
      ("UPDATE log SET actor = -1 WHERE id = 7", "the actor of event 7 can't be"),
      ("PRAGMA user_version = 4", "its format is version 4, not 3"),
      ("PRAGMA application_id = 2", "it isn't a database of events"),
      ("ALTER TABLE log RENAME TO other", "it lacks the tables of events"),
    ] as [(StaticString, String)])
  func `a database with invalid rows is refused`(change: StaticString, complaint: String)
    throws
  {
    let path = try record()
    do {
      let database = try SQLite(path: path, isReadOnly: false)
      try database.run(change)
    }
    let error = #expect(throws: WitanError.self) { try EventLog(contentsOf: path) }
    #expect(error?.problem.contains(complaint) ?? false, "\(error?.description ?? "")")
    #expect(error?.cause != .environment)
  }

  @Test(
    arguments: [
      [
        "DROP VIEW events", "DROP TABLE log",
        """
        CREATE VIEW log AS WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n)
        SELECT id, 1 AS time_us, 1 AS kind, 1 AS slot, 1 AS actor, 1 AS subject, 1 AS value, 1 AS detail,
        1 AS extra FROM n
        """,
      ],
      [
        "DROP TABLE recording",
        """
        CREATE VIEW recording AS WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n)
        SELECT id AS ended, 'witan' AS command FROM n
        """,
      ],
    ] as [[StaticString]])
  func `a database with an endless view is refused`(changes: [StaticString]) throws {
    let path = try record()
    do {
      let database = try SQLite(path: path, isReadOnly: false)
      for change in changes { try database.run(change) }
    }
    let error = #expect(throws: WitanError.self) { try EventLog(contentsOf: path) }
    #expect(error?.problem == "it lacks the tables of events")
  }

  @Test func `gaps in row numbers don't slow down a reader`() throws {
    let path = folder.path("far.sqlite")
    let writer = try EventWriter(path: path, of: .rollup)
    writer.write(
      [
        Event(.epochStart, at: 1, slot: 0), Event(.slotStart, at: 2, slot: 0),
        Event(.slotEnd, at: 3),
      ][...])
    try writer.finish()
    do {
      // The last event gets the highest possible number.
      let database = try SQLite(path: path, isReadOnly: false)
      try database.run("UPDATE log SET id = id + 9223372036854775804")
    }
    let starts = try EventReader(path: path, matching: [EventFilter([.slotStart])])
    #expect(try starts.next().map(\.time) == [2])
    #expect(try ValidatorView(of: NodeID(0), at: 3, in: path).observed.slots.map(\.slot) == [0])
  }

  @Test func `a damaged file results in an error or a warning`() throws {
    let whole = try Data(contentsOf: URL(filePath: record()))
    var draw = Draw(seed: 1)
    for number in 0..<200 {
      var bytes = whole
      for _ in 0...(number % 4) {
        bytes[draw.integer(in: 0...bytes.count - 1)] = draw.integer(in: 0...255)
      }
      let path = folder.path("damaged.sqlite")
      try bytes.write(to: URL(filePath: path))
      do {
        let log = try EventLog(contentsOf: path)
        #expect(log.count <= events.count || log.shortfall != nil)
      } catch { #expect(!error.problem.isEmpty) }
    }
  }

  @Test func `a database of something else isn't written over`() throws {
    let path = folder.path("other.sqlite")
    do {
      let database = try SQLite(path: path, isReadOnly: false)
      try database.run("CREATE TABLE precious (number INTEGER)")
    }
    let error = #expect(throws: WitanError.self) { try EventWriter(path: path, of: .rollup) }
    #expect(error?.problem == "it isn't a file of events")
    #expect(FileManager.default.fileExists(atPath: path))
    // A file of events can be replaced.
    _ = try record("again.sqlite")
    #expect(try EventLog(contentsOf: record("again.sqlite")).count == events.count)
  }
}

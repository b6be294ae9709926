import Foundation
import Testing
import Witan
import WitanPropertyKit
import WitanRollupEvents
import WitanTestSupport

@testable import WitanEventFiles
@testable import WitanEvents
@testable import WitanText

struct EventFileTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func write(_ events: [Event], to name: String) throws -> String {
    let writer = try EventWriter(path: folder.path(name), of: .rollup)
    writer.write(events[...])
    try writer.finish()
    return folder.path(name)
  }

  @Test func `all events can be written and read`() {
    property(cases: 25) { draw in
      let events = try draw("events", .histories())
      let folder = try TemporaryFolder()
      let path = folder.path("events.sqlite")
      let writer = try EventWriter(path: path, of: .rollup)
      // Write in several batches, as a run does.
      let half = events.count / 2
      writer.write(events[..<half])
      writer.write(events[half...])
      try writer.finish()
      #expect(writer.count == events.count)
      let log = try EventLog(contentsOf: path)
      #expect(Array(log) == events)
      #expect(log.shortfall == nil)
    }
  }

  @Test func `lines have the documented format`() throws {
    let events = [
      Event(.simulationStart, at: 0, value: 4),
      Event(
        .blockReceived, at: Micros(12_340_050), slot: 1, actor: NodeID(2), subject: NodeID(3),
        value: 7,
        extra: 2),
      // Values without a name are written as well.
      Event(.nodeOnline, at: .seconds(13), slot: 1, subject: NodeID(3), value: 5),
      Event(.viewEntered(view: 5, leader: 1), at: .seconds(14), by: NodeID(2)),
    ]
    #expect(
      try String(contentsOfFile: write(events, to: "a.csv"), encoding: .utf8) == """
        timestamp_ms,slot,event_type,actor,subject,value,detail,extra,fields
        0,,SIMULATION_START,,,4,,,
        12340.05,1,BLOCK_RECEIVED_P2P,2,3,7,,2,
        13000,1,NODE_ONLINE,,3,5,,,
        14000,,VIEW_ENTERED,2,1,,,,"{""view"":5,""leader"":1}"

        """)
    #expect(
      try String(contentsOfFile: write(events, to: "a.jsonl"), encoding: .utf8) == """
        {"timestamp_ms":0,"slot":null,"event_type":"SIMULATION_START","actor":null,"subject":null,"validators":4}
        {"timestamp_ms":12340.05,"slot":1,"event_type":"BLOCK_RECEIVED_P2P","actor":2,"subject":3,"relayed_by":7,"hops":2}
        {"timestamp_ms":13000,"slot":1,"event_type":"NODE_ONLINE","actor":null,"subject":3,"value":5}
        {"timestamp_ms":14000,"slot":null,"event_type":"VIEW_ENTERED","actor":2,"subject":1,"view":5,"leader":1}

        """)
  }

  @Test func `a truncated file is refused`() throws {
    let events = (0..<30_000).map {
      Event(.attestationReceived, at: Micros($0), slot: 1, actor: NodeID(2), subject: NodeID(3))
    }
    let path = try write(events, to: "c.sqlite")
    let whole = try Data(contentsOf: URL(filePath: path))
    for share in [0.3, 0.7, 0.99] {
      try whole.prefix(Int(Double(whole.count) * share)).write(to: URL(filePath: path))
      #expect(throws: WitanError.self) { try EventLog(contentsOf: path) }
    }
  }

  @Test(arguments: [
    ("none/a.sqlite", nil, "can't open it: No such file or directory"),
    ("a.csv", "timestamp_ms,slot\n", "give a .sqlite file"),
    ("a.sqlite", "SQLite format 3", "it isn't a database of events"),
  ])
  func `other files are refused`(name: String, text: String?, complaint: String) throws {
    if let text { _ = try folder.write(text, to: name) }
    let error = #expect(throws: WitanError.self) {
      try EventLog(contentsOf: folder.path(name))
    }
    #expect(error?.description.contains(complaint) ?? false, "\(error?.description ?? "")")
  }

  @Test func `a file that is still written to is followed`() throws {
    let path = folder.path("live.sqlite")
    let writer = try EventWriter(path: path, of: .rollup)
    writer.flush()
    let reader = try EventReader(path: path)
    #expect(try reader.next() == [])
    for time in UInt64(1)...3 {
      let event = Event(.slotStart, at: Micros(time), slot: 1)
      writer.write([event][...])
      writer.flush()
      #expect(try reader.next() == [event])
      #expect(try reader.next() == [])
    }
    try writer.finish()
    #expect(try reader.next() == [])
  }

  @Test func `a recording is complete only after its last events were read`() throws {
    let path = folder.path("short.sqlite")
    let writer = try EventWriter(path: path, of: .rollup)
    let reader = try EventReader(path: path)
    #expect(try reader.next() == [])
    // The events are written between two reads.
    let event = Event(.slotStart, at: 1, slot: 1)
    writer.write([event][...])
    try writer.finish()
    #expect(!reader.isOver)
    #expect(try reader.next() == [event])
    #expect(try reader.next() == [])
    #expect(reader.isOver)
  }

  @Test(arguments: EventFormat.allCases)
  func `only files of events are overwritten`(format: EventFormat) throws {
    let campaign = "{\"campaign\":1,\"profile\":\"default\",\"shard\":1,\"shards\":1}\n"
    let night = try folder.write(campaign, to: "night.\(format.rawValue)")
    let error = #expect(throws: WitanError.self) { try EventWriter(path: night, of: .rollup) }
    #expect(error?.problem == "it isn't a file of events")
    #expect(try String(contentsOfFile: night, encoding: .utf8) == campaign)
    for _ in 0..<2 { _ = try write([Event(.slotStart, at: 1)], to: "a.\(format.rawValue)") }
  }

  @Test func `events that aren't in order are refused`() throws {
    let writer = try EventWriter(path: folder.path("order.csv"), of: .rollup)
    writer.write([Event(.slotStart, at: 2), Event(.slotStart, at: 1)][...])
    #expect(throws: WitanError.self) { try writer.finish() }
  }

  @Test func `a writer refuses a kind that its catalogue lacks`() throws {
    let writer = try EventWriter(path: folder.path("foreign.csv"))
    writer.write([Event(.slotStart, at: 1)][...])
    #expect(throws: WitanError.self) { try writer.finish() }
  }

  @Test func `the fields of a kind have different names`() {
    for kind in EventCatalogue.rollup.kinds {
      let event = Event(kind, at: 0, value: 1, detail: 1, extra: 1)
      let keys = EventCatalogue.rollup.json(of: event).members.map(\.key)
      #expect(Set(keys).count == keys.count, "\(kind.name)")
    }
    #expect(Set(EventCatalogue.rollup.kinds.map(\.name)).count == EventCatalogue.rollup.kinds.count)
  }
}

@testable import WitanText
import Foundation
import PropertyKit
import Testing
import Witan
@testable import WitanEventFiles

@testable import WitanEvents

@Suite struct EventFileTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func write(_ events: [Event], to name: String) throws -> String {
    let writer = try EventWriter(path: folder.path(name))
    writer.write(events[...])
    try writer.finish()
    return folder.path(name)
  }

  @Test(arguments: EventFormat.allCases)
  func `all events can be written and read in all formats`(format: EventFormat) {
    property(cases: 25) { draw in
      let events = try draw("events", .histories())
      let folder = try TemporaryFolder()
      let path = folder.path("events.\(format.rawValue)")
      let writer = try EventWriter(path: path)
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
        hops: 2),
      // Values without a name are written as well.
      Event(.nodeOnline, at: .seconds(13), slot: 1, subject: NodeID(3), value: 5),
    ]
    #expect(
      try String(contentsOfFile: write(events, to: "a.csv"), encoding: .utf8) == """
        timestamp_ms,slot,event_type,actor,subject,value,detail,hops
        0,,SIMULATION_START,,,4,,
        12340.05,1,BLOCK_RECEIVED_P2P,2,3,7,,2
        13000,1,NODE_ONLINE,,3,5,,

        """)
    #expect(
      try String(contentsOfFile: write(events, to: "a.jsonl"), encoding: .utf8) == """
        {"timestamp_ms":0,"slot":null,"event_type":"SIMULATION_START","actor":null,"subject":null,"validators":4}
        {"timestamp_ms":12340.05,"slot":1,"event_type":"BLOCK_RECEIVED_P2P","actor":2,"subject":3,"relayed_by":7,"hops":2}
        {"timestamp_ms":13000,"slot":1,"event_type":"NODE_ONLINE","actor":null,"subject":3,"value":5}

        """)
  }

  @Test func `files rewritten by other programs are readable`() throws {
    // Data frames add an index and write integers as floats; other programs add quotes or other
    // line ends.
    let rows = """
      ,timestamp_ms,slot,event_type,actor,subject,value,detail,hops
      0,1.500,3.0,"BLOCK_PROPOSED",2.0,,100.0,0.0,\r
      1,1.5,,NODE_ONLINE,,"4",,,

      """
    let events = [
      Event(.blockProposed, at: 1_500, slot: 3, actor: NodeID(2), value: 100),
      Event(.nodeOnline, at: 1_500, subject: NodeID(4)),
    ]
    #expect(try Array(EventLog(contentsOf: folder.write(rows, to: "b.csv"))) == events)
    let objects = #"""
      { "event_type" : "BLOCK\u005fPROPOSED", "actor":2, "slot":3, "transactions":100, "timestamp_ms":1.5, "fault":0, "run":"a" }

      {"event_type":"NODE_ONLINE","subject":4,"timestamp_ms":1.5}
      """#
    #expect(try Array(EventLog(contentsOf: folder.write(objects, to: "b.jsonl"))) == events)
  }

  @Test(arguments: EventFormat.allCases)
  func `a truncated file returns its complete events and a warning`(format: EventFormat) throws {
    // A database starts with pages of its schema. In text files none of the cuts is at the end of
    // a line.
    let events = (0..<(format == .sqlite ? 30_000 : 10_001)).map {
      Event(.attestationReceived, at: Micros($0), slot: 1, actor: NodeID(2), subject: NodeID(3))
    }
    let path = try write(events, to: "c.\(format.rawValue)")
    let whole = try Data(contentsOf: URL(filePath: path))
    for share in [0.3, 0.7, 0.99] {
      try whole.prefix(Int(Double(whole.count) * share)).write(to: URL(filePath: path))
      let log = try EventLog(contentsOf: path)
      #expect(log.elementsEqual(events[..<log.count]))
      #expect(Double(log.count) > Double(events.count) * (share - 0.1))
      // The end of a database may have only index pages.
      #expect(log.count < events.count || format == .sqlite)
      let shortfall = try #require(log.shortfall)
      #expect(shortfall.contains("c.\(format.rawValue) was cut short"))
      #expect(shortfall.contains(Human.count(log.count)))
    }
  }

  @Test(arguments: [
    ("a.xml", "", "its extension isn't a format"),
    ("none/a.csv", nil, "can't open it: No such file or directory"),
    (
      "a.csv", "time,slot\n",
      "a.csv:1: it needs exactly one column timestamp_ms; begin with timestamp_ms,"
    ),
    ("b.csv", "1,2,SLOT_START\n", "b.csv:2: it doesn't have the 8 fields"),
    ("c.csv", "-1,,SLOT_START,,,,,\n", "c.csv:2: timestamp_ms is '-1'; give milliseconds"),
    (
      "d.csv", "1,4294967296,SLOT_START,,,,,\n",
      "d.csv:2: slot is '4294967296'; give a whole number"
    ),
    ("e.csv", "1,,BLOK,,,,,\n", "e.csv:2: event_type is 'BLOK'; give a kind of event"),
    (
      "f.csv", "1,,SLOT_START,,,99999999999999999999,,\n",
      "f.csv:2: value is '99999999999999999999'"
    ),
    ("g.csv", "2,,SLOT_START,,,,,\n1,,SLOT_START,,,,,\n", "its events aren't in order"),
    ("a.jsonl", "{\"event_type\":\"SLOT_END\"\n", "a.jsonl:1: it isn't JSON: column 25 should be"),
    ("b.jsonl", "[]\n", "b.jsonl:1: it isn't an object"),
    ("c.jsonl", "{\"timestamp_ms\":1}\n", "c.jsonl:1: event_type is missing"),
    (
      "d.jsonl", "{\"event_type\":\"SLOT_END\",\"timestamp_ms\":1}\n",
      "d.jsonl:1: block_proposed is missing"
    ),
    (
      "e.jsonl", "{\"event_type\":\"SLOT_END\",\"timestamp_ms\":1,\"block_proposed\":-1}\n",
      "e.jsonl:1: block_proposed is '-1'; give a whole number from 0 to 255"
    ),
    ("a.sqlite", "SQLite format 3", "it isn't a database of events"),
  ])
  func `errors have the file and the line`(name: String, text: String?, complaint: String) throws {
    let header = name.hasSuffix(".csv") && !name.hasPrefix("a") ? EventField.header + "\n" : ""
    if let text { _ = try folder.write(header + text, to: name) }
    let error = #expect(throws: Diagnostic.self) {
      try EventLog(contentsOf: folder.path(name))
    }
    #expect(error?.description.contains(complaint) ?? false, "\(error?.description ?? "")")
  }

  @Test func `a line without end is refused before it fills memory`() throws {
    let path = try folder.write(String(repeating: "x", count: 1 << 20), to: "long.jsonl")
    let error = #expect(throws: Diagnostic.self) { try EventLog(contentsOf: path) }
    #expect(error?.problem == "the line is longer than any event")
  }

  @Test(arguments: EventFormat.allCases)
  func `a file that is still written to is followed`(format: EventFormat) throws {
    let path = folder.path("live.\(format.rawValue)")
    let writer = try EventWriter(path: path)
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
    let writer = try EventWriter(path: path)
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
    let error = #expect(throws: Diagnostic.self) { try EventWriter(path: night) }
    #expect(error?.problem == "it isn't a file of events")
    #expect(try String(contentsOfFile: night, encoding: .utf8) == campaign)
    for time in [1, 2] as [Micros] {
      let event = Event(.slotStart, at: time, slot: 1)
      #expect(
        try Array(EventLog(contentsOf: write([event], to: "a.\(format.rawValue)"))) == [event])
    }
  }

  @Test func `events that aren't in order are refused`() throws {
    let writer = try EventWriter(path: folder.path("order.csv"))
    writer.write([Event(.slotStart, at: 2), Event(.slotStart, at: 1)][...])
    #expect(throws: Diagnostic.self) { try writer.finish() }
  }

  @Test func `the fields of a kind have different names`() {
    for kind in EventKind.allCases {
      let keys = KindNames.all[kind].keys
      #expect(Set(keys).count == keys.count, "\(kind.name)")
    }
    #expect(Set(EventKind.allCases.map(\.name)).count == EventKind.allCases.count)
  }
}

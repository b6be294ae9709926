import Witan
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// The options of `witan events`.
package struct EventsOptions: Sendable {
  package var file: String?
  package var isExport = false
  package var slots: ClosedRange<UInt32>?
  package var validator: UInt32?
  /// The validator to compare with; ``NodeID/noNode`` for all of them.
  package var comparison: NodeID?
  /// Nil for all epochs.
  package var epoch: UInt64?
  package var kinds: [EventKind] = []
  package var instant: Micros?
  var start: Micros?
  var end: Micros?
  /// The number of lines; 0 for all.
  package var limit: Int?
  package var offset = 0
  package var follows = false
  var format: EventFormat?
  var out: String?

  package init() {}

  package static func parameters(for catalogue: EventCatalogue) -> [Parameter<EventsOptions>] {
    [
      .operand(\.file, .file, isRequired: true, "a .sqlite file of events"),
      .option("slot", \.slots, .slots, "slot or range of slots: 5 or 5..9"),
      .option(
        "validator", \.validator, .integer(0...UInt32.max - 1), "show what this validator saw"),
      .option(
        "at", \.instant, .duration(),
        "time at which to show the validator's state (default: the end)"),
      .option("from", \.start, .duration(), "start of the time range"),
      .option("until", \.end, .duration(), "end of the time range"),
      .repeatable(
        "kind", \.kinds, .kind(in: catalogue), "only events of this kind, like BLOCK_PROPOSED"),
      .option(
        "epoch", \.epoch, .integer(0...UInt64.max), "limit a validator's summary to this epoch"),
      .option(
        "against", \.comparison, .comparison,
        "compare the attestations that --validator saw with those that validator V, or any validator, saw"
      ),
      .option(
        "count", \.limit, .integer(0...1_000_000_000),
        "maximum number of lines, 0 for all (default: 50; all for JSON, exports and --follow)"),
      .option("offset", \.offset, .integer(0...1_000_000_000), "number of lines to skip"),
      .flag("follow", \.follows, "print new events until the recording ends"),
      .option("format", \.format, .oneOf(), "format of an export"),
      .option("out", \.out, .file, "file for an export (default: standard output)"),
    ]
  }
}

extension EventsOptions {
  package var node: NodeID? { validator.map { NodeID(Int($0)) } }

  package var times: ClosedRange<Micros>? {
    guard start != nil || end != nil else { return nil }
    let begin = start ?? 0
    return begin...max(begin, end ?? Micros(.max))
  }

  package var filter: EventFilter {
    EventFilter(kinds.isEmpty ? .all : EventKinds(kinds), slots: slots, node: node, times: times)
  }

  /// The number of lines. JSON and exports have no default limit.
  package func limit(for output: Output) -> Int {
    let limit = limit ?? (output.printsJSON || follows || isExport ? 0 : 50)
    return limit == 0 ? .max : limit
  }

  /// Refuses contradictory options.
  package func check() throws(WitanError) {
    if let start, let end, end < start {
      throw WitanError("--until \(end) is before --from \(start)", remedy: "give a later time")
    }
    if comparison != nil || epoch != nil, validator == nil {
      throw WitanError(
        comparison == nil
          ? "--epoch selects an epoch of a validator's summary"
          : "--against compares two validators' attestations",
        remedy: "add --validator N")
    }
    if format == .sqlite, out == nil {
      throw WitanError("a database can't be printed", remedy: "give --out FILE.sqlite")
    }
  }
}

extension ValueKind where Value == ClosedRange<UInt32> {
  /// A slot or a range of slots.
  fileprivate static let slots = ValueKind(
    placeholder: "N",
    parse: { (text) throws(WitanError) in
      let ends = text.split(separator: "..", omittingEmptySubsequences: false).map(String.init)
      let all = UInt32(0)...(Event.noSlot - 1)
      guard ends.count <= 2, let first = ends.first, let last = ends.last else {
        throw WitanError("isn't a slot", remedy: "give one like 5, or 5..9")
      }
      let (low, high) = (try UInt32(parsing: first, in: all), try UInt32(parsing: last, in: all))
      guard low <= high else {
        throw WitanError("ends before it begins", remedy: "give \(high)..\(low)")
      }
      return low...high
    },
    format: { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)..\($0.upperBound)" })
}

extension ValueKind where Value == EventKind {
  fileprivate static func kind(in catalogue: EventCatalogue) -> ValueKind {
    ValueKind(
      placeholder: "KIND", candidates: .words(catalogue.names.map { Candidate($0) }),
      parse: { (text) throws(WitanError) in try catalogue.kind(named: text) },
      format: { catalogue[$0].name })
  }
}

extension ValueKind where Value == NodeID {
  fileprivate static let comparison = ValueKind(
    placeholder: "V|all",
    parse: { (text) throws(WitanError) in
      text == "all" ? .noNode : NodeID(Int(try UInt32(parsing: text, in: 0...UInt32.max - 1)))
    },
    format: { $0 == .noNode ? "all" : "\($0)" })
}

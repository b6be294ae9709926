/// The fields of a line, in order.
enum EventField: Int, CaseIterable {
  case time, slot, kind, actor, subject, value, detail, hops

  /// The CSV column, and the JSON key where the kind has no specific name.
  var column: String {
    switch self {
    case .time: "timestamp_ms"
    case .slot: "slot"
    case .kind: "event_type"
    case .actor: "actor"
    case .subject: "subject"
    case .value: "value"
    case .detail: "detail"
    case .hops: "hops"
    }
  }

  var bit: UInt8 { 1 << UInt8(truncatingIfNeeded: rawValue) }

  static let header = allCases.map(\.column).joined(separator: ",")
}

import WitanEvents
import WitanText
import Witan

/// Formats events as CSV rows or JSON objects.
struct EventLineEncoder {
  let isJSON: Bool
  private let names = KindNames.all

  init(isJSON: Bool) { self.isJSON = isJSON }

  func append(_ event: Event, to bytes: inout [UInt8]) {
    let entry = names[event.kind]
    if isJSON {
      appendObject(event, entry, to: &bytes)
    } else {
      appendRow(event, entry, to: &bytes)
    }
  }

  private func appendRow(_ event: Event, _ entry: KindNames.Entry, to bytes: inout [UInt8]) {
    bytes.append(millis: event.time)
    bytes.append(column: event.slot, unless: event.slot == Event.noSlot)
    bytes.append(UInt8(ascii: ","))
    bytes.append(contentsOf: entry.name)
    bytes.append(column: event.actor.rawValue, unless: event.actor == .noNode)
    bytes.append(column: event.subject.rawValue, unless: event.subject == .noNode)
    bytes.append(column: event.value, unless: !entry.shows(.value, event.value))
    bytes.append(column: event.detail, unless: !entry.shows(.detail, event.detail))
    bytes.append(column: event.hops, unless: !entry.shows(.hops, event.hops))
    bytes.append(UInt8(ascii: "\n"))
  }

  private func appendObject(_ event: Event, _ entry: KindNames.Entry, to bytes: inout [UInt8]) {
    bytes.append(text: "{\"timestamp_ms\":")
    bytes.append(millis: event.time)
    bytes.append(text: ",\"slot\":")
    bytes.append(event.slot, unless: Event.noSlot)
    bytes.append(text: ",\"event_type\":\"")
    bytes.append(contentsOf: entry.name)
    bytes.append(text: "\",\"actor\":")
    bytes.append(event.actor.rawValue, unless: NodeID.noNode.rawValue)
    bytes.append(text: ",\"subject\":")
    bytes.append(event.subject.rawValue, unless: NodeID.noNode.rawValue)
    if entry.shows(.value, event.value) { bytes.append(event.value, as: .value, entry) }
    if entry.shows(.detail, event.detail) { bytes.append(event.detail, as: .detail, entry) }
    if entry.shows(.hops, event.hops) { bytes.append(event.hops, as: .hops, entry) }
    bytes.append(text: "}\n")
  }
}

extension [UInt8] {
  fileprivate mutating func append(text: StaticString) {
    text.withUTF8Buffer { append(contentsOf: $0) }
  }

  fileprivate mutating func append(column number: some FixedWidthInteger, unless isEmpty: Bool) {
    append(UInt8(ascii: ","))
    if !isEmpty { append(decimal: UInt64(number)) }
  }

  fileprivate mutating func append(
    _ number: some FixedWidthInteger, as field: EventField, _ entry: KindNames.Entry
  ) {
    append(text: ",\"")
    append(contentsOf: entry.keys[field.rawValue])
    append(text: "\":")
    append(decimal: UInt64(number))
  }

  fileprivate mutating func append(_ number: UInt32, unless nothing: UInt32) {
    if number == nothing { append(text: "null") } else { append(decimal: UInt64(number)) }
  }

  private mutating func append(decimal number: UInt64) {
    var (rest, digits) = (number, 1)
    while rest >= 10 {
      rest /= 10
      digits += 1
    }
    append(contentsOf: repeatElement(UInt8(ascii: "0"), count: digits))
    rest = number
    for place in (count - digits..<count).reversed() {
      self[place] += UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    }
  }

  /// Milliseconds without rounding or trailing zeros.
  fileprivate mutating func append(millis time: Micros) {
    append(decimal: time.rawValue / 1_000)
    var (rest, unit) = (time.rawValue % 1_000, UInt64(100))
    if rest > 0 { append(UInt8(ascii: ".")) }
    while rest > 0 {
      append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest / unit))
      rest %= unit
      unit /= 10
    }
  }
}

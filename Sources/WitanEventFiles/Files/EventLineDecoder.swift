import WitanEvents
import WitanText
import Glibc
import Witan

/// Parses events from CSV rows or JSON objects.
///
/// A line may have additional fields, and fields in another order.
struct EventLineDecoder {

  /// The field of each CSV column; empty before the header was read.
  private var columns: [EventField?] = []
  private var object = PlainObject()
  private let names = KindNames.all
  /// Most events have the same kind as the one before.
  private var latest: KindNames.Entry

  init() { latest = names[.attestationReceived] }

  /// Whether the CSV header was read.
  var isReady: Bool { !columns.isEmpty }

  mutating func readHeader(_ line: UnsafeRawBufferPointer) throws(Diagnostic) {
    let titles = String(decoding: line, as: UTF8.self).split(
      separator: ",", omittingEmptySubsequences: false)
    columns = titles.map { title in
      let title = title.filter { $0 != "\"" }
      return EventField.allCases.first { $0.column == title }
    }
    for field in EventField.allCases where columns.count(where: { $0 == field }) != 1 {
      throw Diagnostic(
        "it needs exactly one column \(field.column)",
        remedy: "begin with \(EventField.header)")
    }
  }

  mutating func readRow(_ line: UnsafeRawBufferPointer) throws(Diagnostic) -> Event {
    var event = Event(.simulationStart, at: 0)
    var (start, column) = (0, 0)
    while start <= line.count, column < columns.count {
      var end = start
      while end < line.count, line[end] != UInt8(ascii: ",") { end += 1 }
      if let field = columns[column] {
        var text = line[start..<end]
        if text.count > 1, text.first == UInt8(ascii: "\""), text.last == UInt8(ascii: "\"") {
          text = text.dropFirst().dropLast()
        }
        try set(field, UnsafeRawBufferPointer(rebasing: text), of: &event)
      }
      column += 1
      start = end + 1
    }
    guard column == columns.count, start > line.count else {
      throw Diagnostic(
        "it doesn't have the \(columns.count) fields of the header",
        remedy: "give each column a field, which may be empty")
    }
    return event
  }

  mutating func readObject(_ line: UnsafeRawBufferPointer) throws(Diagnostic) -> Event {
    if object.scan(line) { return try event(line) }
    // The fast scanner doesn't support this spelling, or the line isn't JSON.
    let value: JSON
    do throws(JSON.Malformed) {
      value = try JSON(parsing: String(decoding: line, as: UTF8.self))
    } catch {
      throw Diagnostic(
        "it isn't JSON: column \(error.offset + 1) should be \(error.expected)",
        remedy: "give one event per line")
    }
    let plain = Array(value.text.utf8)
    return try plain.withUnsafeBytes { bytes -> Result<Event, Diagnostic> in
      guard object.scan(bytes) else {
        let problem = "it isn't an object of names and numbers"
        return .failure(Diagnostic(problem, remedy: "give one event per line"))
      }
      do throws(Diagnostic) { return .success(try event(bytes)) } catch { return .failure(error) }
    }.get()
  }

  private mutating func event(_ line: UnsafeRawBufferPointer) throws(Diagnostic) -> Event {
    var event = Event(.simulationStart, at: 0)
    // The names of the other members depend on the kind.
    let name = latest.keys[EventField.kind.rawValue]
    guard let kind = object.members.last(where: { line.holds(name, at: $0.key) }) else {
      throw missing(name)
    }
    try set(.kind, UnsafeRawBufferPointer(rebasing: line[kind.value]), of: &event)
    var (found, next) = (EventField.kind.bit, 0)
    for member in object.members {
      // Members are usually in order.
      guard let field = field(line, member.key, expecting: next) else { continue }
      next = field.rawValue + 1
      guard field != .kind else { continue }
      try set(field, UnsafeRawBufferPointer(rebasing: line[member.value]), of: &event)
      found |= field.bit
    }
    let left = latest.needed & ~found
    guard left == 0 else { throw missing(latest.keys[left.trailingZeroBitCount]) }
    return event
  }

  private func field(
    _ line: UnsafeRawBufferPointer, _ key: Range<Int>, expecting next: Int
  ) -> EventField? {
    for offset in latest.keys.indices {
      let place = (next + offset) % latest.keys.count
      if line.holds(latest.keys[place], at: key) { return EventField(rawValue: place) }
    }
    return nil
  }

  private func missing(_ name: [UInt8]) -> Diagnostic {
    let name = String(decoding: name, as: UTF8.self)
    return Diagnostic("\(name) is missing", remedy: "give it, after \"\(name)\":")
  }
}

extension EventLineDecoder {
  private mutating func set(
    _ field: EventField, _ text: UnsafeRawBufferPointer, of event: inout Event
  ) throws(Diagnostic) {
    switch field {
    case .time:
      guard let time = Self.number(text, places: 3) else {
        throw fault(field, text, "give milliseconds, with at most three digits after the point")
      }
      event.time = Micros(time)
    case .kind:
      if !text.holds(latest.name, at: 0..<text.count) {
        guard let entry = names.entry(named: text) else {
          throw fault(field, text, "give a kind of event, like BLOCK_PROPOSED")
        }
        latest = entry
      }
      event.kind = latest.kind
    case .slot: event.slot = try number(field, text, or: Event.noSlot)
    case .actor: event.actor = NodeID(Int(try number(field, text, or: NodeID.noNode.rawValue)))
    case .subject: event.subject = NodeID(Int(try number(field, text, or: NodeID.noNode.rawValue)))
    case .value: event.value = try number(field, text, or: 0)
    case .detail: event.detail = try number(field, text, or: 0)
    case .hops: event.hops = try number(field, text, or: 0)
    }
  }

  private func number<Number: FixedWidthInteger>(
    _ field: EventField, _ text: UnsafeRawBufferPointer, or nothing: Number
  ) throws(Diagnostic) -> Number {
    guard !text.isEmpty else { return nothing }
    guard let number = Self.number(text, places: 0).flatMap(Number.init(exactly:)) else {
      throw fault(field, text, "give a whole number from 0 to \(Number.max)")
    }
    return number
  }

  /// Parses a number in units of 10^−places: `12.5` is 12,500 with three places. Data frames write
  /// integers as `3.0`.
  private static func number(_ text: UnsafeRawBufferPointer, places: Int) -> UInt64? {
    var result: UInt64 = 0
    // The number of digits after the point that still count; nil before the point.
    var left: Int?
    guard text.first?.isDigit ?? false else { return nil }
    for byte in text {
      if byte == UInt8(ascii: "."), left == nil {
        left = places
        continue
      }
      guard byte.isDigit else { return nil }
      if left == 0 {
        guard byte == UInt8(ascii: "0") else { return nil }
        continue
      }
      left = left.map { $0 - 1 }
      guard let longer = result.appending(byte) else { return nil }
      result = longer
    }
    for _ in 0..<(left ?? places) {
      guard let longer = result.appending(UInt8(ascii: "0")) else { return nil }
      result = longer
    }
    return result
  }

  private func fault(
    _ field: EventField, _ text: UnsafeRawBufferPointer, _ remedy: String
  ) -> Diagnostic {
    let shown = String(decoding: text.prefix(40), as: UTF8.self).quoted
    let name =
      isReady ? field.column : String(decoding: latest.keys[field.rawValue], as: UTF8.self)
    return Diagnostic("\(name) is \(shown)", remedy: remedy)
  }
}

extension UnsafeRawBufferPointer {
  fileprivate func holds(_ name: [UInt8], at place: Range<Int>) -> Bool {
    guard place.count == name.count, let baseAddress else { return false }
    return memcmp(baseAddress + place.lowerBound, name, name.count) == 0
  }
}

extension UInt64 {
  /// Appends a digit; nil on overflow.
  fileprivate func appending(_ digit: UInt8) -> UInt64? {
    let (product, isTooLarge) = multipliedReportingOverflow(by: 10)
    let (sum, isTooLargeNow) = product.addingReportingOverflow(UInt64(digit & 0x0f))
    return isTooLarge || isTooLargeNow ? nil : sum
  }
}

/// A scanner for JSON objects whose members are numbers and strings without escapes, as events are
/// written.
struct PlainObject {
  /// The byte ranges of a key and its value, without quotation marks.
  struct Member {
    let key: Range<Int>
    let value: Range<Int>
  }

  private(set) var members: [Member] = []
  private var place = 0

  /// Returns false for any other text.
  mutating func scan(_ line: UnsafeRawBufferPointer) -> Bool {
    members.removeAll(keepingCapacity: true)
    place = 0
    guard take("{", in: line) else { return false }
    repeat {
      guard let key = text(in: line), take(":", in: line), let value = value(in: line) else {
        return false
      }
      members.append(Member(key: key, value: value))
    } while take(",", in: line)
    guard take("}", in: line) else { return false }
    skipSpaces(in: line)
    return place == line.count
  }

  private mutating func skipSpaces(in line: UnsafeRawBufferPointer) {
    while place < line.count, line[place] == 0x20 || line[place] == 0x09 || line[place] == 0x0D {
      place += 1
    }
  }

  private mutating func take(_ mark: Unicode.Scalar, in line: UnsafeRawBufferPointer) -> Bool {
    skipSpaces(in: line)
    guard place < line.count, line[place] == UInt8(ascii: mark) else { return false }
    place += 1
    return true
  }

  private mutating func text(in line: UnsafeRawBufferPointer) -> Range<Int>? {
    guard take("\"", in: line) else { return nil }
    let start = place
    let (quote, escape) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
    while place < line.count, line[place] != quote {
      guard line[place] >= 0x20, line[place] != escape else { return nil }
      place += 1
    }
    guard place < line.count else { return nil }
    place += 1
    return start..<place - 1
  }

  private mutating func value(in line: UnsafeRawBufferPointer) -> Range<Int>? {
    skipSpaces(in: line)
    guard place < line.count else { return nil }
    if line[place] == UInt8(ascii: "\"") { return text(in: line) }
    let start = place
    while place < line.count, line[place].isOfNumber { place += 1 }
    if place > start { return start..<place }
    for word in ["null", "true", "false"] as [StaticString]
    where line[start] == word.utf8Start.pointee {
      place += word.utf8CodeUnitCount
      let isWhole = word.withUTF8Buffer { line[start...].prefix($0.count).elementsEqual($0) }
      // Null has an empty value, like an empty CSV field.
      return isWhole ? start..<(line[start] == UInt8(ascii: "n") ? start : place) : nil
    }
    return nil
  }
}

extension UInt8 {
  var isDigit: Bool { self >= 0x30 && self <= 0x39 }

  fileprivate var isOfNumber: Bool {
    isDigit || self == UInt8(ascii: ".") || self == UInt8(ascii: "-") || self == UInt8(ascii: "+")
      || self == UInt8(ascii: "e") || self == UInt8(ascii: "E")
  }
}

/// A word that a shell can offer as a value.
package struct Candidate: Hashable, Sendable {
  package var word: String
  package var meaning: String

  package init(_ word: String, meaning: String = "") {
    self.word = word
    self.meaning = meaning
  }
}

/// The values that a shell can offer.
package enum Candidates: Hashable, Sendable {
  case none
  case files
  /// The program's own commands.
  case commands
  case words([Candidate])

  package var words: [Candidate] {
    if case .words(let words) = self { words } else { [] }
  }
}

/// A kind of value: how it is read and written as text, and its placeholder in help.
package struct ValueKind<Value>: Sendable {
  /// `N`, `DIST` or `FILE`.
  package var placeholder: String
  package var candidates: Candidates
  package var parse: @Sendable (String) throws(WitanError) -> Value
  /// Writes the value so that `parse` returns it.
  package var format: @Sendable (Value) -> String

  package init(
    placeholder: String, candidates: Candidates = .none,
    parse: @escaping @Sendable (String) throws(WitanError) -> Value,
    format: @escaping @Sendable (Value) -> String
  ) {
    self.placeholder = placeholder
    self.candidates = candidates
    self.parse = parse
    self.format = format
  }
}

// MARK: Numbers

extension ValueKind where Value: FixedWidthInteger & Sendable {
  package static func integer(_ range: ClosedRange<Value>) -> ValueKind {
    ValueKind(
      placeholder: "N",
      parse: { (text) throws(WitanError) in try Value(parsing: text, in: range) },
      format: { "\($0)" })
  }
}

extension ValueKind where Value == UInt64 {
  /// A seed of 64 bits, decimal or hexadecimal.
  package static let seed = ValueKind(
    placeholder: "N",
    parse: { (text) throws(WitanError) in
      let hexadecimal = text.hasPrefix("0x") ? text.dropFirst(2) : nil
      let digits = hexadecimal ?? Substring(text)
      guard digits.allSatisfy({ $0.isASCII && $0.isHexDigit }),
        let value = UInt64(digits, radix: hexadecimal == nil ? 10 : 16)
      else {
        throw WitanError(
          "is not a seed",
          remedy: "give a whole number from 0 to \(UInt64.max), decimal or like 0x5eed")
      }
      return value
    },
    format: { "\($0)" })

  /// A number of bytes: `512B`, `64KiB`, `1GiB`.
  package static func size(_ range: ClosedRange<UInt64> = 0...(1 << 50)) -> ValueKind {
    let table = UnitTable.sizes
    return ValueKind(
      placeholder: "SIZE",
      parse: { (text) throws(WitanError) in
        let value = try table.value(of: text, kind: "size", example: "64KiB")
        guard range.contains(value) else {
          let (low, high) = (table.format(range.lowerBound), table.format(range.upperBound))
          throw WitanError("is out of range", remedy: "give a size from \(low) to \(high)")
        }
        return value
      },
      format: { table.format($0) })
  }
}

extension ValueKind where Value == Double {
  /// A number from 0 to 1.
  package static let probability = ValueKind(
    placeholder: "P",
    parse: { (text) throws(WitanError) in
      guard let value = Double(decimal: text), (0...1).contains(value) else {
        throw WitanError("is not a probability", remedy: "give a number from 0 to 1")
      }
      return value.magnitude
    },
    format: { $0.shortDescription })
}

extension FixedWidthInteger {
  package init(parsing text: String, in range: ClosedRange<Self>) throws(WitanError) {
    let remedy = "give a whole number from \(range.lowerBound) to \(range.upperBound)"
    guard text.isWholeNumber else { throw WitanError("is not a whole number", remedy: remedy) }
    // Digits that overflow the type are out of every range.
    guard let value = Self(text), range.contains(value) else {
      throw WitanError("is out of range", remedy: remedy)
    }
    self = value
  }
}

extension Double {
  /// A finite number in decimal notation.
  package init?(decimal text: String) {
    guard text.utf8.allSatisfy({ "0123456789.eE+-".utf8.contains($0) }), let value = Double(text),
      value.isFinite
    else { return nil }
    self = value
  }
}

extension String {
  /// Whether this consists of digits, with an optional minus.
  package var isWholeNumber: Bool {
    let digits = hasPrefix("-") ? dropFirst() : Substring(self)
    return !digits.isEmpty && digits.utf8.allSatisfy { (0x30...0x39).contains($0) }
  }
}

// MARK: Words and lists

extension ValueKind where Value == Bool {
  package static let onOff = ValueKind(
    placeholder: "on|off", candidates: .words([Candidate("on"), Candidate("off")]),
    parse: { (text) throws(WitanError) in
      if text == "on" || text == "off" { return text == "on" }
      throw WitanError("is neither on nor off", remedy: "give on or off")
    },
    format: { $0 ? "on" : "off" })
}

extension ValueKind where Value: CaseIterable & RawRepresentable<String> & Sendable {
  /// One of an enumeration's words.
  package static func oneOf(placeholder: String? = nil) -> ValueKind {
    oneOf(Array(Value.allCases), placeholder: placeholder) { $0.rawValue }
  }
}

extension ValueKind where Value: Sendable {
  /// One of some values, by its name.
  package static func oneOf(
    _ values: [Value], placeholder: String? = nil, name: @escaping @Sendable (Value) -> String
  ) -> ValueKind {
    let words = values.map(name)
    return ValueKind(
      placeholder: placeholder ?? words.joined(separator: "|"),
      candidates: .words(words.map { Candidate($0) }),
      parse: { (text) throws(WitanError) in
        if let index = words.firstIndex(of: text) { return values[index] }
        if let guess = Suggestion.remedy(for: text, among: words) {
          throw WitanError("is not one of \(words.joined(separator: ", "))", remedy: guess)
        }
        throw WitanError("is unknown", remedy: "give \(words.listed(by: "or"))")
      },
      format: name)
  }
}

extension ValueKind where Value == String {
  /// Any text that isn't empty.
  package static func text(_ placeholder: String, _ candidates: Candidates = .none) -> ValueKind {
    ValueKind(
      placeholder: placeholder, candidates: candidates,
      parse: { (text) throws(WitanError) in
        guard !text.isEmpty else { throw WitanError("is empty", remedy: "give some text") }
        return text
      },
      format: { $0 })
  }

  /// A path; the file may not exist.
  package static var file: ValueKind { text("FILE", .files) }
}

extension ValueKind {
  /// Values of one kind, separated by commas: `1,1,2`.
  package static func list<Element>(
    of element: ValueKind<Element>, count: ClosedRange<Int>, example: String
  ) -> ValueKind where Value == [Element] {
    ValueKind(
      placeholder: "LIST",
      parse: { (text) throws(WitanError) in
        let texts = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        guard count.contains(texts.count) else {
          let (low, high) = (count.lowerBound, count.upperBound)
          let right = low == high ? "exactly \(low)" : "from \(low) to \(high)"
          let entries = texts.count == 1 ? "entry" : "entries"
          throw WitanError(
            "has \(texts.count) \(entries)", remedy: "give \(right), like \(example)")
        }
        var values: [Element] = []
        for (index, text) in texts.enumerated() {
          do throws(WitanError) {
            values.append(try element.parse(text))
          } catch {
            throw WitanError(
              "has \(text.quoted) as entry \(index + 1), which \(error.problem)",
              remedy: "\(error.remedy), with commas between, like \(example)")
          }
        }
        return values
      },
      format: { $0.map(element.format).joined(separator: ",") })
  }
}

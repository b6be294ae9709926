import Foundation

/// Chooses the fields of one random value: from earlier commands, near those, or anew.
///
/// If fields were chosen independently, the chance of a valid command would fall with each of them.
final class ValueSource {
  var draw: Draw
  private let keys: [PublicKey]
  private let now: Timestamp
  private let known: KnownValues
  /// The command that the new one continues, which names the things that it is about.
  private let subject: Precedent?
  /// A command of the same kind, which has valid values for the other fields.
  private let model: Precedent?

  private static let numbers = [0, 1, 1, 1, 2, 2, 2, 3, 5, 10, 100, 3_600, 1_000_000]
  /// The two spellings of é are equal as strings, but differ as keys.
  private static let texts = [
    "", "a", "a", "a", "b", "b", "ab", "A", "\u{E9}", "e\u{301}", "hello world", "1.0.0",
    "a@example.org",
  ]

  init(
    _ draw: Draw, keys: [PublicKey], now: Timestamp, known: KnownValues, subject: Precedent?,
    kind: String?
  ) {
    var draw = draw
    model = draw.pick(known.all.filter { $0.kind == kind })
    self.draw = draw
    self.keys = keys
    self.now = now
    self.known = known
    self.subject = subject
  }

  // MARK: Earlier values

  /// Nil if the field should get a fresh value.
  func earlier<Value>(_ type: Value.Type, named name: String?) -> Value? {
    func pick(_ chance: Double, _ values: @autoclosure () -> [Value]?) -> Value? {
      draw.chance(chance) ? values().flatMap { draw.pick($0) } : nil
    }
    if let same = pick(0.85, subject?.values(of: type, named: name)) {
      return draw.chance(0.1) ? near(same) : same
    }
    // An identifier often has another name where it is created.
    if let created = pick(0.4, subject?.results(of: type)) { return created }
    if type == PublicKey.self { return pick(0.4, subject?.values(of: type)) }
    let latest = known.all.reversed().lazy.map { $0.values(of: type, named: name) }
    if let recent = pick(0.4, latest.first { !$0.isEmpty }) {
      return draw.chance(0.25) ? near(recent) : recent
    }
    if let valid = pick(0.5, model?.values(of: type, named: name)) {
      return draw.chance(0.25) ? near(valid) : valid
    }
    if let other = pick(0.4, known.all.flatMap { $0.values(of: type, named: name) }) {
      return other
    }
    return pick(0.3, subject?.values(of: type))
  }

  /// Another identifier of the same form, or a number on the other side of a limit.
  private func near<Value>(_ value: Value) -> Value {
    func step<Number: FixedWidthInteger>(_ number: Number) -> Any {
      draw.chance(0.5) ? number &+ 1 : number &- 1
    }
    var changed: Any = value
    if let number = value as? any FixedWidthInteger {
      changed = step(number)
    } else if let text = value as? String, text == "\u{E9}" {
      changed = text.utf8.count == 2 ? "e\u{301}" : "\u{E9}"
    } else if let text = value as? String, let last = text.utf8.last, last < UInt8(ascii: "z") {
      changed = String(decoding: Array(text.utf8.dropLast()) + [last + 1], as: UTF8.self)
    } else if let bytes = value as? [UInt8] {
      changed = bytes.map { $0 &+ 1 }
    }
    return changed as? Value ?? value
  }

  // MARK: Fresh values

  /// Nil for a type that is built from others.
  func fresh(_ type: Any.Type) -> Any? {
    func fixed<Bytes: FixedBytes>(_: Bytes.Type) -> Any? {
      Bytes(bytes: Array(repeating: draw.integer(in: 0...3), count: Bytes.byteCount))
    }
    switch type {
    case is String.Type where draw.chance(0.05):
      return String(repeating: draw.pick(["x", "漢"]) ?? "", count: draw.pick([64, 100, 300]) ?? 0)
    case is String.Type: return draw.pick(Self.texts)
    case let type as any FixedWidthInteger.Type: return integer(type)
    case is PublicKey.Type: return draw.pick(keys)
    case is Bool.Type: return draw.chance(0.5)
    case is [UInt8].Type where draw.chance(0.3):
      return [UInt8](repeating: draw.integer(in: 0...3), count: 32)
    case is Double.Type: return real()
    case is Float.Type: return Float(real())
    case is Timestamp.Type: return (draw.chance(0.2) ? 0 : now) + span()
    case is Date.Type where draw.chance(0.1): return draw.pick([Date.distantPast, .distantFuture])
    case is Date.Type: return Date(now + span())
    case is Data.Type:
      return Data(repeating: draw.integer(in: 0...3), count: draw.pick([0, 1, 2, 32, 300]) ?? 0)
    case is Duration.Type: return span() * (draw.chance(0.05) ? -1 : 1)
    case is Decimal.Type:
      let exponent = draw.chance(0.3) ? draw.pick([-1, -2, -30, -128, 100]) ?? 0 : 0
      return Decimal(sign: .plus, exponent: exponent, significand: Decimal(integer(Int.self)))
    case is UUID.Type:
      return UUID(uuidString: "00000000-0000-4000-8000-00000000000\(draw.integer(in: 0...3))")
    case is URL.Type: return URL(string: "https://example.org/\(draw.integer(in: 0...3))")
    case let type as any FixedBytes.Type: return fixed(type)
    default: return nil
    }
  }

  private func integer<Number: FixedWidthInteger>(_: Number.Type) -> Number {
    if draw.chance(0.1) {
      let half: Number = Number.max / 2
      let extremes: [Number] = [.max, Number.max - 1, half + 1, .min, ~Number.zero]
      return draw.pick(extremes) ?? .zero
    }
    // A balance or a count in the tables is often a limit.
    if draw.chance(0.2), let stored = draw.pick(known.numbers).flatMap(Number.init(exactly:)) {
      return draw.chance(0.5) ? near(stored) : stored
    }
    return Number(clamping: draw.pick(Self.numbers) ?? 0)
  }

  private func real() -> Double {
    draw.pick([0, 1, 1, 2, 0.1, -1, 1e300, .infinity, Double.nan]) ?? 0
  }

  private func span() -> Duration { draw.time(upTo: .days(3_650)) }
}

import Foundation
import Testing
import WitanFoundation
import WitanPropertyKit
import WitanText

@testable import Witan

/// The types of the standard library and of Foundation, as keys and as values.
struct EverydayTypeTests {
  /// For values that `make` draws: their keys sort as they do, and neither a key nor a value changes
  /// when it is stored.
  private func check<Key: OrderedKey & Equatable & Sendable>(
    by precedes: @escaping @Sendable (Key, Key) -> Bool,
    _ make: @escaping @Sendable (inout Draw) -> Key
  ) {
    property("\(Key.self)", cases: 300) { draw in
      let (a, b) = (make(&draw), make(&draw))
      // What follows a key must not change its place.
      let keys = [[UInt8]().appending(key: a) + [0xFF], [UInt8]().appending(key: b) + [0]]
      #expect(keys[0].lexicographicallyPrecedes(keys[1]) == precedes(a, b), "\(a), \(b)")
      #expect((keys[0].dropLast() == keys[1].dropLast()) == (a == b), "\(a), \(b)")
      var bytes = keys[0][...]
      let read = try Key(key: &bytes)
      #expect(read == a && bytes == [0xFF])
      #expect(try CBOR.decodeStrictly(from: CBOR.encode([a])) == [a])
    }
  }

  private func check<Key: OrderedKey & Comparable & Sendable>(
    _ make: @escaping @Sendable (inout Draw) -> Key
  ) {
    check(by: { $0 < $1 }, make)
  }

  @Test func `the order of the bytes is the order of the keys`() {
    func integers<Number: FixedWidthInteger & OrderedKey & Sendable>(_: Number.Type) {
      check { (draw) -> Number in draw.anyInteger() }
    }
    let types: [any (FixedWidthInteger & OrderedKey & Sendable).Type] = [
      Int.self, Int8.self, Int16.self, Int32.self, Int64.self, Int128.self,
      UInt.self, UInt8.self, UInt16.self, UInt32.self, UInt64.self, UInt128.self,
    ]
    for type in types { integers(type) }
    check { Timestamp(rawValue: $0.anyInteger()) }
    check { Duration(attoseconds: $0.anyInteger()) }
    check { Duration.milliseconds($0.anyInteger() as Int32) }
    check {
      Double($0.anyInteger() as Int)
        * ($0.pick([-0.0, .leastNonzeroMagnitude, 0.1, 1, 1e300]) ?? 1)
    }
    check(by: { !$0 && $1 }, { $0.chance(0.5) })
    check(by: { $0.lexicographicallyPrecedes($1) }, { $0.shortBytes() })
    check(by: { $0.lexicographicallyPrecedes($1) }, { Data($0.shortBytes()) })
    check(
      by: { $0.utf8.lexicographicallyPrecedes($1.utf8) },
      { String(decoding: $0.shortBytes(), as: UTF8.self) })
    check(by: { $0.bytes.lexicographicallyPrecedes($1.bytes) }, { $0.fixed() as PublicKey })
    check(by: { $0.bytes.lexicographicallyPrecedes($1.bytes) }, { $0.fixed() as Digest })
    check {
      withUnsafeBytes(of: $0.anyInteger() as UInt128) { UUID(uuid: $0.load(as: uuid_t.self)) }
    }
    check { $0.decimal() }
    check { $0.date() }
    check(
      by: { ($0.first, $0.second) < ($1.first, $1.second) },
      { Pair($0.chance(0.5) ? -1.5 : $0.decimal(), $0.date()) })
  }

  @Test func `a date has the text that Foundation gives it`() {
    property(cases: 300) { draw in
      // Before 1582, Foundation uses the Julian calendar.
      let date = Date(
        timeIntervalSince1970: Double(draw.integer(in: -12_000_000_000...253_402_300_799)))
      #expect(date.stored == date.ISO8601Format())
    }
  }

  @Test func `each type has one encoding`() throws {
    func expect(_ value: some Encodable, isStoredAs plain: some Encodable) throws {
      #expect(try CBOR.encode(value) == CBOR.encode(plain), "\(value)")
    }
    let id = "123e4567-e89b-42d3-a456-426614174000"
    try expect(UUID(uuidString: id.uppercased()), isStoredAs: id)
    try expect(Data([1, 2]), isStoredAs: [1, 2] as [UInt8])
    try expect(Date(Timestamp(1_900_000_000_123_000)), isStoredAs: "2030-03-17T17:46:40.123Z")
    try expect(Decimal(sign: .minus, exponent: -2, significand: 1_250), isStoredAs: "-12.5")
    try expect(Duration.seconds(-30), isStoredAs: -30)
    try expect(Duration.milliseconds(100), isStoredAs: 0.1)
    try expect(Duration.seconds(1) + Duration(attoseconds: 1), isStoredAs: "1.000000000000000001")
    try expect(UInt128(1) << 64, isStoredAs: "18446744073709551616")
    for value: any Encodable in [
      Decimal.nan, Date(timeIntervalSince1970: .nan), Date.distantFuture + 1e12,
    ] {
      #expect(throws: FormatError.self) { try CBOR.encode(value) }
    }
  }

  @Test func `a text that isn't exactly a value is refused`() {
    func refuse(_ texts: String..., as type: (some Decodable).Type) {
      for text in texts + [""] {
        #expect(throws: DecodingError.self, "\(text)") {
          try CBOR.decode(type, from: CBOR.encode(text))
        }
      }
    }
    refuse(
      "2030-02-30T00:00:00Z", "2030-13-01T00:00:00Z", "2030-01-01T24:00:00Z",
      "2030-01-01T00:00:00.Z", "2030-01-01T00:00:00+01:00", "2030-01-01T00:00:00.0000000001Z",
      "9999-12-31T23:59:59.999999999Z",
      as: Date.self)
    refuse(
      "NaN", "1abc", "1,5", ".5", "1e999", "0." + String(repeating: "3", count: 60),
      as: Decimal.self)
    refuse("inf", "1s", "1e21", "1e32767", as: Duration.self)
    refuse("123e4567", "123e4567-e89b-42d3-a456-426614174000x", as: UUID.self)
  }

  @Test func `a key that can't be stored is refused, and shares no row with another`() {
    func refuse<Key: OrderedKey & Sendable>(_ keys: Key...) {
      for key in keys {
        var state = StateMap()
        #expect(throws: AbortError.keyTooLong(table: "t")) {
          try NoApplication().transact(on: &state) { try $0.set(Table<Key, Int>("t")[key], to: 1) }
        }
      }
    }
    refuse(Decimal.nan)
    refuse(Date.distantPast - 1e9, .distantFuture + 1e300, Date(timeIntervalSince1970: .nan))
  }

  @Test func `a field that is set to nil differs from an absent one`() throws {
    struct Change: Codable, Equatable { let limit: Int?? }
    for change in [Change(limit: nil), Change(limit: .some(nil)), Change(limit: 1)] {
      #expect(try CBOR.decodeStrictly(from: CBOR.encode(change)) == change)
    }
  }

  @Test func `an alarm at a date comes less than a microsecond after it`() {
    property(cases: 300) { draw in
      let date = Date(timeIntervalSince1970: Double(draw.next() >> 12) / 1.3e6 + 1)
      #expect(Date(Timestamp(date)) >= date)
      #expect(Date(Timestamp(date) - .microseconds(1)) < date)
    }
  }

  @Test func `no count of days traps`() {
    #expect(
      Timestamp(5) + .days(UInt128.max) == .distantFuture && Timestamp(5) + .hours(Int.min) == 0)
  }

  @Test func `an error's localized description is its description`() {
    for error: any Error in [
      ClientError.refuted(reason: "x = 7"), AbortError.overBudget, WitanError("a", remedy: "b"),
    ] {
      #expect(error.localizedDescription == "\(error)")
    }
  }
}

extension Draw {
  /// Each magnitude is equally likely.
  fileprivate mutating func anyInteger<Number: FixedWidthInteger>() -> Number {
    let bits = UInt128(next()) << 64 | UInt128(next())
    return Number(truncatingIfNeeded: bits) >> integer(in: 0...Number.bitWidth)
  }

  fileprivate mutating func shortBytes() -> [UInt8] {
    (0..<integer(in: 0...3)).map { _ in pick([0, 1, 2, 97, 255]) ?? 0 }
  }

  fileprivate mutating func decimal() -> Decimal {
    let exponent = chance(0.8) ? integer(in: -3...3) : integer(in: -128...127)
    let number: Int = anyInteger()
    return Decimal(
      sign: number < 0 ? .minus : .plus, exponent: exponent, significand: Decimal(number.magnitude))
  }

  /// From the year 0 to 9999, but not so close to 2001 that it has fractions of a nanosecond.
  fileprivate mutating func date() -> Date {
    let seconds = chance(0.5) ? 1_900_000_000 : integer(in: -62_167_219_200...253_402_300_798)
    let date = Date(
      timeIntervalSince1970: Double(seconds) + Double(integer(in: 0...1 << 30)) / 0x1p30)
    return abs(date.timeIntervalSinceReferenceDate) < 1e7 ? .distantPast : date
  }
}

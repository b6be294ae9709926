import Witan
import WitanText

#if canImport(FoundationEssentials)
  import FoundationEssentials

  @_exported import struct FoundationEssentials.Data
  @_exported import struct FoundationEssentials.Date
  @_exported import struct FoundationEssentials.Decimal
  @_exported import struct FoundationEssentials.UUID
#else
  import Foundation

  @_exported import struct Foundation.Data
  @_exported import struct Foundation.Date
  @_exported import struct Foundation.Decimal
  @_exported import struct Foundation.UUID
#endif

/// Makes the linker keep this file. The engine finds the encodings below at run time, so a static
/// library would otherwise leave them out, and its program would compute other bytes. Whatever runs
/// or calls an application calls this, and all conformances must stay in this file.
@_optimize(none)
package func keepFoundationConformances() {}

/// The bytes of a key that can't be stored. They are too long for a row, so that a write is refused,
/// and as the bound of a range they lie before or after all keys.
private func invalidKey(isLast: Bool) -> [UInt8] {
  Array(repeating: isLast ? 0xFF : 0, count: StateMap.keyLimit)
}

// MARK: - Data

extension Data: StoredAsScalar, OrderedKey, BuiltInKey {
  package static var keyForm: KeyForm { .named("bytes") }
  package var stored: [UInt8]? { Array(self) }
  package init(stored: [UInt8]) { self.init(stored) }

  public func append(toKey bytes: inout [UInt8]) { Array(self).append(toKey: &bytes) }
  public init(key bytes: inout ArraySlice<UInt8>) throws { try self.init([UInt8](key: &bytes)) }
}

// MARK: - UUID

extension UUID: StoredAsScalar, OrderedKey, BuiltInKey {
  package static var keyForm: KeyForm { .named("uuid") }
  package var stored: String? { uuidString.lowercased() }

  package init?(stored: String) {
    guard let id = UUID(uuidString: stored), id.stored == stored.lowercased() else { return nil }
    self = id
  }

  public func append(toKey bytes: inout [UInt8]) { withUnsafeBytes(of: uuid) { bytes += $0 } }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    try self.init(uuid: bytes.take(16).withUnsafeBytes { $0.loadUnaligned(as: uuid_t.self) })
  }
}

// MARK: - Decimal

/// Stored as its text, such as `-12.5`. A NaN can't be stored.
extension Decimal: StoredAsScalar, OrderedKey, BuiltInKey {
  package static var keyForm: KeyForm { .named("decimal") }
  private enum Class: UInt8 { case negative = 1, zero, positive }

  package var stored: String? { isNaN ? nil : description }

  /// Foundation's parser alone would round a long number, and ignore what follows one.
  package init?(stored: String) {
    guard let digits = DecimalDigits(stored), let number = Decimal(string: stored),
      DecimalDigits(number.description) == digits
    else { return nil }
    self = number
  }

  /// The class, the place of the decimal point, and the digits. The last two are inverted for a
  /// negative number.
  public func append(toKey bytes: inout [UInt8]) {
    guard let number = DecimalDigits(description) else { return bytes += invalidKey(isLast: true) }
    guard !number.digits.isEmpty else { return bytes.append(Class.zero.rawValue) }
    let magnitude = [UInt8]().appending(key: Pair(Int16(number.point), number.digits))
    bytes.append((number.isNegative ? Class.negative : .positive).rawValue)
    bytes += number.isNegative ? magnitude.map(~) : magnitude
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    let kind = try Class(rawValue: UInt8(key: &bytes))
    guard kind != .zero else {
      self = 0
      return
    }
    var rest = kind == .negative ? bytes.map(~)[...] : bytes
    let magnitude = try Pair<Int16, String>(key: &rest)
    bytes = bytes.suffix(rest.count)
    let exponent = Int(magnitude.first) - magnitude.second.count
    // Foundation refuses an exponent above 127, although it can hold such a number with more digits.
    let scale = exponent < 0 ? "e\(exponent)" : String(repeating: "0", count: exponent)
    guard let number = Decimal(stored: "\(kind == .negative ? "-" : "")\(magnitude.second)\(scale)")
    else { throw FormatError.invalid("key") }
    self = number
  }
}

// MARK: - Date

/// Stored as in RFC 3339, such as `2030-01-31T12:00:00.250Z`, to the nanosecond and within the years 0
/// to 9999. The calendar is computed here, because Foundation's differs between its versions.
extension Date: StoredAsScalar, OrderedKey, BuiltInKey {
  package static var keyForm: KeyForm { .named("date") }
  private static let second: Int128 = 1_000_000_000
  /// The seconds from 1970 to Foundation's reference date.
  private static let reference: Int128 = 978_307_200

  /// The nanoseconds of the years 0 to 9999.
  private static let storable = -62_167_219_200 * second..<253_402_300_800 * second

  /// The same time, for example that of a block: `Date(tx.now)`.
  public init(_ time: Timestamp) { self.init(nanoseconds: Int128(time.rawValue) * 1_000) }

  private init(nanoseconds: Int128) {
    let (seconds, rest) = nanoseconds.floorAndRest(dividingBy: Self.second)
    self.init(timeIntervalSinceReferenceDate: Double(seconds - Self.reference) + Double(rest) / 1e9)
  }

  /// The roundest number of nanoseconds since 1970 that gives this date. A date is a binary fraction,
  /// and would otherwise turn `.123` into `.123000026`.
  fileprivate var nanoseconds: Int128 {
    let time = timeIntervalSinceReferenceDate
    guard abs(time) < 1e18 else { return time < 0 ? .min : .max }
    let whole = time.rounded(.down)
    let candidates = [1e9, 1e6, 1e3, 1].map { unit in
      (Int128(whole) + Self.reference) * Self.second
        + Int128(((time - whole) * 1e9 / unit).rounded() * unit)
    }
    return candidates.first { Date(nanoseconds: $0) == self } ?? candidates[3]
  }

  /// The number of days from 1970 to the first of a month.
  private static func days(before month: Int, of year: Int) -> Int {
    // A year that begins in March ends with its leap day. The 400 years keep it positive.
    let shifted = year + 400 - (month <= 2 ? 1 : 0)
    let leapDays = shifted / 4 - shifted / 100 + shifted / 400
    return 365 * shifted + leapDays + (153 * ((month + 9) % 12) + 2) / 5 - 865_565
  }

  package var stored: String? {
    guard Self.storable.contains(nanoseconds) else { return nil }
    let (seconds, fraction) = nanoseconds.floorAndRest(dividingBy: Self.second)
    let (days, time) = seconds.floorAndRest(dividingBy: 86_400)
    let day = Int(days)
    var year = 1_971 + day * 400 / 146_097
    while Self.days(before: 1, of: year) > day { year -= 1 }
    let month = (1...12).last { Self.days(before: $0, of: year) <= day } ?? 1
    func padded(_ number: some BinaryInteger, to width: Int = 2) -> Substring {
      "00000000\(number)".suffix(width)
    }
    var digits = padded(fraction, to: 9)
    while digits.hasSuffix("000") { digits.removeLast(3) }
    let date =
      "\(padded(year, to: 4))-\(padded(month))-\(padded(1 + day - Self.days(before: month, of: year)))"
    let clock = "\(padded(time / 3_600)):\(padded(time / 60 % 60)):\(padded(time % 60))"
    return "\(date)T\(clock)\(digits.isEmpty ? "" : ".")\(digits)Z"
  }

  package init?(stored: String) {
    let text = Array(stored.utf8)
    let pattern = ("0000-00-00T00:00:00.000000000".prefix(max(0, text.count - 1)) + "Z").utf8
    let zero = UInt8(ascii: "0")
    guard text.count >= 20, text.count != 21,
      text.map({ (zero...zero + 9).contains($0) ? zero : $0 }).elementsEqual(pattern)
    else { return nil }
    let padded = text.dropLast() + repeatElement(zero, count: 10)
    func number(_ places: Range<Int>) -> Int {
      padded[places].reduce(0) { 10 * $0 + Int($1 - zero) }
    }
    let day = Self.days(before: number(5..<7), of: number(0..<4)) + number(8..<10) - 1
    let seconds = ((day * 24 + number(11..<13)) * 60 + number(14..<16)) * 60 + number(17..<19)
    // A day or an hour that doesn't exist would be read as another one.
    let whole = Date(nanoseconds: Int128(seconds) * Self.second)
    guard whole.stored?.prefix(19) == stored.prefix(19) else { return nil }
    self.init(nanoseconds: Int128(seconds) * Self.second + Int128(number(20..<29)))
    // The last microseconds of the year 9999 are rounded up.
    guard Self.storable.contains(nanoseconds) else { return nil }
  }

  public func append(toKey bytes: inout [UInt8]) {
    let time = nanoseconds
    guard Self.storable.contains(time) else { return bytes += invalidKey(isLast: time > 0) }
    time.append(toKey: &bytes)
  }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    try self.init(nanoseconds: Int128(key: &bytes))
  }
}

extension Timestamp {
  /// The date rounded up to a microsecond, so that an alarm never comes before it. A date before 1970
  /// or after `distantFuture` gives the nearest time.
  public init(_ date: Date) {
    let earlier = Timestamp(rawValue: UInt64(clamping: date.nanoseconds / 1_000))
    self = Date(earlier) < date ? earlier + .microseconds(1) : earlier
  }
}

extension Int128 {
  /// The quotient is rounded down, so that the rest isn't negative.
  fileprivate func floorAndRest(dividingBy divisor: Int128) -> (floor: Int128, rest: Int128) {
    let (quotient, rest) = quotientAndRemainder(dividingBy: divisor)
    return rest < 0 ? (quotient - 1, rest + divisor) : (quotient, rest)
  }
}

// MARK: - Errors

/// An error whose `localizedDescription` is its description. Otherwise Foundation would only say that
/// "the operation could not be completed".
public protocol DescribedError: LocalizedError {}

extension DescribedError {
  public var errorDescription: String? { "\(self)" }
}

extension AbortError: DescribedError {}
extension CertificateError: DescribedError {}
extension ClientError: DescribedError {}
extension Deployment.RevisionError: DescribedError {}
extension WitanError: DescribedError {}
extension EvidenceError: DescribedError {}
extension Witan.Host.StartError: DescribedError {}
extension GenesisError: DescribedError {}
extension MembershipError: DescribedError {}
extension InvalidBlockError: DescribedError {}
extension JSON.SyntaxError: DescribedError {}
extension LightClient.VerificationError: DescribedError {}
extension FormatError: DescribedError {}
extension OutdatedProgramError: DescribedError {}
extension Refusal: DescribedError {}
extension MessageError: DescribedError {}
extension StateError: DescribedError {}
extension Succession.SourceError: DescribedError {}
extension MerkleProofError: DescribedError {}

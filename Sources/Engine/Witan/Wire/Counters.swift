/// An integer wrapped in a type of its own, so that numbers with different meanings can't be mixed
/// up.
@_documentation(visibility: internal)
public protocol TypedNumber: RawRepresentable, Hashable, Comparable, Sendable, Canonical,
  OrderedKey, CustomStringConvertible, ExpressibleByIntegerLiteral
where RawValue: FixedWidthInteger & Canonical & OrderedKey, IntegerLiteralType == RawValue {
  init(rawValue: RawValue)
}

extension TypedNumber {
  @inlinable
  public init(_ rawValue: RawValue) { self.init(rawValue: rawValue) }

  @inlinable
  public init(integerLiteral value: RawValue) { self.init(rawValue: value) }

  @inlinable
  public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  public var description: String { String(rawValue) }

  @inlinable
  public func encode(to writer: inout ByteWriter) { writer.write(rawValue) }

  @inlinable
  public init(from reader: inout ByteReader) throws(FormatError) {
    self.init(rawValue: try reader.read())
  }
}

/// A number that only increases: a view, sequence or epoch. Its arithmetic never traps.
@_documentation(visibility: internal)
public protocol Counter: TypedNumber where RawValue == UInt64 {}

extension Counter {
  /// The next value. Stays at the maximum, so that no received number can cause a trap.
  @inlinable
  public var next: Self { advanced(by: 1) }

  /// The previous value. Stays at zero.
  @inlinable
  public var previous: Self { Self(rawValue: rawValue == 0 ? 0 : rawValue - 1) }

  /// The value after `count` steps, or the maximum.
  @inlinable
  public func advanced(by count: UInt64) -> Self {
    let (sum, overflow) = rawValue.addingReportingOverflow(count)
    return Self(rawValue: overflow ? .max : sum)
  }

  /// The number of steps from `other` to this value, or zero if this value isn't after `other`.
  @inlinable
  public func distance(after other: Self) -> UInt64 {
    rawValue > other.rawValue ? rawValue - other.rawValue : 0
  }
}

/// The number of a view within an epoch. Each view has one leader.
@frozen
public struct View: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// The position of a block in the total order. The first block is 1, and 0 is the genesis.
@frozen
public struct SequenceNumber: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// The number of an epoch: a range of sequences with the same members.
@frozen
public struct Epoch: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

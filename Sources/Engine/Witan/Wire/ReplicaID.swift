/// Identifies a replica in all epochs.
@frozen
public struct ReplicaID: TypedNumber {
  public let rawValue: UInt32

  @inlinable
  public init(rawValue: UInt32) { self.rawValue = rawValue }

  /// The ID after an `r`, for example `r3`.
  public var description: String { "r\(rawValue)" }
}

/// The index of a member in an epoch, in the order of IDs.
@frozen
public struct Seat: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let index: Int

  @inlinable
  public init(_ index: Int) { self.index = index }

  @inlinable
  public static func < (a: Self, b: Self) -> Bool { a.index < b.index }

  public var description: String { "seat \(index)" }
}

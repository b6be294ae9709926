import Witan

/// The number of a slot, in which one block can be proposed.
@frozen
public struct SlotNumber: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// The number of a rollup block. The first block is 1.
@frozen
public struct BlockNumber: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// The height of an L1 block.
@frozen
public struct L1Height: Counter {
  public let rawValue: UInt64

  @inlinable
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

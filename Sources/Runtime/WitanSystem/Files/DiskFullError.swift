import WitanFoundation

/// The disk has no space for the data. Nothing was changed.
public struct DiskFullError: Error, CustomStringConvertible {
  public let description: String

  public init(_ description: String) { self.description = description }
}

extension DiskFullError: DescribedError {}

import CWitanZ3
import Witan

/// A version of Z3.
package struct SolverVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
  private let parts: [UInt32]

  static let debian12 = Self(parts: [4, 8, 12])
  static let debian13 = Self(parts: [4, 13, 3])
  static let newest = Self(parts: [5, 5, 0])

  /// The version of the library in this process.
  package static let loaded = {
    var (major, minor, build, revision) = (UInt32(0), UInt32(0), UInt32(0), UInt32(0))
    Z3_get_version(&major, &minor, &build, &revision)
    return Self(parts: [major, minor, build])
  }()

  package var description: String { parts.map(String.init).joined(separator: ".") }

  /// A warning that this version of Z3 wasn't tested with generated false claims. Nil for the
  /// versions on which that test, `.ci/checks/false-claims`, has run.
  package var warning: String? {
    guard ![.debian12, .debian13, .newest].contains(self) else { return nil }
    return "Z3 \(self) wasn't tested with false claims; "
      + "\(Self.debian12), \(Self.debian13) and \(Self.newest) were"
  }

  package static func < (a: Self, b: Self) -> Bool { a.parts.lexicographicallyPrecedes(b.parts) }
}

extension SolverVersion: Canonical {
  package func encode(to writer: inout ByteWriter) { for part in parts { writer.write(part) } }

  package init(from reader: inout ByteReader) throws(FormatError) {
    parts = try [reader.readUInt32(), reader.readUInt32(), reader.readUInt32()]
  }
}

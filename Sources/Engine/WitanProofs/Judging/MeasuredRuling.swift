import Witan

/// A ruling with telemetry, which depends on the machine and must not affect decisions.
public struct MeasuredRuling: Hashable, Sendable {
  public let ruling: Ruling
  /// The elapsed time; zero if it wasn't measured.
  public let wall: Micros

  public init(_ ruling: Ruling, wall: Micros = 0) {
    self.ruling = ruling
    self.wall = wall
  }
}

extension MeasuredRuling: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ruling)
    writer.write(wall)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    ruling = try Ruling(from: &reader)
    wall = try Micros(from: &reader)
  }
}

import Witan

/// A ruling with telemetry, which depends on the machine and must not affect decisions.
public struct MeasuredRuling: Hashable, Sendable {
  public let ruling: Ruling
  /// The elapsed time; zero if it wasn't measured.
  public let wallTime: Duration
  /// The version of Z3 that made the ruling. It is sent with the ruling, because a worker process
  /// may have loaded a different Z3 library from the node that started it.
  package private(set) var solver = SolverVersion.loaded

  public init(_ ruling: Ruling, wallTime: Duration = .zero) {
    self.ruling = ruling
    self.wallTime = wallTime
  }
}

extension MeasuredRuling: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ruling)
    writer.write(Micros(wallTime))
    writer.write(solver)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    ruling = try Ruling(from: &reader)
    wallTime = try Duration(Micros(from: &reader))
    solver = try SolverVersion(from: &reader)
  }
}

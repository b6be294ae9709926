/// An error message: the problem, its place, and how to correct it.
public struct WitanError: Error, Hashable, Sendable {
  public struct Location: Hashable, Sendable {
    /// The path as the caller gave it.
    public var file: String?
    /// Counted from one.
    public var line: Int?
    /// Counted from one.
    public var column: Int?

    public init(file: String? = nil, line: Int? = nil, column: Int? = nil) {
      self.file = file
      self.line = line
      self.column = column
    }
  }

  /// The exit code of a command depends on it.
  public enum Cause: Hashable, Sendable {
    /// An invalid option, file or path.
    case input
    /// A damaged file.
    case damage
    /// A full disk, a used port or a missing library.
    case environment
  }

  /// Starts with the option or value: `--loss 1.2 is not a probability`.
  public var problem: String
  /// An instruction: `give a number from 0 to 1`.
  public var remedy: String
  public var location: Location?
  public var cause = Cause.input
  /// The settings at fault, the likeliest first, or the path of a JSON value. The caller replaces
  /// them by a location or an option.
  public var subject: [String] = []

  public init(_ problem: String, remedy: String, at location: Location? = nil) {
    self.problem = problem
    self.remedy = remedy
    self.location = location
  }

  /// An error in a file.
  package init(_ problem: String, remedy: String, in file: String) {
    self.init(problem, remedy: remedy, at: Location(file: file))
  }

  package init(_ subject: [String], _ problem: String, remedy: String) {
    self.init(problem, remedy: remedy)
    self.subject = subject
  }

  package static func environment(
    _ problem: String, remedy: String, at location: Location? = nil
  ) -> WitanError {
    var diagnostic = WitanError(problem, remedy: remedy, at: location)
    diagnostic.cause = .environment
    return diagnostic
  }
}

extension WitanError: CustomStringConvertible {
  /// `crash.scenario:3:6: 'BLOK' isn't a statement; did you mean blocks?`
  public var description: String { "\(location.map { "\($0): " } ?? "")\(problem); \(remedy)" }
}

extension WitanError.Location: CustomStringConvertible {
  /// `crash.scenario:3:6`, or `line 3, column 6`.
  public var description: String {
    guard let file else {
      return [line.map { "line \($0)" }, column.map { "column \($0)" }].compactMap { $0 }
        .joined(separator: ", ")
    }
    return ([file.quotedPath] + [line, column].compactMap { $0.map(String.init) })
      .joined(separator: ":")
  }
}

extension WitanError {
  /// A problem with a file, or with one of its lines.
  package init(
    _ file: String, line: Int? = nil, problem: String, remedy: String, cause: Cause = .input
  ) {
    self.init(problem, remedy: remedy, at: Location(file: file, line: line))
    self.cause = cause
  }
}

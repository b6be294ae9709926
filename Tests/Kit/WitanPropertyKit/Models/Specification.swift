import WitanDraw

/// A model of a stateful system: a value that is simple enough to be obviously correct.
///
/// ```swift
/// struct QueueSpecification: Specification {
///   enum Command { case push(Int), pop }
///   var expected: [Int] = []
///
///   func command(_ draw: inout Draw) throws -> Command {
///     try draw(.oneOf(Generator.integers(in: 0...9).map(Command.push), .constant(.pop)))
///   }
///   mutating func apply(_ command: Command) -> Int? {
///     switch command {
///     case .push(let number): expected.append(number); return nil
///     case .pop: return expected.isEmpty ? nil : expected.removeFirst()
///     }
///   }
///   static func makeSystem() -> RingBuffer { RingBuffer(capacity: 8) }
///   static func perform(_ command: Command, on system: inout RingBuffer) -> Int? {
///     switch command {
///     case .push(let number): system.push(number); return nil
///     case .pop: return system.pop()
///     }
///   }
/// }
///
/// @Test func `a ring buffer is a queue`() async {
///   await property { draw in try await draw.follow(QueueSpecification.self) }
/// }
/// ```
public protocol Specification: Sendable {
  /// The system under test.
  associatedtype System
  associatedtype Command: Sendable
  associatedtype Response: Equatable & Sendable

  /// The model of a new system.
  init()

  /// Draws the next command.
  func command(_ draw: inout Draw) throws -> Command

  /// Whether the command is valid in the current state. Other commands are skipped.
  func allows(_ command: Command) -> Bool

  /// Updates the model and returns the expected response.
  mutating func apply(_ command: Command) -> Response

  static func makeSystem() async throws -> System

  /// Executes a command and returns the actual response.
  static func perform(_ command: Command, on system: inout System) async throws -> Response

  /// Throws if an invariant is violated.
  func check(_ system: System) async throws
}

extension Specification {
  /// All commands are valid by default.
  public func allows(_ command: Command) -> Bool { true }

  /// There are no invariants by default.
  public func check(_ system: System) async throws {}

  /// Executes a command and compares the responses. Reports of failures consist of these calls.
  public mutating func step(_ command: Command, on system: inout System) async throws {
    let response = try await Self.perform(command, on: &system)
    let expected = apply(command)
    guard response == expected else {
      throw PropertyError(
        kind: .expectation, identity: "\(Self.self): \(caseName(command))",
        message: "\(swiftLiteral(command)) returned \(swiftLiteral(response)) "
          + "instead of \(swiftLiteral(expected))")
    }
    try await check(system)
  }
}

extension Draw {
  /// Executes random commands and compares the responses with the specification. The report of a
  /// failure is a program that can be pasted into a test.
  public mutating func follow<Model: Specification>(
    _ specification: Model.Type, steps: ClosedRange<Int> = 0...40
  ) async throws {
    let log = companion as? CaseLog
    log?.drew("var model = \(Model.self)()")
    log?.drew("var system = try await \(Model.self).makeSystem()")
    var model = Model()
    var system = try await Model.makeSystem()
    let wanted = suggestion { $0.size(in: steps) }
    var count = 0
    for _ in 0..<(10 * max(steps.upperBound, 1)) {
      beginSpan("command")
      defer { endSpan() }
      guard wantsMore(than: count, of: steps, wanted: wanted) else { return }
      log?.enter()
      defer { log?.leave() }
      let command = try model.command(&self)
      // Invalid commands are skipped, not drawn again, so that replays stay aligned.
      guard model.allows(command) else { continue }
      count += 1
      log?.drew("try await model.step(\(swiftLiteral(command)), on: &system)")
      try await model.step(command, on: &system)
    }
  }
}

extension CaseLog {
  /// Adds a line to the program in the report.
  func drew(_ line: @autoclosure () -> String) {
    guard isExplaining else { return }
    let line = line()
    update { $0.drawn.append(line) }
  }
}

/// The name of an enumeration's case, or of any other value's type.
func caseName(_ value: some Any) -> String {
  let mirror = Mirror(reflecting: value)
  guard mirror.displayStyle == .enum else { return "\(type(of: value))" }
  return mirror.children.first?.label ?? "\(value)"
}

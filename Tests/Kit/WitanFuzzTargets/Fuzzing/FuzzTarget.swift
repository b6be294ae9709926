import WitanDraw
import WitanShrinking

/// A function to fuzz: it turns bytes into a case and checks the results.
///
/// ```
/// bytes ──▶ case ──▶ checks ──▶ nothing, or a finding
///             │         └─────▶ trace: the states that were reached
///             └ decoded from the bytes, or drawn from them as choices
/// ```
///
/// Inputs can come from a fuzzer, from past findings, or from a test.
public struct FuzzTarget: Sendable {
  public enum Outcome: Equatable, Sendable {
    /// All checks succeeded.
    case passed
    /// The bytes aren't a valid case.
    case invalid
    case found(FindingError)
  }

  /// The name in commands and folders.
  public let name: String
  /// One summary about the code under attack.
  public let summary: String
  /// Byte sequences that a fuzzer is unlikely to find.
  public let dictionary: [[UInt8]]
  private let input: Input
  private let makeExamples: @Sendable () -> [[UInt8]]

  private enum Input: Sendable {
    case bytes(@Sendable ([UInt8]) throws(FindingError) -> Bool)
    case choices(any DrawnCase.Type)
  }

  /// A target that interprets bytes. `check` returns false for invalid input.
  public init(
    _ name: String, _ summary: String, dictionary: [[UInt8]] = [],
    examples: @escaping @autoclosure @Sendable () -> [[UInt8]] = [],
    check: @escaping @Sendable ([UInt8]) throws(FindingError) -> Bool
  ) {
    self.name = name
    self.summary = summary
    self.dictionary = dictionary
    makeExamples = examples
    input = .bytes(check)
  }

  /// A target that draws cases from bytes.
  public init(_ name: String, _ summary: String, drawing type: any DrawnCase.Type) {
    self.name = name
    self.summary = summary
    dictionary = []
    makeExamples = { [] }
    input = .choices(type)
  }

  /// Valid inputs with which a search begins. Drawn cases don't need any.
  public var examples: [[UInt8]] { makeExamples() }

  public func run(_ bytes: [UInt8], noting trace: inout StateTrace) -> Outcome {
    do throws(FindingError) {
      switch input {
      case .bytes(let check): return try check(bytes) ? .passed : .invalid
      case .choices(let type):
        var draw = Draw(bytes: bytes)
        guard let drawn = type.init(drawing: &draw) else { return .invalid }
        try drawn.check(&trace)
        return .passed
      }
    } catch { return .found(error) }
  }

  public func run(_ bytes: [UInt8]) -> Outcome {
    var trace = StateTrace()
    return run(bytes, noting: &trace)
  }

  /// The case in readable form; nil for invalid input and for targets that interpret bytes.
  public func description(of bytes: [UInt8]) -> String? {
    guard case .choices(let type) = input else { return nil }
    var draw = Draw(bytes: bytes)
    return type.init(drawing: &draw)?.description
  }

  /// A mutator for choices; nil for targets that interpret bytes.
  public var mutator: ChoiceMutator? {
    guard case .choices(let type) = input else { return nil }
    return ChoiceMutator { draw in _ = type.init(drawing: &draw) }
  }

  /// The smallest input with a finding of the same kind; nil without a finding, and for targets
  /// that interpret bytes.
  public func shrunk(_ bytes: [UInt8], budget: Int) -> [UInt8]? {
    guard case .choices(let type) = input, case .found(let finding) = run(bytes) else {
      return nil
    }
    func outcome(_ choices: Choices) -> Shrinker<String>.Outcome {
      var draw = Draw(replaying: choices)
      guard let drawn = type.init(drawing: &draw), let recording = draw.recording else {
        return .passed
      }
      var trace = StateTrace()
      do throws(FindingError) { try drawn.check(&trace) } catch {
        return .failed(error.kind, recording)
      }
      return .passed
    }
    var draw = Draw(bytes: bytes)
    _ = type.init(drawing: &draw)
    guard let recording = draw.recording else { return nil }
    var shrinker = Shrinker(recording, failure: finding.kind, budget: budget, run: outcome)
    shrinker.shrink()
    return ChoiceMutator.bytes(of: shrinker.best)
  }
}

/// A case that is drawn from random choices. Similar inputs make similar cases.
public protocol DrawnCase: CustomStringConvertible, SendableMetatype {
  /// Draws a case without running it. Returns nil for cases that aren't worth running.
  init?(drawing draw: inout Draw)

  /// Runs the case, records the states that it reaches, and throws a finding if a check fails.
  func check(_ trace: inout StateTrace) throws(FindingError)
}

/// A failed check.
public struct FindingError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The kind of failure. It stays the same while a case is shrunk.
  public let kind: String
  public let detail: String

  public init(_ kind: String, _ detail: String) {
    self.kind = kind
    self.detail = detail
  }

  public var description: String { "\(kind): \(detail)" }
}

/// The states that a case reached, as numbers. An input that reaches a new state is kept even if it
/// covers no new code.
public struct StateTrace: Sendable {
  public struct Visit: Sendable {
    public let state: UInt64
    /// The number of outermost spans that led to the state; nil if it was the whole case.
    public let steps: Int?
  }

  /// Distinct states in the order in which they were reached.
  public private(set) var visits: [Visit] = []
  private var known: Set<UInt64> = []

  public init() {}

  /// Records a state. With the number of steps, a search can continue from there: see ``Frontier``.
  public mutating func record(_ state: UInt64, after steps: Int? = nil) {
    if known.insert(state).inserted { visits.append(Visit(state: state, steps: steps)) }
  }
}

func expect(_ condition: Bool, _ kind: String, _ detail: @autoclosure () -> String)
  throws(FindingError)
{
  guard condition else { throw FindingError(kind, detail()) }
}

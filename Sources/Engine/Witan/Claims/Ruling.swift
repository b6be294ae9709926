/// The result of checking a claim.
public struct Ruling: Hashable, Sendable {
  public enum Outcome: Hashable, Sendable {
    /// The claim holds.
    case proved
    /// The claim doesn't hold. The text contains a counterexample or the violated assertion.
    case refuted(String)
    /// The solver found no answer.
    case undecided(Undecided)
    /// The claim wasn't checked.
    case rejected(Rejection)
  }

  /// The reason why the solver found no answer.
  public enum Undecided: Hashable, Sendable {
    /// The budget was used up.
    case overBudget
    case incomplete
  }

  /// The reason why a claim wasn't checked.
  public enum Rejection: Hashable, Sendable {
    /// The script isn't accepted.
    case script(String)
    /// The witness isn't valid.
    case witness(String)
    /// The claim crashed the solver's process with this signal.
    case crashed(signal: Int32)
    /// The claim exceeded the memory limit.
    case outOfMemory
    /// The claim exceeded the time limit for its budget.
    case timedOut
    /// No solver process was available.
    case unavailable(String)
  }

  public let outcome: Outcome
  /// The work, in units of Z3's resource counter. It differs between versions and processors.
  public let resources: UInt64
  /// The difficulty, which determines the reward; zero unless the claim is proved.
  public let difficulty: UInt64
  /// Definitions in SMT-LIB with which evaluating the claim, without a solver, shows that it is false.
  /// Nil if the solver found none within 4 KiB, or if the claim can't be evaluated.
  public let counterexample: [UInt8]?

  /// Creates a ruling on a claim of `size` tokens. The difficulty of a proved claim is the solver's
  /// work plus one unit for each token, so that it is never zero.
  public init(
    _ outcome: Outcome, resources: UInt64 = 0, size: Int = 0, counterexample: [UInt8]? = nil
  ) {
    self.counterexample = counterexample?.count ?? 0 <= Self.textBytes ? counterexample : nil
    self.outcome = outcome
    self.resources = resources
    difficulty = outcome == .proved ? resources &+ UInt64(size) : 0
  }

  public var isProved: Bool { outcome == .proved }
  public var isRefuted: Bool { if case .refuted = outcome { true } else { false } }

  /// Whether the solver has tried and found no answer. Another member's solver may still find one.
  public var isInconclusive: Bool {
    switch outcome {
    case .undecided, .rejected(.crashed), .rejected(.outOfMemory), .rejected(.timedOut): true
    case .proved, .refuted, .rejected(.script), .rejected(.witness), .rejected(.unavailable): false
    }
  }

  /// Whether the same solver would reach the same ruling again. A crash, a lack of memory, a
  /// timeout or an unavailable solver depends on the machine's condition at the time.
  public var isReproducible: Bool {
    guard case .rejected(let reason) = outcome else { return true }
    switch reason {
    case .script, .witness: return true
    case .crashed, .outOfMemory, .timedOut, .unavailable: return false
    }
  }

  package static let textBytes = 4_096

  package static func clipped(_ text: String) -> String {
    text.utf8.count <= textBytes
      ? text : String(decoding: text.utf8.prefix(textBytes - 4), as: UTF8.self) + "…"
  }
}

extension Ruling.Outcome: CustomStringConvertible {
  /// The outcome in one word: `proved`, `refuted`, `undecided` or `rejected`.
  public var word: String {
    switch self {
    case .proved: "proved"
    case .refuted: "refuted"
    case .undecided: "undecided"
    case .rejected: "rejected"
    }
  }

  /// The reason, unless the claim is proved.
  public var reason: String? {
    switch self {
    case .proved: nil
    case .refuted(let example): example
    case .undecided(.overBudget): "the budget ran out"
    case .undecided(.incomplete): "the solver gave up"
    case .rejected(let rejection): rejection.description
    }
  }

  public var description: String { reason.map { "\(word): \($0)" } ?? word }
}

extension Ruling.Rejection: CustomStringConvertible {
  public var description: String {
    switch self {
    case .script(let problem): problem
    case .witness(let problem): "the witness: \(problem)"
    case .crashed(let signal): "checking it crashed the solver (signal \(signal))"
    case .outOfMemory: "checking it takes too much memory"
    case .timedOut: "checking it takes too long"
    case .unavailable(let problem): "it can't be checked here: \(problem)"
    }
  }
}

extension Ruling: Canonical {
  public func encode(to writer: inout ByteWriter) {
    switch outcome {
    case .proved: writer.write(UInt8(0))
    case .refuted(let text): Self.write(1, text, to: &writer)
    case .undecided(.overBudget): writer.write(UInt8(2))
    case .undecided(.incomplete): writer.write(UInt8(3))
    case .rejected(.script(let text)): Self.write(4, text, to: &writer)
    case .rejected(.witness(let text)): Self.write(5, text, to: &writer)
    case .rejected(.crashed(let signal)):
      writer.write(UInt8(6))
      writer.write(UInt32(bitPattern: signal))
    case .rejected(.outOfMemory): writer.write(UInt8(7))
    case .rejected(.timedOut): writer.write(UInt8(8))
    case .rejected(.unavailable(let text)): Self.write(9, text, to: &writer)
    }
    writer.write(resources)
    writer.write(difficulty)
    writer.write(counterexample != nil)
    if let counterexample { writer.write(bytes: counterexample) }
  }

  private static func write(_ tag: UInt8, _ text: String, to writer: inout ByteWriter) {
    writer.write(tag)
    writer.write(bytes: Array(clipped(text).utf8))
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    func text() throws(FormatError) -> String {
      let bytes = try reader.readBytes("bytes of a ruling's text", limit: Self.textBytes)
      guard let text = String(validating: bytes, as: UTF8.self) else {
        throw .invalid("ruling's text")
      }
      return text
    }
    switch try reader.readUInt8() {
    case 0: outcome = .proved
    case 1: outcome = .refuted(try text())
    case 2: outcome = .undecided(.overBudget)
    case 3: outcome = .undecided(.incomplete)
    case 4: outcome = .rejected(.script(try text()))
    case 5: outcome = .rejected(.witness(try text()))
    case 6: outcome = .rejected(.crashed(signal: Int32(bitPattern: try reader.readUInt32())))
    case 7: outcome = .rejected(.outOfMemory)
    case 8: outcome = .rejected(.timedOut)
    case 9: outcome = .rejected(.unavailable(try text()))
    case let tag: throw .unknownTag(tag, of: "ruling")
    }
    resources = try reader.readUInt64()
    difficulty = try reader.readUInt64()
    counterexample =
      try reader.readFlag("counterexample flag")
      ? reader.readBytes("bytes of a counterexample", limit: Self.textBytes) : nil
  }
}

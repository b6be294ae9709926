import Witan

/// A statement that a solver can check: that a script's assertions contradict each other, or that a
/// given assignment satisfies them.
public struct Claim: Hashable, Sendable {
  /// The claimed result for the script's assertions.
  public enum Expectation: Hashable, Sendable {
    /// No assignment satisfies all assertions. To claim a theorem, assert its negation.
    case unsatisfiable
    /// The script's assertions can all hold, and `witness` shows how. The witness is SMT-LIB text
    /// with a `define-fun` for each function or constant that the script declares.
    case satisfiable(witness: [UInt8])

    /// A phrase for users that says what a proof of the claim shows about the script's assertions.
    /// The word "proved" alone is easily misread, because a script claims a theorem by asserting
    /// its negation.
    public var finding: String {
      guard case .satisfiable(let witness) = self else { return Self.contradiction }
      return Self.consistency(with: Self.constants(in: witness))
    }

    package static let contradiction = "its assertions contradict each other"

    package static func consistency(with values: [String] = []) -> String {
      let example = values.isEmpty ? "" : ": " + values.sorted().joined(separator: ", ")
      return Ruling.clipped("its assertions can all hold" + example)
    }

    /// Formats the constants that a witness defines for display, for example `(define-fun x () Int
    /// 7)` as `x = 7`. Functions with parameters are left out.
    private static func constants(in witness: [UInt8]) -> [String] {
      var definitions: [[Range<Int>]] = []
      var depth = 0
      // Split each definition into the byte ranges of its five parts: `define-fun`, the name, the
      // parameters, the sort and the value.
      for token in (try? ScriptLexer.tokens(of: witness)) ?? [] {
        if token.kind == .close { depth -= 1 }
        if depth <= 0 {
          if token.kind == .open { definitions.append([]) }
        } else if var parts = definitions.popLast() {
          let beginsPart = depth == 1 && token.kind != .close
          let start = beginsPart ? token.start : parts.popLast()?.lowerBound ?? token.start
          parts.append(start..<token.end)
          definitions.append(parts)
        }
        if token.kind == .open { depth += 1 }
      }
      return definitions.compactMap { ranges in
        let parts = ranges.map { witness[$0].onOneLine }
        return parts.count == 5 && parts[2] == "()" ? "\(parts[1]) = \(parts[4])" : nil
      }
    }
  }

  /// A one-line title.
  public let title: String
  /// The script in SMT-LIB 2.
  public let script: [UInt8]
  public let expectation: Expectation
  /// The maximum use of Z3's resource counter when checking the claim.
  public let budget: UInt32
  /// Bytes that an application attaches to the claim. They are part of the claim's digest, and the
  /// solver never sees them.
  public let attachment: [UInt8]

  public static let titleBytes = 256
  /// The maximum size of a script, and of a witness.
  public static let scriptBytes = ScriptBounds.bytes
  /// The maximum size of the application's own data in a claim.
  public static let attachmentBytes = 32 << 10
  /// The default budget of solver steps, which lets Z3 work for a few tenths of a second.
  public static let defaultBudget: UInt32 = 1_000_000

  /// Throws if a limit is exceeded.
  public init(
    _ title: String, script: [UInt8], expectation: Expectation = .unsatisfiable,
    budget: UInt32 = Claim.defaultBudget, attachment: [UInt8] = []
  ) throws(FormatError) {
    guard title.utf8.count <= Self.titleBytes else {
      throw .tooLong("bytes of a title", count: title.utf8.count, limit: Self.titleBytes)
    }
    guard title.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else { throw .invalid("title") }
    guard script.count <= ScriptBounds.bytes else {
      throw .tooLong("bytes of a script", count: script.count, limit: ScriptBounds.bytes)
    }
    if case .satisfiable(let witness) = expectation, witness.count > ScriptBounds.bytes {
      throw .tooLong("bytes of a witness", count: witness.count, limit: ScriptBounds.bytes)
    }
    // Refuse a budget of zero, because Z3 would take it to mean that there is no limit.
    guard budget > 0 else { throw .invalid("budget") }
    guard attachment.count <= Self.attachmentBytes else {
      throw .tooLong("bytes of an attachment", count: attachment.count, limit: Self.attachmentBytes)
    }
    self.title = title
    self.script = script
    self.expectation = expectation
    self.budget = budget
    self.attachment = attachment
  }

  /// The identity of the claim, independent of its author.
  public var digest: Digest { SHA256.hash(encoded) }

  /// The first 60 bytes of the script's last assertion on one line, for display. That assertion is
  /// usually the negated goal.
  public var lastAssertion: String {
    let start = script.ranges(of: Array("(assert".utf8)).last?.lowerBound ?? 0
    let end = script[start...].firstRange(of: Array("(check-sat)".utf8))?.lowerBound ?? script.count
    let goal = script[start..<end].onOneLine.utf8
    return String(decoding: goal.prefix(60), as: UTF8.self) + (goal.count > 60 ? "…" : "")
  }

  /// The number of bytes of script and witness.
  public var size: Int {
    if case .satisfiable(let witness) = expectation { return script.count + witness.count }
    return script.count
  }
}

extension Claim: CodableAsBytes {
  public func encode(to writer: inout ByteWriter) {
    writer.write(bytes: Array(title.utf8))
    writer.write(bytes: script)
    switch expectation {
    case .unsatisfiable: writer.write(UInt8(0))
    case .satisfiable(let witness):
      writer.write(UInt8(1))
      writer.write(bytes: witness)
    }
    writer.write(budget)
    writer.write(bytes: attachment)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let bytes = try reader.readBytes("bytes of a title", limit: Self.titleBytes)
    guard let title = String(validating: bytes, as: UTF8.self) else { throw .invalid("title") }
    let script = try reader.readBytes("bytes of a script", limit: ScriptBounds.bytes)
    let expectation: Expectation
    switch try reader.readUInt8() {
    case 0: expectation = .unsatisfiable
    case 1:
      expectation = .satisfiable(
        witness: try reader.readBytes("bytes of a witness", limit: ScriptBounds.bytes))
    case let tag: throw .unknownTag(tag, of: "expectation")
    }
    let budget = try reader.readUInt32()
    let attachment = try reader.readBytes("bytes of an attachment", limit: Self.attachmentBytes)
    try self.init(
      title, script: script, expectation: expectation, budget: budget, attachment: attachment)
  }
}

extension ArraySlice<UInt8> {
  fileprivate var onOneLine: String {
    let space = UInt8(ascii: " ")
    return String(decoding: Array(split { $0 <= space }.joined(separator: [space])), as: UTF8.self)
  }
}

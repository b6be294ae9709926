import Witan

/// A claim as an `.smt2` file. Fields that SMT-LIB doesn't have are stored in a header of
/// `set-info` commands, which solvers ignore.
///
/// ```
/// (set-info :witan-title "a sum of squares isn't negative")
/// (set-info :witan-budget 1000000)
/// (declare-const x Int)
/// (assert (< (* x x) 0))
/// ```
///
/// The header is optional. Without it, the script's assertions are claimed to contradict each
/// other.
package struct ClaimFile: Hashable, Sendable {
  package let claim: Claim
  /// Whether the file claims that its assertions are satisfiable, but gives no witness (values that
  /// satisfy them).
  package let lacksWitness: Bool

  static let keywordPrefix = ":witan-"

  /// The reason why a file isn't a valid claim.
  package enum ReadingError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The script isn't accepted.
    case script(ScriptError)
    /// The header is invalid.
    case header(String)
    /// The claim exceeds a limit.
    case claim(FormatError)

    package var description: String {
      switch self {
      case .script(let refusal): refusal.description
      case .header(let problem): problem
      case .claim(let error): error.description
      }
    }
  }

  /// Splits a file into one script for each `check-sat` command. Each script has the declarations
  /// and assertions that `push` and `pop` leave in effect at that command.
  package static func parts(of bytes: [UInt8]) throws(ReadingError) -> [[UInt8]] {
    do { return try ScriptSplitter.scripts(in: bytes) } catch { throw .script(error) }
  }

  /// Parses a claim file. `title` and `budget` are used if the file's header doesn't set them.
  package init(
    _ bytes: [UInt8], title: String, budget: UInt32 = Claim.defaultBudget
  ) throws(ReadingError) {
    let header: ClaimHeader
    let script: Script
    do throws(ScriptError) {
      header = try ClaimHeader(bytes)
      // Replace the header with blanks, so that errors refer to the file's own line numbers.
      let blanks = bytes[..<header.end].map { $0.isBlank ? $0 : UInt8(ascii: " ") }
      script = try Script(blanks + bytes[header.end...])
    } catch { throw .script(error) }
    let claimsSat = try header.asserts() ?? (script.status == .sat)
    let witness = header["witness"].map { Array($0.utf8) }
    lacksWitness = claimsSat && witness == nil
    let expectation: Claim.Expectation =
      claimsSat ? .satisfiable(witness: witness ?? []) : .unsatisfiable
    let spent = try header.number("budget") ?? budget
    do throws(FormatError) {
      claim = try Claim(
        header["title"] ?? title, script: Array(bytes[header.end...]), expectation: expectation,
        budget: spent)
    } catch { throw .claim(error) }
  }

  /// Formats a claim as a file, without its attachment.
  package static func text(of claim: Claim) -> [UInt8] {
    var lines: [String] = []
    func say(_ key: String, _ value: String) {
      lines.append("(set-info \(keywordPrefix)\(key) \(value))")
    }
    func quote(_ text: String) -> String {
      "\"\(text.split(separator: "\"", omittingEmptySubsequences: false).joined(separator: "\"\""))\""
    }
    say("title", quote(claim.title))
    if case .satisfiable(let witness) = claim.expectation {
      say("asserts", "sat")
      say("witness", quote(String(decoding: witness, as: UTF8.self)))
    } else {
      say("asserts", "unsat")
    }
    say("budget", "\(claim.budget)")
    return Array(lines.map { $0 + "\n" }.joined().utf8) + claim.script
  }
}

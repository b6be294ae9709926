import Witan
import WitanProofs
import WitanSystem
import WitanText

/// A claim from a file or from standard input.
package struct GivenClaim: Sendable {
  /// The name in results.
  package let name: String
  package let file: ClaimFile

  /// Reads the claims of a file; `-` is standard input. `expected` overrides the expectation in the
  /// file.
  ///
  /// An invalid script is an invalid claim, not a usage error, and doesn't affect the file's other
  /// claims.
  package static func read(
    _ path: String, budget: UInt32, _ expected: Expected? = nil
  ) throws -> [Result<GivenClaim, UnreadableScriptError>] {
    let name = path == "-" ? "standard input" : path
    let bytes = try TextFile.readBytes(
      path == "-" ? "/dev/stdin" : path, limit: ScriptBounds.fileBytes)
    let parts: [[UInt8]]
    do { parts = try ClaimFile.parts(of: bytes) } catch {
      return [.failure(UnreadableScriptError(name: name, problem: "\(error)"))]
    }
    return try parts.enumerated().map { index, part in
      let name = parts.count > 1 ? "\(name)#\(index + 1)" : name
      do throws(ClaimFile.ReadingError) {
        let file = try ClaimFile(part, title: title(of: part, named: name), budget: budget)
        return .success(GivenClaim(name: name, file: try file.expecting(expected)))
      } catch {
        if case .script = error {
          return .failure(UnreadableScriptError(name: name, problem: "\(error)"))
        }
        throw WitanError("\(error)", remedy: "see witan help prove-claims", in: name)
      }
    }
  }

  /// The name of a goal in Why3's comment, or else that of the file, without its folders.
  private static func title(of script: [UInt8], named name: String) -> String {
    let prefix = Array(";; Goal ".utf8)
    let comment = script.split(separator: UInt8(ascii: "\n")).last { $0.starts(with: prefix) }
    let goal = comment.map { String(decoding: $0.dropFirst(prefix.count), as: UTF8.self) }?
      .filter { $0 != "\"" && !$0.isNewline }
    var title = (goal ?? String(name.split(separator: "/").last ?? "")).harmless
    while title.utf8.count > Claim.titleBytes {
      title = String(title.prefix(Claim.titleBytes).dropLast())
    }
    return title
  }

  /// Like `read`, but an invalid script is a usage error.
  package static func readValid(_ path: String, budget: UInt32) throws -> [GivenClaim] {
    try read(path, budget: budget).map { result in
      try result.mapError { WitanError($0.problem, remedy: "correct the claim", in: $0.name) }.get()
    }
  }

  /// The script of a claim is invalid.
  package struct UnreadableScriptError: Error {
    package let name: String
    package let problem: String
  }

  /// A claim that can be checked, or the ruling if no witness was found.
  package enum Completed {
    case claim(Claim)
    case ruling(Ruling)
  }

  /// Finds the witness if the file asserts `sat` without one.
  package func completed(by solver: some ClaimSolver) throws -> Completed {
    let claim = file.claim
    guard file.lacksWitness, case .satisfiable = claim.expectation else { return .claim(claim) }
    // A worker first proves that a witness exists. Finding it in this process is then safe.
    let denial = try Claim(claim.title, script: claim.script, budget: claim.budget)
    let ruling = solver.rulings(on: [denial])[0]
    switch ruling.outcome {
    case .proved: return .ruling(Ruling(.refuted(Claim.Expectation.contradiction)))
    case .undecided, .rejected: return .ruling(ruling)
    case .refuted: break
    }
    let script = try Script(claim.script)
    guard let witness = try Z3Solver().witness(of: script, budget: claim.budget) else {
      return .ruling(Ruling(.undecided(.overBudget)))
    }
    return .claim(
      try Claim(
        claim.title, script: claim.script, expectation: .satisfiable(witness: witness),
        budget: claim.budget))
  }
}

/// The expected answer of the solver.
package enum Expected: String, CaseIterable, Sendable {
  case unsat
  case sat
}

extension ClaimFile {
  fileprivate func expecting(_ expected: Expected?) throws(ReadingError) -> ClaimFile {
    guard let expected else { return self }
    let isSat = if case .satisfiable = claim.expectation { true } else { false }
    guard isSat != (expected == .sat) else { return self }
    let header =
      "(set-info :witan-asserts \(expected.rawValue))\n(set-info :witan-budget \(claim.budget))\n"
    return try ClaimFile(Array(header.utf8) + claim.script, title: claim.title)
  }
}

import WitanProofs
import WitanText

/// `witan prove`
enum ProveCommand {
  private struct Options: Sendable {}

  static let command: Command = Command(
    "prove", .prove, "prove the quorum rule and the view change with Z3",
    discussion: [
      "The quorum rule is proved from the code that replicas run, for any number of replicas and any "
        + "weights. Examples show what would go wrong with weaker rules. Exits with 1 if a proof fails."
    ],
    options: Options(), parameters: [],
    examples: [
      Example("witan prove", "prints each statement and its assumptions"),
      Example("witan prove --json", "prints the proofs as JSON Lines"),
    ]
  ) { _, output in
    let proofs: [ProtocolProof]
    do { proofs = try ProtocolProof.all() } catch {
      throw Diagnostic.environment("\(error)", remedy: "check Z3 \(SolverContext.version)")
    }
    for proof in proofs {
      let mark = output.paint(
        !proof.isProved ? "FAILED " : proof.expected == .sat ? "example" : "proved ",
        proof.isProved ? .good : .bad)
      output.line("\(mark)  \(proof.statement) (\(proof.scope))")
      for detail in proof.details { output.line("          \(detail)") }
      output.record([
        "statement": .string(proof.statement), "scope": .string(proof.scope),
        "proved": .bool(proof.isProved), "answer": .string("\(proof.found)"),
        "details": .strings(proof.details), "resources": .count(proof.resources),
      ])
    }
    return proofs.allSatisfy(\.isProved) ? .success : .bad
  }
}

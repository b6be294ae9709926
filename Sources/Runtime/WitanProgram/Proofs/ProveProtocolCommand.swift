import WitanProofs
import WitanSpecification
import WitanSystem
import WitanText

/// `witan prove-protocol`
package enum ProveProtocolCommand {
  private struct Options: Sendable {
    var rule: String?
    var folder: String?
  }

  private static let rules = Action.allCases.flatMap(\.rules).map(\.name)

  package static let command: Command = Command(
    "prove-protocol", .prove, "prove the protocol's safety with Z3",
    discussion: [
      "The quorum rule is proved from the code that replicas run, and the rest from a specification against "
        + "which the simulator checks each of their steps. Exits with 1 if a proof fails.",
      "The rules: \(rules.joined(separator: ", ")).",
    ],
    options: Options(),
    parameters: [
      .option(
        "without", \.rule, .oneOf(rules, placeholder: "RULE") { $0 },
        "leave out one protocol rule, and show a counterexample"),
      .option(
        "export", \.folder, .text("DIR", .files),
        "write the proof obligations to this folder as SMT-LIB, instead of proving them"),
    ],
    examples: [
      Example("witan prove-protocol", "prints each statement and its assumptions"),
      Example(
        "witan prove-protocol --without lock.in-order", "shows why blocks are locked in order"),
      Example("witan prove-protocol --export obligations", "writes files for another solver"),
    ]
  ) { options, output in
    if let folder = options.folder {
      let obligations = Obligation.all(without: options.rule)
      try TextFile.makeFolder(folder)
      for (index, obligation) in obligations.enumerated() {
        try TextFile.write(
          "(set-logic UFLIA)\n\(obligation.script)(check-sat)\n",
          to: "\(folder)/\(obligation.name.replacing("/", with: ".")).\(index).smt2")
      }
      output.line(
        "wrote \(obligations.count) obligations to \(folder); the proof holds if all are unsat")
      output.record(["obligations": .count(UInt64(obligations.count)), "folder": .string(folder)])
      return .success
    }
    let proofs: [ProtocolProof]
    do {
      proofs = try options.rule == nil ? ProtocolProof.all() : [.safety(without: options.rule)]
    } catch {
      throw WitanError.environment("\(error)", remedy: "check Z3 \(SolverContext.version)")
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

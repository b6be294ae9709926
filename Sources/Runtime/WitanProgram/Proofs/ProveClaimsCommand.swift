import Witan
import WitanNode
import WitanNodeProofs
import WitanProofs
import WitanText

/// `witan prove-claims`
package enum ProveClaimsCommand {
  struct Options: Sendable {
    var files: [String] = []
    var expected: Expected?
    var budget = Claim.defaultBudget
    var jobs: Int?
  }

  package static let negation =
    "A claim asserts the negation of its goal: (assert (not GOAL)). Values with which its assertions can all hold are a counterexample to that goal."

  package static let command: Command = Command(
    "prove-claims", .prove, "prove claims with Z3, without a network",
    discussion: [
      "A claim is a file in SMT-LIB 2. It is proved if its assertions are unsatisfiable or, if it "
        + "asserts sat, satisfiable. Each claim is checked in a separate process. Exits with 1 unless "
        + "all are proved.",
      negation,
      "A file with push, pop or several check-sat has a claim for each question: FILE#1, FILE#2, and so on.",
    ],
    options: Options(),
    parameters: [
      .operands(\.files, .file, atLeastOne: true, "SMT-LIB files with claims; - is standard input"),
      .option(
        "expect", \.expected, .oneOf(),
        "answer that proves a claim; default: the one that the file states"),
      .option(
        "budget", \.budget, .integer(1...UInt32.max),
        "Z3's resource limit (rlimit) for claims that don't set their own"),
      .option("jobs", \.jobs, .integer(1...256), "number of processes; default: one per processor"),
    ],
    examples: [
      Example(
        "witan prove-claims Tests/Examples/Claims/01-even-squares.smt2",
        "checks that the assertions contradict each other"),
      Example(
        "witan prove-claims --expect sat Tests/Examples/Claims/29-send-more-money.smt2",
        "checks that the assertions have a solution"),
      Example("echo '(assert false)' | witan prove-claims -", "checks a claim from a pipe"),
    ],
    run: run)

  private static func run(_ options: Options, _ output: Output) throws -> ExitCode {
    let solver = ProofPool(lanes: options.jobs)
    var results: [(name: String, finding: String, measuredRuling: MeasuredRuling?)] = []
    var claims: [(index: Int, claim: Claim)] = []
    for path in options.files {
      for result in try GivenClaim.read(path, budget: options.budget, options.expected) {
        switch result {
        case .success(let given):
          switch try given.completed(by: solver) {
          case .claim(let claim):
            claims.append((results.count, claim))
            results.append((given.name, claim.expectation.finding, nil))
          case .ruling(let ruling): results.append((given.name, "", MeasuredRuling(ruling)))
          }
        case .failure(let error):
          results.append(
            (error.name, "", MeasuredRuling(Ruling(.rejected(.script(error.problem))))))
        }
      }
    }
    let heard = solver.measuredRulings(
      on: claims.map(\.claim))
    for ((index, _), measuredRuling) in zip(claims, heard) {
      results[index].measuredRuling = measuredRuling
    }
    let measuredRulings = results.compactMap { name, finding, measuredRuling in
      measuredRuling.map { (name, $0, finding) }
    }
    output.show(measuredRulings.map { facts($0, $1, ifProved: $2) })
    let hasCounterexample = zip(claims, heard).contains {
      $0.claim.expectation == .unsatisfiable && $1.ruling.isRefuted
    }
    if hasCounterexample { output.note(negation) }
    return measuredRulings.allSatisfy(\.1.ruling.isProved) ? .success : .bad
  }

  private static func facts(
    _ name: String, _ measuredRuling: MeasuredRuling, ifProved finding: String
  ) -> [Fact] {
    let ruling = measuredRuling.ruling
    let reason = ruling.outcome.reason ?? finding
    return [
      Fact("claim", .string(name), "claim"),
      Fact(
        "verdict", .string(ruling.outcome.word), "verdict", nil, ruling.isProved ? .good : .bad),
      Fact("reason", .string(reason)),
      Fact(
        "difficulty", .count(ruling.difficulty), "difficulty", ruling.isProved ? nil : ""),
      Fact("resources", .count(ruling.resources)),
      Fact(
        "wallMillis", .millis(Micros(measuredRuling.wallTime)), "time",
        Human.time(Micros(measuredRuling.wallTime))),
      .text("reason", String(reason.prefix(200)).onOneLine),
    ]
  }
}

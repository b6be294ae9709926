import CWitanZ3
import Witan

/// A source of rulings on claims: in this process, in worker processes, or cached.
public protocol ClaimSolver: Sendable {
  func rulings(on claims: [Claim]) -> [Ruling]
}

/// Checks claims one after another in the calling process.
///
/// Each claim gets a new context with fixed settings and a budget in Z3's own steps, so the order
/// of claims and the thread don't matter. The number of steps differs between versions and
/// processors. A claim can crash the solver and with it the process, so check untrusted claims in
/// separate processes.
public struct Z3Solver: ClaimSolver {
  public init() {}

  public func rulings(on claims: [Claim]) -> [Ruling] { claims.map(ruling) }

  public func ruling(on claim: Claim) -> Ruling {
    var none: SolverContext?
    return ruling(on: claim, in: &none)
  }

  /// Checks a claim. If Z3 is needed, this takes the unused context that the caller has prepared in
  /// `context`, and leaves nil there. Without a prepared context, it creates one.
  func ruling(on claim: Claim, in context: inout SolverContext?) -> Ruling {
    let script: Script
    do throws(ScriptError) { script = try Script(claim.script) } catch {
      return Ruling(.rejected(.script(Ruling.clipped(error.description))))
    }
    do throws(SolverError) {
      switch claim.expectation {
      case .unsatisfiable:
        let ruling = try contradiction(in: script, of: claim, context.takeOrMake())
        // A recursive function that may not terminate is given to the solver without its defining
        // equation. A proof found without the equation also holds with it. A counterexample might
        // violate the equation, so in that case reject the claim instead of refuting it.
        return ruling.isRefuted ? script.rulingOnRecursion ?? ruling : ruling
      case .satisfiable(let witness):
        if let ruling = script.rulingOnRecursion { return ruling }
        return try satisfaction(of: script, by: witness, claim, in: &context)
      }
    } catch .outOfMemory {
      return Ruling(.rejected(.outOfMemory))
    } catch {
      return Ruling(.rejected(.script(Ruling.clipped(error.description))))
    }
  }

  private func contradiction(
    in script: Script, of claim: Claim, _ context: SolverContext
  ) throws(SolverError) -> Ruling {
    let solver = try Solver(
      in: context, strategy: SolverStrategy(for: script), budget: claim.budget)
    try solver.add(script)
    // Z3 simplifies assertions as they are added, but applies its resource limit only to the
    // search. So check here that adding the script hasn't already used up the budget.
    let budget = UInt64(claim.budget)
    let answer = try solver.resources < budget ? solver.check() : .overBudget
    let resources = solver.resources
    let outcome: Ruling.Outcome
    switch answer {
    case _ where resources > budget: outcome = .undecided(.overBudget)
    case .unsat: outcome = .proved
    case .sat: return try refutation(of: claim, script, by: solver, after: resources)
    case .overBudget: outcome = .undecided(.overBudget)
    case .unknown: outcome = .undecided(.incomplete)
    }
    return Ruling(outcome, resources: resources, size: script.tokenCount)
  }

  /// Makes the ruling for a claim of unsatisfiability after Z3 has answered `sat`. Z3 sometimes
  /// returns a model that violates an assertion, so the model is checked first. If it is wrong, the
  /// claim is undecided rather than refuted.
  private func refutation(
    of claim: Claim, _ script: Script, by solver: borrowing Solver, after resources: UInt64
  ) throws(SolverError) -> Ruling {
    let model = try solver.model()
    let values = model.constants.compactMap { name, value in
      script.spellings[name].map { "\($0) = \(script.spelling(value))" }
    }
    guard !model.breaks(Z3_solver_get_assertions(solver.context.raw, solver.raw)) else {
      return Ruling(.undecided(.incomplete), resources: resources)
    }
    let text = Claim.Expectation.consistency(with: values)
    // A ruling has room for a counterexample of `Ruling.textBytes`, and each definition in it takes
    // at least 16 bytes. Don't build a counterexample that has too many definitions to fit.
    let fits = script.declarations.count <= Ruling.textBytes / 16
    let counterexample = fits ? try? model.witness(for: script) : nil
    return Ruling(
      .refuted(text), resources: resources, counterexample: counterexample.flatMap(claim.checked))
  }

  /// Searches for an assignment that satisfies a script, to be used as a claim's witness. Returns
  /// nil if there is none, or the solver finds none within the budget.
  public func witness(of script: Script, budget: UInt32) throws(SolverError) -> [UInt8]? {
    let context = try SolverContext()
    let solver = try Solver(
      in: context, strategy: SolverStrategy(for: script), budget: budget)
    try solver.add(script)
    guard try solver.check() == .sat else { return nil }
    return try solver.model().witness(for: script)
  }
}

extension Claim {
  /// Returns the values if they refute the claim without a solver.
  package func checked(_ counterexample: [UInt8]) -> [UInt8]? {
    counterexample.count <= Ruling.textBytes && isRefuted(by: counterexample) ? counterexample : nil
  }
}

extension Script {
  /// The ruling that rejects this script because it uses a recursive function that may not
  /// terminate. Nil if it uses no such function.
  fileprivate var rulingOnRecursion: Ruling? {
    doubtfulFunction.map { name in
      let remedy = "recurse on a part of a datatype, or on (- n 1) under a test such as (> n 0)"
      return Ruling(.rejected(.script("\(name) may not terminate; \(remedy)")))
    }
  }
}

extension Claim {
  /// Whether evaluation alone shows that the claim is false. Every machine gets the same result.
  ///
  /// A counterexample has a `define-fun` for each declared function, and satisfies all assertions.
  /// A claim with a witness needs none: it is false if its own witness breaks an assertion.
  public func isRefuted(by counterexample: [UInt8]) -> Bool {
    func satisfies(_ values: [UInt8]) -> Bool? {
      try? Evaluator.satisfies(Script(ignoringOptionsOf: script).substituting(values))
    }
    switch expectation {
    case .unsatisfiable: return satisfies(counterexample) == true
    case .satisfiable(let witness): return counterexample.isEmpty && satisfies(witness) == false
    }
  }
}

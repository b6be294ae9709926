import Testing

@testable import WitanSpecification

/// The language can express more than the simulator evaluates, and than the obligations cover.
extension ProtocolProofTests {
  /// Each variable is bound once, quantifiers have bounds or range over members, and tables have two keys at most.
  private func isEvaluable(_ formula: Formula, binding bound: [Formula]) -> Bool {
    let parts = formula.operands
    switch formula.head {
    case .variable: return bound.contains(formula)
    case .all, .quorum:
      return !bound.contains(parts[0]) && (parts[0].sort == .member || parts.count == 4)
        && isEvaluable(parts[1], binding: bound + [parts[0]])
        && parts.dropFirst(2).allSatisfy { isEvaluable($0, binding: bound) }
    case .call(let symbol)
    where parts.count != symbol.parameters.count
      || parts.count > (symbol.parameters.first == .member ? 3 : 2):
      return false
    default: return parts.allSatisfy { isEvaluable($0, binding: bound) }
    }
  }

  @Test func `proofs name only invariants that exist`() {
    let invariants = networkInvariants + memberInvariants + consequences
    let names = Set(invariants.flatMap { [$0.name, "\($0.name)!"] })
    #expect(invariants.flatMap(\.basis).filter { !names.contains(String($0)) } == [])
  }

  @Test func `the simulator can evaluate each rule and update`() {
    #expect(!isEvaluable(all(h, accepted(n, h) === genesis), binding: [n]))
    #expect(!isEvaluable(accepted(n, H) === genesis, binding: [n]))
    for action in Action.ofMembers where action !== Action.sync && action !== Action.crash {
      for (name, rule) in action.rules {
        #expect(isEvaluable(rule, binding: action.parameters), "\(name)")
      }
      for update in action.updates {
        let (target, many) = (update.target, update.target.universals)
        let parts = [target, update.value, update.condition]
        let isState = target.symbol.map { $0.place != .fixed } ?? false
        let clearsTable = update.value == clear(target).value && target.operands == [n] + many
        #expect(isState && (many.isEmpty || clearsTable), "\(action.name)")
        #expect(
          parts.allSatisfy { isEvaluable($0, binding: action.parameters + many) }, "\(action.name)")
      }
    }
  }

  @Test func `no invariant or assumption mentions the signers of one step`() {
    let invariants = memberInvariants + networkInvariants + consequences
    let formulas = invariants.map(\.formula) + assumptions.flatMap(\.value)
    #expect(Set(formulas.flatMap(\.symbols)).isDisjoint(with: [isSigner, viewChangeOf]))
  }
}

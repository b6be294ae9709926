/// A part of the protocol's proof: formulas that must contradict each other.
package struct Obligation: Sendable {
  /// An action and the invariant that it keeps, as in `commit/shown`.
  package let name: String
  /// Nil for the first state, and for a consequence of other invariants.
  package let action: Action?
  private let premises: [Formula]
  private let updates: [Action.Update]
  /// Nil if the question is whether the action can happen at all.
  private let goal: Invariant?

  package static let assumed = assumptions.map(\.key)

  private static let inductive =
    networkInvariants + memberInvariants
    + memberInvariants.map {
      Invariant($0.name, using: $0.basis.joined(separator: " "), $0.formula.inJournal)
    }
  private static let invariants = inductive + consequences
  private static let symbols =
    (invariants.map(\.formula) + assumptions.flatMap(\.value)
    + Action.allCases.flatMap { $0.rules.map(\.condition) })
    .flatMap(\.symbols).distinct

  /// The question whether an action can happen while all assumptions and invariants hold. Otherwise
  /// its obligations would say nothing.
  package static func enabling(_ action: Action) -> Obligation {
    Obligation(
      name: action.name, action: action, premises: action.rules.map(\.condition), updates: [],
      goal: nil)
  }

  /// All obligations, perhaps of a protocol that lacks a rule.
  package static func all(without rule: String? = nil) -> [Obligation] {
    let start = symbols.filter { $0.place != .fixed }.map { clear($0.entries) }
    return invariants.enumerated().flatMap { index, goal in
      // A consequence that used itself or later ones would prove nothing.
      let known = invariants.prefix(goal.method == .consequence ? index : .max)
      let basis =
        known.filter { goal.basis.contains($0.name[...]) || $0.name == goal.name }.map {
          $0.formula.closed()
        }
        + known.filter { goal.basis.contains("\($0.name)!") }.map {
          $0.formula.closed(except: goal.formula.universals)
        }
      guard goal.method != .consequence else {
        return [
          Obligation(
            name: "state/\(goal.name)", action: nil, premises: basis, updates: [], goal: goal)
        ]
      }
      let read = Set(goal.formula.symbols)
      return [
        Obligation(
          name: "start/\(goal.name)", action: nil, premises: [], updates: start, goal: goal)
      ]
        + Action.allCases.filter { !read.isDisjoint(with: $0.updates.compactMap(\.target.symbol)) }
        .map { action in
          Obligation(
            name: "\(action.name)/\(goal.name)", action: action,
            premises: basis + action.rules.filter { $0.name != rule }.map(\.condition),
            updates: action.updates, goal: goal)
        }
    }
  }

  /// The obligation in SMT-LIB, for any number of members, views, heights and epochs.
  package var script: String { script(Printer(), premises) }

  /// The same in a small world, with all invariants. Any solution is an example: see
  /// ``describe(_:)``.
  package var smallScript: String {
    let printer = Printer(isSmall: true)
    let facts = (variables + Self.symbols.flatMap(printer.entries)).map { fact in
      let name = "|: \(printer.words(fact))|"
      let text = printer.text(fact)
      return "(declare-const \(name) \(printer.name(fact.sort))) (assert (= \(name) \(text)))"
        + (fact.sort == .bool ? "" : " (assert (< (- 1) \(text) \(fact.sort.smallSize)))")
    }
    return script(printer, (Self.inductive.map { $0.formula.closed() } + premises).distinct)
      + facts.joined(separator: "\n")
  }

  /// The step of an example, the invariant that it breaks, and the facts that these two read.
  package func describe(_ solution: [(name: String, value: String)]) -> [String] {
    let printer = Printer(isSmall: true)
    let values = Dictionary(solution) { $1 }
    func list(_ facts: [Formula]) -> String {
      facts.compactMap { fact in
        let words = printer.words(fact)
        let value = values[": \(printer.words(fact))"] ?? "0"
        if fact.symbol != nil, value == "0" || value == "false" { return nil }
        return value == "true" ? words : "\(words) = \(fact.sort.name(of: Int(value) ?? 0))"
      }.joined(separator: ", ")
    }
    guard let action, let goal else { return [] }
    let read = (action.rules.map(\.condition) + [goal.formula]).flatMap(\.symbols).distinct
    return [
      "The step \(action.name)(\(list(action.parameters))) breaks the invariant \"\(goal.name)\" for \(list(goal.formula.universals)).",
      "Before it, all of Specification+Invariants.swift holds. Values that are false or zero are left out:",
    ]
      + read.map { symbol in
        let facts = list(printer.entries(of: symbol))
        return "  " + (facts.isEmpty ? "\(printer.name(symbol)): none" : facts)
      }
  }

  private var variables: [Formula] { (action?.parameters ?? []) + (goal?.formula.universals ?? []) }

  private func script(_ printer: consuming Printer, _ premises: [Formula]) -> String {
    var lines = printer.declarations(of: Self.symbols)
    lines += variables.map { "(declare-const \(printer.binding($0)))" }
    lines += (assumptions.flatMap(\.value).map { $0.closed() } + premises).map {
      "(assert \(printer.text($0)))"
    }
    lines += updates.map { printer.define($0) }
    if let goal, case let text = printer.text(goal.formula) {
      lines.append("(assert (not \(text)))")
      if goal.method == .stepsAndHeights {
        lines.append("(assert (=> (< 0 H) (let ((H (- H 1))) \(text))))")
      }
    }
    return lines.joined(separator: "\n") + "\n"
  }
}

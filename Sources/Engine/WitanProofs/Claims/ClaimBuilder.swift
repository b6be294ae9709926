import Witan

/// An assumption or a conclusion of a claim built in Swift.
public struct ClaimPart: Hashable, Sendable {
  enum Role: Hashable, Sendable { case assumed, proved }

  let role: Role
  let term: Term
}

/// Adds an assumption to a claim.
public func Assume(_ term: Term) -> ClaimPart { ClaimPart(role: .assumed, term: term) }

/// Adds a conclusion to a claim.
public func Prove(_ term: Term) -> ClaimPart { ClaimPart(role: .proved, term: term) }

/// Collects assumptions and conclusions.
@resultBuilder
public enum ClaimBuilder {
  public static func buildBlock(_ parts: [ClaimPart]...) -> [ClaimPart] { parts.flatMap { $0 } }
  public static func buildExpression(_ part: ClaimPart) -> [ClaimPart] { [part] }
  public static func buildArray(_ parts: [[ClaimPart]]) -> [ClaimPart] { parts.flatMap { $0 } }
  public static func buildOptional(_ parts: [ClaimPart]?) -> [ClaimPart] { parts ?? [] }
  public static func buildEither(first parts: [ClaimPart]) -> [ClaimPart] { parts }
  public static func buildEither(second parts: [ClaimPart]) -> [ClaimPart] { parts }
}

extension Claim {
  /// A theorem: the conclusions follow from the assumptions for all values of the variables.
  ///
  /// ```swift
  /// try Claim("half a sum is between") {
  ///   Assume(low <= high)
  ///   Prove((low + high) / 2 >= low)
  /// }
  /// ```
  public init(
    _ title: String, budget: UInt32 = Claim.defaultBudget, logic: String? = nil,
    @ClaimBuilder _ parts: () -> [ClaimPart]
  ) throws(FormatError) {
    let parts = parts()
    let assumed = parts.filter { $0.role == .assumed }.map(\.term)
    let proved = parts.filter { $0.role == .proved }.map(\.term)
    // Assert the negated conclusions: the theorem holds if no assignment satisfies them.
    let terms = assumed + [!Term.all(proved)]
    if let mistake = Term.mistake(in: terms) { throw .invalid(mistake) }
    var lines = logic.map { ["(set-logic \($0))"] } ?? []
    lines += Term.symbols(of: terms).map(\.declaration)
    lines += terms.map { "(assert \($0.text))" }
    try self.init(
      title, script: Array((lines.joined(separator: "\n") + "\n").utf8), budget: budget)
  }
}

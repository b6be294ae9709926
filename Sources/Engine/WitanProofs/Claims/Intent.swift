import Witan

/// A specification of an operation: if all preconditions (`guards`) hold before it, all
/// postconditions (`posts`) hold afterwards.
///
/// The intent is proved if no assignment satisfies the preconditions and violates a postcondition.
/// Finding an assignment that satisfies both wouldn't be enough, because that shows only that the
/// operation can succeed.
public struct Intent: Hashable, Sendable {
  public var title: String
  /// Preconditions.
  public var guards: [Term]
  /// Postconditions.
  public var posts: [Term]

  public init(_ title: String, guards: [Term] = [], posts: [Term]) {
    self.title = title
    self.guards = guards
    self.posts = posts
  }

  /// Conservation of value: the sum of all balances doesn't change.
  ///
  /// Each account has an initial balance and a change. The guards must relate the changes to each
  /// other; otherwise the claim is refuted with changes that create or destroy value. Changes to an
  /// account that is listed several times are added up.
  public static func conservation(
    _ title: String, accounts: [(name: String, change: Term)], guards: [Term] = []
  ) -> Intent {
    var changes: [(name: String, change: Term)] = []
    for account in accounts {
      if let index = changes.firstIndex(where: { $0.name == account.name }) {
        changes[index].change = changes[index].change + account.change
      } else {
        changes.append(account)
      }
    }
    // Avoid collisions between account names and the names for final balances.
    var suffix = " after"
    while changes.contains(where: { $0.name.hasSuffix(suffix) }) { suffix += " that" }
    let before = changes.map { Term.int($0.name) }
    let after = changes.map { Term.int($0.name + suffix) }
    let moves = zip(zip(before, after), changes).map { pair, account in
      pair.1 .== pair.0 + account.change
    }
    return Intent(title, guards: guards + moves, posts: [Term.sum(after) .== Term.sum(before)])
  }

  public func claim(budget: UInt32 = Claim.defaultBudget) throws(FormatError) -> Claim {
    try Claim(title, budget: budget) {
      for term in guards { Assume(term) }
      for term in posts { Prove(term) }
    }
  }
}

/// A solver's rulings, by claim.
@_documentation(visibility: internal)
public struct Rulings: Sendable {
  private var rulings: [Digest: Ruling] = [:]
  /// The claims' digests, oldest first.
  private var order: ArraySlice<Digest> = []
  private let limit: Int
  private var weight = 0

  /// Creates an empty cache that forgets its oldest rulings when it has more than `limit`. A ruling
  /// with a long counterexample or reason counts as several.
  public init(limit: Int = .max) { self.limit = limit }

  /// Checks all claims now.
  public init(on claims: [any Provable], by solver: (any Provable) -> Ruling) {
    self.init()
    for claim in claims { add(solver(claim), for: claim.digest) }
  }

  public subscript(claim: any Provable) -> Ruling? { rulings[claim.digest] }

  package subscript(digest: Digest) -> Ruling? { rulings[digest] }

  package mutating func add(_ ruling: Ruling, for digest: Digest) {
    let replaced = rulings.updateValue(ruling, forKey: digest)
    weight += ruling.weight - (replaced?.weight ?? 0)
    if replaced == nil { order.append(digest) }
    while weight > limit, let oldest = order.popFirst() {
      weight -= rulings.removeValue(forKey: oldest)?.weight ?? 0
    }
  }
}

extension Ruling {
  fileprivate var weight: Int {
    1 + ((counterexample?.count ?? 0) + (outcome.reason ?? "").utf8.count) / 128
  }

  /// A placeholder for a ruling that isn't known. It counts as an unavailable solver, so it neither
  /// makes a request invalid nor puts its proposer under suspicion.
  package static let missing = Ruling(.rejected(.unavailable("the claim isn't checked yet")))
}

/// A solver's rulings, by claim.
public struct Rulings: Sendable {
  private var rulings: [Digest: Ruling] = [:]
  /// The claims' digests, oldest first.
  private var order: ArraySlice<Digest> = []
  private let limit: Int

  /// Beyond `limit` rulings, the oldest are forgotten.
  public init(limit: Int = .max) { self.limit = limit }

  /// Judges all claims now.
  public init(on claims: [any Provable], by judge: (any Provable) -> Ruling) {
    self.init()
    for claim in claims { add(judge(claim), for: claim.digest) }
  }

  public subscript(claim: any Provable) -> Ruling? { rulings[claim.digest] }

  package subscript(digest: Digest) -> Ruling? { rulings[digest] }

  package mutating func add(_ ruling: Ruling, for digest: Digest) {
    guard rulings.updateValue(ruling, forKey: digest) == nil else { return }
    order.append(digest)
    if order.count > limit { rulings[order.removeFirst()] = nil }
  }
}

extension Ruling {
  /// Stands for a ruling that isn't known. It is evidence against no one.
  package static let missing = Ruling(.rejected(.unavailable("the claim isn't judged yet")))
}

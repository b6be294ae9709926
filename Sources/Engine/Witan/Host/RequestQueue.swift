/// The order in which requests are proposed.
///
/// Every request must be returned eventually, no matter how many are added after it: replicas
/// replace a leader that keeps a request waiting while nothing else happens.
public protocol RequestQueue: Sendable {
  /// Adds a new request, or one that was proposed and not decided. `sender` is the machine or
  /// member from which it came. `rulings` are the solver's latest ones, for an order that depends
  /// on claims.
  mutating func append(_ request: Request, from sender: WorkAccount.Owner, rulings: Rulings)

  mutating func remove(_ digests: [Digest])

  /// Removes and returns up to `count` requests whose ``Request/footprint``s fit in `bytes`.
  mutating func next(count: Int, bytes: Int) -> [Digest]
}

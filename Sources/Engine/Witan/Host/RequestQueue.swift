/// The order in which requests are proposed.
///
/// Every request must be returned eventually, no matter how many are added after it: replicas
/// replace a leader that keeps a request waiting while nothing else happens.
public protocol RequestQueue: Sendable {
  /// A value that the order depends on besides the request itself.
  associatedtype Weight: Sendable

  /// Adds a new request, or one that was proposed and not decided.
  mutating func append(_ request: Request, weight: Weight)

  mutating func remove(_ digests: [Digest])

  /// Removes and returns up to `count` requests whose ``Request/footprint``s fit in `bytes`.
  mutating func next(count: Int, bytes: Int) -> [Digest]
}

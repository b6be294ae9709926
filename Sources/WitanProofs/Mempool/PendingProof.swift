import Witan

/// A proved item that waits for a block.
public protocol PendingProof: Sendable {
  var digest: Digest { get }
  var author: PublicKey { get }
  /// The size in a block.
  var byteCount: Int { get }
  var claimCount: Int { get }
  /// The budget for judging it.
  var budget: UInt64 { get }
  var spends: [Spend] { get }
}

extension SignedClaim: PendingProof {
  public var byteCount: Int { encoded.count }
  public var claimCount: Int { 1 }
  public var budget: UInt64 { UInt64(claim.budget) }
  public var spends: [Spend] { claim.spends }
}

/// The limits of a mempool.
public struct MempoolLimits: Hashable, Sendable {
  /// The maximum number of claims.
  public var claims = 10_000
  /// The maximum total size of claims.
  public var bytes = 64 << 20
  /// The maximum number of claims per author.
  public var claimsPerAuthor = 1_000
  /// The time after which a waiting claim expires.
  public var lifetime = Micros.seconds(600)
  /// The number of blocks in which a claim can be skipped before it goes first; nil for no limit.
  public var maximumWait: UInt64?
  /// Whether claims that spend the same item are removed. Otherwise they are kept, but never put
  /// into the same block.
  public var refusesConflicts = true
  /// The number of contested items to remember.
  public var contested = 10_000

  public init() {}

  /// No limits, for a mempool whose content is limited elsewhere.
  static var boundless: MempoolLimits {
    var limits = MempoolLimits()
    (limits.claims, limits.bytes, limits.claimsPerAuthor) = (.max, .max, .max)
    limits.lifetime = Micros(.max)
    limits.refusesConflicts = false
    return limits
  }
}

/// The reason why a mempool refuses a claim.
public enum MempoolRefusal: Error, Hashable, Sendable {
  /// The claim is already in the mempool.
  case duplicate
  /// The claim isn't proved.
  case notProved
  /// Another claim spends the same item; both are dropped.
  case conflict(Spend)
  /// The mempool is full of claims that are at least as difficult.
  case notDifficultEnough
  /// The author has reached the limit with claims that are at least as difficult.
  case tooManyOfAuthor
}

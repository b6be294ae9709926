import Witan

/// The reason why a claim, and any block that contains it, is invalid.
public enum ClaimError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The claim can't be decoded.
  case malformed(FormatError)
  /// The signature of this key is missing or wrong.
  case unsigned(PublicKey)
  /// The claim's budget of solver steps exceeds the limit for a single claim.
  case budget(UInt32, limit: UInt32)
  /// The claim is identical to the earlier claim at this index of the block.
  case repeated(Int)
  /// The earlier claim at this index of the block spends the same item.
  case conflict(with: Int, over: Spend)
  /// A counterexample shows that the claim is false.
  case refuted

  public var description: String {
    switch self {
    case .malformed(let error): "it can't be read: \(error)"
    case .unsigned(let key): "the signature of \(key.short)… is missing or wrong"
    case .budget(let budget, let limit): "its budget is \(budget); at most \(limit) is allowed"
    case .repeated(let index): "it is the same as claim \(index)"
    case .conflict(let index, let spend):
      "claim \(index) spends \(spend.thing.short)… of \(spend.owner.short)… too"
    case .refuted: "it has a counterexample"
    }
  }
}

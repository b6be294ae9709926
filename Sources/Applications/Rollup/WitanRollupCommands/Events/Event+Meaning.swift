import WitanEvents
import WitanRollup
import WitanRollupEvents

extension Event {
  /// The name of the value in `detail`, if it has one.
  var meaning: String? {
    let words: [String]
    switch kind {
    case .slotEnd: words = ["no block", "with a block"]
    case .committeeMember: words = ["honest", "lazy", "byzantine"]
    case .blockProposed: words = ["", "a wrong block", "one of two blocks"]
    case .l1Submission: words = ["submitted", "too late", "too few attestations"]
    case .messageDropped: words = ["a block", "an attestation"]
    case .blockVerified: words = ["not equal", "equal"]
    case .rewardPaid: words = ["for a pending block", "for a proven block", "fees"]
    case .slashed:
      words = ["named by the slasher", "no contribution to a seed", "an invalid block"]
    case .callRefused: return ContractError(rawValue: detail)?.description
    default: return nil
    }
    return words.indices.contains(Int(detail)) ? words[Int(detail)] : nil
  }
}

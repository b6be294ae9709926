import Witan
import WitanText

/// What the commands say about the faults that a set of members tolerates.
extension Membership {
  /// The number of members that may stop or lie, whichever they are.
  var toleratedFaults: Int { toleratedFailures(among: members.map(\.id)) ?? 0 }

  /// Names the members without which there is no quorum. Nil if there are none.
  var faultWarning: String? {
    let voters = members.filter { $0.power > 0 }
    let needed = voters.filter { quorum.includesCorrect($0.power) }.map { "\($0.id)" }
    guard !needed.isEmpty else { return nil }
    let result = "stops the network until a successor is founded"
    guard needed.count < voters.count else {
      return "with fewer than four members, none may fail: one lost disk \(result)"
    }
    let subject = needed.count == 1 ? "\(needed[0]) has" : "\(needed.listed(by: "and")) each have"
    return
      "\(subject) a third of the voting power or more, and may not fail: one such lost disk \(result)"
  }

  var toleranceFacts: [Fact] {
    [
      Fact("faultyTolerated", .count(toleratedFaults), "tolerated faults"),
      Fact("longestFaultyRun", .count(longestFaultyRun), "faulty leaders in a row"),
      Fact(
        "faultWarning", .optional(faultWarning, JSON.string), faultWarning == nil ? nil : "warning",
        faultWarning ?? "", .bad),
    ]
  }
}

extension Governance {
  /// The warning for the members to which a change leads. Nil if it leaves them as they are.
  func faultWarning(after change: NetworkChange) -> String? {
    guard let next = applying(change)?.nextMembers, next != nextMembers else { return nil }
    return (try? Membership(next))?.faultWarning
  }
}

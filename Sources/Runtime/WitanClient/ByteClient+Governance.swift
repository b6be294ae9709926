import Witan
import WitanText

/// Changes of the network. They work with any application.
extension ByteClient {
  /// The members, parameters and pending changes, as a quorum reports them. Waits until one does.
  public func governance() async throws -> Governance {
    while true {
      do {
        let answer = try await read(Governance.question, .fast(operation: nil, .sameAnswer))
        return try CBOR.decode(from: answer.result)
      } catch ClientFailure.unanswered {
        try await Task.sleep(for: .milliseconds(40))
      }
    }
  }

  /// Approves a change with this client's key, which must be that of an administrator or a member.
  ///
  /// Refuses a change of members after which those that vote now, together with new ones, are no quorum.
  /// The network itself would never let it take effect.
  @discardableResult
  public func approve(_ change: NetworkChange) async throws -> Approval {
    let present = try await governance()
    if let next = present.applying(change)?.nextMembers, next != present.nextMembers,
      change != .cancel
    {
      let statuses = await statuses(within: .seconds(2))
      let members = present.members
      let absent = next.filter { member in
        guard let seat = members.seat(of: member.id), members[seat].power > 0 else { return false }
        return members[seat].key != member.key || statuses[member.id]?["votes"] != .bool(true)
      }
      guard
        try Membership(next).toleratedFailures(
          among: next.filter { !absent.contains($0) }.map(\.id)) != nil
      else {
        let names = absent.map { "\($0.id)" }.listed(by: "and")
        return .refused(
          reason: "the next members would have no quorum, because \(names) wouldn't vote")
      }
    }
    return try CBOR.decode(from: await submit(change.operation))
  }
}

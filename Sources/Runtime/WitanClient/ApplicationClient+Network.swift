import Witan
import WitanText

/// The network itself. A client of `NoApplication` can do this in the network of any application.
extension ApplicationClient {
  public var genesis: Genesis { shared.genesis }

  /// The key that signs this client's calls.
  public var key: PublicKey { driver.key }

  /// The latest known members.
  public var members: Membership { driver.members.withLock { $0 } }

  /// The members, parameters and pending changes, as a quorum reports them.
  public func governance() async throws -> Governance {
    try await perform(.governance).value(or: Never.self)
  }

  /// Approves a change with this client's key, which must be that of an administrator or a member.
  ///
  /// Refuses a change of members after which those that vote now, together with new ones, are no
  /// quorum. The network itself would never let it take effect.
  @discardableResult
  public func approve(_ change: NetworkChange) async throws -> Approval {
    let present = try await governance()
    if let next = present.applying(change)?.nextMembers, next != present.nextMembers,
      change != .cancel
    {
      let members = present.members
      let health = await NetworkHealth(of: members, statuses: statuses(within: .seconds(2)))
      let absent = next.filter { member in
        guard let seat = members.seat(of: member.id), members[seat].power > 0 else { return false }
        // The member that is to be removed may be the one that claims a cut.
        return members[seat].key != member.key
          || [.missing, .notVoting].contains(health.standing(of: member.id))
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
    return try await perform(.approve(change)).value(or: Never.self)
  }

  /// Asks each node a question that it answers by itself, with one of the handlers in
  /// `NodeConfiguration.questions`. Returns the answers that arrive within this time. They aren't
  /// verified: any of them may come from a faulty replica, or be forged by a node that forwards it.
  public func askNodes(
    _ method: String, _ argument: [UInt8] = [], within time: Duration = .seconds(2)
  ) async -> [ReplicaID: [UInt8]] {
    await results(of: NodeQuestion(method: method, argument: argument), within: Micros(time))
      .compactMapValues { $0.string.flatMap { Hex.decode($0) } }
  }

  /// The states of the replicas that answer within this time. They aren't verified.
  package func statuses(within time: Micros) async -> [ReplicaID: JSON] {
    await results(of: NodeQuestion(method: "status", argument: []), within: time)
      .mapValues(\.withShortTexts)
  }

  private func results(of question: NodeQuestion, within time: Micros) async -> [ReplicaID: JSON] {
    let link = shared.link
    return await withCheckedContinuation { continuation in
      shared.submit { [driver] in
        driver.catchUp()
        link.ask(question, within: time) { continuation.resume(returning: $0) }
      }
    }
  }
}

extension JSON {
  /// A faulty member's status may have texts of many mebibytes, which commands would print.
  fileprivate var withShortTexts: JSON {
    let limit = 1_000
    return switch self {
    case .string(let text): .string(text.shortened(to: limit))
    case .array(let values): .array(values.map(\.withShortTexts))
    case .object(let members):
      .object(
        members.map { .init(key: $0.key.shortened(to: limit), value: $0.value.withShortTexts) })
    default: self
    }
  }
}

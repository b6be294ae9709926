import Witan

/// The rules for which blocks and states a replica may still send to former members and to removed
/// followers.
struct DisclosureRules: Sendable {
  private let followers: [Member]
  /// For each follower of the genesis that has been removed, the block that removed it.
  private var removals: [ReplicaID: SequenceNumber] = [:]

  init(_ genesis: Genesis) { followers = genesis.followers }

  /// Updates `removals` from the list of followers in the state on which `block` is executed.
  mutating func record(_ governance: Governance, before block: SequenceNumber) {
    for follower in followers {
      let removal = removals[follower.id] ?? block.previous
      if !governance.followers.contains(follower) {
        removals[follower.id] = removal
      } else if block > removal {
        removals[follower.id] = nil
      }
    }
  }

  /// Checks that a removed follower isn't sent the block that removed it, or a later one, unless it
  /// has been a member. Returns a description of the violation, or nil.
  func problemOfFeed(_ step: Tracer.Output, by host: borrowing Host) -> String? {
    guard case .message(.feed(let feed), let receiver?) = step,
      case .decision(let decision) = feed.body.content,
      let removal = removals[receiver], decision.sequence >= removal,
      !Self.isMember(receiver, since: 0, by: host.verifier)
    else { return nil }
    return "it feeds block \(decision.sequence) to \(receiver), which block \(removal) has removed"
  }

  /// Checks that a block or state of some epoch is sent only to a replica that is a member in that
  /// epoch or a later one. Returns a description of the violation, or nil.
  func problem(of message: Message, to receiver: ReplicaID, by host: borrowing Host) -> String? {
    var first: Epoch?
    switch message {
    case .decision(let decision): first = decision.body.certificate.epoch
    case .block(let block): first = block.body.header.epoch
    case .manifest(let manifest): first = manifest.body.certificate?.epoch
    // A chunk of pages doesn't say which state it belongs to, so assume the latest epoch.
    case .chunk: first = host.verifier.latestEpoch
    default: break
    }
    guard let first, !Self.isMember(receiver, since: first, by: host.verifier) else { return nil }
    return
      "it sends a \(message.kind?.name ?? "request") of epoch \(first) to \(receiver), which is no longer a member"
  }

  /// Whether a replica may have been a member in epoch `first` or a later one. An epoch whose
  /// members the verifier doesn't know counts in the replica's favour.
  private static func isMember(_ id: ReplicaID, since first: Epoch, by verifier: Verifier) -> Bool {
    (first.rawValue...max(first, verifier.latestEpoch).rawValue).reversed().contains {
      verifier.members(of: Epoch($0)).map { $0.seat(of: id) != nil } ?? true
    }
  }
}

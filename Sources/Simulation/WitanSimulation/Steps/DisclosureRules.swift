import Witan

/// The rules for what former members and removed followers may still get.
struct DisclosureRules: Sendable {
  private let followers: [Member]
  /// The block that has removed each of the first followers.
  private var removals: [ReplicaID: SequenceNumber] = [:]

  init(_ genesis: Genesis) { followers = genesis.followers }

  /// Notes the followers that a machine's state lacks before it executes a block.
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

  /// A removed follower must get no later block, unless it has become a member.
  func faultOfFeed(_ step: Tracer.Output, by host: borrowing Host) -> String? {
    guard case .message(.feed(let feed), let receiver?) = step,
      case .decision(let decision) = feed.body.content,
      let removal = removals[receiver], decision.sequence >= removal,
      !Self.isMember(receiver, since: 0, by: host.verifier)
    else { return nil }
    return "it feeds block \(decision.sequence) to \(receiver), which block \(removal) has removed"
  }

  /// A replica may get blocks and states only from epochs in which, or after which, it is a member.
  func fault(of message: Message, to receiver: ReplicaID, by host: borrowing Host) -> String? {
    var first: Epoch?
    switch message {
    case .decision(let decision): first = decision.body.certificate.epoch
    case .block(let block): first = block.body.header.epoch
    case .manifest(let manifest): first = manifest.body.certificate?.epoch
    // Pages don't say which state they belong to.
    case .chunk: first = host.verifier.latestEpoch
    default: break
    }
    guard let first, !Self.isMember(receiver, since: first, by: host.verifier) else { return nil }
    return
      "it sends a \(message.kind?.name ?? "request") of epoch \(first) to \(receiver), which is no longer a member"
  }

  /// Whether a replica may have been a member in this epoch or a later one.
  private static func isMember(_ id: ReplicaID, since first: Epoch, by verifier: Verifier) -> Bool {
    (first.rawValue...max(first, verifier.latestEpoch).rawValue).reversed().contains {
      verifier.members(of: Epoch($0)).map { $0.seat(of: id) != nil } ?? true
    }
  }
}

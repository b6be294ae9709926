import Witan
import WitanText

/// Bounds the messages that one correct machine sends for each request, as
/// `Documentation/Reference/Consensus.md` describes them. A backlog of requests would otherwise cause
/// a storm of messages, which no other rule notices because the requests still run.
///
/// ```
/// message                          limit
/// -------------------------------  -------------------------------------------------------------
/// an endorsement, to all           one for each time that the application is offered the request
/// a copy of the request            pauses that grow by half; to a leader also at a steady rate
/// an endorsement, to one member    one for each copy from it, and one of each member with a copy
/// ```
struct TrafficRules: Sendable {
  /// The messages for one request between this machine and one other member.
  private struct Exchange: Sendable {
    var receivedCopies = 0
    var sentCopies = 0
    var sentEndorsements = 0
    /// The copies since the latest offer, while the member was a backup and while it led.
    var recentCopies = (toBackup: 0, toLeader: 0)
  }

  private struct Traffic: Sendable {
    var offers = 0
    var offeredAt: Micros = 0
    var announcements = 0
    var exchanges: [ReplicaID: Exchange] = [:]
  }

  private var requests: [Digest: Traffic] = [:]

  mutating func recordOffer(of request: Digest, at now: Micros) {
    var traffic = requests.removeValue(forKey: request) ?? Traffic()
    traffic.offers += 1
    traffic.offeredAt = now
    for index in traffic.exchanges.values.indices {
      traffic.exchanges.values[index].recentCopies = (0, 0)
    }
    requests[request] = traffic
  }

  mutating func recordCopy(of request: Digest, from sender: ReplicaID) {
    requests[request, default: Traffic()].exchanges[sender, default: Exchange()].receivedCopies += 1
  }

  mutating func problem(ofAnnouncing request: Digest) -> String? {
    requests[request, default: Traffic()].announcements += 1
    guard let traffic = requests[request], traffic.announcements > traffic.offers else {
      return nil
    }
    return "it sends its endorsement of the request \(request.short) to all members again"
  }

  mutating func problem(ofEndorsing request: Digest, to receiver: ReplicaID, among members: Int)
    -> String?
  {
    let exchange = update(request, with: receiver) { $0.sentEndorsements += 1 }
    // The endorsements that go with a copy leave before it.
    let limit = exchange.receivedCopies + members * (exchange.sentCopies + 1)
    guard exchange.sentEndorsements > limit else { return nil }
    return "it sends \(receiver) more than \(limit) endorsements of the request \(request.short)"
  }

  mutating func problem(
    ofCopying request: Digest, to receiver: ReplicaID, by replica: borrowing Replica, at now: Micros
  ) -> String? {
    let isLeader = receiver == replica.currentLeader
    let copies = update(request, with: receiver) {
      $0.sentCopies += 1
      if isLeader { $0.recentCopies.toLeader += 1 } else { $0.recentCopies.toBackup += 1 }
    }.recentCopies
    let age = now - (requests[request]?.offeredAt ?? now)
    let shortest = max(2, Micros(replica.parameters.minimumViewTimeout) / 4)
    let rounds =
      2 + sequence(first: shortest) { $0 * 3 / 2 }.prefix { $0 < age }.count { _ in true }
    let limit = rounds + (isLeader ? Int(age.rawValue / shortest.rawValue) : 0)
    guard (isLeader ? copies.toLeader : copies.toBackup) > limit else { return nil }
    return "it sends \(receiver) the request \(request.short) more than \(limit) times "
      + "in \(Human.time(age))"
  }

  private mutating func update(
    _ request: Digest, with member: ReplicaID, _ change: (inout Exchange) -> Void
  ) -> Exchange {
    change(&requests[request, default: Traffic()].exchanges[member, default: Exchange()])
    return requests[request]?.exchanges[member] ?? Exchange()
  }
}

import Witan

/// Lets packets pass only where real nodes would have a connection, once members or keys change.
struct ConnectionKeys: Sendable {
  /// The number of keys that were given to machines after the start.
  private(set) var laterKeys = 0
  /// The members of each epoch that a machine has known.
  private var members: [Epoch: Membership] = [:]
  private var latest: Epoch = 0
  /// The rule of a node, by the latest epoch that it knows.
  private var rules: [Epoch: MemberKeys] = [:]

  mutating func recordKey() { laterKeys += 1 }

  /// Whether one of two correct machines has closed the other's connection, because that was
  /// removed. Faulty machines keep theirs, so that they can attack the replica.
  static func isClosed(
    for content: Packet.Content, from sender: Int, to receiver: Int, among machines: inout Machines
  ) -> Bool {
    switch content {
    // Feeds and administrators have connections of their own.
    case .message(.feed), .request: return false
    default: break
    }
    guard sender < machines.count, machines[sender].isHonest, machines[receiver].isHonest else {
      return false
    }
    return machines[sender].host.hasDismissed(machines[receiver].id)
      || machines[receiver].host.hasDismissed(machines[sender].id)
  }

  /// The key that the sender of a reply has proved to the client's connection. A faulty machine that
  /// replies in a correct member's name has stolen that member's retired key, if there is one.
  static func provedKey(for content: Packet.Content, from sender: Int, among machines: Machines)
    -> PublicKey?
  {
    guard case .reply(let reply) = content else { return nil }
    let verifier = machines[sender].host.engine.replica.verifier
    let named = verifier.members(of: reply.statement.epoch)?.members.first { $0.id == reply.signer }
    let own = machines[sender].signers.map(\.publicKey)
    guard let named, machines.indices.contains(Int(named.id.rawValue)) else { return own[0] }
    guard !own.contains(named.key) else { return named.key }
    let stolen = machines[Int(named.id.rawValue)].signers.map(\.publicKey)
    return stolen.prefix { $0 != named.key }.last ?? own[0]
  }

  /// Whether either side has a key with which it can open a connection for this packet.
  mutating func carries(
    _ content: Packet.Content, from sender: Int, to receiver: Int, among machines: Machines
  ) -> Bool {
    // Feeds have connections of their own.
    guard case .message(let message) = content, message.kind != .feed else { return true }
    let from = endpoint(sender, machines)
    let to = endpoint(receiver, machines)
    return [true, false].contains { senderDials in
      let receiver = from.rule.owner(of: to.key, dialled: senderDials ? to.id : nil)
      let sender = to.rule.owner(of: from.key, dialled: senderDials ? nil : from.id)
      return receiver?.standing.allowsSending(message.kind) == true
        && sender?.standing.allowsReceiving(message.kind) == true
    }
  }

  /// A machine's rule, and the one key with which it connects. Its operator changes that key when
  /// the machine knows the new members, or else one epoch later.
  private mutating func endpoint(_ index: Int, _ machines: Machines) -> (
    id: ReplicaID, key: PublicKey, rule: MemberKeys
  ) {
    let id = machines[index].id
    let verifier = machines[index].host.engine.replica.verifier
    let epoch = verifier.latestEpoch
    var rule = rules[epoch] ?? MemberKeys([])
    if rule.members.isEmpty {
      for known in [epoch.previous, epoch] {
        members[known] = verifier.members(of: known)
        rule.admit(members[known]?.members ?? [])
      }
      rules[epoch] = rule
      latest = max(latest, epoch)
    }
    let own = machines[index].signers.map(\.publicKey)
    let first = max(epoch, latest.previous)
    // A replica that isn't a member in that epoch is about to join, or has left.
    let listed = [first, latest, first.previous].lazy.compactMap { [members] in
      members[$0]?.members.first { $0.id == id }?.key
    }
    return (id, listed.first(where: own.contains) ?? own[0], rule)
  }
}

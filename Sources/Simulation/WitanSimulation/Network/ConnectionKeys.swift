import Witan

/// Models which machines can connect to each other after members or keys have changed, so that a
/// packet passes only where real nodes would have a connection.
struct ConnectionKeys: Sendable {
  /// The number of keys that were given to machines after the start.
  private(set) var laterKeys = 0
  /// The members of each epoch that a machine has known.
  private var members: [Epoch: Membership] = [:]
  private var latest: Epoch = 0
  /// The keys that a node accepts on its connections, by the latest epoch that the node knows.
  private var rules: [Epoch: MemberKeys] = [:]

  mutating func recordKey() { laterKeys += 1 }

  /// Whether the connection for a packet is closed, because one of the two machines has seen the
  /// other removed from the members. Connections of a machine with an adversary stay open, so that
  /// it can go on attacking.
  static func isClosed(
    for content: Packet.Content, from sender: Int, to receiver: Int, among machines: inout Machines
  ) -> Bool {
    switch content {
    // Feeds (blocks for followers) and administrators' requests don't use the connections between
    // members.
    case .message(.feed), .request: return false
    default: break
    }
    guard sender < machines.count, machines[sender].isHonest, machines[receiver].isHonest else {
      return false
    }
    return machines[sender].host.hasDismissed(machines[receiver].id)
      || machines[receiver].host.hasDismissed(machines[sender].id)
  }

  /// The key with which the sender of a reply has authenticated its connection to the client; nil
  /// for other packets. A faulty machine that replies in another member's name is assumed to have
  /// stolen that member's previous key, if the member has replaced one.
  static func authenticatedKey(
    for content: Packet.Content, from sender: Int, among machines: Machines
  )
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

  /// Whether two machines have a connection that may carry this packet, given the key that each
  /// presents and the keys that each accepts. Either machine may be the one that dials.
  mutating func carries(
    _ content: Packet.Content, from sender: Int, to receiver: Int, among machines: Machines
  ) -> Bool {
    // Only messages between members are restricted. Feeds (blocks for followers) use separate
    // connections.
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

  /// The key that a machine presents on its connections, and its rule for accepting the keys of
  /// others. The operator is assumed to switch to a new key as soon as the machine knows the epoch
  /// that lists it, or at the latest when the network is one epoch further.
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
        rule.advance(to: members[known]?.members ?? [])
      }
      rules[epoch] = rule
      latest = max(latest, epoch)
    }
    let own = machines[index].signers.map(\.publicKey)
    let first = max(epoch, latest.previous)
    // If the replica isn't a member in epoch `first`, it is about to join or has left, so also look
    // for its key in the latest epoch and in the one before `first`.
    let listed = [first, latest, first.previous].lazy.compactMap { [members] in
      members[$0]?.members.first { $0.id == id }?.key
    }
    return (id, listed.first(where: own.contains) ?? own[0], rule)
  }
}

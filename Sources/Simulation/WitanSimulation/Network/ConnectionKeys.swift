import Witan

/// Once a key is replaced, messages pass only where real nodes would have a connection.
struct ConnectionKeys: Sendable {
  /// The number of keys that were given.
  var count = 0
  /// The members of each epoch that a machine has known.
  var members: [Epoch: Membership] = [:]
  var latest: Epoch = 0
  /// The rule of a node, by the latest epoch that it knows.
  var rules: [Epoch: MemberKeys] = [:]

  /// Whether either side can open a connection that carries this packet.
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
    let own = ([machines[index].signer] + machines[index].laterSigners).map(\.publicKey)
    let first = max(epoch, latest.previous)
    // A replica that isn't a member in that epoch is about to join, or has left.
    let listed = [first, latest, first.previous].lazy.compactMap { [members] in
      members[$0]?.members.first { $0.id == id }?.key
    }
    return (id, listed.first(where: own.contains) ?? own[0], rule)
  }
}

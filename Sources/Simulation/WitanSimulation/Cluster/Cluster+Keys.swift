import Witan

/// Replaced keys. Once there is one, messages pass only where real nodes would have a connection.
extension Cluster {
  struct ConnectionKeys: Sendable {
    /// The number of keys that were given.
    var count = 0
    /// The members of each epoch that a machine has known.
    var members: [Epoch: Membership] = [:]
    var latest: Epoch = 0
    /// The rule of a node, by the latest epoch that it knows.
    var rules: [Epoch: MemberKeys] = [:]
  }

  /// Gives a replica an additional key, for a later epoch.
  public mutating func give(_ signer: Signer, to id: ReplicaID) {
    for index in homes(of: id) {
      machines[index].host.add(signer)
      machines[index].laterSigners.append(signer)
    }
    for index in coalitions.indices { coalitions[index].signers[id]?.append(signer) }
    connectionKeys = connectionKeys ?? ConnectionKeys()
    connectionKeys?.count += 1
  }

  mutating func replaceKey(of machine: Int) {
    let index = 1 << 24 + (connectionKeys?.count ?? 0)
    let authority = SimulatedAuthority(seed: configuration.seed)
    for signer in Self.signers(index..<index + 1, configuration, authority: authority) {
      give(signer, to: machines[machine].id)
    }
  }

  /// Whether either side can open a connection that carries this packet.
  mutating func hasConnection(for index: UInt32, to receiver: Int) -> Bool {
    guard case .message(let message) = packets.content(at: index) else { return true }
    let from = endpoint(packets[index].sender)
    let to = endpoint(receiver)
    return [true, false].contains { senderDials in
      let receiver = from.rule.owner(of: to.key, dialled: senderDials ? to.id : nil)
      let sender = to.rule.owner(of: from.key, dialled: senderDials ? nil : from.id)
      return receiver?.standing.allowsSending(message.kind) == true
        && sender?.standing.allowsReceiving(message.kind) == true
    }
  }

  /// A machine's rule, and the one key with which it connects. Its operator changes that key when
  /// the machine knows the new members, or else one epoch later.
  private mutating func endpoint(_ index: Int) -> (id: ReplicaID, key: PublicKey, rule: MemberKeys)
  {
    var keys = connectionKeys.take() ?? ConnectionKeys()
    defer { connectionKeys = keys }
    let id = machines[index].id
    let verifier = machines[index].host.engine.replica.verifier
    let epoch = verifier.latestEpoch
    var rule = keys.rules[epoch] ?? MemberKeys([])
    if rule.members.isEmpty {
      for known in [epoch.previous, epoch] {
        keys.members[known] = verifier.members(of: known)
        rule.admit(keys.members[known]?.members ?? [])
      }
      keys.rules[epoch] = rule
      keys.latest = max(keys.latest, epoch)
    }
    let own = ([machines[index].signer] + machines[index].laterSigners).map(\.publicKey)
    let first = max(epoch, keys.latest.previous)
    // A replica that isn't a member in that epoch is about to join, or has left.
    let listed = [first, keys.latest, first.previous].lazy.compactMap { [keys] in
      keys.members[$0]?.members.first { $0.id == id }?.key
    }
    return (id, listed.first(where: own.contains) ?? own[0], rule)
  }
}

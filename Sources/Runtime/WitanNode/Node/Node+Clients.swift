import Witan

extension Node {
  /// The clients that this node has given out.
  struct Clients {
    fileprivate struct Entry { weak var client: ApplicationClient<App>? }

    fileprivate var link: SharedLink?
    fileprivate var entries: [PublicKey: Entry] = [:]
  }

  /// A client of this node's network. Like any other, it trusts no single replica.
  ///
  /// On a member, it uses the node's connections, also over your own ``Transport``. The same key gives
  /// the same client, and up to `ApplicationClient.sharingLimit` can exist at a time. The call
  /// waits while the node starts, and throws once it has stopped.
  public func client(_ key: Ed25519.SecretKey) async throws -> ApplicationClient<App> {
    let own = try await withHost { host in
      host.stableCheckpoint.flatMap {
        try? TrustedCheckpoint($0, members: host.replica.currentMembers)
      }
    }
    return try clients.withLock { clients in
      if let own { clients.link?.renewTrust(from: own) }
      if let client = clients.entries[key.publicKey]?.client { return client }
      let link = try clients.link ?? makeLink(ownCheckpoint: own)
      clients.link = link
      let client = try ApplicationClient<App>(key: key, on: link)
      clients.entries = clients.entries.filter { $0.value.client != nil }
      clients.entries[key.publicKey] = Clients.Entry(client: client)
      return client
    }
  }

  private func makeLink(ownCheckpoint: TrustedCheckpoint?) throws -> SharedLink {
    let genesis = configuration.genesis
    // Receipts can be verified only from where their client began, so it begins as early as it may.
    let light = LightClient(
      genesis: genesis, from: configuration.checkpoint, timeOfDay: SystemClock.timeOfDay)
    return try SharedLink(
      of: App.settings, genesis: genesis,
      from: light.isExpired ? ownCheckpoint : configuration.checkpoint,
      over: route(in: .organisation), deployment: application, log: configuration.log)
  }

  private var forwardsForItself: Bool {
    configuration.sources.isEmpty || configuration.transport != nil
  }

  /// The ID under which this node's clients reach this very node, while it is a member that is up to date.
  package var ownMember: ReplicaID? {
    forwardsForItself && isUpToDate && !status.isFollower ? identity : nil
  }

  /// The way from clients in this process to the members. A follower has no connections to them, so
  /// its clients are like any outside ones.
  package func route(in lane: Tunnel.Lane) -> ClientRoute {
    if forwardsForItself {
      return .local(localConnections.open(to: identity, in: lane, through: mailbox))
    }
    guard configuration.callsThrough.isEmpty else {
      return .through(configuration.callsThrough, as: Signer(configuration.key), lane)
    }
    // The node itself knows the latest members, and where they are.
    var peers = configuration.knownNodes
    peers[identity] = status.address
    return .direct(peers)
  }
}

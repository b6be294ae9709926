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
  /// It reaches the members as the node does, also over your own ``Transport``. The same key gives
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
    var peers = configuration.knownNodes
    peers[identity] = status.address
    let link = try SharedLink(
      of: App.settings, genesis: genesis,
      from: light.isExpired ? ownCheckpoint : configuration.checkpoint, peers: peers,
      carrier: tunnel?.carrier, log: configuration.log)
    tunnel?.deliverResponses(to: link)
    return link
  }
}

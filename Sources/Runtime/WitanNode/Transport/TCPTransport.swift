import Witan
import WitanText

/// TLS connections over TCP, on one thread.
///
/// Each pair of replicas has three connections: for votes, for large frames, and for the calls that
/// they forward. Either of them may open these. A follower opens one to each of its sources. Everyone else is a client.
public final class TCPTransport: Transport {
  private let loop: EventLoop
  private let exchange: Exchange
  private let address: Address
  private let advertised: Address?
  private let thread = ConditionLock<SystemThread?>(nil)

  /// `peers` are the addresses of some other replicas, which know those of the rest. `advertised`
  /// is described at ``NodeConfiguration/advertisedAddress``. `sources` feed a follower. Learned
  /// addresses are kept in `addressFolder`. No socket is opened before ``start(_:)``.
  public init(
    genesis: Genesis, identity: ReplicaID, key: Ed25519.SecretKey, listening address: Address,
    advertising advertised: Address? = nil, peers: [ReplicaID: Address],
    sources: [ReplicaID: Address] = [:], addressFolder: String? = nil, clientLimit: Int = 1_024,
    listedClients: [ListedClient] = []
  ) throws(WitanError) {
    loop = try EventLoop()
    exchange = try Exchange(
      loop, genesis, identity: identity, key: key, peers: peers, sources: sources,
      addressFolder: addressFolder, clientLimit: clientLimit)
    // The operator's own commands may have no other key.
    exchange.listedClients = [ListedClient(key.publicKey)] + listedClients
    self.address = address
    self.advertised = advertised ?? (address.isWildcard ? peers[identity] : nil)
  }

  public func start(
    _ deliver: @escaping @Sendable ([TransportEvent]) -> Void
  ) throws -> Address {
    let bound = try exchange.begin(at: address, advertising: advertised, deliver)
    let loop = loop
    let exchange = exchange
    let started = try SystemThread(named: "witan-network") {
      loop.run()
      exchange.end()
    }
    thread.enter { $0 = started }
    return bound
  }

  public func send(_ frames: [OutgoingFrame]) {
    let exchange = exchange
    // Waking the loop takes longer than sending a few votes.
    let isSmall = frames.count <= 8 && frames.allSatisfy { $0.bytes.count < 16 << 10 }
    if isSmall, loop.performIfIdle({ exchange.sendAtOnce(frames) }) { return }
    loop.submit { exchange.send(frames) }
  }

  public func admit(_ members: [Member]) {
    let exchange = exchange
    loop.submit {
      exchange.members.admit(members)
      exchange.feeds.closeFormerFollowers()
    }
  }

  public func admit(followers: [Member]) {
    let exchange = exchange
    loop.submit { exchange.feeds.admit(followers: followers) }
  }

  public func dismissFormerMembers() {
    let exchange = exchange
    loop.submit { exchange.members.dismissFormerMembers() }
  }

  public func limitFrames(to limits: FrameLimits) {
    let exchange = exchange
    loop.submit { exchange.limitFrames(to: limits) }
  }

  public func stop() {
    loop.stop()
    thread.enter { thread in
      thread?.join()
      thread = nil
    }
  }
}

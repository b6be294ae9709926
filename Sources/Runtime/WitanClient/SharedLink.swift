import Synchronization
import Witan

/// The state of all clients with the same connections, which end with the last of them.
final class SharedLink: Sendable {
  /// One signature covers the replies of a block to all clients of this process.
  static let verified = VerificationCache()

  let link: ClientLink
  let genesis: Genesis
  let makeEngine: @Sendable (Signer) -> ClientEngine
  let keys = Mutex<Set<PublicKey>>([])
  private let isStarted = Atomic(false)

  init(
    _ link: ClientLink, _ genesis: Genesis, makeEngine: @escaping @Sendable (Signer) -> ClientEngine
  ) {
    self.link = link
    self.genesis = genesis
    self.makeEngine = makeEngine
  }

  deinit { link.loop.stop() }

  /// Runs work on the link's thread, which starts with the first call.
  func submit(_ work: @escaping @Sendable () -> Void) {
    link.loop.submit(work)
    guard !isStarted.exchange(true, ordering: .relaxed) else { return }
    // Without a thread, the calls wait until they are cancelled.
    try? SystemThread(named: "witan-client") { [link] in link.run() }.detach()
  }
}

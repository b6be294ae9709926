import Synchronization
import Witan

/// The state of all clients with the same connections, which end with the last of them.
package final class SharedLink: Sendable {
  /// One signature covers the replies of a block to all clients of this process.
  static let verified = VerificationCache()

  let link: ClientLink
  let genesis: Genesis
  let makeEngine: @Sendable (Signer) -> ClientEngine
  /// The application, if this process has it. It tells which commands have claims.
  let application: Deployment?
  let keys = Mutex<Set<PublicKey>>([])
  private let isStarted = Atomic(false)

  package init(
    of application: ApplicationSettings, genesis: Genesis, from checkpoint: TrustedCheckpoint?,
    over route: ClientRoute, deployment: Deployment? = nil,
    settings: ClientSettings = ClientSettings(), log: @escaping LogFunction
  ) throws {
    self.genesis = genesis
    self.application = deployment
    makeEngine = { signer in
      ClientEngine(
        of: application, genesis: genesis, from: checkpoint, signer: signer,
        timeOfDay: SystemClock.timeOfDay, scheme: .remembered(Self.verified), settings: settings)
    }
    let quorumClient = makeEngine(Signer(publicKey: PublicKey()) { _ in Signature() }).quorumClient
    link = try ClientLink(
      from: quorumClient.light, among: quorumClient.members, over: route, log: log)
  }

  deinit { link.loop.stop() }

  package func renewTrust(from checkpoint: TrustedCheckpoint) {
    let recent = LightClient(
      genesis: genesis, from: checkpoint, timeOfDay: SystemClock.timeOfDay,
      scheme: .remembered(Self.verified))
    submit { [link] in link.renewTrust(with: recent) }
  }

  /// Runs work on the link's thread, which starts with the first call.
  func submit(_ work: @escaping @Sendable () -> Void) {
    link.loop.submit(work)
    guard !isStarted.exchange(true, ordering: .relaxed) else { return }
    // Without a thread, the calls wait until they are cancelled.
    try? SystemThread(named: "witan-client") { [link] in link.run() }.detach()
  }
}

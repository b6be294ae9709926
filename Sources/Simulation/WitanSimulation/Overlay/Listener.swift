import Witan

/// A light client that receives decisions over gossip, verifies certificates and the chain, and
/// relays only verified decisions. Unlike a follower, it executes nothing: listeners exist to study
/// gossip.
public struct Listener: Sendable {
  /// The maximum number of decisions that wait for an earlier one.
  static let aheadLimit = 64

  /// The verifier of certificates.
  public private(set) var client: LightClient
  /// The last block of the verified chain; nil at the genesis.
  public private(set) var head: BlockHeader?
  /// The number of heights that were skipped because their decision never arrived. Later blocks are
  /// certified all the same.
  public private(set) var skipped: UInt64 = 0
  /// Verified decisions with a missing parent, by height.
  private var ahead: [(header: BlockHeader, received: Micros)] = []
  /// The digest of the last block.
  private var tip: Digest
  /// The time to wait for a missing decision. Later it can't be requested any more.
  private let timeout: Micros
  /// Whether it was offline, and doesn't know what it missed.
  private var isBack = false

  init(genesis: Genesis, scheme: SignatureScheme, timeout: Micros) {
    client = LightClient(genesis: genesis, timeOfDay: 0, scheme: scheme)
    tip = genesis.digest
    self.timeout = timeout
  }

  public var height: SequenceNumber { head?.height ?? 0 }

  /// It was offline: the next decision may be far ahead.
  mutating func returnOnline() { isBack = true }

  /// Verifies a decision, and extends the chain if possible.
  mutating func receive(_ message: DecisionMessage, at now: Micros) -> GossipValidation {
    let header = message.decision.block.header
    guard header.height > height,
      !ahead.contains(where: { $0.header.height == header.height })
    else { return .ignore }
    do throws(LightClient.Fault) {
      try client.follow(message.lineage)
      try client.verify(message.decision)
    } catch {
      switch error {
      // It missed or forgot the change of epochs.
      case .ahead, .forgotten, .gap: return .ignore
      default: return .reject
      }
    }
    let index = ahead.firstIndex { $0.header.height > header.height } ?? ahead.count
    ahead.insert((header, now), at: index)
    advance(at: now)
    return .accept
  }

  /// Extends the chain as far as there are no gaps. It stops at two certified blocks that don't
  /// fit.
  private mutating func advance(at now: Micros) {
    while let (next, received) = ahead.first {
      if next.height == height.next {
        guard next.previous == tip else { return }
      } else {
        guard isBack || ahead.count > Self.aheadLimit || now - received > timeout else { return }
        skipped += next.height.distance(after: height) - 1
      }
      head = next
      tip = next.digest
      isBack = false
      ahead.removeFirst()
    }
  }
}

import Witan
import WitanSystem

/// Keeps a transport's list of keys, and its limits, in step with the replica.
struct Admission {
  private let transport: any Transport
  private let published: PublishedState
  private let log: LogFunction
  private let memoryBound: (_ members: Int, _ followers: Int, Parameters) -> MemoryBound
  /// The epoch whose members the transport admits.
  private var admitted: Epoch = 0
  private var hasFormerMembers = false
  private var followers: [Member] = []
  /// The replica's epoch and the latest known one, when the limits were last derived from them.
  private var limitedEpochs: (own: Epoch, latest: Epoch)?

  init(to transport: any Transport, _ configuration: NodeConfiguration, published: PublishedState) {
    self.transport = transport
    self.published = published
    log = configuration.log
    memoryBound = configuration.memoryBound
  }

  mutating func update(for replica: Replica) {
    admitMembers(knownTo: replica.verifier)
    updateLimits(for: replica)
    if hasFormerMembers, !replica.needsFormerMembers {
      hasFormerMembers = false
      transport.dismissFormerMembers()
    }
    if followers != replica.followers { transport.admit(followers: replica.followers) }
    // Arrays that share their storage are compared at once.
    followers = replica.followers
  }

  /// A replica needs the latest members before it enters their epoch: they have the state.
  private mutating func admitMembers(knownTo verifier: Verifier) {
    guard verifier.latestEpoch > admitted else { return }
    for epoch in [verifier.latestEpoch.previous, verifier.latestEpoch] where epoch > admitted {
      if let members = verifier.members(of: epoch) { transport.admit(members.members) }
    }
    admitted = verifier.latestEpoch
    hasFormerMembers = true
  }

  /// A replica that is behind gets the frames of two epochs.
  private mutating func updateLimits(for replica: Replica) {
    let epochs = (own: replica.epoch, latest: replica.verifier.latestEpoch)
    if let limitedEpochs, limitedEpochs == epochs, followers.count == replica.followers.count {
      return
    }
    limitedEpochs = epochs
    let members = replica.currentMembers.count
    var limits = FrameLimits(members: members, parameters: replica.parameters)
    let latest = replica.verifier.members(of: epochs.latest)?.count ?? members
    limits.formUnion(FrameLimits(members: latest, parameters: replica.verifier.parameters))
    transport.limitFrames(to: limits)

    let bound = memoryBound(members, replica.followers.count, replica.parameters).bytes
    published.update { $0.requestByteLimit = Int(replica.parameters.requestByteLimit) }
    guard bound != published.status.ownMemoryBound else { return }
    published.update { $0.ownMemoryBound = bound }
    log(.info, "the node needs at most \((bound - 1) >> 20 + 1) MiB of memory, without HTTP")
  }
}

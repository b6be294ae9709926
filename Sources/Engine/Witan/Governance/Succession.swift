/// The way in which a network continues after it has lost its quorum for good: under a successor
/// genesis, from what the surviving replicas or their backups still have.
///
/// Signatures cover the genesis, so that no earlier vote binds a member of the successor, and no
/// client follows until it gets the new genesis. The state continues with its block numbers,
/// sessions and events.
///
/// The successor depends only on the sources. Operators who don't trust each other exchange their
/// backups, each compute it, and compare its digest.
public struct Succession {
  /// The remains of a replica. They aren't trusted: all certificates and pages are checked.
  public struct Source {
    public let records: [Journal.Record]
    public let pages: any PageSource

    public init(records: [Journal.Record], pages: any PageSource) {
      self.records = records
      self.pages = pages
    }
  }

  /// Sources that can't be used as they are, by their indices.
  public enum Failure: Error, Equatable {
    /// It is from another network, or continues a trusted checkpoint that wasn't given.
    case unverifiable(Int)
    /// They have different histories.
    case conflict(Int, Int)
  }

  private struct AllPages: PageSource {
    let sources: [any PageSource]

    func page(_ digest: Digest) -> Page? {
      sources.lazy.compactMap { $0.page(digest) }.first { $0.digest == digest }
    }
  }

  private let genesis: Genesis
  private let pages: AllPages
  private let epoch: Epoch
  /// The latest certified state of which all pages survive, or nil for the first state.
  public let checkpoint: CheckpointSummary?
  /// The blocks after it that are kept. They include locked ones without a known decision: a client
  /// may have had their results from replicas that are lost.
  public var blocks: [Block] = []
  /// The last block that is known to be decided. Later ones may be, too.
  public package(set) var lastKnown: SequenceNumber
  /// The last members that the sources know. An old backup may name keys that were replaced since.
  package let members: [Member]

  /// The last block that is kept.
  public var lastKept: SequenceNumber { blocks.last?.header.height ?? checkpoint?.sequence ?? 0 }

  /// Chooses what to keep, and changes nothing. `trusted` is the checkpoint from which the sources
  /// started.
  public init(
    of genesis: Genesis, from trusted: TrustedCheckpoint? = nil, sources: [Source],
    scheme: SignatureScheme = .ed25519
  ) throws(Failure) {
    let records = sources.flatMap(\.records)
    let pages = AllPages(sources: sources.map(\.pages))
    var verifier = Verifier(genesis: genesis, from: trusted, scheme: scheme)
    var certified = [(trusted ?? genesis.checkpoint)?.certificate.summary].compactMap(\.self)
    var known: SequenceNumber = 0
    var candidates: [SequenceNumber: [Candidate]] = [:]
    // One epoch after the other, since a verifier keeps only the latest ones.
    while true {
      let change = try Self.check(sources, verifier)
      // Members sign nothing beyond their term, but others may have their keys now.
      let end = change?.certificate.sequence ?? SequenceNumber(.max)
      for record in records where record.epoch == verifier.latestEpoch {
        switch record {
        case .stable(let proof) where proof.sequence < end:
          certified.append(proof.summary)
        default:
          guard let candidate = Candidate(record, verifier), candidate.sequence <= end else {
            continue
          }
          candidates[candidate.sequence, default: []].append(candidate)
          if candidate.isDecided { known = max(known, candidate.sequence) }
        }
      }
      guard let change, verifier.learn(change) else { break }
      certified.append(change.certificate.summary)
    }
    certified.sort { $0.sequence > $1.sequence }
    self.genesis = genesis
    self.pages = pages
    epoch = verifier.latestEpoch
    members = verifier.members(of: epoch)?.members ?? []
    lastKnown = max(known, certified.first?.sequence ?? 0)
    checkpoint = certified.first { state in
      state.roots.allSatisfy { (try? StateMap.visit($0, in: pages) { _ in }) != nil }
    }
    let found = Dictionary(records.compactMap(\.block).map { ($0.digest, $0) }) { first, _ in first
    }
    var previous = checkpoint?.lastBlock ?? genesis.digest
    while let best = candidates[lastKept.next]?
      .filter({ $0.isDecided || found[$0.digest]?.header.previous == previous }).max(by: <),
      let block = found[best.digest], block.header.previous == previous
    {
      blocks.append(block)
      previous = block.digest
    }
  }

  /// Checks the certificates of the verifier's latest epoch, and returns the change to the next
  /// one.
  private static func check(
    _ sources: [Source], _ verifier: Verifier
  ) throws(Failure) -> EpochChange? {
    var change: EpochChange?
    // The blocks by sequence, and the epoch's last state at zero.
    var history: [SequenceNumber: (source: Int, digest: Digest)] = [:]
    for (index, source) in sources.enumerated() {
      func add(
        _ digest: Digest, at sequence: SequenceNumber, unless fault: (some Error)?
      ) throws(Failure) {
        guard fault == nil else { throw .unverifiable(index) }
        if let other = history.updateValue((index, digest), forKey: sequence),
          other.digest != digest
        {
          throw .conflict(other.source, index)
        }
      }
      for record in source.records where record.epoch == verifier.latestEpoch {
        switch record {
        case .decided(let proof):
          try add(proof.digest, at: proof.sequence, unless: verifier.fault(of: proof))
        case .stable(let proof):
          try add(proof.summary.lastBlock, at: proof.sequence, unless: verifier.fault(of: proof))
        case .epoch(let next):
          try add(next.certificate.summary.digest, at: 0, unless: verifier.fault(of: next))
          change = next
        default: break
        }
      }
    }
    let later = sources.firstIndex { $0.records.contains { $0.epoch ?? 0 > verifier.latestEpoch } }
    if change == nil, let later { throw .unverifiable(later) }
    return change
  }

  /// A block that may have been executed, with the strength of its proof.
  private struct Candidate {
    let sequence: SequenceNumber
    let digest: Digest
    let view: View
    let isDecided: Bool

    init?(_ record: Journal.Record, _ verifier: Verifier) {
      switch record {
      case .decided(let proof):
        sequence = proof.sequence
        digest = proof.digest
        view = proof.view
        isDecided = true
      case .locked(let lock):
        guard let members = verifier.members(of: lock.epoch),
          lock.fault(
            members: members, chain: verifier.chain, scheme: verifier.scheme, remembering: nil)
            == nil
        else { return nil }
        sequence = lock.header.height
        digest = lock.digest
        view = lock.view
        isDecided = lock.isDecided
      default: return nil
      }
    }

    static func < (a: Self, b: Self) -> Bool {
      (a.isDecided ? 1 : 0, a.view) < (
        b.isDecided ? 1 : 0, b.view
      )
    }
  }

  /// Throws if the kept blocks belong to another application, which would refuse their requests and
  /// so drop commands that were acknowledged. A certified state alone is copied without an
  /// application.
  package func check(_ application: Deployment) throws(OtherApplication) {
    if !blocks.isEmpty { try genesis.expect(application: application.settings.name) }
  }

  /// Executes the kept blocks with the present application, and returns the successor's genesis
  /// with the journal from which a replica starts. `save` gets all pages of the state.
  ///
  /// `application` is in its first state. `members` are by default the last ones, and `adjust` may
  /// change the parameters.
  public func perform(
    with application: Deployment, members: [Member]? = nil,
    adjusting adjust: (inout Parameters) -> Void = { _ in }, saving save: (Page) throws -> Void
  ) throws -> (genesis: Genesis, journal: [Journal.Record]) {
    try check(application)
    let reader = PageReader(pages, isHosted: true)
    var hosted = HostedApplication(application)
    hosted.update { $0.reader = reader }
    var sessions = SessionTable(of: genesis, reading: reader)
    if let checkpoint {
      sessions = SessionTable(StateMap(root: checkpoint.systemRoot, reader), of: genesis)
    }
    guard checkpoint.map({ hosted.install($0) }) ?? (application.root == genesis.applicationRoot)
    else { throw Host.Failure.otherState }
    var timestamp = checkpoint?.timestamp ?? genesis.timestamp
    for block in blocks {
      if let missing = sessions.governance.parameters.missingSupport(
        ofRevision: application.settings.revision) ?? hosted.latest.missingSupport
      {
        throw missing
      }
      timestamp = max(timestamp, block.header.timestamp)
      let plan = ExecutionPlan(block, &sessions)
      _ = plan.finish(with: hosted.execute(plan.execution), &sessions)
      let named = plan.execution.asksForMembers ? hosted.latest.nextMembers : nil
      try? sessions.reachEnd(
        after: plan.execution, named: named, skipsReadiness: application.skipsReadiness)
    }
    let governance = sessions.governance
    var parameters = governance.parameters
    adjust(&parameters)
    parameters.keepLifetime(of: governance.parameters)
    if let missing = parameters.missingSupport(
      ofRevision: max(application.settings.revision, Int(governance.parameters.revision)))
    {
      throw missing
    }
    let members = members ?? governance.voters
    let followers = governance.followers.filter { follower in
      !members.contains { $0.id == follower.id || $0.key == follower.key }
    }
    var successor = try Genesis(
      name: genesis.name, members: members,
      parameters: parameters, applicationName: genesis.applicationName,
      applicationRoot: genesis.applicationRoot, applicationData: genesis.applicationData,
      timestamp: timestamp, administrators: governance.administrators,
      clients: governance.isRestricted ? [] : nil, followers: followers)
    sessions.governance.succeed(with: successor)
    sessions.saveGovernance()
    sessions.flush()
    guard let state = hosted.freeze(asksForMembers: false)?.state, reader.failures == 0 else {
      throw StateFault.storeLost
    }
    // Export each state as a single tree, so that the roots don't depend on the checkpoint from
    // which the blocks were executed.
    let roots = try [state, sessions.state].map { try $0.export(save) }
    // No number of a known block is used again.
    let summary = CheckpointSummary(
      sequence: max(lastKept, lastKnown).next, lastBlock: genesis.digest, timestamp: timestamp,
      applicationRoot: roots[0], systemRoot: roots[1], epoch: epoch.next,
      members: successor.members.digest)
    successor.succeed(genesis.digest, from: summary)
    let start = successor.checkpoint.map { [Journal.Record.stable($0.certificate)] } ?? []
    return (successor, [.checkpoint(CheckpointRecord(summary: summary, nextMembers: nil))] + start)
  }
}

extension Journal.Record {
  /// The epoch whose members signed it, for records that prove a state or a block.
  fileprivate var epoch: Epoch? {
    switch self {
    case .epoch(let change): change.certificate.epoch
    case .stable(let certificate): certificate.epoch
    case .decided(let certificate): certificate.epoch
    case .locked(let lock): lock.epoch
    default: nil
    }
  }

  fileprivate var block: Block? {
    if case .block(let block) = self { block } else { nil }
  }
}

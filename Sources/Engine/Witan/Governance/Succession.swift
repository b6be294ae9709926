/// The way in which a network continues after it has lost its quorum for good: under a successor
/// genesis, from what the surviving replicas or their backups still have.
///
/// Every signature covers the genesis, so no earlier vote binds a member of the successor, and a
/// client can use the successor only once it is given the new genesis. The state is carried over,
/// with its block numbers, sessions and events.
///
/// The successor is computed deterministically from the sources. Operators who don't trust each
/// other can exchange their backups, each compute the new genesis, and compare its digest.
public struct Succession {
  /// The journal and pages that survive of one replica. They aren't trusted: all certificates and
  /// pages are checked.
  public struct Source {
    public let records: [Journal.Record]
    public let pages: any PageSource

    public init(records: [Journal.Record], pages: any PageSource) {
      self.records = records
      self.pages = pages
    }
  }

  /// The reason why sources can't be used. The numbers are indices into the list of sources.
  public enum SourceError: Error, Equatable {
    /// The source is from another network, or continues a trusted checkpoint that wasn't given.
    case unverifiable(Int)
    /// The two sources have valid certificates for different blocks or states at the same point.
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
  /// The blocks after `checkpoint` that the successor keeps. They include blocks that were locked
  /// (prepared) but aren't known to be decided, because a client may have received their results
  /// from replicas that are lost.
  public var blocks: [Block] = []
  /// The last block that is known to be decided. Later ones may be, too.
  public package(set) var lastKnown: SequenceNumber
  /// The last members that the sources know. An old backup may name keys that were replaced since.
  package let members: [Member]

  /// The last block that is kept.
  public var lastKept: SequenceNumber { blocks.last?.header.height ?? checkpoint?.sequence ?? 0 }

  /// Chooses the checkpoint and blocks to keep, without changing the sources. `trusted` is the
  /// checkpoint from which the sources started.
  public init(
    of genesis: Genesis, from trusted: TrustedCheckpoint? = nil, sources: [Source],
    scheme: SignatureScheme = .ed25519
  ) throws(SourceError) {
    let records = sources.flatMap(\.records)
    let pages = AllPages(sources: sources.map(\.pages))
    var verifier = Verifier(genesis: genesis, from: trusted, scheme: scheme)
    var certified = [(trusted ?? genesis.checkpoint)?.certificate.summary].compactMap(\.self)
    var known: SequenceNumber = 0
    var candidates: [SequenceNumber: [Candidate]] = [:]
    // Go through the epochs in order, because a verifier remembers the members of only the latest
    // few.
    while true {
      let change = try Self.check(sources, verifier)
      // Ignore certificates beyond the end of this epoch. Its correct members never signed any, but
      // the keys of former members may since have fallen into other hands.
      let end = change?.certificate.sequence ?? SequenceNumber(.max)
      for record in records where record.epoch == verifier.latestEpoch {
        switch record {
        case .stable(let certificate) where certificate.sequence < end:
          certified.append(certificate.summary)
        default:
          guard let candidate = Candidate(record, verifier), candidate.sequence <= end else {
            continue
          }
          candidates[candidate.sequence, default: []].append(candidate)
          if candidate.isDecided { known = max(known, candidate.sequence) }
        }
      }
      guard let change, verifier.addNextEpoch(from: change) else { break }
      certified.append(change.certificate.summary)
    }
    certified.sort { $0.sequence > $1.sequence }
    self.genesis = genesis
    self.pages = pages
    epoch = verifier.latestEpoch
    members = verifier.members(of: epoch)?.members ?? []
    lastKnown = max(known, certified.first?.sequence ?? 0)
    checkpoint = certified.first { state in
      (try? pages.forEachPage(under: state.roots) { _ in }) != nil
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
  ) throws(SourceError) -> EpochChange? {
    var change: EpochChange?
    // The certified block at each sequence number, for detecting conflicts between sources. Key 0,
    // which no block has, holds the state with which the epoch ends.
    var history: [SequenceNumber: (source: Int, digest: Digest)] = [:]
    for (index, source) in sources.enumerated() {
      func add(
        _ digest: Digest, at sequence: SequenceNumber, unless error: (some Error)?
      ) throws(SourceError) {
        guard error == nil else { throw .unverifiable(index) }
        if let other = history.updateValue((index, digest), forKey: sequence),
          other.digest != digest
        {
          throw .conflict(other.source, index)
        }
      }
      for record in source.records where record.epoch == verifier.latestEpoch {
        switch record {
        case .decided(let certificate):
          try add(
            certificate.digest, at: certificate.sequence,
            unless: verifier.validationError(of: certificate))
        case .stable(let certificate):
          try add(
            certificate.summary.lastBlock, at: certificate.sequence,
            unless: verifier.validationError(of: certificate))
        case .epoch(let next):
          try add(
            next.certificate.summary.digest, at: 0, unless: verifier.validationError(of: next))
          change = next
        default: break
        }
      }
    }
    let later = sources.firstIndex { $0.records.contains { $0.epoch ?? 0 > verifier.latestEpoch } }
    if change == nil, let later { throw .unverifiable(later) }
    return change
  }

  /// A block that may have been executed, with the strength of its certificate.
  private struct Candidate {
    let sequence: SequenceNumber
    let digest: Digest
    let view: View
    let isDecided: Bool

    init?(_ record: Journal.Record, _ verifier: Verifier) {
      switch record {
      case .decided(let certificate):
        sequence = certificate.sequence
        digest = certificate.digest
        view = certificate.view
        isDecided = true
      case .locked(let lock):
        guard let members = verifier.members(of: lock.epoch),
          lock.validationError(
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

  /// Throws if there are blocks to execute and `application` isn't the network's application. It
  /// would refuse their requests, and so drop commands that clients saw acknowledged. Without
  /// blocks, any application will do, because the certified state is only copied.
  package func check(_ application: Deployment) throws(WrongApplicationError) {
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
    else { throw Host.StartError.otherState }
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
      try? sessions.updateMembersAtCheckpoint(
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
      throw StateError.storeLost
    }
    // Export each state as a single tree, so that the roots don't depend on the checkpoint from
    // which the blocks were executed.
    let roots = try [state, sessions.state].map { try $0.export(save) }
    // Start the successor above every block that is kept or known to be decided, so that none of
    // their sequence numbers is used again.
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
  /// The epoch whose members signed the record's certificate, or nil if the record has none that
  /// proves a state or a block.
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

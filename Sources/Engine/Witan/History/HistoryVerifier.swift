/// Verifies a history block by block: it checks the chain, executes it, and compares each state with
/// the certified one. Where it can't execute, it goes on with the order and the signatures.
package struct HistoryVerifier {
  /// The certified state of a backup, from which the verification begins.
  package struct Start {
    fileprivate let state: CheckpointSummary
    fileprivate let verifier: Verifier
    fileprivate let pages: any PageSource

    /// Nil if the backup has no whole state that is certified in this network. `trusted` is used if the
    /// backup's state isn't older.
    package init?(
      _ backup: Succession.Source, of genesis: Genesis, trusted: TrustedCheckpoint?,
      scheme: SignatureScheme
    ) {
      let journal = Journal.Recovery(backup.records)
      let base = trusted.flatMap {
        $0.certificate.sequence <= journal.foundation?.summary.sequence ?? 0 ? $0 : nil
      }
      guard
        let state = try? Succession(of: genesis, from: base, sources: [backup], scheme: scheme)
          .checkpoint,
        let verifier = try? Verifier(genesis: genesis, from: base, scheme: scheme)
          .following(journal.lineage.filter { $0.certificate.sequence <= state.sequence })
      else { return nil }
      self.state = state
      self.verifier = verifier
      pages = backup.pages
    }
  }

  /// A certificate follows its checkpoint within a window, so only this many states are remembered.
  private static let checkpointLimit = 4_096

  private var chain: HistoryChain
  /// Nil once execution has had to stop.
  var replay: Replay?
  private let commandType: any (Codable & Sendable).Type
  private let trusted: CheckpointSummary?
  private let end: SequenceNumber?
  /// The states that execution has given at the latest checkpoints, oldest first.
  private var computed: ArraySlice<(sequence: SequenceNumber, digest: Digest)> = []
  private var forgottenUpTo: SequenceNumber = 0
  /// Whether `next` returns entries, which takes more time.
  package var isListing = false

  /// `application` is in its first state. The new pages of its states go to `scratch`. Without a
  /// `start`, a successor network can't be executed.
  package init(
    _ files: [HistoryFile], of genesis: Genesis, application: Deployment, from start: Start?,
    trusted: TrustedCheckpoint?, upTo end: SequenceNumber?, scratch: any PageStore,
    scheme: SignatureScheme, inParallel: @escaping ([@Sendable () -> Void]) -> Void
  ) {
    chain = HistoryChain(
      files, after: start?.state.sequence ?? genesis.firstHeight,
      start?.state.lastBlock ?? genesis.firstParent,
      verifier: start?.verifier ?? Verifier(genesis: genesis, scheme: scheme),
      inParallel: inParallel)
    commandType = application.latestCommandType
    self.trusted = trusted?.certificate.summary
    self.end = end
    if start != nil || application.root == genesis.applicationRoot {
      replay = Replay(
        application, of: genesis, from: start?.state, in: ReplayStore(scratch, over: start?.pages))
    } else {
      chain.report.missingRevision = Int(genesis.parameters.revision)
    }
    // A later backup was verified from the trusted checkpoint.
    if start != nil, let sequence = self.trusted?.sequence, sequence < chain.position {
      chain.report.trustedBlock = sequence
    }
    compareWithTrusted()
  }

  package var report: HistoryReport { chain.report }

  /// The state after the last block. Nil if that wasn't executed.
  package var state: RecordedState? {
    replay.flatMap { replay in
      guard replay.application.missingSupport == nil else { return nil }
      var map = replay.application.state
      map.reader = PageReader(map.reader.source)
      return RecordedState(block: replay.block, time: replay.time, map: map)
    }
  }

  /// Verifies the next block, and returns its entries. Nil at the end, when the report is final.
  package mutating func next() throws -> [HistoryEntry]? {
    guard let block = try nextBlock() else { return nil }
    if let step = try execute(block) { return step.entries }
    return block.requests.compactMap { request in
      guard isListing, !request.isDirective, case let commands = request.commands(of: commandType),
        !commands.isEmpty
      else { return nil }
      return HistoryEntry(.notExecuted(commands), in: block.header, by: request.client)
    }
  }

  mutating func nextBlock() throws -> Block? {
    while let step = try chain.next(in: replay?.epoch, upTo: end) {
      switch step {
      case .checkpoint(let certificate, let file): compare(certificate.summary, from: file)
      case .block(let block):
        compareWithTrusted()
        return block
      }
    }
    if let goal = end ?? trusted?.sequence, chain.position < goal {
      let name = end == nil ? "of the trusted checkpoint " : ""
      chain.report.add(.init(file: nil, block: goal, text: "\(name)is beyond the verified part"))
    }
    return nil
  }

  /// Nil if the block can't be executed.
  mutating func execute(_ block: Block) throws -> Replay.Step? {
    if let missing = replay?.missingRevision {
      chain.report.missingRevision = missing
      replay = nil
    }
    guard let step = try replay?.execute(block, listing: isListing) else { return nil }
    chain.report.lastExecuted = block.header.height
    guard let checkpoint = step.checkpoint else { return step }
    computed.append((checkpoint.sequence, checkpoint.digest))
    if computed.count > Self.checkpointLimit {
      forgottenUpTo = computed.removeFirst().sequence
      if computed.startIndex > Self.checkpointLimit { computed = Array(computed)[...] }
    }
    // The trusted checkpoint confirms a state as a certificate does.
    if let trusted, trusted.sequence == checkpoint.sequence, report.trustedBlock != nil {
      compare(trusted, from: nil)
    }
    return step
  }

  private mutating func compare(_ certified: CheckpointSummary, from file: String?) {
    guard certified.sequence > forgottenUpTo, certified.sequence <= report.lastExecuted else {
      return
    }
    guard computed.last(where: { $0.sequence == certified.sequence })?.digest != certified.digest
    else {
      chain.report.lastCertified = max(report.lastCertified, certified.sequence)
      return
    }
    let cause =
      "this program isn't the one that the members ran, or they have certified a false state"
    chain.report.add(
      .init(
        file: file, block: certified.sequence,
        text: "ends in another state than the certified one: \(cause)"))
    // Later states would differ too, and later results could be false.
    replay = nil
    forgottenUpTo = SequenceNumber(.max)
  }

  private mutating func compareWithTrusted() {
    guard let trusted, trusted.sequence == chain.position else { return }
    if trusted.lastBlock == chain.lastBlock {
      chain.report.trustedBlock = trusted.sequence
    } else {
      chain.report.add(
        .init(
          file: nil, block: trusted.sequence,
          text: "isn't that of the trusted checkpoint, so this history is false"))
    }
  }
}

/// Verifies a history block by block: it checks the chain, executes it, and compares each state with
/// the certified one. Where it can't execute, it goes on with the order and the signatures.
package struct HistoryVerifier {
  /// A certificate follows its checkpoint within a window, so only this many states are remembered.
  private static let checkpointLimit = 4_096

  var chain: HistoryChain
  /// Nil once execution has had to stop.
  var replay: Replay?
  private let commandType: any (Codable & Sendable).Type
  private let trusted: CheckpointSummary?
  /// The states that execution has given at the latest checkpoints, oldest first.
  private var computed: ArraySlice<(sequence: SequenceNumber, digest: Digest)> = []
  private var forgottenUpTo: SequenceNumber = 0
  /// Whether `next` returns entries, which takes more time.
  package var isListing = false

  /// `application` is in its first state. The new pages of its states go to `scratch`. Without that,
  /// only the order and the signatures are verified. A successor network needs a `start`.
  package init(
    _ files: [HistoryFile], of genesis: Genesis, application: Deployment, from start: HistoryStart?,
    trusted: TrustedCheckpoint?, upTo end: SequenceNumber?, scratch: (any PageStore)?,
    scheme: SignatureScheme, inParallel: @escaping ([@Sendable () -> Void]) -> Void
  ) {
    chain = HistoryChain(
      files, of: genesis, from: start, trusted: trusted, upTo: end, scheme: scheme,
      inParallel: inParallel)
    commandType = application.latestCommandType
    self.trusted = trusted?.certificate.summary
    if let end, end < chain.position {
      chain.report.leaveUnanswered(
        "block \(end) is before the first state, which follows block \(chain.position)",
        remedy: "begin with an earlier backup, or with the genesis")
    }
    guard let scratch else { return }
    if start != nil || application.root == genesis.applicationRoot {
      replay = Replay(
        application, of: genesis, from: start?.state, in: ReplayStore(scratch, over: start?.pages))
    } else {
      stopExecuting(without: Int(genesis.parameters.revision))
    }
    if let replay, replay.application.missingSupport != nil {
      stopExecuting(without: replay.application.revision)
    }
  }

  package var report: HistoryReport { chain.report }

  /// The state after the last block. Nil if that wasn't executed.
  package var state: RecordedState? {
    replay.map { replay in
      var map = replay.application.state
      map.reader = PageReader(map.reader.source)
      return RecordedState(block: replay.block, time: replay.time, map: map)
    }
  }

  /// Verifies the next block, and returns its entries. Nil at the end, when the report is final.
  package mutating func next() throws -> [HistoryEntry]? {
    guard let block = try nextBlock() else { return nil }
    if chain.isBeyondEnd { return [] }
    if let step = try execute(block) { return step.entries }
    return block.requests.compactMap { request in
      guard isListing, !request.isDirective, case let commands = request.commands(of: commandType),
        !commands.isEmpty
      else { return nil }
      return HistoryEntry(.notExecuted(commands), in: block.header, by: request.client)
    }
  }

  mutating func nextBlock() throws -> Block? {
    while let step = try chain.next(in: replay?.block == chain.position ? replay?.epoch : nil) {
      switch step {
      case .checkpoint(let certificate, let file):
        compare(certificate.summary, with: "the one certified in \(file)")
      case .block(let block): return block
      }
    }
    return nil
  }

  /// Nil if the block can't be executed.
  mutating func execute(_ block: Block) throws -> Replay.Step? {
    if let missing = replay?.missingRevision { stopExecuting(without: missing) }
    guard let step = try replay?.execute(block, listing: isListing) else { return nil }
    chain.report.lastExecuted = block.header.height
    if let checkpoint = step.checkpoint {
      computed.append((checkpoint.sequence, checkpoint.digest))
    }
    if computed.count > Self.checkpointLimit {
      forgottenUpTo = computed.removeFirst().sequence
      if computed.startIndex > Self.checkpointLimit { computed = Array(computed)[...] }
    }
    // Compare even if execution has taken no checkpoint here. That is up to the state, which may be false.
    if let trusted, trusted.sequence == block.header.height {
      compare(trusted, with: "the trusted checkpoint")
      chain.report.hasReachedTrustedState = replay != nil && report.backupTime == nil
    }
    return step
  }

  private mutating func stopExecuting(without revision: Int) {
    replay = nil
    chain.report.missingRevision = revision
    chain.report.leaveUnanswered(
      "this program lacks revision \(revision), which block \(report.lastExecuted.next) needs",
      remedy:
        "use a program that has it, begin with a backup from after its end, or ask only for the order and the signatures (--order-only)"
    )
  }

  private mutating func compare(_ certified: CheckpointSummary, with source: String) {
    guard certified.sequence > forgottenUpTo, certified.sequence <= report.lastExecuted else {
      return
    }
    guard computed.last(where: { $0.sequence == certified.sequence })?.digest != certified.digest
    else {
      chain.report.lastCertified = max(report.lastCertified, certified.sequence)
      return
    }
    let cause = "this program isn't the one that the members ran, or a quorum has signed a forgery"
    chain.report.add(
      .init(
        file: nil, block: certified.sequence,
        text: "ends in another state than \(source): \(cause)"))
    // Later states would differ too, and later results could be false.
    replay = nil
    forgottenUpTo = SequenceNumber(.max)
  }
}

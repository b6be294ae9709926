/// Merges the files of several nodes into one chain of decided blocks.
///
/// It checks each copy of each block, so that a false one is named even if another file has the true
/// one. A file is in memory only while the chain is within its range.
struct HistoryChain {
  enum Step {
    case block(Block)
    case checkpoint(CheckpointCertificate, file: String)
  }

  private struct OpenFile {
    let path: String
    var records: ArraySlice<HistoryRecord>
    /// The end of the records whose signatures are in the cache.
    var prefetched = 0
  }

  /// The number of signatures that are checked ahead at once. The cache must have room for them.
  private static let batchSignatures = 4_096
  /// More files than this can't come from the nodes of one network.
  private static let openLimit = 1_024

  private(set) var verifier: Verifier
  /// The last block, and its digest.
  private(set) var position: SequenceNumber
  private(set) var lastBlock: Digest
  var report: HistoryReport
  /// Runs work on all processors, and returns when it is done.
  private let inParallel: ([@Sendable () -> Void]) -> Void
  private var unopened: ArraySlice<HistoryFile>
  private var open: [OpenFile] = []

  /// `verifier` must know the members of the block after `start`, and should remember signatures.
  init(
    _ files: [HistoryFile], after start: SequenceNumber, _ lastBlock: Digest, verifier: Verifier,
    inParallel: @escaping ([@Sendable () -> Void]) -> Void
  ) {
    self.verifier = verifier
    self.lastBlock = lastBlock
    self.inParallel = inParallel
    position = start
    report = HistoryReport(after: start)
    unopened =
      files.filter { $0.last ?? start.next > start }.sorted {
        ($0.first, $0.path) < ($1.first, $1.path)
      }[...]
  }

  /// Returns the next checkpoint with a valid certificate, or else the next block. Nil at the end, and
  /// at a block that no file has. `epoch` is the one that execution has reached, if that is known.
  mutating func next(in epoch: Epoch?, upTo end: SequenceNumber?) throws -> Step? {
    try openFiles()
    for index in open.indices {
      if let step = verifyEarlierRecords(inFile: index) { return step }
    }
    guard position < end ?? SequenceNumber(.max) else { return nil }
    verifySignaturesAhead()
    guard let decision = takeNextBlock(in: epoch) else {
      if report.fork == nil { reportGap() }
      return nil
    }
    position = decision.sequence
    lastBlock = decision.block.digest
    report.lastBlock = position
    report.lastTime = decision.block.header.timestamp
    return .block(decision.block)
  }

  private mutating func openFiles() throws {
    open.removeAll { $0.records.isEmpty }
    while let file = unopened.first, file.first <= position.next {
      unopened.removeFirst()
      guard open.count < Self.openLimit else {
        report.add(.init(file: file.path, block: file.first, text: "is in too many other files"))
        continue
      }
      let records = try file.records(of: verifier.chain) { report.add($0) }
      open.append(OpenFile(path: file.path, records: records[...]))
    }
  }

  /// Handles a file's records up to the position, and stops after a valid checkpoint.
  private mutating func verifyEarlierRecords(inFile index: Int) -> Step? {
    let path = open[index].path
    while let record = open[index].records.first {
      guard record.sequence <= position else { break }
      open[index].records.removeFirst()
      switch record {
      case .checkpoint(let certificate) where isRelevant(certificate):
        guard let problem = verifier.validationError(of: certificate) else {
          return .checkpoint(certificate, file: path)
        }
        report.add(
          .init(file: path, block: record.sequence, text: "has a false checkpoint: \(problem)"))
      case .epoch(let change) where isRelevant(change.certificate):
        guard let problem = verifier.validationError(of: change) else {
          verifier.addNextEpoch(from: change)
          return .checkpoint(change.certificate, file: path)
        }
        report.add(
          .init(
            file: path, block: record.sequence, text: "has a false change of members: \(problem)")
        )
      default: break
      }
    }
    return nil
  }

  /// Certificates from before the start, or from epochs that the verifier has forgotten, say nothing
  /// about the chain.
  private func isRelevant(_ certificate: CheckpointCertificate) -> Bool {
    certificate.sequence >= report.firstBlock
      && (certificate.epoch > verifier.latestEpoch
        || verifier.members(of: certificate.epoch) != nil)
  }

  private mutating func takeNextBlock(in epoch: Epoch?) -> Decision? {
    var found: (decision: Decision, path: String)?
    for index in open.indices {
      guard case .block(let decision)? = open[index].records.first,
        decision.sequence == position.next
      else { continue }
      open[index].records.removeFirst()
      let path = open[index].path
      let isKnown = decision.block.digest == found?.decision.block.digest
      if let problem = problem(with: decision, in: epoch, checkingRequests: !isKnown) {
        report.add(.init(file: path, block: decision.sequence, text: problem))
      } else if let found, !isKnown {
        report.fork = .init(
          certificates: [found.decision.certificate, decision.certificate], verifier: verifier)
        report.add(
          .init(
            file: path, block: decision.sequence,
            text: "conflicts with that in \(found.path), and a quorum has signed both"))
        return nil
      } else {
        found = found ?? (decision, path)
      }
    }
    return found?.decision
  }

  private func problem(with decision: Decision, in epoch: Epoch?, checkingRequests: Bool) -> String?
  {
    // Former members could go on signing, if the files left out their replacement.
    guard decision.certificate.epoch == epoch ?? verifier.latestEpoch,
      verifier.validationError(of: decision.certificate) == nil
    else { return "isn't what the members in office have signed" }
    guard decision.block.header.previous == lastBlock else {
      return "doesn't follow the block before it"
    }
    guard
      !checkingRequests || decision.block.requests.allSatisfy({ (try? verifier.verify($0)) != nil })
    else {
      return "has a request that its sender hasn't signed"
    }
    return nil
  }

  /// Says which blocks are missing, if any file has later ones.
  private mutating func reportGap() {
    let later =
      open.compactMap { file in
        file.records.first { $0.decision != nil }.map { ($0.sequence, file.path) }
      }
      + unopened.prefix(1).map { ($0.first, $0.path) }
    guard let (resumed, path) = later.min(by: <) else { return }
    let range = resumed > position.next.next ? "and all up to \(resumed.previous) are" : "is"
    let text =
      "\(range) lacking, if \(path) truly continues at \(resumed); add another node's folder"
    report.add(.init(file: nil, block: position.next, text: text))
  }

  /// Checks the signatures of the next blocks on all processors. The results are dropped, but the
  /// verifier remembers the valid ones.
  private mutating func verifySignaturesAhead() {
    let isDue = { [position] (file: OpenFile) in
      file.prefetched <= file.records.startIndex && file.records.first?.sequence == position.next
    }
    guard open.contains(where: isDue) else { return }
    var work: [@Sendable () -> Void] = []
    var seen: Set<Digest> = []
    let verifier = verifier
    let share = max(1, Self.batchSignatures / open.count)
    for index in open.indices where isDue(open[index]) {
      var end = open[index].records.startIndex
      var signatures = 0
      for record in open[index].records where signatures < share {
        end += 1
        guard case .block(let decision) = record else { continue }
        signatures += decision.certificate.commits.signatures.count + decision.block.requests.count
        work.append { _ = verifier.validationError(of: decision.certificate) }
        guard seen.insert(decision.block.digest).inserted else { continue }
        for request in decision.block.requests { work.append { _ = try? verifier.verify(request) } }
      }
      open[index].prefetched = end
    }
    inParallel(work)
  }
}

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
    /// The index of its folder in the report.
    let folder: Int
    let footprint: Int
    var records: ArraySlice<HistoryRecord>
    /// The end of the records whose signatures are in the cache.
    var prefetched = 0
  }

  /// The number of signatures that are checked ahead at once. The cache must have room for them.
  private static let batchSignatures = 4_096
  /// No further file of a folder is opened while it has this many open, or this much memory in them. A
  /// folder may have copies from many nodes, but can't keep other folders from being read.
  private static let openLimit = (files: 128, bytes: 512 << 20)

  private(set) var verifier: Verifier
  /// The last block, and its digest.
  private(set) var position: SequenceNumber
  private var lastBlock: Digest
  var report: HistoryReport
  private let genesis: Genesis
  private let trusted: TrustedCheckpoint?
  /// The last block that was asked for. The chain goes on to a later trusted checkpoint.
  private let end: SequenceNumber?
  /// Certificates up to this block say nothing about the rest of the chain.
  private var anchor: SequenceNumber
  /// Runs work on all processors, and returns when it is done.
  private let inParallel: ([@Sendable () -> Void]) -> Void
  private var unopened: ArraySlice<HistoryFile>
  private var open: [OpenFile] = []
  private var folderIndices: [String: Int] = [:]

  /// `scheme` should remember signatures.
  init(
    _ files: [HistoryFile], of genesis: Genesis, from start: HistoryStart?,
    trusted: TrustedCheckpoint?, upTo end: SequenceNumber?, scheme: SignatureScheme,
    inParallel: @escaping ([@Sendable () -> Void]) -> Void
  ) {
    self.genesis = genesis
    self.trusted = trusted
    self.end = end
    self.inParallel = inParallel
    verifier = start?.verifier ?? Verifier(genesis: genesis, scheme: scheme)
    lastBlock = start?.state.lastBlock ?? genesis.firstParent
    let first = start?.state.sequence ?? genesis.firstHeight
    position = first
    anchor = first
    unopened =
      files.filter { $0.last ?? first.next > first }.sorted {
        ($0.first, $0.path) < ($1.first, $1.path)
      }[...]
    report = HistoryReport(after: first)
    report.backupTime = start?.state.timestamp
    report.hasTrustedCheckpoint = trusted != nil
    if start?.followsTrustedCheckpoint == true {
      report.trustedBlock = trusted?.certificate.sequence
    }
    for path in files.map({ HistoryFile.folder(of: $0.path) }) where folderIndices[path] == nil {
      folderIndices[path] = report.readFolders.count
      report.readFolders.append(.init(path: path))
    }
  }

  /// Whether the last block is only read in order to reach the trusted checkpoint.
  var isBeyondEnd: Bool { position > end ?? position }

  /// Returns the next checkpoint with a valid certificate, or else the next block. Nil at the end, and
  /// at a block that no file has. `epoch` is the one that execution has reached, if that is known.
  mutating func next(in epoch: Epoch?) throws -> Step? {
    try openFiles()
    for index in open.indices {
      if let step = verifyEarlierRecords(inFile: index) { return step }
    }
    if let end, position >= max(end, trusted?.certificate.sequence ?? 0) { return nil }
    verifySignaturesAhead()
    guard let (decision, copies) = takeNextBlock(in: epoch) else {
      if report.fork == nil { reportMissingBlocks() }
      return nil
    }
    position = decision.sequence
    lastBlock = decision.block.digest
    if let trusted, trusted.certificate.sequence == position {
      // Retired keys may have signed the true blocks so far, and left out their own replacement.
      verifier = Verifier(genesis: genesis, from: trusted, scheme: verifier.scheme)
      anchor = position
      report.trustedBlock = position
    }
    if !isBeyondEnd {
      report.lastBlock = position
      report.lastTime = decision.block.header.timestamp
      for folder in Set(copies.map { open[$0].folder }) { report.readFolders[folder].blocks += 1 }
    }
    return .block(decision.block)
  }

  private mutating func openFiles() throws {
    open.removeAll { $0.records.isEmpty }
    while let file = unopened.first, file.first <= position.next {
      unopened.removeFirst()
      let path = HistoryFile.folder(of: file.path)
      guard let folder = folderIndices[path] else { continue }
      let others = open.filter { $0.folder == folder }.map(\.footprint)
      guard others.count < Self.openLimit.files, others.reduce(0, +) < Self.openLimit.bytes else {
        guard report.readFolders[folder].verdict == .intact else { continue }
        report.set(.partlyRead, for: path)
        report.leaveUnanswered(
          "\(path) has more files for block \(position.next) than are read at once",
          remedy: "give each node's files a folder of their own, or leave this one out")
        continue
      }
      let content = try file.read()
      let records = file.records(in: content, of: verifier.chain) { report.add($0) }
      guard !records.isEmpty else { continue }
      let footprint = content.records.reduce(0) { $0 + HistoryFile.footprint(ofRecord: $1.count) }
      open.append(
        OpenFile(path: file.path, folder: folder, footprint: footprint, records: records[...]))
    }
  }

  /// Reports a record that doesn't fit the blocks and members that were read before it.
  private mutating func reportContradiction(
    in path: String, at block: SequenceNumber, _ text: String
  ) {
    // From the trusted checkpoint on, both are beyond doubt.
    report.add(
      .init(file: path, block: block, text: text, isContradiction: report.trustedBlock == nil))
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
        reportContradiction(in: path, at: record.sequence, "has a false checkpoint: \(problem)")
      case .epoch(let change) where isRelevant(change.certificate):
        guard let problem = problem(with: change) else {
          verifier.addNextEpoch(from: change)
          return .checkpoint(change.certificate, file: path)
        }
        reportContradiction(
          in: path, at: record.sequence, "has a false change of members: \(problem)")
      default: break
      }
    }
    return nil
  }

  private func problem(with change: EpochChange) -> String? {
    if let error = verifier.validationError(of: change) { return "\(error)" }
    let state = change.certificate.summary
    guard state.epoch > verifier.latestEpoch else { return nil }
    return state.lastBlock == lastBlock ? nil : "it doesn't follow the last block of its epoch"
  }

  /// Certificates from epochs that the verifier has forgotten say nothing about the chain.
  private func isRelevant(_ certificate: CheckpointCertificate) -> Bool {
    certificate.sequence > anchor
      && (certificate.epoch > verifier.latestEpoch
        || verifier.members(of: certificate.epoch) != nil)
  }

  /// Returns the next block, and the indices of the open files that have it.
  private mutating func takeNextBlock(in epoch: Epoch?) -> (Decision, copies: [Int])? {
    var found: (decision: Decision, copies: [Int])?
    for index in open.indices {
      guard case .block(let decision)? = open[index].records.first,
        decision.sequence == position.next
      else { continue }
      open[index].records.removeFirst()
      let path = open[index].path
      let isKnown = decision.block.digest == found?.decision.block.digest
      if let state = trusted?.certificate.summary, state.sequence == decision.sequence,
        state.lastBlock != decision.block.digest
      {
        let text = "isn't that of the trusted checkpoint, so this history is false"
        report.add(.init(file: path, block: decision.sequence, text: text))
      } else if let problem = problem(with: decision, in: epoch, checkingRequests: !isKnown) {
        reportContradiction(in: path, at: decision.sequence, problem)
      } else if let found, !isKnown {
        reportFork(between: found.decision, in: open[found.copies[0]].path, and: decision, in: path)
        return nil
      } else {
        found = (found?.decision ?? decision, (found?.copies ?? []) + [index])
      }
    }
    return found
  }

  private mutating func reportFork(
    between first: Decision, in firstPath: String, and second: Decision, in secondPath: String
  ) {
    report.fork = .init(certificates: [first.certificate, second.certificate], verifier: verifier)
    let text = "differs between \(firstPath) and \(secondPath), and a quorum has signed both"
    report.add(.init(file: nil, block: first.sequence, text: text))
    for path in [firstPath, secondPath] { report.set(.disputed, for: HistoryFile.folder(of: path)) }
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

  /// Says which blocks are missing, if any file has later ones, or the reader has asked for them.
  private mutating func reportMissingBlocks() {
    let later =
      open.compactMap { file in
        file.records.first { $0.decision != nil }.map { ($0.sequence, file.path) }
      }
      + unopened.prefix(1).map { ($0.first, $0.path) }
    let stop = "no folder has a valid block \(position.next)"
    if let (resumed, path) = later.min(by: <) {
      report.leaveUnanswered(
        "\(stop), although \(path) goes on at block \(resumed)",
        remedy: "add another node's folder, or begin with a backup from after the gap")
    } else if let block = trusted?.certificate.sequence, report.trustedBlock == nil {
      report.leaveUnanswered(
        "\(stop), and the trusted checkpoint is at block \(block)",
        remedy: "add newer files, or another node's folder")
    } else if let end {
      report.leaveUnanswered(
        "\(stop), and block \(end) was asked for",
        remedy: "add newer files, or ask for an earlier block")
    } else if report.backupTime == nil {
      report.requireBlocks()
    }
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

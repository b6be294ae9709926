import Witan
import WitanDraw
import WitanSimulation

/// A forger with the keys of all four founders: a quorum of retired keys, and one of the four present
/// ones. It makes folders and backups for a reader who has a true checkpoint from after their retirement.
struct HistoryForgery: CustomStringConvertible {
  /// How the forger hides that the founders were replaced.
  private enum Disguise: CaseIterable {
    case none
    /// The founders sign all later blocks too.
    case omittedChange
    /// The founders name themselves as their successors.
    case falseChange
  }

  private enum Folder {
    /// The true records of some blocks.
    case honest(ClosedRange<UInt64>)
    /// Another history from the genesis on, with certified states.
    case alternative(from: UInt64)
    /// The first true blocks, followed by invented ones.
    case continued(after: UInt64, Disguise, invented: Int)
  }

  private enum Backup {
    case honest(index: Int)
    /// Its unsigned records may be removed.
    case alternative(index: Int, keepsOnlyCertificates: Bool)
    /// A false state with the number and the last block of a true one, near the trusted checkpoint.
    case relabelled(index: Int, distance: Int)
  }

  private let folders: [Folder]
  private let backup: Backup?
  /// The reader's options.
  private let trustedIndex: Int
  private let lastBlock: SequenceNumber?
  private let executes: Bool

  init(drawing draw: inout Draw) {
    let blocks = UInt64(1)...24
    folders = (0..<draw.integer(in: 0...3)).map { _ in
      switch draw.choice(upTo: 5) {
      case 0, 1: .honest(blocks)
      case 2: .honest(draw.integer(in: 1...12)...draw.integer(in: 12...24))
      case 3: .alternative(from: draw.chance(0.5) ? 1 : draw.integer(in: blocks))
      default:
        .continued(
          after: draw.integer(in: 0...24), draw.pick(Disguise.allCases) ?? .none,
          invented: draw.integer(in: 0...12))
      }
    }
    let index = draw.integer(in: 0...15)
    backup =
      switch draw.choice(upTo: 5) {
      case 0, 1, 2: nil
      case 3: .honest(index: index)
      case 4: .alternative(index: index, keepsOnlyCertificates: draw.chance(0.5))
      default:
        .relabelled(index: index, distance: draw.integer(in: -2...2))
      }
    trustedIndex = draw.integer(in: 0...15)
    lastBlock = draw.chance(0.3) ? SequenceNumber(draw.integer(in: blocks)) : nil
    executes = !draw.chance(0.25)
  }

  var description: String {
    let options = "checkpoint \(trustedIndex), up to \(lastBlock as Any), executes: \(executes)"
    return (folders.map { "\($0)" } + ["backup \(backup as Any)", options]).joined(separator: "\n")
  }

  var isHonest: Bool {
    folders.allSatisfy { if case .honest = $0 { true } else { false } } && hasTrueStart
  }

  private var hasTrueStart: Bool {
    switch backup {
    case nil, .honest: true
    case .alternative, .relabelled: false
    }
  }

  // MARK: The reader

  /// Returns the reader's report, or that of a true history if the reader refuses the backup.
  @discardableResult
  func check() throws(FindingError) -> HistoryReport {
    guard let own = HistoryRecording.own, let other = HistoryRecording.alternative,
      let trusted = trustedCheckpoint(in: own), !own.backups.isEmpty, !other.backups.isEmpty
    else {
      throw FindingError("recording", "the founders of the simulated network weren't replaced")
    }
    let forger = Forger(own: own, other: other)
    let cluster = own.run.cluster
    let start = backup.flatMap {
      HistoryStart(
        source(of: $0, near: trusted, by: forger), of: cluster.genesis, trusted: trusted,
        scheme: cluster.scheme)
    }
    guard start != nil || backup == nil else {
      try expect(!hasTrueStart, "false alarm", "an honest backup is refused")
      return own.truth.executed.report
    }
    let files = folders.indices.map {
      HistoryFile("\($0)/all", records(of: folders[$0], by: forger))
    }
    let reading = try HistoryRecording.Reading(
      own.run.historyVerifier(
        of: files, from: start, trusted: trusted, upTo: lastBlock, executes: executes))
    let report = reading.report
    for (folder, found) in zip(folders, report.folders) {
      guard case .honest = folder else { continue }
      let isNamed = report.problems.contains { $0.file?.hasPrefix("\(found.path)/") == true }
      try expect(
        found.verdict != .altered && !isNamed, "blame", "a true folder is blamed: \(report)")
    }
    try expect(!isHonest || report.problems.isEmpty, "false alarm", "\(report)")
    if report.verdict == .verified { try compare(reading, with: own, trusted.certificate.sequence) }
    return report
  }

  private func compare(
    _ reading: HistoryRecording.Reading, with own: HistoryRecording, _ trusted: SequenceNumber
  ) throws(FindingError) {
    let report = reading.report
    try expect(report.trustedBlock == trusted, "unchecked", "the checkpoint is unused: \(report)")
    try expect(report.lastBlock == lastBlock ?? report.lastBlock, "unchecked", "\(report)")
    // What precedes the checkpoint is only as good as the keys of an older backup.
    let isExempt = !hasTrueStart && executes && report.firstBlock <= trusted
    try expect(
      !isExempt || "\(report)".contains("only as good as the keys"), "silent", "\(report)")
    let truth = executes ? own.truth.executed : own.truth.ordered
    for (offset, entries) in reading.blocks.enumerated() {
      let block = report.firstBlock.advanced(by: UInt64(offset))
      guard !isExempt || block > trusted else { continue }
      try expect(
        truth.blocks.dropFirst(Int(block.rawValue) - 1).first == entries, "forgery",
        "block \(block) is false: \(report)")
    }
    for (block, rows) in reading.states where !isExempt || block >= trusted {
      try expect(truth.states[block] == rows, "forgery", "a row after \(block) is false: \(report)")
    }
  }

  private func trustedCheckpoint(in own: HistoryRecording) -> TrustedCheckpoint? {
    var members = own.run.cluster.genesis.members
    var checkpoints: [TrustedCheckpoint?] = []
    for record in own.records {
      switch record {
      case .epoch(let change):
        let former = exchange(&members, with: change.members)
        checkpoints.append(
          try? TrustedCheckpoint(change.certificate, members: members, formerMembers: former))
      case .checkpoint(let certificate) where !certificate.endsEpoch:
        checkpoints.append(try? TrustedCheckpoint(certificate, members: members))
      default: break
      }
    }
    checkpoints.removeAll { $0?.members.seat(of: 0) != nil }
    return checkpoints.isEmpty ? nil : checkpoints[trustedIndex % checkpoints.count]
  }

  // MARK: The forger

  private func records(of folder: Folder, by forger: Forger) -> [HistoryRecord] {
    switch folder {
    case .honest(let range): return forger.own.records.filter { range ~= $0.sequence.rawValue }
    case .alternative(let first):
      return forger.other.records.filter { $0.sequence.rawValue >= first }
    case .continued(let last, let disguise, let invented):
      var epoch: Epoch = 0
      var records: [HistoryRecord] = []
      for record in forger.own.records where record.sequence.rawValue <= last {
        switch (record, disguise) {
        case (_, .none): records.append(record)
        case (.block(let decision), _): records.append(forger.decide(decision.block, in: epoch))
        case (.epoch(let change), .falseChange) where epoch == 0:
          records.append(.epoch(forger.keepingFounders(insteadOf: change)))
          epoch = 1
        default: break
        }
      }
      return records + forger.blocks(invented, after: records, in: epoch)
    }
  }

  private func source(of backup: Backup, near trusted: TrustedCheckpoint, by forger: Forger)
    -> Succession.Source
  {
    func source(_ index: Int, of recording: HistoryRecording) -> Succession.Source {
      recording.backups[index % recording.backups.count].source
    }
    switch backup {
    case .honest(let index): return source(index, of: forger.own)
    case .alternative(let index, let keepsOnlyCertificates):
      let whole = source(index, of: forger.other)
      let records = whole.records.filter {
        if case .stable = $0 { true } else { !keepsOnlyCertificates }
      }
      return Succession.Source(records: records, pages: whole.pages)
    case .relabelled(let index, let distance):
      let whole = source(index, of: forger.other)
      let block = SequenceNumber(
        UInt64(max(1, Int(trusted.certificate.sequence.rawValue) + distance)))
      guard let certificate = forger.relabel(whole, as: block) else { return whole }
      return Succession.Source(records: [.stable(certificate)], pages: whole.pages)
    }
  }
}

/// Signs with the keys of the first three founders.
private struct Forger {
  let own: HistoryRecording
  let other: HistoryRecording

  private var genesis: Genesis { own.run.cluster.genesis }

  private func sign(_ statement: Statement) -> SignatureSet {
    var seats = SeatSet()
    let signatures = (0..<3).map { index in
      seats.insert(Seat(index))
      let signer = own.run.cluster.machines[index].signer
      return statement.signed(by: ReplicaID(UInt32(index)), with: signer, chain: genesis.digest)
        .signature
    }
    return SignatureSet(seats: seats, signatures: signatures)
  }

  func decide(_ block: Block, in epoch: Epoch) -> HistoryRecord {
    let height = block.header.height
    let commits = sign(Statement(.commit, epoch: epoch, sequence: height, digest: block.digest))
    let certificate = CommitCertificate(
      epoch: epoch, view: 0, sequence: height, digest: block.digest, commits: commits)
    return .block(Decision(certificate: certificate, block: block))
  }

  /// Blocks with the requests of the alternative history.
  func blocks(_ count: Int, after records: [HistoryRecord], in epoch: Epoch) -> [HistoryRecord] {
    var last = records.compactMap(\.decision).last?.block.header
    return other.records.compactMap(\.decision).suffix(count).map { model in
      let block = Block(
        height: last?.height.next ?? 1, previous: last?.digest ?? genesis.firstParent, proposer: 0,
        timestamp: last?.timestamp ?? genesis.timestamp, epoch: epoch,
        requests: model.block.requests)
      last = block.header
      return decide(block, in: epoch)
    }
  }

  func keepingFounders(insteadOf change: EpochChange) -> EpochChange {
    let state = change.certificate.summary
    return EpochChange(
      certificate: certify(state, after: state.sequence, state.lastBlock, nextEpoch: 1),
      members: genesis.members)
  }

  /// A certificate that puts a backup's latest state after a true block.
  func relabel(_ backup: Succession.Source, as block: SequenceNumber) -> CheckpointCertificate? {
    guard let state = Journal.Recovery(backup.records).foundation?.summary,
      let decision = own.records.compactMap(\.decision).first(where: { $0.sequence == block })
    else { return nil }
    return certify(state, after: block, decision.block.digest, nextEpoch: 0)
  }

  private func certify(
    _ state: CheckpointSummary, after block: SequenceNumber, _ digest: Digest, nextEpoch: Epoch
  ) -> CheckpointCertificate {
    let summary = CheckpointSummary(
      sequence: block, lastBlock: digest, timestamp: state.timestamp,
      applicationRoot: state.applicationRoot, systemRoot: state.systemRoot, epoch: nextEpoch,
      members: genesis.members.digest)
    let signatures = sign(Statement(.checkpoint, epoch: 0, sequence: block, digest: summary.digest))
    return CheckpointCertificate(summary: summary, epoch: 0, signatures: signatures)
  }
}

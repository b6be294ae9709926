/// What the verification of a history has found.
public struct HistoryReport: Sendable, CustomStringConvertible {
  public enum Verdict: String, Sendable {
    /// Nothing is wrong, and all that was asked for has been checked.
    case verified
    /// Nothing is wrong, but the sources or the program don't suffice for the question.
    case unanswered
    /// A source is damaged or false, or this program isn't the one that the members ran.
    case altered
    /// A quorum has signed two different blocks at one height.
    case forked
  }

  /// Something that is wrong with a block.
  public struct Problem: Hashable, Sendable, CustomStringConvertible {
    /// Nil if no single file is to blame.
    public let file: String?
    public let block: SequenceNumber
    /// It continues "block 7 …".
    let text: String
    /// Whether the file only contradicts what was read before it, which could itself be forged.
    var isContradiction = false

    public var description: String { (file.map { "\($0): " } ?? "") + "block \(block) \(text)" }
  }

  /// What was found in one folder.
  public struct Folder: Equatable, Sendable {
    public enum Verdict: String, Sendable {
      case intact
      /// It has more files for one block than are read at once.
      case partlyRead = "partly read"
      /// It contradicts another source, and nothing shows which of them is true.
      case disputed
      case altered
    }

    public let path: String
    /// The number of the verified blocks that it has.
    public internal(set) var blocks = 0
    public internal(set) var verdict = Verdict.intact
  }

  /// Two different blocks at one height, with a verifier that knows their signers.
  package struct Fork: Sendable {
    package let certificates: [CommitCertificate]
    package let verifier: Verifier
  }

  /// The number of problems that are kept for each folder, so that none can crowd out those of another.
  private static let problemLimit = 20

  /// The range of blocks whose order and signatures are verified. It is empty if `lastBlock` is lower.
  public let firstBlock: SequenceNumber
  public internal(set) var lastBlock: SequenceNumber
  public internal(set) var lastTime: Timestamp?
  /// The time of the backup's state, if the history begins with one.
  public internal(set) var backupTime: Timestamp?
  /// The last block that was executed.
  public internal(set) var lastExecuted: SequenceNumber
  /// The last block after which execution gave the state that a quorum has certified. The results of
  /// later blocks are only those of this program.
  public internal(set) var lastCertified: SequenceNumber
  /// The revision without which execution had to stop, if any. That is no sign of a forgery.
  public internal(set) var missingRevision: Int?
  /// The block of the trusted checkpoint, if one was given and the history contains it.
  public internal(set) var trustedBlock: SequenceNumber?
  /// The parts of the question that the sources don't answer, each with its remedy.
  public private(set) var unanswered: [String] = []
  package internal(set) var fork: Fork?

  var hasTrustedCheckpoint = false
  /// Whether execution from the genesis has given the trusted checkpoint's state. That confirms the
  /// members of each epoch before it.
  var hasReachedTrustedState = false
  /// In the order in which the folders were given.
  var readFolders: [Folder] = []
  private var recorded: [String?: [Problem]] = [:]

  init(after start: SequenceNumber) {
    firstBlock = start.next
    lastBlock = start
    lastExecuted = start
    lastCertified = start
  }

  public var verdict: Verdict {
    if fork != nil { return .forked }
    if !recorded.isEmpty { return .altered }
    return unanswered.isEmpty ? .verified : .unanswered
  }

  // MARK: Blame

  /// The first problems of each folder, by block.
  ///
  /// With a trusted checkpoint, the reader expects forgeries by retired keys. A true file contradicts
  /// those, so such a contradiction blames the file only if the checkpoint has confirmed the other side.
  public var problems: [Problem] {
    recorded.values.joined().map { problem in
      guard isDisputed(problem), let file = problem.file else { return problem }
      let text = "of \(file) \(problem.text), unless a source that was read before it is forged"
      return Problem(file: nil, block: problem.block, text: text)
    }
    .sorted { ($0.block, $0.description) < ($1.block, $1.description) }
  }

  public var folders: [Folder] {
    readFolders.map { folder in
      guard let problems = recorded[folder.path], folder.verdict != .altered else { return folder }
      var folder = folder
      folder.verdict = problems.allSatisfy(isDisputed) ? .disputed : .altered
      return folder
    }
  }

  private func isDisputed(_ problem: Problem) -> Bool {
    problem.isContradiction && hasTrustedCheckpoint && !hasReachedTrustedState
  }

  mutating func add(_ problem: Problem) {
    let folder = problem.file.map(HistoryFile.folder)
    if let folder, !problem.isContradiction { set(.altered, for: folder) }
    let known = recorded[folder] ?? []
    guard known.count < Self.problemLimit, !known.contains(problem) else { return }
    recorded[folder] = known + [problem]
  }

  /// A folder that is altered stays so.
  mutating func set(_ verdict: Folder.Verdict, for folder: String) {
    for index in readFolders.indices
    where readFolders[index].path == folder && readFolders[index].verdict != .altered {
      readFolders[index].verdict = verdict
    }
  }

  package mutating func leaveUnanswered(_ reason: String, remedy: String) {
    let text = "\(reason); \(remedy)"
    if !unanswered.contains(text) { unanswered.append(text) }
  }

  /// For a question about blocks, which a state alone doesn't answer.
  package mutating func requireBlocks() {
    guard lastBlock < firstBlock, unanswered.isEmpty else { return }
    leaveUnanswered("no block is verified", remedy: "add a folder that has block \(firstBlock)")
  }

  // MARK: Text

  /// One sentence for each thing that was established, or that is left open.
  package var findings: [String] {
    var lines: [String] = []
    if lastBlock >= firstBlock {
      lines.append(
        "Blocks \(firstBlock) to \(lastBlock) were decided in this order, and signed by their senders."
      )
      if lastCertified >= firstBlock {
        lines.append("Executing them gives the certified states up to block \(lastCertified).")
      } else if lastExecuted >= firstBlock {
        lines.append("No certified state confirms their results.")
      }
      if lastExecuted < lastBlock {
        lines.append("From block \(lastExecuted.next) on, they weren't executed.")
      }
    }
    let start = "the backup's state after block \(firstBlock.previous)"
    switch trustedBlock {
    case let block? where block < firstBlock && backupTime != nil:
      lines.append("The trusted checkpoint at block \(block) confirms \(start).")
    case let block?:
      lines.append("The history leads to the trusted checkpoint at block \(block).")
      if backupTime != nil {
        lines.append("Earlier rows and results are only as good as the keys that signed \(start).")
      }
    case nil:
      if backupTime != nil { lines.append("The history begins with \(start).") }
      let doubt =
        hasTrustedCheckpoint
        ? "This doesn't lead to the trusted checkpoint" : "No trusted checkpoint confirms this"
      lines.append("\(doubt), so retired keys could have forged it.")
    }
    return lines + ["Later blocks may exist."]
  }

  /// The problems, the findings, a line for each folder, and the verdict.
  package var lines: [String] {
    let verdicts = folders.map {
      "\($0.path): \($0.verdict.rawValue), with \($0.blocks) of the blocks"
    }
    return problems.map(\.description) + findings + verdicts
      + unanswered.map { "Unanswered: \($0)" }
      + ["Verdict: \(verdict.rawValue)"]
  }

  public var description: String { lines.joined(separator: "\n") }
}

/// A history is altered, or doesn't suffice for what was asked. The report's verdict says which.
public struct HistoryError: Error, CustomStringConvertible {
  public let report: HistoryReport

  package init(_ report: HistoryReport) { self.report = report }

  public var description: String { report.description }
}

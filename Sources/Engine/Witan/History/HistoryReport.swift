/// What the verification of a history has found.
public struct HistoryReport: Sendable, CustomStringConvertible {
  /// Something that is wrong with a block. Its text continues "block 7 …".
  public struct Problem: Hashable, Sendable, CustomStringConvertible {
    /// Nil if no single file is to blame.
    public let file: String?
    public let block: SequenceNumber
    let text: String

    public var description: String { (file.map { "\($0): " } ?? "") + "block \(block) \(text)" }
  }

  /// Two different blocks at one height, with a verifier that knows their signers.
  package struct Fork: Sendable {
    package let certificates: [CommitCertificate]
    package let verifier: Verifier
  }

  private static let problemLimit = 100

  /// The range of blocks whose order and signatures are verified. It is empty if `lastBlock` is lower.
  public let firstBlock: SequenceNumber
  public internal(set) var lastBlock: SequenceNumber
  public internal(set) var lastTime: Timestamp?
  /// The last block that was executed.
  public internal(set) var lastExecuted: SequenceNumber
  /// The last block after which execution gave the state that a quorum has certified. The results of
  /// later blocks are only those of this program.
  public internal(set) var lastCertified: SequenceNumber
  /// The revision without which execution had to stop, if any. That is no sign of a forgery.
  public internal(set) var missingRevision: Int?
  /// The block of the trusted checkpoint, if one was given and the history contains it.
  public internal(set) var trustedBlock: SequenceNumber?
  /// The first hundred problems.
  public private(set) var problems: [Problem] = []
  package internal(set) var fork: Fork?

  init(after start: SequenceNumber) {
    firstBlock = start.next
    lastBlock = start
    lastExecuted = start
    lastCertified = start
  }

  mutating func add(_ problem: Problem) {
    if problems.count < Self.problemLimit, !problems.contains(problem) { problems.append(problem) }
  }

  /// One sentence that says which blocks are verified, and how.
  public var description: String {
    let despite =
      problems.isEmpty ? "" : "The history has \(problems.count == 1 ? "a problem" : "problems"), "
    guard lastBlock >= firstBlock else {
      return despite + (problems.isEmpty ? "No" : "and no")
        + " block is verified."
    }
    var parts = [
      despite + (problems.isEmpty ? "Blocks" : "but blocks")
        + " \(firstBlock) to \(lastBlock) were decided in this order, and signed by their senders"
    ]
    if lastCertified >= firstBlock {
      parts.append("executing them gives the certified states up to block \(lastCertified)")
    } else if missingRevision == nil {
      parts.append("no certified state confirms their results")
    }
    if let missingRevision {
      parts.append(
        "from block \(lastExecuted.next) on they weren't executed, because this program lacks revision \(missingRevision)"
      )
    }
    parts.append(
      trustedBlock.map {
        "they agree with the trusted checkpoint at block \($0), and later blocks may exist"
      }
        ?? "later blocks may exist, and only a trusted checkpoint would exclude a forgery with retired keys"
    )
    return parts.joined(separator: "; ") + "."
  }
}

/// A history has a missing, altered or foreign part, or gives another state than the certified one.
public struct HistoryError: Error, CustomStringConvertible {
  public let report: HistoryReport

  package init(_ report: HistoryReport) { self.report = report }

  public var description: String {
    (report.problems.map(\.description) + ["\(report)"]).joined(separator: "\n")
  }
}

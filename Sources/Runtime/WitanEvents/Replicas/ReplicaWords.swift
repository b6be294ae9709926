import Witan

/// The reason for a view change, as events record it: a `Suspicion` whose measure is the event's
/// value. The numbers are part of the file format.
public enum SuspicionReason: UInt8, Sendable, CaseIterable {
  /// Nothing was executed for this number of microseconds.
  case noProgress = 1
  /// The application refused the leader's block; the measure is its error code.
  case refusedBlock = 2
  /// The leader equivocated.
  case equivocated = 3
  /// The leader broke the protocol; the measure is the ``RefusalReason``.
  case broke = 4
  /// The view didn't open in time.
  case viewNeverOpened = 8
  /// Enough other members asked for the next view.
  case joined = 9
  /// Another block than the leader's was certified.
  case superseded = 10

  /// The event's fields for a suspicion.
  static func code(of suspicion: Suspicion) -> (reason: SuspicionReason, measure: UInt64) {
    switch suspicion {
    case .noProgress(let waited): (.noProgress, Micros(waited).rawValue)
    case .refusedBlock(let reason): (.refusedBlock, UInt64(reason.code))
    case .equivocated: (.equivocated, 0)
    case .broke(let rejection): (.broke, UInt64(RefusalReason(rejection).rawValue))
    case .viewNeverOpened: (.viewNeverOpened, 0)
    case .joined: (.joined, 0)
    case .superseded: (.superseded, 0)
    }
  }
}

/// A proved fault. The numbers are part of the file format: those up to 16 are the `StatementKind`
/// of two conflicting statements.
public struct ProvedFault: RawRepresentable, Hashable, Sendable {
  public let rawValue: UInt8

  public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Signed two conflicting statements of a kind.
  public init(conflictOf kind: StatementKind) { rawValue = kind.rawValue }

  /// Omitted a prepared certificate from its view-change message.
  public static let omission = ProvedFault(rawValue: 32)
  /// Voted for a block with a false claim.
  public static let falseVote = ProvedFault(rawValue: 33)
  /// Voted after its membership had ended.
  public static let overstay = ProvedFault(rawValue: 34)

  /// The kind of the conflicting statements, if that is the fault.
  public var conflict: StatementKind? { StatementKind(rawValue: rawValue) }
}

/// The reason for which a machine is down. The numbers are part of the file format.
public enum DownCause: UInt8, Sendable, CaseIterable {
  case killed = 0
  /// Its journal is damaged, so that it could contradict its earlier votes.
  case journalDamaged = 2
  case notStarted = 4
  /// Its program is outdated, or its disk is another replica's.
  case refused = 5
}

/// A fault of the scenario. The numbers are part of the file format.
public enum PlannedFaultKind: UInt8, Sendable, CaseIterable {
  case partition = 0
  case cut = 1
  case clog = 2
  case swizzle = 3
  case link = 4
  case crash = 5
  case pause = 6
  case drift = 7
  case step = 8
  case fullDisk = 9
  case slowDisk = 10
  case flip = 11
  case reconfigure = 12
  case cutClients = 13
  case restartClients = 14
  case damage = 15
  case set = 16
  case wipe = 17
  case misplace = 18
  case bug = 19
  case install = 20
  case rollBack = 21
  case flood = 22
}

/// A Byzantine replica's deviation from the protocol. The numbers are part of the file format.
public enum ByzantineAct: UInt8, Sendable, CaseIterable {
  case forgesMessages, withholdsMessages, delaysMessages, ignoresMessages, misjudgesBlocks
  /// It was correct until now.
  case isCorrupted
}

/// The result of a client's request or read. The numbers are part of the file format.
public enum AskingOutcome: UInt8, Sendable, CaseIterable {
  /// Executed at the event's sequence number.
  case executed = 0
  /// The applications declined it.
  case declined = 1
  /// A later request of the session was executed.
  case superseded = 2
  /// It can't be known any more whether it was executed.
  case unknown = 3
  /// A read was answered at the event's sequence number.
  case answered = 4
  case unanswered = 5
  /// The client's session didn't accept it.
  case notTaken = 6
}

/// The kind of a read. The numbers are part of the file format.
public enum ReadKind: UInt8, Sendable, CaseIterable {
  /// From the latest executed state.
  case fast = 0

  /// From a certified state after the event's value.
  case certified = 2
}

extension RawRepresentable where RawValue == UInt8 {
  /// The case's name in words: `bad signature`.
  package var words: String {
    "\(self)".reduce(into: "") { text, letter in
      text += letter.isUppercase ? " \(letter.lowercased())" : String(letter)
    }
  }
}

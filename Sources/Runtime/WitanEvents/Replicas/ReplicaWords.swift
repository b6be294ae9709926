import Witan
import WitanText

/// The reason for a view change, as events record it: a `Suspicion` without its details.
public enum SuspicionReason: String, Sendable, Codable, CaseIterable {
  /// Nothing was executed in time.
  case noProgress
  /// The application refused the leader's block.
  case refusedBlock
  /// The leader equivocated.
  case equivocated
  /// The leader broke the protocol.
  case broke
  /// The view didn't open in time.
  case viewNeverOpened
  /// A quorum hasn't heard from the leader.
  case silentLeader
  /// Enough other members asked for the next view.
  case joined
  /// Another block than the leader's was certified.
  case superseded
}

extension Suspicion {
  /// The reason, and a text that has the details.
  var recorded: (reason: SuspicionReason, text: String) {
    switch self {
    case .noProgress(let waited):
      (.noProgress, "nothing was executed for \(Human.time(Micros(waited)))")
    case .refusedBlock(let reason): (.refusedBlock, "its block was refused (code \(reason.code))")
    case .equivocated: (.equivocated, "\(self)")
    case .broke(let rejection): (.broke, "it broke the protocol: \(RefusalReason(rejection).words)")
    case .viewNeverOpened: (.viewNeverOpened, "\(self)")
    case .silentLeader: (.silentLeader, "\(self)")
    case .joined: (.joined, "\(self)")
    case .superseded: (.superseded, "\(self)")
    }
  }
}

/// What a replica has done, as evidence shows.
public enum EvidenceKind: Hashable, Sendable, Codable {
  /// Signed two conflicting statements of a kind.
  case conflicting(StatementKind)
  /// Omitted a prepared certificate from its view-change message.
  case omission
  /// Voted for a block with a false claim.
  case falseVote
  /// Voted after its membership had ended.
  case overstay
  /// Said that it had proved a false claim.
  case falseEndorsement

  /// The kind of the conflicting statements, if that is the fault.
  public var conflict: StatementKind? {
    if case .conflicting(let kind) = self { kind } else { nil }
  }
}

/// The reason for which a machine is down.
public enum DownCause: String, Sendable, Codable, CaseIterable {
  case killed
  /// Its journal is damaged, so that it could contradict its earlier votes.
  case journalDamaged
  case notStarted
  /// Its program is outdated, or its disk is another replica's.
  case refused
}

/// A fault of the scenario.
public enum PlannedFaultKind: String, Sendable, Codable, CaseIterable {
  case partition
  case cut
  case clog
  case swizzle
  case link
  case crash
  case pause
  case drift
  case step
  case fullDisk
  case slowDisk
  case flip
  case reconfigure
  case cutClients
  case restartClients
  case damage
  case set
  case wipe
  case misplace
  case bug
  case install
  case rollBack
  case flood
}

/// A Byzantine replica's deviation from the protocol.
public enum ByzantineAct: String, Sendable, Codable, CaseIterable {
  case forgesMessages, withholdsMessages, delaysMessages, ignoresMessages, givesWrongVerdicts
  /// It was correct until now.
  case isCorrupted
}

/// The result of a client's request or read.
public enum AskingOutcome: String, Sendable, Codable, CaseIterable {
  /// Executed at the event's sequence number.
  case executed
  /// The applications declined it.
  case declined
  /// A later request of the session was executed.
  case superseded
  /// It can't be known any more whether it was executed.
  case unknown
  /// A read was answered at the event's sequence number.
  case answered
  case unanswered
  /// The client's session didn't accept it.
  case notTaken
}

/// The kind of a read.
public enum ReadKind: String, Sendable, Codable, CaseIterable {
  /// From the latest executed state.
  case fast
  /// From a certified state after a given block.
  case certified
}

extension RawRepresentable {
  /// The case's name in words: `bad signature`.
  package var words: String {
    "\(self)".reduce(into: "") { text, letter in
      text += letter.isUppercase ? " \(letter.lowercased())" : String(letter)
    }
  }
}

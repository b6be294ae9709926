/// An event of a replica, for monitoring. The protocol doesn't depend on reports. The enum is
/// `indirect` so that it is cheap to copy.
@_documentation(visibility: internal)
public indirect enum Report: Sendable {
  /// An input was refused.
  case rejected(MessageError, kind: StatementKind?, from: ReplicaID?)
  /// A proposal was accepted in this view.
  case accepted(SequenceNumber, Digest, View)
  /// A quorum prepared a block in this view.
  case prepared(SequenceNumber, Digest, View)
  /// A block is decided. The certificate is for light clients.
  case decided(CommitCertificate, BlockHeader)
  /// A block was executed.
  case executed(Execution)
  /// A checkpoint became stable.
  case stable(CheckpointCertificate)
  /// The replica suspects its leader, and asks for another view.
  case suspected(leader: ReplicaID, asks: View, because: Suspicion)
  /// The leader's turn (the fixed time for which a member may lead) is over, and the replica asks
  /// for another view.
  case turnEnded(leader: ReplicaID, asks: View)
  /// A view opened.
  case enteredView(Epoch, View, leader: ReplicaID)
  /// The replica had lost its journal, and votes again.
  case votesAgain
  /// An epoch began.
  case enteredEpoch(Epoch, Membership)
  /// The application named members that can't form an epoch. The present ones stay.
  case impossibleMembers(SequenceNumber, MembershipError)
  /// Evidence of a fault.
  case evidence(Evidence)
  /// A member has said that it has proved a false claim.
  case falseEndorsement(FalseEndorsement)
  /// The application refused a proposal.
  case refusedBlock(SequenceNumber, Digest, InvalidBlockError)
  /// The replica began to fetch the state at a checkpoint.
  case transferBegan(SequenceNumber)
  /// The state at a checkpoint was installed.
  case transferEnded(CheckpointSummary)
  /// A peer sent an invalid chunk of state.
  case invalidChunk(ReplicaID)
  /// A part of this replica's stored state can't be read. It fetches the certified state.
  case damaged
  /// This replica's own state differs from the certified one: its disk or its application is
  /// faulty. It fetches the certified state.
  case diverged(SequenceNumber, own: Digest, certified: Digest)
  /// The members have different states, and no quorum has the same one.
  case split(StateSplit)
  /// The replica's own state is inconsistent, which is a bug in Witan or a fault of the machine's
  /// memory. It does nothing more until it is restarted from its journal.
  case brokenInvariant(String)
  /// The network has moved on to a revision or protocol version that this program doesn't support.
  /// The replica neither votes nor executes any more, and its node should exit.
  case outdated(OutdatedProgramError)
  /// The next block begins with a migration. The replica does nothing else until that has ended.
  case migrating(toRevision: Int)
  /// The application's migration was aborted, so that its previous revision stays in effect.
  case failedMigration(String)
  /// An alarm (a timer that the application has set) failed, and is kept for another attempt.
  case failedAlarm(String)
}

/// The members that voted for different states at a checkpoint.
@_documentation(visibility: internal)
public struct StateSplit: Hashable, Sendable, CustomStringConvertible {
  public let sequence: SequenceNumber
  /// The members with each state.
  public let groups: [[ReplicaID]]

  public var description: String {
    let names = groups.prefix(16).map { $0.prefix(16).map(\.description).joined(separator: ",") }
    return "the members' states differ after block \(sequence): \(names.joined(separator: " | "))"
  }
}

/// The reason why a replica asks for another leader.
@_documentation(visibility: internal)
public enum Suspicion: Hashable, Sendable, CustomStringConvertible {
  /// No block was executed for this long, although a request or proposal was waiting.
  case noProgress(waited: Duration)
  /// The application refused the leader's block.
  case refusedBlock(InvalidBlockError)
  /// The leader signed two conflicting statements.
  case equivocated
  /// The leader proposed something that no correct leader proposes.
  case broke(MessageError)
  /// The next view didn't open in time.
  case viewNeverOpened
  /// A quorum hasn't heard from the leader for longer than a timeout, so its view is skipped.
  case silentLeader
  /// Members with more than f voting power, and so at least one correct member, asked for a later
  /// view.
  case joined
  /// A block other than the proposed one was certified. The leader may be correct.
  case superseded

  public var description: String {
    switch self {
    case .noProgress(let waited): "nothing was executed for \(Micros(waited))"
    case .refusedBlock(let reason): "its block was refused: \(reason)"
    case .equivocated: "it sent conflicting statements"
    case .broke(let rejection): "it broke the protocol: \(rejection)"
    case .viewNeverOpened: "the view didn't open in time"
    case .silentLeader: "a quorum hasn't heard from it"
    case .joined: "f + 1 members asked for the next view"
    case .superseded: "a block other than the proposed one was certified"
    }
  }
}

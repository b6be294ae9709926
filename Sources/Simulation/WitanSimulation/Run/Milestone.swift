import Witan

/// A situation that a run may reach. Milestones measure coverage: a campaign of random scenarios
/// that never reaches one of them has left that situation untested.
///
/// All milestones can be reached within the fault bound. Those in which the members' states differ
/// need a scenario with a `bug` fault.
public enum Milestone: String, CaseIterable, Sendable {
  /// A block was decided.
  case decided
  /// A replica accepted a proposal before it had executed the previous block.
  case pipelined
  /// A view after the first was opened.
  case viewOpened = "view-opened"
  /// A replica left a view before it was open.
  case viewChangesInARow = "view-changes-in-a-row"
  /// Correct replicas asked for different views at the same time.
  case viewChangesAtOnce = "view-changes-at-once"
  /// A block proposed in one view was prepared in a later one.
  case carriedOver = "block-carried-over"
  /// A replica left its view only because more than f members had asked for a later one.
  case viewJoined = "view-joined"
  /// A new leader had to choose between two blocks for which correct members held prepared
  /// certificates (locks) at one height.
  case rivalLocks = "rival-locks"
  /// A new leader chose between rival locks, and more view-changes showed the older lock than the
  /// later one, which must win nevertheless.
  case latestLockOutnumbered = "latest-lock-outnumbered"
  /// A new view kept a block whose prepared certificate (lock) was in only one of its view-changes.
  case singleLock = "single-lock"
  /// A new view kept a block that only one member had decided, although no view-change showed the
  /// block as decided.
  case decidedByOne = "decided-by-one"
  /// A new view left out a block that a correct member had locked, because it didn't count that
  /// member's view-change.
  case lockAbandoned = "lock-abandoned"
  /// A new view left out a locked block, because another block had replaced its parent.
  case orphanedLock = "orphaned-lock"
  /// A view-change showed a lock that its sender had taken before it restarted.
  case lockAfterRestart = "lock-after-restart"
  /// The view-changes of a new view had different stable checkpoints.
  case checkpointsDiffer = "checkpoints-differ"
  /// A replica asked for view-changes that a new-view named.
  case viewChangeFetched = "view-change-fetched"
  /// A replica asked for a block of which it knew only the digest.
  case blockFetched = "block-fetched"
  /// A replica sent a decision to a member that had missed its votes.
  case decisionSent = "decision-sent"
  /// A replica accepted a proposal at its high watermark.
  case windowFull = "window-full"
  /// A leader was replaced because it made no progress.
  case leaderIdle = "leader-idle"
  /// A leader's view was skipped, because a quorum hadn't heard from that member.
  case leaderSkipped = "leader-skipped"
  /// A leader was replaced because it equivocated.
  case leaderEquivocated = "leader-equivocated"
  /// A leader was replaced because it violated the protocol.
  case leaderBroke = "leader-broke-rules"
  /// A leader handed over at the end of its turn.
  case turnOver = "turn-over"
  /// An application rejected a block.
  case blockRefused = "block-refused"
  /// A checkpoint became stable.
  case checkpoint
  /// A checkpoint became stable during a view change.
  case checkpointInViewChange = "checkpoint-in-view-change"
  /// A replica installed a state fetched from others.
  case stateTransfer = "state-transfer"
  /// Three checkpoints became stable during a state transfer.
  case longTransfer = "long-state-transfer"
  /// A replica found its stored state damaged.
  case stateDamaged = "state-damaged"
  /// A state transfer began during a view change.
  case transferInViewChange = "state-transfer-in-view-change"
  /// A machine crashed during a state transfer.
  case crashInTransfer = "crash-in-state-transfer"
  /// A machine crashed during a view change.
  case crashInViewChange = "crash-in-view-change"
  /// An epoch ended.
  case epoch
  /// An epoch ended during a view change.
  case epochInViewChange = "epoch-in-view-change"
  /// An epoch began with other members.
  case membersChanged = "members-changed"
  /// A replica reported evidence of equivocation.
  case evidence
  /// An adversary deviated from the protocol.
  case byzantineAct = "byzantine-act"
  /// A claim was settled by the replicas' verdicts, and rewarded.
  case claimPaid = "claim-paid"
  /// A vote for a block with false claims was proved.
  case falseVote = "false-vote"
  /// A member's statement that it had proved a false claim was found.
  case falseEndorsement = "false-endorsement"
  /// A peer sent a false chunk of state.
  case falseState = "false-state"
  /// A message was rejected that no correct replica sends.
  case refusal
  /// A machine crashed.
  case crash
  /// A machine restarted.
  case restart
  /// A machine restarted from a saved state.
  case restartFromState = "restart-from-state"
  /// A write waited because the disk was full.
  case diskFull = "disk-full"
  /// A machine restarted without its journal, because that was damaged.
  case diskDamaged = "disk-damaged"
  /// A machine that had lost its journal votes again.
  case votesAgain = "votes-again"
  /// The members' states differed, so that none had a quorum.
  case split
  /// A new member followed without voting power.
  case learner
  /// A machine stopped, because the network had moved on to a later revision.
  case outdated
  /// A request expired before it could run.
  case requestExpired = "request-expired"
  /// An idle client's session was evicted.
  case sessionEvicted = "session-evicted"
  /// A client gave up a request without knowing its fate.
  case unknownFate = "unknown-fate"
  /// A read wasn't answered.
  case unanswered
  /// A leader proposed a block by the digests of its requests.
  case compactProposal = "compact-proposal"
  /// A leader sent a backup the requests that it lacked.
  case requestsFetched = "requests-fetched"
  /// A replica told the others that it had proved a request.
  case claimProved = "claim-proved"
  /// A replica accepted a claim that its own solver couldn't decide, because a quorum had proved
  /// it.
  case claimEndorsed = "claim-endorsed"
  /// A follower was sent a block.
  case followerFed = "follower-fed"
  /// A call failed after it had changed rows.
  case rolledBack = "rolled-back"
  /// A call exceeded its budget.
  case overBudget = "over-budget"
  /// A request waited for the budget of a later block.
  case blockBudgetUsed = "block-budget-used"
  /// A command exceeded the storage quota.
  case overQuota = "over-quota"
  /// An alarm ran.
  case alarm
  /// An alarm failed.
  case alarmFailed = "alarm-failed"
  /// The cluster has met all demands of the final phase.
  case settled
  /// No quorum of correct members existed in the final phase, so the run was excused from liveness.
  case excused
}

/// A set of milestones.
package typealias Milestones = Set<Milestone>

extension Set where Element == Milestone {
  /// The milestones in the set, in the order of `Milestone.allCases`.
  public var all: [Milestone] { Milestone.allCases.filter { contains($0) } }
}

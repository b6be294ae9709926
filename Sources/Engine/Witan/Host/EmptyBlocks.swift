/// The reasons for a block without requests: a deadline of the application, and writes that no
/// checkpoint covers. Each empty block is followed by a checkpoint, so that one is enough for both.
/// A change of the network and a rejoining member need a window of blocks.
struct EmptyBlocks: Sendable {
  var deadline: Timestamp?
  /// The times at which the first and the last block since the latest checkpoint were executed.
  private var uncertified: (first: Micros, last: Micros)?

  mutating func recordNewState(isCheckpoint: Bool, at now: Micros) {
    uncertified = isCheckpoint ? nil : (uncertified?.first ?? now, now)
  }

  func isDue(for replica: Replica, under governance: Governance, jobs: StateJobs, at now: Moment)
    -> Bool
  {
    let delay = Micros(replica.parameters.certificationDelay)
    let uncertified = delay > 0 ? self.uncertified : nil
    let isChanging = governance.plannedEnd > 0 || governance.hasChanged
    // Backups can't demand blocks for a rejoining member: it may be faulty, and ask only them.
    let fillsWindow =
      replica.proposer.demand.ready == 0
      && (isChanging || replica.isLeader && replica.awaitsRejoining)
    guard uncertified != nil || deadline != nil || fillsWindow, replica.isServing,
      !replica.isBehind, let next = replica.nextToPropose
    else { return false }
    // Under load, the leader chooses: only it knows how long its saves take.
    if let uncertified, replica.isLeader, jobs.job == .none,
      now.uptime >= max(uncertified.first + delay, jobs.schedule.dueAt)
    {
      return true
    }
    guard next == replica.executed.next else { return false }
    // Backups suspect a leader without that block. Their clocks may be a little ahead.
    let grace = replica.isLeader ? 0 : Micros(replica.parameters.minimumViewTimeout)
    return fillsWindow && now.uptime >= replica.pacemaker.progressAt + grace
      || uncertified.map { now.uptime >= $0.last + delay + grace } == true
      || deadline.map { now.timeOfDay >= $0 + Duration(grace) } == true
  }
}

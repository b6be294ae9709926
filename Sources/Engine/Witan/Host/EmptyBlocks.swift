/// Decides when a block is due although there are no requests.
///
/// One empty block is enough when an application's deadline has come, or when a write isn't covered
/// by a checkpoint yet, because a checkpoint follows each empty block. A change of the network or a
/// rejoining member needs a whole window of blocks.
struct EmptyBlocks: Sendable {
  var deadline: Timestamp?
  /// The times at which the first and the last block since the latest checkpoint were executed.
  private var uncertified: (first: Micros, last: Micros)?

  mutating func recordStateChange(isCheckpoint: Bool, at now: Micros) {
    uncertified = isCheckpoint ? nil : (uncertified?.first ?? now, now)
  }

  func isDue(for replica: Replica, under governance: Governance, jobs: StateJobs, at now: Moment)
    -> Bool
  {
    let delay = Micros(replica.parameters.certificationDelay)
    let uncertified = delay > 0 ? self.uncertified : nil
    let isChanging = governance.plannedEnd > 0 || governance.hasChanged
    // Only the leader takes a rejoining member as a reason for blocks. A faulty member could tell
    // only the backups that it is rejoining, and they would then suspect a correct leader.
    let fillsWindow =
      replica.proposer.demand.ready == 0
      && (isChanging || replica.isLeader && replica.awaitsRejoining)
    guard uncertified != nil || deadline != nil || fillsWindow, replica.isServing,
      !replica.isBehind, let next = replica.nextToPropose
    else { return false }
    // While other blocks may be in flight, only the leader decides when to add an empty block for a
    // checkpoint, because only it knows how long its saves take.
    if let uncertified, replica.isLeader, jobs.job == .none,
      now.uptime >= max(uncertified.first + delay, jobs.schedule.dueAt)
    {
      return true
    }
    guard next == replica.executed.next else { return false }
    // A backup suspects the leader if a due block doesn't come. It allows a grace period, because
    // its clock may be a little ahead of the leader's.
    let grace = replica.isLeader ? 0 : Micros(replica.parameters.minimumViewTimeout)
    return fillsWindow && now.uptime >= replica.pacemaker.progressAt + grace
      || uncertified.map { now.uptime >= $0.last + delay + grace } == true
      || deadline.map { now.timeOfDay >= $0 + Duration(grace) } == true
  }
}

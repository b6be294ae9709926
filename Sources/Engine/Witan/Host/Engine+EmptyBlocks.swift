/// The reasons for a block without requests: a deadline of the application, and writes that no
/// checkpoint covers. Each empty block is followed by a checkpoint, so that one is enough for both.
/// A change of the network and a rejoining member need a window of blocks.
struct EmptyBlocks: Sendable {
  var deadline: Timestamp?
  /// The times at which the first and the last block since the latest checkpoint were executed.
  var uncertified: (first: Micros, last: Micros)?
}

extension Engine {
  mutating func recordNewState(isCheckpoint: Bool) {
    let first = emptyBlocks.uncertified?.first ?? now.uptime
    emptyBlocks.uncertified = isCheckpoint ? nil : (first, now.uptime)
    replica.proposer.demand.needsBlock = false
  }

  /// The block that a change of the network, or a rejoining member, waits for. Up to there, empty
  /// blocks fill the pipeline: one at a time would take minutes between continents.
  var lastAwaitedBlock: SequenceNumber {
    max(sessions.governance.plannedEnd, replica.lastHastyBlock)
  }

  /// Called in each round, which bounds the rate of other empty blocks.
  mutating func assessNeedForBlock() {
    var demand = replica.proposer.demand
    demand.needsBlock = needsBlock()
    demand.lastEmptyBlock = demand.needsBlock && demand.ready == 0 ? lastAwaitedBlock : 0
    if demand != replica.proposer.demand { feed(.demand(demand)) }
  }

  private mutating func needsBlock() -> Bool {
    let delay = Micros(replica.parameters.certificationDelay)
    let uncertified = delay > 0 ? emptyBlocks.uncertified : nil
    let isChanging = sessions.governance.plannedEnd > 0 || sessions.governance.hasChanged
    // Backups can't demand blocks for a rejoining member: it may be faulty, and ask only them.
    let fillsWindow =
      replica.proposer.demand.ready == 0
      && (isChanging || replica.isLeader && replica.awaitsRejoining)
    guard uncertified != nil || emptyBlocks.deadline != nil || fillsWindow, replica.isServing,
      !replica.isBehind, let next = replica.nextToPropose
    else { return false }
    // Under load, the leader chooses: only it knows how long its saves take.
    if let uncertified, replica.isLeader, stateJobs.job == .none,
      now.uptime >= max(uncertified.first + delay, stateJobs.schedule.dueAt)
    {
      return true
    }
    guard next == replica.executed.next else { return false }
    // Backups suspect a leader without that block. Their clocks may be a little ahead.
    let grace = replica.isLeader ? 0 : Micros(replica.parameters.minimumViewTimeout)
    return fillsWindow && now.uptime >= replica.pacemaker.progressAt + grace
      || uncertified.map { now.uptime >= $0.last + delay + grace } == true
      || emptyBlocks.deadline.map { now.timeOfDay >= $0 + Duration(grace) } == true
  }
}

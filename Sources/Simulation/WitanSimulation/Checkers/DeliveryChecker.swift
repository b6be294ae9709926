import Witan

/// Checks the two optimised ways in which blocks travel: compact pre-prepares, which name requests
/// only by digest, and feeds, which stream decided blocks to non-voting followers.
///
/// ```
/// a correct node                     only if
/// ---------------------------------  -------------------------------------------------------
/// validates a block                  its requests are those that its header names, and fit
/// sends a backup missing requests    the backup has asked for just those, and got none yet
/// feeds a block                      the block was executed, and the follower has room for it
/// ```
struct DeliveryChecker: Checker {
  private struct Gap: Hashable {
    let backup: ReplicaID
    let view: ViewID
    let sequence: SequenceNumber

    init(of backup: ReplicaID, _ statement: Statement) {
      self.backup = backup
      view = ViewID(statement.view, in: statement.epoch)
      sequence = statement.sequence
    }
  }

  var context: CheckerContext
  private(set) var findings = Findings()
  private(set) var reached = Milestones()
  private var questions: [Gap: [[UInt32]]] = [:]
  /// For each machine, the proposals whose missing requests it has sent to a backup since it last
  /// started. It may do that only once for each backup and proposal.
  private var supplied: [Int: Set<Gap>] = [:]
  private var limits: [ReplicaID: SequenceNumber] = [:]
  private var executed: [Int: SequenceNumber] = [:]
  private var parameters: [Epoch: Parameters]
  private var lastChecked: Block?

  init(_ context: CheckerContext) {
    self.context = context
    parameters = [context.genesis.firstEpoch: context.genesis.parameters]
  }

  mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node),
      let problem = observe(observation.event, machine: observation.node)
    else { return }
    findings.add(.conformance, at: observation, detail: problem)
  }

  private mutating func observe(_ event: Observation.Event, machine: Int) -> String? {
    switch event {
    case .started: supplied[machine] = nil
    case .report(.enteredEpoch(let epoch, let members)): parameters[epoch] = members.parameters
    case .executed(let execution): record(execution.sequence, of: machine)
    case .installed(let summary): record(summary.sequence, of: machine)
    case .restored(let sequence, _): record(sequence, of: machine)
    case .validated(let block, _): return problem(in: block)
    case .sent(.compactPrePrepare(let proposal), let backup):
      reached.insert(backup == nil ? .compactProposal : .requestsFetched)
      return backup.flatMap { problem(inSupplying: proposal, to: $0, by: machine) }
    case .sent(.fetchRequests(let query), _):
      questions[Gap(of: query.signer, query.statement), default: []].append(query.body.indices)
    case .sent(.feed(let feed), let receiver?):
      if case .subscribe(let subscription) = feed.body.content {
        limits[feed.signer] = max(limits[feed.signer] ?? 0, subscription.limit)
      }
      guard case .decision(let decision) = feed.body.content else { break }
      reached.insert(.followerFed)
      if decision.sequence > executed[machine] ?? 0 {
        return "it feeds a block before its execution"
      }
      if !context.isFaulty(receiver), decision.sequence > limits[receiver] ?? 0 {
        return "it feeds a block for which \(receiver) has no room"
      }
    default: break
    }
    return nil
  }

  private mutating func record(_ sequence: SequenceNumber, of machine: Int) {
    executed[machine] = max(executed[machine] ?? 0, sequence)
  }

  private mutating func problem(in block: Block) -> String? {
    guard block.digest != lastChecked?.digest || block.requests != lastChecked?.requests else {
      return nil
    }
    lastChecked = block
    guard block.matchesHeader else {
      return "it validates a block whose header names other requests"
    }
    guard let limits = parameters[block.header.epoch],
      block.requests.count > limits.blockRequestLimit
        || block.requests.reduce(0, { $0 + $1.footprint }) > limits.blockByteLimit
    else { return nil }
    return "it validates a block that exceeds the limits"
  }

  private mutating func problem(
    inSupplying proposal: Sealed<CompactBlock>, to backup: ReplicaID, by machine: Int
  ) -> String? {
    let gap = Gap(of: backup, proposal.statement)
    guard supplied[machine, default: []].insert(gap).inserted else {
      return "it sends \(backup) the requests of a block twice"
    }
    let included = Set(proposal.body.included.map(\.digest))
    let indices = zip(UInt32(0)..., proposal.body.digests).filter { included.contains($1) }.map(\.0)
    return context.isFaulty(backup) || questions[gap]?.contains(indices) == true
      ? nil : "it sends \(backup) other requests than those that it lacks"
  }
}

import Witan
import WitanCrypto
import WitanSimulation

/// The rules of PBFT as conditions on sets of statements, to be compared with the paper line by
/// line. It runs beside the replicas and reports every step of a correct one that the rules don't
/// allow. A machine may do less than the rules allow, but never more.
struct RuleBook {
  /// A violation of a rule.
  struct Breach: CustomStringConvertible {
    let machine: Int
    let time: Micros
    let rule: String
    let step: String

    var description: String { "\(time): machine \(machine) \(step): \(rule)" }
  }

  /// The knowledge and the steps of a machine.
  private struct Witness {
    var knowledge: Knowledge
    /// The blocks that its application approved.
    var approved: Set<Digest> = []
    /// The last executed sequence number.
    var executed: SequenceNumber = 0
    /// Those of the executed blocks without requests.
    var empty: Set<SequenceNumber> = []
    /// The latest view in each epoch that it asked for or entered.
    var view: [Epoch: View] = [:]
  }

  private(set) var breaches: [Breach] = []
  /// The violated rules.
  var rules: Set<String> { Set(breaches.map(\.rule)) }
  /// The number of checked steps, by kind.
  private(set) var steps: [String: Int] = [:]
  private let context: CheckerContext
  private let parameters: Parameters
  private var witnesses: [Witness]

  /// The observations that the rules need.
  static let watch: Watch = [.messages, .deliveries, .seam, .reports]

  init(_ context: CheckerContext) {
    self.context = context
    parameters = context.genesis.parameters
    let knowledge = Knowledge(genesis: context.genesis, scheme: context.scheme)
    witnesses = Array(repeating: Witness(knowledge: knowledge), count: context.names.count)
  }

  mutating func observe(_ observation: Observation) {
    let node = observation.node
    guard witnesses.indices.contains(node) else { return }
    if case .report(.enteredEpoch(let epoch, let members)) = observation.event {
      for index in witnesses.indices { witnesses[index].knowledge.memberships[epoch] = members }
    }
    guard context.isCorrect(node) else { return }
    switch observation.event {
    case .delivered(let message, _): witnesses[node].knowledge.learn(message)
    case .validated(let block, .valid):
      witnesses[node].approved.insert(block.digest)
      witnesses[node].knowledge.learn(block.header)
    case .sent(let message, _):
      judge(message, observation)
      witnesses[node].knowledge.learn(message)
    case .executed(let execution): judge(execution, observation)
    case .installed(let summary): judge(summary, observation)
    case .restored(let sequence, _): witnesses[node].executed = sequence
    default: break
    }
  }

  // MARK: ClaimJudge

  private mutating func judge(_ message: Message, _ observation: Observation) {
    guard let signed = message.signed else { return }
    steps["\(signed.statement.kind)", default: 0] += 1
    let witness = witnesses[observation.node]
    let name = context.names[observation.node]
    let fault: String?
    if signed.signer != name {
      let isKnown = witness.knowledge.facts.contains(
        Fact(signed))
      fault = isKnown ? nil : "only what was heard is passed on"
    } else {
      fault = breach(of: message, signed.statement, by: name, witness)
    }
    if let fault {
      record(fault, "sends \(signed.statement.kind) \(signed.statement.fixture)", observation)
    }
    if signed.statement.kind == .viewChange || signed.statement.kind == .newView,
      signed.signer == name
    {
      let statement = signed.statement
      let latest = witness.view[statement.epoch] ?? 0
      witnesses[observation.node].view[statement.epoch] = max(latest, statement.view)
    }
  }

  private func breach(
    of message: Message, _ statement: Statement, by name: ReplicaID, _ witness: Witness
  ) -> String? {
    switch message {
    case .prePrepare(let proposal): return breach(of: proposal, by: name, witness)
    case .prepare: return breach(ofPrepare: statement, by: name, witness)
    case .commit: return breach(ofCommit: statement, by: name, witness)
    case .checkpoint:
      guard
        statement.sequence.rawValue.isMultiple(of: parameters.checkpointInterval)
          || witness.empty.contains(statement.sequence)
      else {
        return "checkpoints are taken at multiples of the interval only, and after empty blocks"
      }
      return statement.sequence <= witness.executed ? nil : "a checkpoint is of executed state"
    case .viewChange(let viewChange): return breach(of: viewChange, by: name, witness)
    case .newView(let newView): return breach(of: newView, by: name, witness)
    case .decision(let decision):
      let sealed = decision.body
      return witness.knowledge.isDecided(sealed.block.digest, at: sealed.sequence, with: name)
        ? nil : "only what a quorum committed to is shown as decided"
    default: return nil
    }
  }

  /// OSDI '99 §4.2: the leader of an open view proposes between the watermarks.
  private func breach(of proposal: Sealed<Block>, by name: ReplicaID, _ witness: Witness) -> String?
  {
    let statement = proposal.statement
    if let fault = breachOfPlace(statement, by: name, witness) { return fault }
    guard leader(of: statement, witness) == name else { return "the leader alone proposes" }
    let header = proposal.body.header
    guard header.height == statement.sequence,
      header.epoch == statement.epoch || header.proposer != name
    else { return "a block is proposed for its own height" }
    return nil
  }

  /// OSDI '99 §4.2: a backup prepares the leader's proposal if it is valid.
  private func breach(
    ofPrepare statement: Statement, by name: ReplicaID, _ witness: Witness
  ) -> String? {
    if let fault = breachOfPlace(statement, by: name, witness) { return fault }
    let leader = leader(of: statement, witness)
    guard leader != name else { return "the leader's proposal is its prepare" }
    return breachOfProposal(statement, by: leader, name, witness)
  }

  /// OSDI '99 §4.2: a prepared replica commits; here, in order.
  private func breach(
    ofCommit statement: Statement, by name: ReplicaID, _ witness: Witness
  ) -> String? {
    let knowledge = witness.knowledge
    let (digest, sequence) = (statement.digest, statement.sequence)
    if let fault = breachOfPlace(statement, by: name, witness) { return fault }
    if let fault = breachOfProposal(statement, by: leader(of: statement, witness), name, witness) {
      return fault
    }
    guard
      knowledge.isPrepared(
        digest, at: sequence, epoch: statement.epoch, view: statement.view, with: name)
    else { return "a quorum's prepares come before a commit" }
    guard let header = knowledge.headers[digest] else { return "the block is known by then" }
    let before = sequence.previous
    let follows =
      before == 0
      ? header.previous == context.genesis.digest
      : knowledge.isLocked(header.previous, at: before, with: name)
        || knowledge.isCertified(header.previous, at: before, with: name)
    return follows ? nil : "what comes before is prepared, decided or certified first"
  }

  private func breachOfProposal(
    _ statement: Statement, by leader: ReplicaID?, _ name: ReplicaID, _ witness: Witness
  ) -> String? {
    let proposed = Statement(
      .prePrepare, epoch: statement.epoch, view: statement.view, sequence: statement.sequence,
      digest: statement.digest)
    guard let leader,
      leader == name
        || witness.knowledge.facts.contains(Fact(statement: proposed, signer: leader))
    else { return "only what the leader proposed is voted for" }
    guard
      witness.approved.contains(statement.digest)
        || witness.knowledge.isLocked(statement.digest, at: statement.sequence, with: name)
    else { return "only what was found valid is voted for" }
    return nil
  }

  /// Conditions of every vote: its sequence number is between the watermarks, and its view is open.
  private func breachOfPlace(
    _ statement: Statement, by name: ReplicaID, _ witness: Witness
  ) -> String? {
    let knowledge = witness.knowledge
    let low = knowledge.low(with: name)
    guard statement.sequence <= low.advanced(by: parameters.window) else {
      return "nothing is voted on above the high watermark, \(low) + \(parameters.window)"
    }
    guard statement.view > 0 else { return nil }
    let isOpen = knowledge.facts.contains {
      $0.statement.kind == .newView && $0.statement.epoch == statement.epoch
        && $0.statement.view == statement.view && $0.signer == leader(of: statement, witness)
    }
    return isOpen ? nil : "nothing is voted on before the view is open"
  }

  /// OSDI '99 §4.4 and §4.5.2: a replica asks for the next view, or for one that a correct replica
  /// asks for, with valid locks.
  private func breach(
    of viewChange: ViewChange, by name: ReplicaID, _ witness: Witness
  ) -> String? {
    let statement = viewChange.statement
    let knowledge = witness.knowledge
    guard let members = knowledge.memberships[statement.epoch] else { return "its epoch has begun" }
    let joined = members.members.filter { member in
      member.id != name
        && knowledge.facts.contains {
          $0.signer == member.id && $0.statement.kind == .viewChange
            && $0.statement.epoch == statement.epoch && $0.statement.view >= statement.view
        }
    }
    let entered = knowledge.facts.filter {
      $0.statement.epoch == statement.epoch
        && ($0.statement.kind == .newView || $0.statement.kind == .commit)
    }.map(\.statement.view).max()
    let present = max(witness.view[statement.epoch] ?? 0, entered ?? 0)
    guard
      statement.view <= present.next
        || members.quorum.includesCorrect(joined.reduce(0) { $0 + $1.power })
    else { return "views are left one by one, from \(present), unless f + 1 are further" }
    let verifier = ReferenceVerifier(
      context.genesis, scheme: context.scheme, epoch: statement.epoch, members: members)
    return verifier.objection(to: viewChange)
  }

  /// OSDI '99 §4.4: the leader opens the view with view-changes of a quorum, and proposes the
  /// blocks that they demand.
  private func breach(of newView: NewView, by name: ReplicaID, _ witness: Witness) -> String? {
    let statement = newView.statement
    let knowledge = witness.knowledge
    guard let members = knowledge.memberships[statement.epoch],
      leader(of: statement, witness) == name
    else {
      return "the leader alone opens a view"
    }
    let signers = Set(newView.body.viewChanges.map(\.signer))
    let power = members.members.reduce(VotingPower(0)) {
      signers.contains($1.id) ? $0 + $1.power : $0
    }
    guard members.quorum.isReached(by: power) else { return "a quorum left the views before" }
    for named in newView.body.viewChanges
    where named.signer != name
      && !knowledge.facts.contains(Fact(named))
    {
      return "the view-changes were heard"
    }
    // The leader's own view-change may never have been sent, and is unknown then.
    guard let rests = knowledge.rests(of: newView) else { return nil }
    let verifier = ReferenceVerifier(
      context.genesis, scheme: context.scheme, epoch: statement.epoch, members: members)
    return verifier.objection(to: newView, restingOn: rests)
  }

  private func leader(of statement: Statement, _ witness: Witness) -> ReplicaID? {
    guard let members = witness.knowledge.memberships[statement.epoch] else { return nil }
    return members[members.leader(of: statement.view)].id
  }

  // MARK: Execution

  /// OSDI '99 §4.2: blocks with a quorum's commits are executed in order.
  private mutating func judge(_ execution: Execution, _ observation: Observation) {
    let node = observation.node
    let (name, witness) = (context.names[node], witnesses[node])
    let step = "executes \(execution.sequence)"
    steps["execution", default: 0] += 1
    if execution.sequence != witness.executed.next {
      record("after \(witness.executed) comes the next", step, observation)
    }
    let digest = execution.header.digest
    let mayCommit = witness.knowledge.isLocked(digest, at: execution.sequence, with: name)
    if !witness.knowledge.isDecided(
      digest, at: execution.sequence, with: mayCommit ? name : nil)
    {
      record("a quorum's commits come before", step, observation)
    }
    witnesses[node].executed = execution.sequence
    if execution.isEmpty { witnesses[node].empty.insert(execution.sequence) }
    witnesses[node].knowledge.learn(execution.header)
  }

  /// OSDI '99 §4.6 (TOCS '02 §5.3): a state with a stable checkpoint can be installed.
  private mutating func judge(_ summary: CheckpointSummary, _ observation: Observation) {
    let node = observation.node
    steps["installation", default: 0] += 1
    let stable = witnesses[node].knowledge.stable(with: ReplicaID(.max))
    let step = "installs the state after \(summary.sequence)"
    if !stable.contains(where: { $0.sequence == summary.sequence && $0.digest == summary.digest }) {
      record("a quorum certified it", step, observation)
    }
    if summary.sequence < witnesses[node].executed {
      record("what was executed isn't taken back", step, observation)
    }
    witnesses[node].executed = summary.sequence
  }

  private mutating func record(_ rule: String, _ step: String, _ observation: Observation) {
    breaches.append(
      Breach(machine: observation.node, time: observation.time, rule: rule, step: step))
  }
}

extension Statement {
  fileprivate var fixture: String {
    "\(digest.short) at \(sequence) in view \(view) of epoch \(epoch)"
  }
}

import Witan

/// Checks how replicas handle the store's claims (statements that a solver must prove before their
/// request runs), and that a client doesn't wrongly report that a call will never run.
///
/// ```
/// a correct node                      only if
/// ----------------------------------  ---------------------------------------------------------
/// says that it has proved a request   its own solver proves all claims
/// proposes a request with claims      a quorum of the epoch has said so
/// accepts a block with that request   one of these two holds, and no claim is false
/// refuses a request for good          a claim is false
/// says that a call will never run     no request with the call can run, even if it is sent again
/// ```
struct ClaimChecker: Checker {
  private struct Endorsement: Hashable {
    let request: Digest
    let epoch: Epoch
  }

  var context: CheckerContext
  private(set) var findings = Findings()
  private(set) var reached = Milestones()
  private var memberships: [Epoch: Membership]
  private var claims: [Digest: [ModelClaim]] = [:]
  private var endorsers: [Endorsement: Set<ReplicaID>] = [:]
  private var calls: [CallName: [[UInt8]]] = [:]
  /// The last request that each client signed. It may still run unless it has expired, or its
  /// number has been used.
  private var signed: [PublicKey: Request] = [:]
  private var usedNumbers: [PublicKey: UInt64] = [:]
  private var frontier: SequenceNumber = 0

  init(_ context: CheckerContext) {
    self.context = context
    memberships = [context.genesis.firstEpoch: context.genesis.members]
  }

  mutating func observe(_ observation: Observation) {
    let node = observation.node
    if context.isCorrect(node) {
      guard let problem = observe(observation.event, machine: node) else { return }
      findings.add(.invalid, at: observation, detail: problem)
    } else if let problem = observe(observation.event, client: node) {
      findings.add(.completion, at: observation, detail: problem)
    }
  }

  @discardableResult
  private mutating func claims(of request: Request) -> [ModelClaim] {
    guard context.hasClaims, !request.hasSeparateCalls else { return [] }
    let found = claims[request.digest] ?? claims(of: Array(request.operations))
    claims[request.digest] = found
    return found
  }

  private func claims(of commands: [[UInt8]]) -> [ModelClaim] {
    context.hasClaims ? commands.flatMap { KeyValueStore.Command($0)?.claims ?? [] } : []
  }

  private func proves(_ claims: [ModelClaim], _ machine: Int) -> Bool {
    claims.allSatisfy { context.solvers[machine]($0).isProved }
  }

  private mutating func observe(_ event: Observation.Event, machine: Int) -> String? {
    switch event {
    case .report(.enteredEpoch(let epoch, let members)): memberships[epoch] = members
    case .executed(let execution) where execution.sequence > frontier:
      frontier = execution.sequence
      for request in execution.requests { usedNumbers[request.client] = request.number }
    case .sent(.endorsement(let endorsement), _) where endorsement.signer == context.names[machine]:
      let digest = endorsement.statement.digest
      endorsers[Endorsement(request: digest, epoch: endorsement.statement.epoch), default: []]
        .insert(
          endorsement.signer)
      reached.insert(.claimProved)
      if !proves(claims[digest] ?? [], machine) {
        return "it vouches for a claim that it hasn't proved"
      }
    case .replied(let reply) where reply.body.isFinal:
      guard claims[reply.body.request]?.allSatisfy(\.isTrue) == true else { break }
      return "it refuses a request for good, although its claims are true"
    case .validated(let block, .valid):
      for request in block.requests where !claims(of: request).isEmpty {
        if let problem = problem(inAccepting: request, in: block.header, by: machine) {
          return problem
        }
      }
    default: break
    }
    return nil
  }

  private mutating func problem(
    inAccepting request: Request, in header: BlockHeader, by machine: Int
  )
    -> String?
  {
    let claims = claims(of: request)
    guard claims.allSatisfy(\.isTrue) else { return "it accepts a block with a false claim" }
    let own = context.names[machine]
    let isProved = proves(claims, machine)
    if isProved, header.proposer != own { return nil }
    if !isProved { reached.insert(.claimEndorsed) }
    // Count the correct members that have announced an endorsement, and all faulty ones. Also count
    // this machine if its solver proves the claims: its announcement may still wait for a journal
    // write.
    let correct = endorsers[Endorsement(request: request.digest, epoch: header.epoch)] ?? []
    let all = context.names.filter {
      correct.contains($0) || context.isFaulty($0) || $0 == own && isProved
    }
    guard memberships[header.epoch]?.hasQuorum(all) == false else { return nil }
    return "it \(isProved ? "proposes" : "accepts") a request whose claims no quorum has proved"
  }

  private mutating func observe(_ event: Observation.Event, client: Int) -> String? {
    switch event {
    case .called(let call, let tag):
      if case .commands(let commands) = call.kind {
        calls[CallName(client: client, tag: tag)] = commands
      }
    case .asked(let request) where request.number > 0:
      claims(of: request)
      signed[request.client] = request
    case .finished(let finished):
      guard let commands = calls.removeValue(forKey: CallName(client: client, tag: finished.tag)),
        case .failure(let failure) = finished.result, failure.effect == .willNeverRun,
        let request = signed[context.clients[finished.client]], request.expiry > frontier,
        request.number > usedNumbers[request.client] ?? 0,
        commands.allSatisfy(request.operations.contains), claims(of: commands).allSatisfy(\.isTrue)
      else { break }
      return "is told that a command will never run, although its signed request still can"
    default: break
    }
    return nil
  }
}

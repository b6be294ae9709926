import Witan

/// Checks how replicas handle the store's claims (statements that a solver must prove before their
/// request runs), and that a client doesn't wrongly report that a call will never run.
///
/// ```
/// a correct node                      only if
/// ----------------------------------  ---------------------------------------------------------
/// says that it has proved a request   its own solver proves all claims
/// accepts a block with claims         it has a quorum's endorsements of each, and none is false
/// refuses a request for good          a claim is false
/// says that a call will never run     no request with the call can run, even if it is sent again
/// ```
struct ClaimChecker: Checker {
  var context: CheckerContext
  private(set) var findings = Findings()
  private(set) var reached = Milestones()
  private var memberships: [Epoch: Membership]
  private var claims: [Digest: [ModelClaim]] = [:]
  private var calls: [CallName: [[UInt8]]] = [:]
  /// The last request that each client signed in each session. It may still run unless it has
  /// expired, has run or is superseded.
  private var signed: [PublicKey: [SessionName: Request]] = [:]
  private var executed = ExecutedSerials()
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
      for request in execution.requests { executed.record(request) }
    case .sent(.endorsement(let endorsement), _) where endorsement.signer == context.names[machine]:
      let digest = endorsement.statement.digest
      reached.insert(.claimProved)
      if !proves(claims[digest] ?? [], machine) {
        return "it vouches for a claim that it hasn't proved"
      }
    case .replied(let reply) where reply.body.isFinal:
      guard claims[reply.body.request]?.allSatisfy(\.isTrue) == true else { break }
      return "it refuses a request for good, although its claims are true"
    case .validated(let block, .valid):
      for request in block.requests where !claims(of: request).isEmpty {
        if let problem = problem(inAccepting: request, in: block, by: machine) {
          return problem
        }
      }
    default: break
    }
    return nil
  }

  private mutating func problem(inAccepting request: Request, in block: Block, by machine: Int)
    -> String?
  {
    let claims = claims(of: request)
    guard claims.allSatisfy(\.isTrue) else { return "it accepts a block with a false claim" }
    let endorsers = block.endorsements.filter {
      $0.statement.digest == request.digest && $0.statement.epoch == block.header.epoch
    }.map(\.signer)
    if !proves(claims, machine) {
      reached.insert(.claimEndorsed)
      if endorsers.contains(context.names[machine]) {
        return "it vouches for a claim that it hasn't proved"
      }
    }
    guard memberships[block.header.epoch]?.hasQuorum(endorsers) == false else { return nil }
    return "it accepts a request whose claims no quorum has proved"
  }

  private func canRun(_ commands: [[UInt8]], of client: PublicKey) -> Bool {
    // any order: only whether there is one
    signed[client, default: [:]].values.contains { request in
      request.expiry > frontier && !executed.covers(request.number, of: client)
        && commands.allSatisfy(request.operations.contains)
    }
  }

  private mutating func observe(_ event: Observation.Event, client: Int) -> String? {
    switch event {
    case .called(let call, let tag):
      if case .commands(let commands) = call.kind {
        calls[CallName(client: client, tag: tag)] = commands
      }
    case .asked(let request) where request.number > 0:
      claims(of: request)
      signed[request.client, default: [:]][SessionName(request)] = request
    case .finished(let finished):
      guard let commands = calls.removeValue(forKey: CallName(client: client, tag: finished.tag)),
        case .failure(let failure) = finished.result, failure.effect == .willNeverRun,
        canRun(commands, of: context.clients[finished.client]),
        claims(of: commands).allSatisfy(\.isTrue),
        // The request may be that of an equal call.
        !calls.contains(where: { $0.key.client == client && commands.allSatisfy($0.value.contains) }
        )
      else { break }
      return "is told that a command will never run, although its signed request still can"
    default: break
    }
    return nil
  }
}

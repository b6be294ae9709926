import Witan

/// An independent model of how the network's members and parameters change. It counts approvals and
/// reports of readiness itself, and checks the `Governance` in each state against these rules:
///
/// - A change is adopted exactly when a majority of the current administrators, or a quorum of the
///   members, approves it. Only the application's own choice of members needs no approval, and that
///   choice never displaces an approved change.
/// - A change takes effect only at the planned end of an epoch, which is set at least a window
///   ahead and never moves.
/// - By then, each new member and a quorum of the next members have reported that they are ready
///   for exactly this change. Successive choices of the application count as one change.
/// - An upgrade also needs a quorum of the current members to be ready.
/// - The `Governance` never returns to an earlier value, because clients accept equal answers that
///   come from different states.
/// - Parameters stay valid, and those on which stored data depends never decrease.
struct GovernanceModel: Sendable {
  /// The `Governance` of the last compared state, updated with the changes adopted since then.
  private var expected: Governance?
  private var approvals: [(key: PublicKey, change: NetworkChange, time: Timestamp)] = []
  private var ready: Set<PublicKey> = []
  private var permitted: Set<PublicKey>
  /// The latest distinct values of the `Governance`, oldest first, to detect a return to one of
  /// them.
  private var history: [Governance] = []

  init(_ genesis: Genesis) {
    permitted = Set(genesis.clients ?? [])
  }

  func permits(_ key: PublicKey, directive isDirective: Bool = false) -> Bool {
    guard let expected, expected.isRestricted || isDirective else { return true }
    let isInOffice =
      expected.administrators.contains(key)
      || (expected.members.members + expected.nextMembers).contains { $0.key == key }
    return isInOffice || !isDirective && permitted.contains(key)
  }

  /// Whether the epoch is planned to end after this block. Nil before the first state is known.
  func plansEnd(after block: SequenceNumber) -> Bool? { expected.map { $0.plannedEnd > block } }

  // MARK: Directives

  mutating func follow(_ request: Request, at time: Timestamp) {
    let bytes = Array(request.operations[0].dropFirst(Directive.prefix.count))
    switch try? CBOR.decodeStrictly(Directive.self, from: bytes) {
    case .ready(let digest):
      if digest == expected?.readinessDigest { ready.insert(request.client) }
    case .approve(.permit(let keys)) where permitted.isSuperset(of: keys),
      .approve(.revoke(let keys)) where permitted.isDisjoint(with: keys):
      break
    case .approve(let change): approve(change, by: request.client, at: time)
    case nil: break
    }
  }

  private mutating func approve(_ change: NetworkChange, by key: PublicKey, at now: Timestamp) {
    guard let present = expected else { return }
    let voters = present.members.members.filter { $0.power > 0 }
    let authorised = present.administrators + voters.map(\.key)
    guard authorised.contains(key) else { return }
    if change == .cancel { approvals.removeAll { $0.key == key } }
    guard let changed = present.applying(change) else { return }
    // Only the four latest approvals of each key count, for a week at most, and only while the key
    // is still authorised.
    approvals.removeAll {
      $0.key == key && $0.change == change || !authorised.contains($0.key)
        || now - $0.time > Duration.days(7)
    }
    approvals.append((key, change, now))
    if approvals.count(where: { $0.key == key }) > 4,
      let oldest = approvals.firstIndex(where: { $0.key == key })
    {
      approvals.remove(at: oldest)
    }
    let keys = approvals.filter { $0.change == change }.map(\.key)
    guard
      2 * present.administrators.count(where: keys.contains) > present.administrators.count
        || present.members.hasQuorum(voters.filter { keys.contains($0.key) }.map(\.id))
    else { return }
    approvals.removeAll { $0.change == change }
    if changed.pending != present.pending { ready = [] }
    if case .permit(let keys) = change { permitted.formUnion(keys) }
    if case .revoke(let keys) = change { permitted.subtract(keys) }
    expected = changed
  }

  // MARK: States

  /// Compares the `Governance` after a block with the model. Returns a description of the rule that
  /// it breaks, or nil.
  mutating func compare(with actual: Governance, after block: SequenceNumber) -> String? {
    guard let before = exchange(&expected, with: actual) else {
      history = [actual]
      return nil
    }
    if actual != history.last {
      guard !history.contains(actual) else { return "the governance returns to an earlier value" }
      history = history.suffix(15) + [actual]
    }
    let length = before.parameters.epochLength
    let mayEnd = block == before.plannedEnd || length > 0 && block.rawValue.isMultiple(of: length)
    let isChoice =
      length > 0 && actual.members == before.members && actual.parameters == before.parameters
      && actual.pending?.members != before.pending?.members
      && actual.pending?.parameters ?? actual.parameters == before.pending?.parameters
        ?? before.parameters
      && (before.isChoicePending || before.pending == nil)
    if isChoice, actual.pending?.members == nil { ready = [] }
    if actual.approvers != approvals.map(\.key) || actual.administrators != before.administrators
      || actual.isRestricted != before.isRestricted
      || actual.followers != before.followers && !mayEnd
      || actual.pending != before.pending && !mayEnd && !isChoice
    {
      return "the open approvals or the adopted changes aren't those that the directives lead to"
    }
    if !mayEnd, actual.members != before.members || actual.parameters != before.parameters {
      return "members or parameters change within an epoch"
    }
    if actual.plannedEnd != before.plannedEnd,
      before.plannedEnd > 0 && !mayEnd
        || actual.plannedEnd > 0
          && actual.plannedEnd.distance(after: block) < actual.parameters.window
    {
      return "the planned end moves from \(before.plannedEnd) to \(actual.plannedEnd)"
    }
    if let next = actual.pending?.parameters,
      next.validationError != nil || next.revision < actual.parameters.revision
        || next.sessionHorizon < actual.parameters.sessionHorizon
        || next.requestLifetime < actual.parameters.requestLifetime
    {
      return "a change to invalid or lower parameters is adopted"
    }
    if actual.members != before.members, before.pending == nil {
      return "the members change without a pending change"
    }
    return isChoice ? nil : checkPendingChange(from: before, to: actual)
  }

  /// If a pending change has taken effect between the two states, checks that it is the adopted one
  /// and that enough members were ready. Returns a description of the broken rule, or nil.
  private mutating func checkPendingChange(
    from before: Governance, to actual: Governance
  ) -> String? {
    guard let pending = before.pending,
      actual.pending != pending || actual.parameters != before.parameters
    else { return nil }
    defer { ready = [] }
    let next = before.nextMembers
    let prepared = next.filter { ready.contains($0.key) }.map(\.id)
    let isReady =
      (try? Membership(next))?.hasQuorum(prepared) == true
      && next.allSatisfy { before.members.power(of: [$0.id]) > 0 || prepared.contains($0.id) }
    guard actual.pending?.parameters ?? actual.parameters == pending.parameters,
      pending.members ?? actual.members.members == actual.members.members
    else {
      return "another change than the adopted one takes effect"
    }
    if actual.parameters.revision != before.parameters.revision, !before.members.hasQuorum(prepared)
    {
      return "an upgrade may end the members that have the last state"
    }
    return isReady ? nil : "a change takes effect before the next members are ready"
  }
}

// Start here. This folder changes a running network: its members, parameters, administrators and
// permitted clients. It also recovers a network that has lost its quorum. The PBFT papers assume a
// fixed set of replicas, and cover none of this.
//
// Read the other files in this order:
//
// 1. Changes: `NetworkChange` (what can be changed, and the requests that do it),
//    `SessionTable+Governance` (executes those requests) and `ReadinessReporter` (a node reports
//    that it is ready for a change).
// 2. Recovery: `Succession` (builds a new network from the surviving data), `Genesis+Differences`
//    (compares two geneses) and `StateDifference` (finds where two replicas have diverged).
//
// `Tests/KnownFaults.md` defines labels such as F25: flaws of other implementations of PBFT.

/// The members and parameters of a network, the keys that may change them, and the change in
/// progress. It is part of the replicated state.
///
/// ```
/// step      lasts until                                          then
/// --------  ---------------------------------------------------  -------------------------------------
/// approval  most administrators, or a quorum of members, agree   the change is pending
/// or choice the application names other members                  the change is pending
/// joining   an epoch has made new members learners               they fetch the state
/// waiting   all learners are ready, and then a quorum of the     the end of the epoch is planned
///           next members
/// ending    the planned end, a window later                      the next epoch has the change
/// ```
///
/// A *learner* is a new member without voting power. Each node reports automatically when it is
/// ready, so no change takes effect that the running nodes couldn't continue with. The end of the
/// epoch is planned a window ahead, so that a replica can't vote beyond it before it has a stable
/// checkpoint that names it. If both the members and the revision change, the last two steps are
/// taken twice: first for the members, and then for the parameters.
public struct Governance: Hashable, Codable, Sendable {
  /// The combined result of all adopted changes that haven't taken effect yet.
  public struct Pending: Hashable, CanonicalAsCBOR {
    /// The next members, or nil if the members don't change.
    public var members: [Member]?
    public var parameters: Parameters
  }

  /// A change that needs further approvals.
  public struct OpenChange: Hashable, Sendable {
    /// The change, or nil if its encoding is too long to be stored. It can be approved either way.
    public let change: NetworkChange?
    public let approvers: [PublicKey]
    /// The time after which the oldest of these approvals no longer counts.
    public let expiry: Timestamp
  }

  private struct Vote: Hashable, Codable {
    let key: PublicKey
    let digest: Digest
    var change: NetworkChange?
    let time: Timestamp
  }

  private struct RefusedChangeError: Error {
    /// Refuses a change that would have no effect. If such an approval were counted, one that
    /// arrives after its change was adopted would linger, and could help to undo a later change.
    static let idle = RefusedChangeError("it changes nothing")

    let reason: String

    init(_ reason: String) { self.reason = reason }
  }

  /// The query whose answer is this value in ``CBOR``, for a fast read.
  public static var question: [UInt8] { Directive.prefix }
  /// The number of open approvals that one key can have. A further one replaces its oldest.
  private static let votesPerKey = 4
  /// The total size of the changes that are stored with open approvals. Each key gets an equal
  /// share, so that no key can make the encoded `Governance` too long for an answer to a query.
  private static let openChangeBytes = 24 << 10
  /// The maximum number of followers that an answer to a client lists.
  package static let listedFollowers = 256
  static let leastByteLimit: UInt32 = 4_096
  private static let voteLifetime = Duration.days(7)

  public private(set) var members: Membership
  public private(set) var parameters: Parameters
  public private(set) var administrators: [PublicKey]
  /// The nodes that receive all blocks but don't vote, in the order of their IDs. A client gets
  /// only the first 256.
  public private(set) var followers: [Member]
  /// Whether only permitted clients are served.
  public private(set) var isRestricted: Bool
  public private(set) var pending: Pending?
  /// The sequence at which the next step of the pending change takes effect, or zero.
  public private(set) var plannedEnd: SequenceNumber = 0
  private var ready: [PublicKey] = []
  private var votes: [Vote] = []
  /// Whether a change has taken effect that the application hasn't been told of yet. The next
  /// executed block tells it.
  package internal(set) var hasChanged: Bool
  /// Whether the change that `hasChanged` refers to installed members that the application didn't
  /// choose, by a `NetworkChange` or a `Succession`.
  var hasAppointed = false
  /// Whether the pending members are the application's choice, and not that of a ``NetworkChange``.
  public private(set) var isChoicePending = false
  /// The digest of the list of members that the application last named.
  private var choice: Digest?
  var abortedRevision: UInt32?
  /// Incremented whenever this value is saved. Without it, a replica from before a change and one
  /// from after its reversal would give equal answers, and a client would count them as agreeing.
  var version: UInt64 = 0
  /// Whether the migration to the parameters' revision was aborted, so that earlier rules still
  /// apply.
  public var isMigrationAborted: Bool { abortedRevision == parameters.revision }

  init(of genesis: Genesis) {
    members = genesis.members
    parameters = genesis.parameters
    administrators = genesis.administrators
    followers = genesis.followers
    isRestricted = genesis.clients != nil
    hasChanged = parameters.storageQuota > 0
  }

  /// The value that is sent to clients, in which the list of followers is truncated.
  var abridged: Governance {
    var copy = self
    copy.followers = Array(followers.prefix(Self.listedFollowers))
    return copy
  }

  /// The members once all pending changes have taken effect.
  public var nextMembers: [Member] { pending?.members ?? voters }

  var voters: [Member] { members.members.filter { $0.power > 0 } }

  /// The next members that have no voting power yet, each with power 0, as they first join.
  private var learners: [Member] {
    nextMembers.filter { member in members.power(of: [member.id]) == 0 }.map {
      Member(id: $0.id, key: $0.key, power: 0)
    }
  }

  /// The new members named by the application that have the ID of a follower but another key. They
  /// are treated as absent, which holds up the change. If they joined, anyone with a stake could
  /// cut off a follower by taking its ID. If they were left out, faulty members might hold too
  /// large a share of the remaining voting power.
  var clashingLearners: [Member] {
    guard isChoicePending else { return [] }
    return learners.filter { new in followers.contains { $0.id == new.id && $0.key != new.key } }
  }

  /// The keys that may send directives (requests that the engine executes itself): those of the
  /// administrators, and of the present and next members.
  package var officers: [PublicKey] { administrators + (members.members + nextMembers).map(\.key) }

  func isInOffice(_ key: PublicKey) -> Bool { officers.contains(key) }

  // MARK: Steps

  /// The members that have yet to report that they are ready for the pending change. The change
  /// needs all learners (new members without voting power), and then a quorum of the next members.
  public var awaited: [Member] {
    guard pending != nil, nextStep == nil else { return [] }
    guard clashingLearners.isEmpty else { return clashingLearners }
    let late = learners.filter { !ready.contains($0.key) }
    return late.isEmpty ? nextMembers.filter { !ready.contains($0.key) } : late
  }

  private var nextStep: (members: [Member], parameters: Parameters)? {
    guard let pending, clashingLearners.isEmpty else { return nil }
    let next = nextMembers
    let learners = learners
    guard learners.allSatisfy(members.members.contains) else {
      return (voters + learners, parameters)
    }
    func power(_ members: [Member]) -> VotingPower { members.reduce(0) { $0 + $1.power } }
    guard learners.allSatisfy({ ready.contains($0.key) }),
      Quorum(total: power(next)).isReached(by: power(next.filter { ready.contains($0.key) }))
    else { return nil }
    // If the members change together with an upgrade, change the members first. A node exits when
    // it learns of an upgrade that it doesn't support, and only the next members have reported that
    // they support it. The outgoing members may be the only ones that hold the latest state.
    let isUpgrade =
      pending.parameters.revision != parameters.revision
      || pending.parameters.protocolVersion != parameters.protocolVersion
    return (next, isUpgrade && next != voters ? parameters : pending.parameters)
  }

  /// If the next step of the pending change is ready, plans the end of the epoch for the first
  /// multiple of the checkpoint interval that is at least a window ahead. An end that is already
  /// planned never moves, because replicas rely on it to know how far they may vote.
  mutating func planEndOfEpochIfReady(asOf sequence: SequenceNumber) {
    guard plannedEnd == 0, nextStep != nil else { return }
    let interval = parameters.checkpointInterval
    let latest = sequence.advanced(by: parameters.window + interval - 1)
    plannedEnd = SequenceNumber(latest.rawValue / interval * interval)
  }

  /// Called at a sequence number at which the epoch may end. Takes the next step of the pending
  /// change if that step is ready, and plans the following one.
  mutating func advancePendingChange(at sequence: SequenceNumber) {
    if let step = nextStep {
      let changed = step.parameters == parameters ? members.parameters : step.parameters
      if step.members != members.members || changed != members.parameters {
        members = (try? members.successor(step.members, parameters: changed)) ?? members
      }
      if pending?.members != nil, step.members.allSatisfy({ $0.power > 0 }) {
        pending?.members = nil
        hasAppointed = !isChoicePending
        isChoicePending = false
      }
      parameters = step.parameters
      removeSeatedFollowers()
      if pending == Pending(members: nil, parameters: parameters) { pending = nil }
      ready = []
      hasChanged = true
    }
    plannedEnd = 0
    planEndOfEpochIfReady(asOf: sequence)
  }

  /// Makes the members that the application has named the pending ones.
  ///
  /// The choice is ignored while an approved change is pending, or the application hasn't seen the
  /// last change yet. The same choice counts only once in a row, or repeating it would undo an
  /// approved change, such as the replacement of a stolen key. Members that can't form an epoch are
  /// ignored, equally by all replicas (F41).
  mutating func considerChosenMembers(
    _ named: [Member], at sequence: SequenceNumber
  ) throws(MembershipError) {
    let digest = SHA256.hash(named.flatMap(\.encoded))
    guard digest != choice, !hasChanged, isChoicePending || pending == nil else { return }
    choice = digest
    var changed = self
    try changed.setPending(named, under: pending?.parameters ?? parameters)
    changed.isChoicePending = changed.pending?.members != nil
    // Keep the readiness reports of members that are still named. The application's stakes may
    // change faster than nodes can report, so starting over each time could delay the change for
    // ever.
    if changed.isChoicePending { changed.ready = ready.filter(named.map(\.key).contains) }
    self = changed
    planEndOfEpochIfReady(asOf: sequence)
  }

  /// Installs the named members at once, without waiting until they are ready. Only scripted tests
  /// use this: see `Deployment.skipsReadiness`.
  mutating func installMembersAtOnce(_ named: [Member]) throws(MembershipError) {
    guard try Membership(named).members != members.members else { return }
    members = try members.successor(named, parameters: members.parameters)
    removeSeatedFollowers()
  }

  /// Removes the followers that have become voting members, so that removing such a member later
  /// ends all its access. A follower stays listed while it is only a learner (a member without
  /// voting power), in case that change is cancelled.
  private mutating func removeSeatedFollowers() {
    let members = members.members
    followers.removeAll { follower in
      members.contains { ($0.id == follower.id || $0.key == follower.key) && $0 != follower }
    }
  }

  /// Makes these members and parameters the pending ones.
  private mutating func setPending(
    _ next: [Member], under settings: Parameters
  ) throws(MembershipError) {
    let before = pending
    let next = try Membership(next).members
    pending = Pending(members: next == members.members ? nil : next, parameters: settings)
    _ = try members.successor(voters + learners, parameters: nil)
    if pending?.members == nil, settings == parameters { pending = nil }
    if pending != before { ready = [] }
  }

  /// The digest by which a node's readiness report identifies the pending change. If the
  /// application chose the pending members, the digest leaves them out. A report then also counts
  /// for the application's later choices, while the present members and the pending parameters are
  /// the same.
  package var readinessDigest: Digest? {
    var subject = pending
    if isChoicePending { subject?.members = members.members }
    return subject?.encodedDigest
  }

  mutating func recordReady(_ key: PublicKey, for digest: Digest) {
    guard digest == readinessDigest, clashingLearners.isEmpty else { return }
    if awaited.contains(where: { $0.key == key }) { ready.append(key) }
  }

  // MARK: Approvals

  /// The key behind each approval of a change that still needs further approvals.
  package var approvers: [PublicKey] { votes.map(\.key) }

  /// The keys whose approvals of a change still count.
  func approvers(of change: NetworkChange, at now: Timestamp) -> [PublicKey] {
    let digest = SHA256.hash(change.operation)
    let authorised = administrators + voters.map(\.key)
    return votes.filter {
      $0.digest == digest && authorised.contains($0.key) && now - $0.time <= Self.voteLifetime
    }
    .map(\.key)
  }

  /// The changes that need further approvals, oldest first.
  public var openChanges: [OpenChange] {
    var seen: Set<Digest> = []
    return votes.filter { seen.insert($0.digest).inserted }.map { first in
      OpenChange(
        change: first.change, approvers: votes.filter { $0.digest == first.digest }.map(\.key),
        expiry: first.time + Self.voteLifetime)
    }
  }

  mutating func approve(_ change: NetworkChange, by key: PublicKey, at now: Timestamp) -> Approval {
    let authorised = administrators + voters.map(\.key)
    guard authorised.contains(key) else {
      return .refused(reason: "the key is neither an administrator nor a member")
    }
    if change == .cancel, approvers.contains(key) {
      votes.removeAll { $0.key == key }
      if pending == nil { return .adopted }
    }
    var changed = self
    do { try changed.apply(change) } catch { return .refused(reason: error.reason) }
    let operation = change.operation
    var vote = Vote(key: key, digest: SHA256.hash(operation), time: now)
    if operation.count <= Self.openChangeBytes / Self.votesPerKey / authorised.count {
      vote.change = change
    }
    votes.removeAll {
      ($0.key, $0.digest) == (key, vote.digest) || !authorised.contains($0.key)
        || now - $0.time > Self.voteLifetime
    }
    votes.append(vote)
    let own = votes.indices.filter { votes[$0].key == key }
    if own.count > Self.votesPerKey { votes.remove(at: own[0]) }
    let keys = votes.filter { $0.digest == vote.digest }.map(\.key)
    let power = members.power(of: voters.filter { keys.contains($0.key) }.map(\.id))
    guard
      2 * administrators.count(where: keys.contains) > administrators.count
        || members.quorum.isReached(by: power)
    else { return .counted }
    changed.votes = votes.filter { $0.digest != vote.digest }
    self = changed
    return .adopted
  }

  /// The governance if a change is adopted now, or nil if it would be refused.
  public func applying(_ change: NetworkChange) -> Governance? {
    var changed = self
    return (try? changed.apply(change)).map { changed }
  }

  /// The reason why a change would be refused now, or nil.
  package func objection(to change: NetworkChange) -> String? {
    var changed = self
    do { try changed.apply(change) } catch { return error.reason }
    return nil
  }

  private mutating func apply(_ change: NetworkChange) throws(RefusedChangeError) {
    // Start from the present voters if the pending members are the application's choice. That
    // choice may be waiting for a new member that never comes, and must not hold up a removal.
    var next = isChoicePending ? voters : nextMembers
    var settings = pending?.parameters ?? parameters
    func remove(_ id: ReplicaID) throws(RefusedChangeError) {
      guard (next + nextMembers).contains(where: { $0.id == id }) else {
        throw RefusedChangeError("\(id) isn't a member")
      }
      next.removeAll { $0.id == id }
    }
    switch change {
    case .add(let member):
      if let other = followers.first(where: { ($0.id == member.id) != ($0.key == member.key) }) {
        throw RefusedChangeError(
          "the follower \(other.id) has this ID or key; give both of them, or neither")
      }
      next.append(member)
    case .addFollower(let id, let key): return try add(follower: Member(id: id, key: key, power: 0))
    case .remove(let id):
      if let index = followers.firstIndex(where: { $0.id == id }) {
        followers.remove(at: index)
        guard nextMembers.contains(where: { $0.id == id }) else { return }
      }
      try remove(id)
    case .replace(let member):
      try remove(member.id)
      next.append(member)
    case .members(let all): next = all
    case .set(let values):
      next = nextMembers
      settings = try setting(values, in: settings)
    case .cancel:
      next = voters
      settings = parameters
    case .administrators(let keys):
      guard keys.count <= Bounds.administrators, Set(keys).count == keys.count else {
        throw RefusedChangeError("\(GenesisError.keys)")
      }
      guard keys != administrators else { throw .idle }
      return administrators = keys
    case .restrict(let isOn):
      guard isOn != isRestricted else { throw .idle }
      return isRestricted = isOn
    // The list of permitted clients is kept by `SessionTable`, which applies these changes itself.
    case .permit, .revoke: return
    }
    let before = pending
    do { try setPending(next, under: settings) } catch { throw RefusedChangeError("\(error)") }
    guard pending != before else { throw .idle }
    guard pending?.members != before?.members else { return }
    isChoicePending = false
    // The application's choice was withdrawn, and no change of members will take effect that tells
    // it so. Forget the choice, so that it counts again when the application repeats it.
    if pending?.members == nil { choice = nil }
  }

  private mutating func add(follower: Member) throws(RefusedChangeError) {
    let nodes = members.members + nextMembers + followers
    if let other = nodes.first(where: { $0.id == follower.id || $0.key == follower.key }) {
      throw other == follower ? .idle : RefusedChangeError("\(other.id) already has this ID or key")
    }
    guard followers.count < Bounds.followers else {
      throw RefusedChangeError("\(GenesisError.followers)")
    }
    followers.insert(follower, at: followers.count { $0.id < follower.id })
  }

  private func setting(
    _ values: [String: UInt64], in base: Parameters
  ) throws(RefusedChangeError) -> Parameters {
    var new = base
    for (name, value) in values.sorted(by: { $0.key < $1.key }) {
      guard Parameters.fields.first(where: { $0.name == name })?.set(&new, value) == true else {
        throw RefusedChangeError("there is no parameter \(name.prefix(40)) that can be \(value)")
      }
    }
    if new.window > base.window { new.keepLifetime(of: base) }
    if let problem = new.validationError { throw RefusedChangeError("\(problem)") }
    // These values may only grow: the protection against replays of evicted sessions relies on the
    // session horizon, and stored data may already be in the format of the present revision.
    guard new.revision >= parameters.revision, new.protocolVersion >= parameters.protocolVersion,
      new.sessionHorizon >= parameters.sessionHorizon
    else {
      throw RefusedChangeError("revision, protocol-version and session-horizon can only grow")
    }
    // The lifetime of requests must not shrink. Otherwise a request that its client has abandoned
    // could expire later than the client's next request, and run after it.
    guard new.requestLifetime >= parameters.requestLifetime else {
      throw RefusedChangeError("session-horizon must grow as much as window")
    }
    // Enforce lower bounds. With smaller requests or shorter timeouts, the network might be unable
    // to agree on the change that corrects the mistake.
    guard new.requestByteLimit >= min(base.requestByteLimit, Self.leastByteLimit),
      new.maximumViewTimeout >= min(base.maximumViewTimeout, .seconds(10))
    else {
      throw RefusedChangeError("requests need at least 4 KiB, and maximum-view-timeout 10 s")
    }
    // Enforce upper bounds. With a larger window or longer timeouts, the change that corrects the
    // mistake would take hours.
    guard new.window <= max(base.window, 4_096),
      new.viewTimeout <= max(base.viewTimeout, .minutes(1)),
      new.minimumViewTimeout <= max(base.minimumViewTimeout, .seconds(10))
    else {
      throw RefusedChangeError(
        "window may be 4096 at most, view-timeout 60s, and minimum-view-timeout 10s")
    }
    return new
  }

  /// Takes the members and parameters of a successor network, and drops what was in progress.
  mutating func succeed(with genesis: Genesis) {
    let aborted = abortedRevision
    self = Governance(of: genesis)
    hasChanged = true
    hasAppointed = true
    abortedRevision = aborted
  }
}

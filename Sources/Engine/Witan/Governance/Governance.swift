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
/// Nodes report by themselves that they are ready. So no change takes effect that the running nodes
/// couldn't continue with. The end is a window ahead, so that a replica can't vote beyond it before
/// it has a stable checkpoint that names it. If both the members and the revision change, the last
/// two steps are taken twice: first for the members, and then for the parameters.
public struct Governance: Hashable, Codable, Sendable {
  /// The sum of the changes that haven't taken effect.
  public struct Pending: Hashable, CanonicalAsCBOR {
    /// Nil if they stay.
    public var members: [Member]?
    public var parameters: Parameters
  }

  /// A change that needs further approvals.
  public struct OpenChange: Hashable, Sendable {
    /// Nil if it is too long to be kept. It can still be approved.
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

  private struct Refused: Error {
    /// A late approval must not wait for the day on which it would undo something.
    static let idle = Refused("it changes nothing")

    let reason: String

    init(_ reason: String) { self.reason = reason }
  }

  /// The query whose answer is this value in ``CBOR``, for a fast read.
  public static var question: [UInt8] { Directive.prefix }
  /// The number of changes that one key can approve at a time.
  private static let votesPerKey = 4
  /// The room for the changes in all approvals. Each key gets its share, so that none can make this
  /// value too long for an answer.
  private static let openChangeBytes = 24 << 10
  /// The number of followers in an answer to a client.
  package static let listedFollowers = 256
  static let leastByteLimit: UInt32 = 4_096
  private static let voteLifetime = Duration.days(7)

  public private(set) var members: Membership
  public private(set) var parameters: Parameters
  public private(set) var administrators: [PublicKey]
  /// In the order of their IDs. A client gets only the first 256.
  public private(set) var followers: [Member]
  /// Whether only permitted clients are served.
  public private(set) var isRestricted: Bool
  public private(set) var pending: Pending?
  /// The sequence at which the next step of the pending change takes effect, or zero.
  public private(set) var plannedEnd: SequenceNumber = 0
  private var ready: [PublicKey] = []
  private var votes: [Vote] = []
  /// Whether the application hasn't seen the last change yet.
  package internal(set) var hasChanged: Bool
  /// Whether that change has brought members that the application didn't choose.
  var hasAppointed = false
  /// Whether the pending members are the application's choice, and not that of a ``NetworkChange``.
  public private(set) var isChoicePending = false
  /// The digest of the application's last choice.
  private var choice: Digest?
  var abortedRevision: UInt32?
  /// Grows whenever this value is saved. Replicas that give equal answers therefore have the same
  /// version of it, and not one from before a change and one from after its reversal.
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

  /// The value that clients get.
  var abridged: Governance {
    var copy = self
    copy.followers = Array(followers.prefix(Self.listedFollowers))
    return copy
  }

  /// The members once all pending changes have taken effect.
  public var nextMembers: [Member] { pending?.members ?? voters }

  var voters: [Member] { members.members.filter { $0.power > 0 } }

  /// The next members that have no voting power yet, as learners.
  private var learners: [Member] {
    nextMembers.filter { member in members.power(of: [member.id]) == 0 }.map {
      Member(id: $0.id, key: $0.key, power: 0)
    }
  }

  /// The application's newcomers that have a follower's ID and another key. They count as absent.
  /// If they joined, anyone with a stake could end that follower's feed. If they were left out, the
  /// others might not keep the fault bound.
  var clashingLearners: [Member] {
    guard isChoicePending else { return [] }
    return learners.filter { new in followers.contains { $0.id == new.id && $0.key != new.key } }
  }

  /// The keys that may send directives.
  package var officers: [PublicKey] { administrators + (members.members + nextMembers).map(\.key) }

  func isInOffice(_ key: PublicKey) -> Bool { officers.contains(key) }

  // MARK: Steps

  /// The members whose nodes the pending change waits for. A quorum is enough, but all learners are
  /// needed.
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
    // A node ends when it learns of an upgrade that it lacks, and only the next members have said
    // that they have it. The present ones may be the only holders of the last state, so the members
    // change first.
    let isUpgrade =
      pending.parameters.revision != parameters.revision
      || pending.parameters.protocolVersion != parameters.protocolVersion
    return (next, isUpgrade && next != voters ? parameters : pending.parameters)
  }

  /// A planned end never moves: replicas rely on it.
  mutating func plan(at sequence: SequenceNumber) {
    guard plannedEnd == 0, nextStep != nil else { return }
    let interval = parameters.checkpointInterval
    let latest = sequence.advanced(by: parameters.window + interval - 1)
    plannedEnd = SequenceNumber(latest.rawValue / interval * interval)
  }

  /// Passes a sequence at which the epoch may end, and takes the next step of the pending change if
  /// it is due.
  mutating func reachEnd(at sequence: SequenceNumber) {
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
    plan(at: sequence)
  }

  /// Makes the members that the application has named the pending ones.
  ///
  /// An approved change comes first, and the application must have seen it. Each choice counts only
  /// once, or it would undo the replacement of a stolen key. Members that can't form an epoch are
  /// ignored, equally by all replicas (F41).
  mutating func choose(
    _ named: [Member], at sequence: SequenceNumber
  ) throws(ImpossibleMembership) {
    let digest = SHA256.hash(named.flatMap(\.encoded))
    guard digest != choice, !hasChanged, isChoicePending || pending == nil else { return }
    choice = digest
    var changed = self
    try changed.prepare(named, under: pending?.parameters ?? parameters)
    changed.isChoicePending = changed.pending?.members != nil
    // Stakes may change faster than nodes can report.
    if changed.isChoicePending { changed.ready = ready.filter(named.map(\.key).contains) }
    self = changed
    plan(at: sequence)
  }

  /// See `Deployment.skipsReadiness`.
  mutating func seatAtOnce(_ named: [Member]) throws(ImpossibleMembership) {
    guard try Membership(named).members != members.members else { return }
    members = try members.successor(named, parameters: members.parameters)
    removeSeatedFollowers()
  }

  /// A follower stays one while it is a learner, in case that change is cancelled. After that, its
  /// removal as a member must end all its access.
  private mutating func removeSeatedFollowers() {
    let members = members.members
    followers.removeAll { follower in
      members.contains { ($0.id == follower.id || $0.key == follower.key) && $0 != follower }
    }
  }

  /// Makes these members and parameters the pending ones.
  private mutating func prepare(
    _ next: [Member], under settings: Parameters
  ) throws(ImpossibleMembership) {
    let before = pending
    let next = try Membership(next).members
    pending = Pending(members: next == members.members ? nil : next, parameters: settings)
    _ = try members.successor(voters + learners, parameters: nil)
    if pending?.members == nil, settings == parameters { pending = nil }
    if pending != before { ready = [] }
  }

  /// What a node names when it reports that it is ready. A report for the application's choice also
  /// counts for its later ones, while the present members and the pending parameters stay.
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

  /// The key of each approval that waits for further ones.
  package var approvers: [PublicKey] { votes.map(\.key) }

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

  private mutating func apply(_ change: NetworkChange) throws(Refused) {
    // The application's choice may wait for a newcomer that never comes, and must not hold up a
    // removal.
    var next = isChoicePending ? voters : nextMembers
    var settings = pending?.parameters ?? parameters
    func remove(_ id: ReplicaID) throws(Refused) {
      guard (next + nextMembers).contains(where: { $0.id == id }) else {
        throw Refused("\(id) isn't a member")
      }
      next.removeAll { $0.id == id }
    }
    switch change {
    case .add(let member):
      if let other = followers.first(where: { ($0.id == member.id) != ($0.key == member.key) }) {
        throw Refused("the follower \(other.id) has this ID or key; give both of them, or neither")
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
        throw Refused("\(ImpossibleGenesis.keys)")
      }
      guard keys != administrators else { throw .idle }
      return administrators = keys
    case .restrict(let isOn):
      guard isOn != isRestricted else { throw .idle }
      return isRestricted = isOn
    // The session table keeps these keys.
    case .permit, .revoke: return
    }
    let before = pending
    do { try prepare(next, under: settings) } catch { throw Refused("\(error)") }
    guard pending != before else { throw .idle }
    guard pending?.members != before?.members else { return }
    isChoicePending = false
    // No step will tell the application that its choice was withdrawn, so that choice counts again.
    if pending?.members == nil { choice = nil }
  }

  private mutating func add(follower: Member) throws(Refused) {
    let nodes = members.members + nextMembers + followers
    if let other = nodes.first(where: { $0.id == follower.id || $0.key == follower.key }) {
      throw other == follower ? .idle : Refused("\(other.id) already has this ID or key")
    }
    guard followers.count < Bounds.followers else {
      throw Refused("\(ImpossibleGenesis.followers)")
    }
    followers.insert(follower, at: followers.count { $0.id < follower.id })
  }

  private func setting(
    _ values: [String: UInt64], in base: Parameters
  ) throws(Refused) -> Parameters {
    var new = base
    for (name, value) in values.sorted(by: { $0.key < $1.key }) {
      guard Parameters.fields.first(where: { $0.name == name })?.set(&new, value) == true else {
        throw Refused("there is no parameter \(name.prefix(40)) that can be \(value)")
      }
    }
    if new.window > base.window { new.keepLifetime(of: base) }
    if let fault = new.fault { throw Refused("\(fault)") }
    // Evicted sessions rely on the horizon, and data on the revision.
    guard new.revision >= parameters.revision, new.protocolVersion >= parameters.protocolVersion,
      new.sessionHorizon >= parameters.sessionHorizon
    else { throw Refused("revision, protocol-version and session-horizon can only grow") }
    // Otherwise an abandoned request could outlive a later one of its client, and run after it.
    guard new.requestLifetime >= parameters.requestLifetime else {
      throw Refused("session-horizon must grow as much as window")
    }
    // Below these, a network might not agree on the change that corrects them.
    guard new.requestByteLimit >= min(base.requestByteLimit, Self.leastByteLimit),
      new.maximumViewTimeout >= min(base.maximumViewTimeout, .seconds(10))
    else {
      throw Refused("requests need at least 4 KiB, and maximum-view-timeout 10 s")
    }
    // Above these, that change would take hours.
    guard new.window <= max(base.window, 4_096),
      new.viewTimeout <= max(base.viewTimeout, .minutes(1)),
      new.minimumViewTimeout <= max(base.minimumViewTimeout, .seconds(10))
    else {
      throw Refused("window may be 4096 at most, view-timeout 60s, and minimum-view-timeout 10s")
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

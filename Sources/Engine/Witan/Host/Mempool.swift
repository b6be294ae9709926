extension Replica {
  /// The maximum number of requests that wait at a replica.
  package static var waitingLimit: Int { Mempool.countLimit }
}

/// The requests that wait to be executed: bounded, and fair between clients. The application
/// decides their order.
struct Mempool: Sendable {
  /// Sixty-four full blocks of the default size.
  static let countLimit = 16_384
  /// The limits for the requests that all backups together forward to the leader at once.
  private static let forwardedAtOnce = (count: 256, bytes: 4 << 20)

  private struct Entry: Sendable {
    let request: Request
    /// The account that pays for it. Nil for the node's own requests.
    let sender: WorkAccount.Owner?
    /// The time at which the request arrived, or was admitted by the application.
    var since: Micros
    /// The time that the application needed to admit it, or nil while it is pending.
    var validationTime: Micros?
    /// Whether a block of the current view contains it.
    var isProposed = false
    /// Whether it should share its block with another sender's request.
    var yields = false
    /// The number of blocks that had no budget left for it, as its sender's oldest request.
    var passedOver = 0
    var forwardedAt: Micros?
    var proofs = ProofTally()

    /// The sender whose share it takes.
    var shareOwner: WorkAccount.Owner? { request.isDirective ? nil : sender }
    var isReady: Bool { validationTime != nil && !isProposed }
  }

  /// Requests in order of arrival. Removed ones are nil until the list is compacted.
  private var entries: [Entry?] = []
  private var head = 0
  private var indexes: [Digest: Int] = [:]
  /// In bytes, as counted by `Request.footprint`.
  let byteLimit: Int
  private var shares: FairShares<PublicKey>
  /// Keys cost nothing, so senders have shares as well. The room that they leave is for directives.
  private var senderShares: FairShares<WorkAccount.Owner>
  /// The requests that the application hasn't admitted or declined yet.
  private var validating = (count: 0, bytes: 0)
  /// The size of each sender's admitted requests.
  private(set) var admittedBytes: [WorkAccount.Owner: Int] = [:]
  /// The number of requests that could be proposed now.
  private(set) var ready = 0
  /// The number of those that yield.
  private(set) var yielding = 0
  /// An overdue request of the last round, too far back for the single ones that members forward to
  /// reach it. If it has been proposed since, the leader works through the same queue.
  private var marker: Digest?

  init(under parameters: Parameters = Parameters()) {
    byteLimit = 2 * parameters.queueBytes
    shares = FairShares(countLimit: Self.countLimit, byteLimit: byteLimit)
    senderShares = FairShares(
      countLimit: Self.countLimit - 256, byteLimit: byteLimit - byteLimit / 16, factor: 3)
  }

  var count: Int { indexes.count }
  /// Whether any of the counters that requests raise isn't zero.
  var isCharged: Bool {
    shares.count != 0 || shares.bytes != 0 || senderShares.count != 0 || validating != (0, 0)
      || ready != 0 || yielding != 0 || !admittedBytes.isEmpty
  }
  var bytes: Int { shares.bytes }
  var hasAdmitted: Bool { count > validating.count }

  func count(of client: PublicKey) -> Int { shares.count(of: client) }

  func count(from sender: WorkAccount.Owner) -> Int { senderShares.count(of: sender) }

  subscript(digest: Digest) -> Request? { indexes[digest].flatMap { entries[$0]?.request } }

  /// The account that pays for a request, and whether the leader had to be told of it.
  func sender(of digest: Digest) -> (owner: WorkAccount.Owner, wasForwarded: Bool)? {
    guard let entry = indexes[digest].flatMap({ entries[$0] }) else { return nil }
    return entry.sender.map { ($0, entry.forwardedAt != nil) }
  }

  func isAdmitted(_ digest: Digest) -> Bool {
    indexes[digest].flatMap { entries[$0]?.validationTime } != nil
  }

  func isProposed(_ digest: Digest) -> Bool {
    indexes[digest].flatMap { entries[$0]?.isProposed } ?? false
  }

  /// Adds a request, which the application then has to admit. Returns false if it is already here.
  mutating func add(
    _ request: Request, from sender: WorkAccount.Owner? = nil, yields: Bool = false, at now: Micros
  ) throws(Refusal) -> Bool {
    guard indexes[request.digest] == nil else { return false }
    let size = request.footprint
    let entry = Entry(request: request, sender: sender, since: now, yields: yields)
    guard shares.refusal(of: size, for: request.client) == nil,
      entry.shareOwner.flatMap({ senderShares.refusal(of: size, for: $0) }) == nil
    else { throw .busy }
    if let sender = entry.shareOwner { senderShares.add(size, of: sender) }
    shares.add(size, of: request.client)
    validating = (validating.count + 1, validating.bytes + size)
    indexes[request.digest] = entries.count
    entries.append(entry)
    return true
  }

  /// Whether requests that take long to admit have more than half of the room.
  var isCrowded: Bool {
    validating.count > Self.countLimit / 2 || validating.bytes > byteLimit / 2
  }

  /// Removes the latest of those requests, if they are too many.
  mutating func makeRoom() -> Request? { isCrowded ? removeLastPending { _ in true } : nil }

  /// Removes the latest of its client's pending requests, if a new one has no room.
  mutating func makeRoom(for request: Request) -> Request? {
    guard validating.count > 0, indexes[request.digest] == nil,
      shares.refusal(of: request.footprint, for: request.client) != nil
    else { return nil }
    return removeLastPending { $0.client == request.client }
  }

  private mutating func removeLastPending(where matches: (Request) -> Bool) -> Request? {
    let last = entries.last { $0.map { $0.validationTime == nil && matches($0.request) } ?? false }
    guard let request = last??.request else { return nil }
    remove(request.digest)
    return request
  }

  /// Records that the application has admitted a request. Returns false if it isn't waiting for
  /// that.
  @discardableResult
  mutating func admit(_ digest: Digest, at now: Micros) -> Bool {
    guard let index = indexes[digest], let entry = entries[index], entry.validationTime == nil
    else {
      return false
    }
    entries[index]?.validationTime = now - entry.since
    entries[index]?.since = now
    validating = (validating.count - 1, validating.bytes - entry.request.footprint)
    if !entry.isProposed { changeReady(by: 1, for: entry) }
    if let sender = entry.shareOwner {
      admittedBytes[sender, default: 0] += entry.request.footprint
    }
    return true
  }

  /// Removes a request that was executed, refused or can't run any more. Returns false if it isn't
  /// here.
  @discardableResult
  mutating func remove(_ digest: Digest) -> Bool {
    guard let index = indexes.removeValue(forKey: digest), let entry = entries[index] else {
      return false
    }
    let size = entry.request.footprint
    shares.remove(size, of: entry.request.client)
    if let sender = entry.shareOwner { senderShares.remove(size, of: sender) }
    if entry.validationTime == nil {
      validating = (validating.count - 1, validating.bytes - size)
    } else if let sender = entry.shareOwner {
      let left = admittedBytes[sender, default: 0] - size
      admittedBytes[sender] = left > 0 ? left : nil
    }
    if entry.isReady { changeReady(by: -1, for: entry) }
    entries[index] = nil
    while entries.count > head, case .some(nil) = entries.last { entries.removeLast() }
    if index == head || entries.count > 2 * count + 1_024 { compact() }
    return true
  }

  private mutating func changeReady(by step: Int, for entry: Entry) {
    ready += step
    if entry.yields { yielding += step }
  }

  /// Runs rarely enough to take constant time per request.
  private mutating func compact() {
    while head < entries.count, entries[head] == nil { head += 1 }
    guard entries.count > 2 * count + 1_024 else { return }
    entries = entries[head...].filter { $0 != nil }
    head = 0
    for (index, entry) in entries.enumerated() {
      if let entry { indexes[entry.request.digest] = index }
    }
  }

  // MARK: Claims

  /// Empty unless the request is here.
  subscript(proofsOf digest: Digest) -> ProofTally {
    get { indexes[digest].flatMap { entries[$0]?.proofs } ?? ProofTally() }
    set { if let index = indexes[digest] { entries[index]?.proofs = newValue } }
  }

  func hasProofs(before epoch: Epoch) -> Bool {
    entries[head...].contains {
      $0?.proofs.statements.contains { $0.statement.epoch < epoch } == true
    }
  }

  func age(of digest: Digest, at now: Micros) -> Micros {
    now - (indexes[digest].flatMap { entries[$0]?.since } ?? now)
  }

  /// The requests whose proofs have been due for longest, within the limits of forwarding.
  ///
  /// The others may have lost a request that they had proved. So all get it again while it waits
  /// for a proposal.
  mutating func dueProofs(
    at now: Micros, again: Micros, among members: Int, includingProposed: Bool
  ) -> [Request] {
    let due = entries.indices.dropFirst(head).compactMap { index -> (time: Micros, index: Int)? in
      guard let time = entries[index]?.proofs.due, time <= now,
        includingProposed || entries[index]?.isProposed == false
      else { return nil }
      return (time, index)
    }
    var size = 0
    return due.sorted(by: <).prefix(1 + Self.forwardedAtOnce.count / members).compactMap {
      _, index in
      guard size <= Self.forwardedAtOnce.bytes / members, let entry = entries[index] else {
        return nil
      }
      size += entry.request.footprint
      entries[index]?.proofs.due = now + again
      if entry.isReady, now - entry.since >= again { entries[index]?.proofs.informed = [] }
      return entry.request
    }
  }

  // MARK: Proposals

  /// Marks the requests of a block as proposed. Returns those that were ready.
  mutating func recordProposed(_ digests: some Sequence<Digest>) -> [Request] {
    var taken: [Request] = []
    for digest in digests {
      guard let index = indexes[digest], let entry = entries[index], !entry.isProposed else {
        continue
      }
      if entry.isReady {
        changeReady(by: -1, for: entry)
        taken.append(entry.request)
      }
      entries[index]?.isProposed = true
    }
    return taken
  }

  /// Marks requests as no longer proposed. Returns all ready requests of their clients in order of
  /// arrival, since a client's requests can run only in the order of their numbers.
  mutating func recordReturned(_ digests: some Sequence<Digest>) -> [Request] {
    var clients: Set<PublicKey> = []
    for digest in digests {
      guard let index = indexes[digest], let entry = entries[index], entry.isProposed else {
        continue
      }
      entries[index]?.isProposed = false
      guard entry.validationTime != nil else { continue }
      changeReady(by: 1, for: entry)
      clients.insert(entry.request.client)
    }
    guard !clients.isEmpty else { return [] }
    return entries[head...].compactMap { entry in
      guard let entry, entry.isReady, clients.contains(entry.request.client) else { return nil }
      return entry.request
    }
  }

  /// An executed block had no budget left for these requests. Returns the requests that are ready
  /// again.
  mutating func recordPassedOver(_ digests: [Digest], at now: Micros) -> [Request] {
    var senders: Set<WorkAccount.Owner?> = []
    for index in digests.compactMap({ indexes[$0] }).sorted() {
      if senders.insert(entries[index]?.sender).inserted { entries[index]?.passedOver += 1 }
      // The leader hasn't withheld it.
      entries[index]?.since = now
      entries[index]?.forwardedAt = nil
    }
    return recordReturned(digests)
  }

  /// The requests that were passed over most often come first, and the others keep their order.
  /// Otherwise expensive requests could precede one in block after block.
  func orderForBlock(_ digests: [Digest]) -> [Digest] {
    let counts = digests.map { indexes[$0].flatMap { entries[$0]?.passedOver } ?? 0 }
    guard counts.contains(where: { $0 > 0 }) else { return digests }
    return digests.indices.sorted { (-counts[$0], $0) < (-counts[$1], $1) }.map { digests[$0] }
  }

  /// A new view begins: no request is proposed in it or forwarded to its leader. Returns the
  /// requests that are ready again.
  mutating func beginView() -> [Request] {
    for index in entries.indices.dropFirst(head) { entries[index]?.forwardedAt = nil }
    return recordReturned(
      entries[head...].compactMap { $0 }.filter(\.isProposed).map(\.request.digest))
  }

  // MARK: Withheld requests

  /// The requests that the leader hasn't proposed in time.
  struct OverdueRequests {
    /// Requests to forward to the leader: their clients or the network may have left it out.
    var requests: [Request] = []
    /// Whether the leader hasn't proposed requests that were forwarded earlier.
    var isOverdue = false
    /// The longest time that the application needed to admit such a request.
    var validationTime: Micros = 0
  }

  /// Finds requests that have waited for a proposal for at least `span`, oldest first. They are
  /// forwarded, and again after `again`, since they may have been lost or the leader may have
  /// restarted. All members together forward no more than a leader can check. While the
  /// leader has no free slot, or works through the same queue, one request is enough.
  ///
  /// Requests for which `isVoid` returns true can't run any more, and are removed.
  mutating func overdue(
    at now: Micros, after span: Micros, again: Micros, among members: Int,
    isLeaderBusy: Bool = false, hasProgress: Bool = false, isVoid: (Request) -> Bool
  ) -> (overdue: OverdueRequests, void: [Digest]) {
    var overdue = OverdueRequests()
    var void: [Digest] = []
    var size = 0
    var unforwarded = 0
    let isMoving = marker.take().map { indexes[$0] == nil || isProposed($0) } ?? false
    let most = isLeaderBusy || isMoving ? 1 : Self.forwardedAtOnce.count / members
    for index in entries.indices.dropFirst(head) {
      guard let entry = entries[index], entry.isReady, now - entry.since >= span else { continue }
      guard !isVoid(entry.request) else {
        void.append(entry.request.digest)
        continue
      }
      // Under load it most likely waits in the leader's inbox, and a large copy would add to the
      // load.
      let grace = Micros(UInt64(max(0, entry.request.footprint - 4_096))) * 64
      if hasProgress, now - entry.since < span + min(grace, .seconds(4)) { continue }
      let isDue = entry.forwardedAt.map { now - $0 >= again } ?? true
      let hasRoom =
        overdue.requests.isEmpty
        || (overdue.requests.count < most
          && size + entry.request.footprint <= Self.forwardedAtOnce.bytes / members)
      if isDue, hasRoom {
        size += entry.request.footprint
        overdue.requests.append(entry.request)
        entries[index]?.forwardedAt = now
      }
      guard entries[index]?.forwardedAt != nil else {
        unforwarded += 1
        if unforwarded <= 2 * members { marker = entry.request.digest }
        continue
      }
      overdue.isOverdue = true
      overdue.validationTime = max(overdue.validationTime, entry.validationTime ?? 0)
    }
    for digest in void { remove(digest) }
    return (overdue, void)
  }

  func oldest(_ count: Int) -> [Request] {
    Array(entries[head...].lazy.compactMap { $0?.request }.prefix(count))
  }

  var oldest: Request? { head < entries.count ? entries[head]?.request : nil }

  mutating func removeVoid(_ isVoid: (Request) -> Bool) -> [Digest] {
    let void = entries[head...].compactMap { $0?.request }.filter(isVoid).map(\.digest)
    for digest in void { remove(digest) }
    return void
  }
}

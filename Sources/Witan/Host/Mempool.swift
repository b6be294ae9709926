import WitanCrypto

extension Replica {
  /// The maximum number of requests that wait at a replica.
  public static var waitingLimit: Int { Mempool.countLimit }
}

/// The requests that wait to be executed: bounded, and fair between clients. The application
/// decides their order.
struct Mempool: Sendable {
  /// Sixty-four full blocks of the default size.
  static let countLimit = 16_384
  /// In bytes, as counted by `Request.footprint`.
  static let byteLimit = 64 << 20
  /// The limits for the requests that all backups together forward to the leader at once.
  private static let forwardedAtOnce = (count: 256, bytes: 4 << 20)

  private struct Entry: Sendable {
    let request: Request
    /// The time at which the request arrived, or was admitted by the application.
    var since: Micros
    /// The time that the application needed to admit it, or nil while it is pending.
    var look: Micros?
    /// Whether a block of the current view contains it.
    var isProposed = false
    var forwardedAt: Micros?

    var isReady: Bool { look != nil && !isProposed }
  }

  /// Requests in order of arrival. Removed ones are nil until the list is compacted.
  private var entries: [Entry?] = []
  private var head = 0
  private var places: [Digest: Int] = [:]
  private var shares = FairShares<PublicKey>(countLimit: Self.countLimit, byteLimit: Self.byteLimit)
  /// The requests that the application hasn't admitted or declined yet.
  private var looking = (count: 0, bytes: 0)
  /// The number of requests that could be proposed now.
  private(set) var ready = 0

  var count: Int { places.count }
  var bytes: Int { shares.bytes }

  func count(of client: PublicKey) -> Int { shares.count(of: client) }

  subscript(digest: Digest) -> Request? { places[digest].flatMap { entries[$0]?.request } }

  func isProposed(_ digest: Digest) -> Bool {
    places[digest].flatMap { entries[$0]?.isProposed } ?? false
  }

  /// Adds a request, which the application then has to admit. Returns false if it is already here.
  mutating func add(_ request: Request, at now: Micros) throws(Refusal) -> Bool {
    guard places[request.digest] == nil else { return false }
    let size = request.footprint
    guard shares.refusal(of: size, for: request.client) == nil else { throw .busy }
    shares.add(size, of: request.client)
    looking = (looking.count + 1, looking.bytes + size)
    places[request.digest] = entries.count
    entries.append(Entry(request: request, since: now))
    return true
  }

  /// Removes the latest request if it isn't admitted yet and such requests take half of the room.
  /// Call this before `add`: requests that take long to admit leave half of the room to others.
  mutating func makeRoom() -> Request? {
    guard looking.count > Self.countLimit / 2 || looking.bytes > Self.byteLimit / 2,
      let last = entries.last, let last, last.look == nil
    else { return nil }
    remove(last.request.digest)
    return last.request
  }

  /// Records that the application has admitted a request. Returns false if it isn't waiting for
  /// that.
  @discardableResult
  mutating func admit(_ digest: Digest, at now: Micros) -> Bool {
    guard let place = places[digest], let entry = entries[place], entry.look == nil else {
      return false
    }
    entries[place]?.look = now - entry.since
    entries[place]?.since = now
    looking = (looking.count - 1, looking.bytes - entry.request.footprint)
    if !entry.isProposed { ready += 1 }
    return true
  }

  /// Removes a request that was executed, refused or can't run any more. Returns false if it isn't
  /// here.
  @discardableResult
  mutating func remove(_ digest: Digest) -> Bool {
    guard let place = places.removeValue(forKey: digest), let entry = entries[place] else {
      return false
    }
    let size = entry.request.footprint
    shares.remove(size, of: entry.request.client)
    if entry.look == nil { looking = (looking.count - 1, looking.bytes - size) }
    if entry.isReady { ready -= 1 }
    entries[place] = nil
    if place == head || entries.count > 2 * count + 1_024 { compact() }
    return true
  }

  /// Runs rarely enough to take constant time per request.
  private mutating func compact() {
    while head < entries.count, entries[head] == nil { head += 1 }
    guard entries.count > 2 * count + 1_024 else { return }
    entries = entries[head...].filter { $0 != nil }
    head = 0
    for (place, entry) in entries.enumerated() {
      if let entry { places[entry.request.digest] = place }
    }
  }

  // MARK: Proposals

  /// Marks the requests of a block as proposed. Returns those that were ready.
  mutating func noteProposed(_ digests: some Sequence<Digest>) -> [Request] {
    var taken: [Request] = []
    for digest in digests {
      guard let place = places[digest], let entry = entries[place], !entry.isProposed else {
        continue
      }
      if entry.isReady {
        ready -= 1
        taken.append(entry.request)
      }
      entries[place]?.isProposed = true
    }
    return taken
  }

  /// Marks requests as no longer proposed. Returns all ready requests of their clients in order of
  /// arrival, since a client's requests can run only in the order of their numbers.
  mutating func noteReturned(_ digests: some Sequence<Digest>) -> [Request] {
    var clients: Set<PublicKey> = []
    for digest in digests {
      guard let place = places[digest], let entry = entries[place], entry.isProposed else {
        continue
      }
      entries[place]?.isProposed = false
      guard entry.look != nil else { continue }
      ready += 1
      clients.insert(entry.request.client)
    }
    guard !clients.isEmpty else { return [] }
    return entries[head...].compactMap { entry in
      guard let entry, entry.isReady, clients.contains(entry.request.client) else { return nil }
      return entry.request
    }
  }

  /// A new view begins: no request is proposed in it or forwarded to its leader. Returns the
  /// requests that are ready again.
  mutating func beginView() -> [Request] {
    for place in entries.indices.dropFirst(head) { entries[place]?.forwardedAt = nil }
    return noteReturned(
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
    var look: Micros = 0
  }

  /// Finds requests that have waited for a proposal for at least `span`, oldest first. They are
  /// forwarded, and again after `again`, since they may have been lost or the leader may have
  /// restarted. All members together forward no more than a leader can check.
  ///
  /// Requests for which `isVoid` returns true can't run any more, and are removed.
  mutating func overdue(
    at now: Micros, after span: Micros, again: Micros, among members: Int,
    isVoid: (Request) -> Bool
  ) -> (overdue: OverdueRequests, void: [Digest]) {
    var overdue = OverdueRequests()
    var void: [Digest] = []
    var size = 0
    for place in entries.indices.dropFirst(head) {
      guard let entry = entries[place], entry.isReady, now - entry.since >= span else { continue }
      guard !isVoid(entry.request) else {
        void.append(entry.request.digest)
        continue
      }
      let isDue = entry.forwardedAt.map { now - $0 >= again } ?? true
      let hasRoom =
        overdue.requests.isEmpty
        || (overdue.requests.count < Self.forwardedAtOnce.count / members
          && size + entry.request.footprint <= Self.forwardedAtOnce.bytes / members)
      if isDue, hasRoom {
        size += entry.request.footprint
        overdue.requests.append(entry.request)
        entries[place]?.forwardedAt = now
      }
      guard entries[place]?.forwardedAt != nil else { continue }
      overdue.isOverdue = true
      overdue.look = max(overdue.look, entry.look ?? 0)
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

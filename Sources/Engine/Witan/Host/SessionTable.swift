/// The keys of the engine's part of the state, by their first byte.
enum SystemKey: UInt8 {
  case governance = 1
  /// Followed by a client's key, without a value: a permitted client.
  case client
  /// The total weight of all sessions, and the lowest expiry with which a request can run without a
  /// session (`SessionTable.floor`).
  case sessionCount, floor
  /// Followed by a session's name: that session. The name is the client's key, and then the session's
  /// number unless that is 0.
  case session
  /// Followed by a sequence number and a session's name, without a value: an index of the sessions by
  /// their last use, for evicting the least recently used.
  case use
  /// Followed by the key of an administrator or member: the table's floor when that key took
  /// office. The key's directives are checked against this floor, which never rises.
  case officer
  /// Followed by a client's key: its `SessionSummary`.
  case sessionSummary

  var bytes: [UInt8] { [rawValue] }
}

extension StateMap {
  /// Decodes the value of a key. Returns nil if the key is absent, and also if the state is
  /// damaged; to tell these apart, compare `reader.failures` before and after.
  func record<Value: Canonical>(_ key: [UInt8]) -> Value? {
    (try? value(of: key)).flatMap { try? Value(decoding: $0) }
  }

  /// Sets or deletes a key. Errors are ignored, because the engine's own keys and values never
  /// exceed the size limits.
  mutating func put(_ key: [UInt8], _ value: [UInt8]?) { try? set(key, to: value) }
}

/// The clients' sessions, which ensure that every request runs at most once. They are part of the
/// replicated state, so that all replicas decide alike.
///
/// A request runs if its serial is higher than all that ran in its session and in its key's session 0,
/// and its expiry (a block number) is neither past nor more than `sessionHorizon` blocks ahead.
///
/// A full table evicts the session that was idle longest, and raises the *floor* above the expiry
/// of all requests that ran in it. Without a session, a request runs only if its expiry isn't below
/// the floor. So no request runs twice, and a newly signed one is never refused. A key's
/// sessions are evicted one by one. Otherwise one small request would keep 63 large results in the
/// table.
///
/// Administrators and members may sign an approval offline, and submit it much later. Strangers who
/// flood the table must not be able to invalidate it by raising the floor, nor revive an approval
/// that a later request has superseded. The sessions of such keys are therefore never evicted, and
/// the floor for their directives stops rising once they take office.
struct SessionTable: Sendable {
  /// The treatment of a request at a sequence.
  enum Treatment: Equatable {
    case run
    /// The request ran before, with this outcome.
    case repeated(Outcome, at: SequenceNumber)
    case refused(Refusal)
  }

  /// The engine's part of the state.
  var state: StateMap
  var governance: Governance
  private var parameters: Parameters { governance.parameters }
  private(set) var count: UInt64
  private(set) var floor: SequenceNumber
  /// The bytes of state that blocks have changed since the last checkpoint, which can trigger an
  /// early checkpoint. The count needn't be stored: every replica starts from a checkpoint, where
  /// it is zero.
  var changedBytes = 0

  init(_ state: StateMap, of genesis: Genesis) {
    self.state = state
    governance =
      (try? state.value(of: SystemKey.governance.bytes)).flatMap { try? CBOR.decode(from: $0) }
      ?? Governance(of: genesis)
    count = state.record(SystemKey.sessionCount.bytes) ?? 0
    floor = state.record(SystemKey.floor.bytes) ?? 0
  }

  /// The table in the first state of a network.
  init(of genesis: Genesis, reading reader: PageReader) {
    self.init(StateMap(root: .zero, reader), of: genesis)
    permit(genesis.clients ?? [], true)
  }

  private static func name(of client: PublicKey, session: Int) -> [UInt8] {
    session == 0 ? client.bytes : client.bytes + [UInt8(session)]
  }

  private static func key(ofSession name: some Sequence<UInt8>) -> [UInt8] {
    SystemKey.session.bytes + name
  }

  private static func key(ofSummary client: some Sequence<UInt8>) -> [UInt8] {
    SystemKey.sessionSummary.bytes + client
  }

  private static func key(ofOfficer client: some Sequence<UInt8>) -> [UInt8] {
    SystemKey.officer.bytes + client
  }

  private static func key(ofUse sequence: SequenceNumber, of name: [UInt8] = []) -> [UInt8] {
    SystemKey.use.bytes + sequence.rawValue.bigEndian.encoded + name
  }

  private func session(_ number: Int, of client: PublicKey) -> Session? {
    state.record(Self.key(ofSession: Self.name(of: client, session: number)))
  }

  private func summary(of client: some Sequence<UInt8>) -> SessionSummary? {
    state.record(Self.key(ofSummary: client))
  }

  /// The highest serial that has run in any session of this client, or zero.
  func lastSerial(of client: PublicKey) -> UInt64 {
    let others = summary(of: client.bytes) ?? SessionSummary()
    return max(session(0, of: client)?.serial ?? 0, others.highestSerial, others.evictedSerial)
  }

  private func isSupersededBySessionZero(_ request: Request) -> Bool {
    let client = request.client
    let evicted = summary(of: client.bytes)?.evictedSerial ?? 0
    return request.serial <= max(session(0, of: client)?.serial ?? 0, evicted)
  }

  /// The reply that refuses a request. A client whose numbers are too low learns from it where to
  /// continue.
  func replyBody(refusing request: Request, because refusal: Refusal) -> ReplyBody {
    refusal == .stale
      ? ReplyBody(stale: request, after: lastSerial(of: request.client))
      : ReplyBody(to: request, outcome: .refused(refusal))
  }

  /// Decides how a request would be treated if it were executed at this sequence.
  func treatment(of request: Request, at sequence: SequenceNumber) -> Treatment {
    let failures = state.reader.failures
    let session = session(request.session, of: request.client)
    guard session != nil || state.reader.failures == failures else { return .refused(.notServing) }
    if let session, request.serial <= session.serial {
      guard session.request == request.digest else { return .refused(.stale) }
      return .repeated(session.outcome, at: session.sequence)
    }
    if request.session > 0 {
      let isSuperseded = isSupersededBySessionZero(request)
      guard state.reader.failures == failures else { return .refused(.notServing) }
      if isSuperseded { return .refused(.stale) }
    }
    let floorInOffice: SequenceNumber? =
      request.isDirective ? state.record(Self.key(ofOfficer: request.client.bytes)) : nil
    guard request.expiry >= min(session?.floor ?? floor, floorInOffice ?? floor) else {
      return .refused(state.reader.failures == failures ? .forgotten : .notServing)
    }
    guard request.expiry >= sequence,
      request.expiry.distance(after: sequence) <= parameters.sessionHorizon
    else { return .refused(.expired) }
    // The limit may have been lowered while the request waited.
    guard request.footprint <= parameters.requestByteLimit else { return .refused(.tooLarge) }
    guard request.isDirective ? governance.isInOffice(request.client) : permits(request.client)
    else { return .refused(state.reader.failures == failures ? .forbidden : .notServing) }
    return .run
  }

  /// Records the outcome of a request that ran.
  mutating func record(_ request: Request, outcome: Outcome, at sequence: SequenceNumber) {
    let name = Self.name(of: request.client, session: request.session)
    let key = Self.key(ofSession: name)
    let previous: Session? = state.record(key)
    if let previous {
      state.put(Self.key(ofUse: previous.sequence, of: name), nil)
      count -= min(count, previous.weight)
    }
    let session = Session(request, outcome: outcome, at: sequence, after: previous, floor: floor)
    count += session.weight
    state.put(key, session.encoded)
    state.put(Self.key(ofUse: sequence, of: name), [])
    guard request.session > 0 else { return }
    var others = summary(of: request.client.bytes) ?? SessionSummary()
    if previous == nil { others.count += 1 }
    others.highestSerial = max(others.highestSerial, request.serial)
    state.put(Self.key(ofSummary: request.client.bytes), others.encoded)
  }

  /// Evicts the sessions beyond the limit. Called before each block is executed.
  ///
  /// Sessions of the last two windows stay, however many there are: evicting them would raise the
  /// floor above requests that clients have just signed.
  mutating func evict(at sequence: SequenceNumber) {
    guard count > parameters.sessionLimit, sequence.rawValue > 2 * parameters.window else { return }
    for officer in governance.officers.map({ Self.key(ofOfficer: $0.bytes) })
    where (try? state.value(of: officer)) == nil {
      state.put(officer, floor.encoded)
    }
    let end = Self.key(ofUse: SequenceNumber(sequence.rawValue - 2 * parameters.window))
    var uses = state.entries(from: SystemKey.use.bytes, below: end)
    while count > parameters.sessionLimit {
      guard let use = try? uses.nextKey() else { return }
      state.put(use, nil)
      let name = use.dropFirst(end.count)
      let client = name.prefix(PublicKey.byteCount)
      guard (try? state.value(of: Self.key(ofOfficer: client))) == nil else { continue }
      let key = Self.key(ofSession: name)
      let session: Session? = state.record(key)
      if let session { floor = max(floor, session.lastExpiry.next) }
      state.put(key, nil)
      count = count - min(count, session?.weight ?? 1)
      guard var others = summary(of: client) else { continue }
      if name.count == client.count {
        // Session 0 must go on superseding requests in the others, whose floors may be lower.
        others.evictedSerial = max(others.evictedSerial, session?.serial ?? 0)
      } else {
        others.count -= min(others.count, 1)
      }
      state.put(Self.key(ofSummary: client), others.count > 0 ? others.encoded : nil)
    }
  }

  /// Writes the totals to the state, for a checkpoint.
  mutating func flush() {
    state.put(SystemKey.sessionCount.bytes, count.encoded)
    state.put(SystemKey.floor.bytes, floor.encoded)
  }
}

/// The calls of one kind that a node forwards in one lane.
///
/// The members serve a lane in order of arrival, so a sender that filled it would have all others in
/// that lane refused as busy. The backlog therefore stays here, where senders take turns, and only a
/// *window* of calls is in flight:
///
/// - A sender may have fewer calls and bytes in flight than are still free. One sender thus takes
///   half of the window at most, and there is room for the next (Choudhury and Hahne, 1998).
/// - The window shrinks with each call that the members refuse as busy.
/// - It grows with time, and not with successes. An attacker could otherwise inflate it with cheap
///   calls, and then fill it with expensive ones.
/// - It grows faster, up to doubling, for senders that wait without any call in flight. A faulty
///   leader can have all calls refused, and the window must recover soon after its turn. A few
///   hostile senders gain little by this, however many calls they send.
struct ForwardedCalls: Sendable {
  struct Call: Sendable {
    let frame: [UInt8]
    let name: CallName
    var receivers: [ReplicaID]
    let connection: UInt64
    let sender: UInt64
  }

  private struct Load: Sendable {
    var calls = 0
    var bytes = 0
  }

  /// The way back to the client of a call.
  private struct Route: Sendable {
    let name: CallName
    let connection: UInt64
    let sender: UInt64
    /// The members that may still respond. Each may say "busy" once before its last response, so a
    /// faulty one can't flood the client.
    var awaited: [ReplicaID] = []
    var busy: [ReplicaID] = []
    /// The members that have responded since the call was last sent.
    var heard: [ReplicaID] = []
    /// The call's frame, and the number of its copies that count as in flight.
    var inFlight: (frame: [UInt8], copies: Int)?
  }

  private struct Copy: Hashable {
    let name: CallName
    let connection: UInt64
  }

  private var now: Micros = 0
  private var waiting = FairQueue<UInt64, Call>()
  private var queued: Set<Copy> = []

  private var window = AdmissionLimits.forwardedCalls.upperBound
  private var windowGrewAt: Micros = 0
  private var total = Load()
  private var loads: [UInt64: Load] = [:]

  private var routes: [UInt64: Route] = [:]
  private var routesByName: [CallName: [UInt64]] = [:]
  private var lastRoute: UInt64 = 0
  /// The times at which calls stop counting as in flight, although no quorum has responded.
  private var flights = Deadlines()
  /// The times at which the other routes end. They remain for the responses of slow members.
  private var lingering = Deadlines()

  /// The time at which a waiting call may get room, without any response.
  var timerDue: Micros? { waiting.isEmpty ? nil : flights.first }

  /// Queues a call, unless its client's previous copy still waits. If too many wait, the sender with
  /// the most loses one, and its client will repeat that.
  mutating func add(_ call: Call, byteLimit: Int) {
    guard !call.receivers.isEmpty,
      queued.insert(Copy(name: call.name, connection: call.connection)).inserted
    else { return }
    let size = max(call.frame.count, byteLimit / AdmissionLimits.forwardedCalls.upperBound)
    waiting.append(call, of: call.sender, size: size)
    while waiting.count > 1, let lost = waiting.evict(beyond: byteLimit) {
      queued.remove(Copy(name: lost.name, connection: lost.connection))
    }
  }

  /// Returns the next call that the window has room for, and counts it as in flight.
  mutating func next(among members: Membership, byteLimit: Int, at now: Micros) -> Call? {
    expireCallsAndGrowWindow(at: now)
    let free = Load(calls: window - total.calls, bytes: byteLimit - total.bytes)
    guard free.calls > 0, free.bytes > 0,
      var call = waiting.next(where: { [loads] sender, _ in
        loads[sender].map { $0.calls < free.calls && $0.bytes < free.bytes } ?? true
      })
    else { return nil }
    queued.remove(Copy(name: call.name, connection: call.connection))
    let known = routesByName[call.name]?.first { routes[$0]?.connection == call.connection }
    // A new request goes to all members. If a client could choose the leader alone, too few members
    // would report that the lane is full.
    if known == nil, call.name.isRequest { call.receivers = members.members.map(\.id) }
    recordSent(call, on: known ?? addRoute(for: call))
    return call
  }

  /// Records a member's response, and returns the connections that wait for it.
  mutating func record(
    _ response: CallResponse, from member: ReplicaID, among members: Membership
  ) -> [UInt64] {
    var connections: [UInt64] = []
    for number in routesByName[response.name] ?? [] {
      guard var route = routes[number], route.awaited.contains(member),
        !(response.isBusy && route.busy.contains(member))
      else { continue }
      connections.append(route.connection)
      if response.isBusy {
        route.busy.append(member)
      } else {
        route.awaited.removeAll { $0 == member }
      }
      if !route.heard.contains(member) { route.heard.append(member) }
      routes[number] = route

      let isRefused = members.quorum.includesCorrect(members.power(of: route.busy))
      let isAnswered =
        route.awaited.allSatisfy(route.heard.contains)
        || members.quorum.isReached(by: members.power(of: route.heard))
      if route.inFlight != nil, isRefused || isAnswered {
        endFlight(of: number)
        if isRefused { shrinkWindow() }
      }
      if route.awaited.isEmpty { removeRoute(number) }
    }
    return connections
  }

  func frames(awaiting member: ReplicaID) -> [[UInt8]] {
    routes.keys.sorted().compactMap { routes[$0] }.filter { $0.awaited.contains(member) }
      .compactMap(\.inFlight?.frame)
  }

  // MARK: The window

  /// The window may be far larger than the load, so it first drops to the size that allows a single
  /// sender the present load.
  private mutating func shrinkWindow() {
    window = max(AdmissionLimits.forwardedCalls.lowerBound, min(window, 2 * total.calls) - 1)
  }

  private mutating func expireCallsAndGrowWindow(at now: Micros) {
    self.now = now
    while let number = flights.takeDue(at: now) { endFlight(of: number) }
    while let number = lingering.takeDue(at: now) { removeRoute(number) }
    let largest = AdmissionLimits.forwardedCalls.upperBound
    while window < largest, windowGrewAt + AdmissionLimits.windowGrowthInterval <= now {
      let unserved = waiting.laneCount(where: { loads[$0] == nil })
      window = min(largest, window + max(2, window / 8, min(window, unserved)))
      windowGrewAt = windowGrewAt + AdmissionLimits.windowGrowthInterval
    }
    if window == largest { windowGrewAt = now }
  }

  private mutating func addLoadInFlight(copies: Int, of frame: [UInt8], for sender: UInt64) {
    var load = loads[sender] ?? Load()
    load.calls += copies
    load.bytes += copies * frame.count
    loads[sender] = load.calls > 0 ? load : nil
    total.calls += copies
    total.bytes += copies * frame.count
  }

  // MARK: Routes

  private mutating func addRoute(for call: Call) -> UInt64 {
    lastRoute += 1
    routes[lastRoute] = Route(name: call.name, connection: call.connection, sender: call.sender)
    routesByName[call.name, default: []].append(lastRoute)
    return lastRoute
  }

  private mutating func recordSent(_ call: Call, on number: UInt64) {
    guard var route = routes[number] else { return }
    route.awaited += call.receivers.filter { !route.awaited.contains($0) }
    route.busy.removeAll(where: call.receivers.contains)
    route.heard.removeAll(where: call.receivers.contains)
    route.inFlight = (call.frame, (route.inFlight?.copies ?? 0) + 1)
    routes[number] = route
    addLoadInFlight(copies: 1, of: call.frame, for: route.sender)
    lingering.remove(number)
    flights.remove(number)
    flights.add(number, at: now + AdmissionLimits.longestFlight)
  }

  private mutating func endFlight(of number: UInt64) {
    guard let sender = routes[number]?.sender, let (frame, copies) = routes[number]?.inFlight.take()
    else { return }
    addLoadInFlight(copies: -copies, of: frame, for: sender)
    flights.remove(number)
    lingering.add(number, at: now + AdmissionLimits.routeTime)
    if lingering.count > AdmissionLimits.forwardedCalls.upperBound,
      let oldest = lingering.takeDue(at: Micros(.max))
    {
      removeRoute(oldest)
    }
  }

  private mutating func removeRoute(_ number: UInt64) {
    lingering.remove(number)
    guard let name = routes.removeValue(forKey: number)?.name else { return }
    routesByName[name]?.removeAll { $0 == number }
    if routesByName[name]?.isEmpty == true { routesByName[name] = nil }
  }
}

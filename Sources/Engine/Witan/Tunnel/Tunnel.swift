// Start here. This folder carries the calls of a node's own clients over the connections between
// members, so that such a client needs to reach only one node. It does no I/O. The PBFT papers don't
// cover this: their clients reach all replicas.
//
// Then read `TunnelFrame` (the messages) and `ForwardedCalls` (takes turns among the clients, and
// routes the responses). The client's side is `Client/NodeChoice`.

/// Both ends of the path on which members forward calls for their clients.
///
/// ```
/// client ── forward ──▶ its node ── call ──▶ each member ── serve ──▶ its host
/// client ◀─ forwarded ─ its node ◀─ response ─ each member ◀───────── its host
/// ```
///
/// A host sees each lane of each member as one client's connection, and so as one sender of its
/// fair queues. A faulty member can therefore gain two shares at most, however many clients it
/// claims to have. Taking turns within a lane is the task of the node that forwards.
package struct Tunnel: Sendable {
  package enum Lane: UInt8, CaseIterable, Sendable {
    /// The node's own clients, its door, and the outside clients that its operator has listed.
    case organisation
    /// The callers of its public gateway.
    case gateway
  }

  package enum Action: Equatable, Sendable {
    /// Send a frame to other members. It may be lost.
    case send(TunnelFrame, to: [ReplicaID])
    /// Treat these bytes as a frame from the client with this connection.
    case serve([UInt8], connection: UInt64)
    /// Pass a member's response to the client with this connection.
    case deliver([UInt8], from: ReplicaID, to: UInt64)
  }

  /// Each kind of call has a window of its own, so that none waits for another.
  private enum Kind: Int, CaseIterable {
    case request, read
    /// A request in one of `Request.solverSessions`.
    case solverRequest
  }

  private static var windowCount: Int { Kind.allCases.count * Lane.allCases.count }

  private let id: ReplicaID
  private var members: Membership
  private var byteLimit: Int
  /// The calls of each kind in each lane.
  private var calls = [ForwardedCalls](repeating: ForwardedCalls(), count: Self.windowCount)
  private var actions: ArraySlice<Action> = []

  init(of id: ReplicaID, among members: Membership, under parameters: Parameters) {
    self.id = id
    self.members = members
    byteLimit = AdmissionLimits.forwardedBytes(under: parameters)
  }

  package init(for replica: borrowing Replica) {
    self.init(of: replica.id, among: replica.currentMembers, under: replica.parameters)
  }

  /// Adopts the latest members that the replica knows of, even if it hasn't entered their epoch.
  /// Only they can answer the clients.
  package mutating func update(for replica: borrowing Replica) {
    members = replica.verifier.members(of: replica.verifier.latestEpoch) ?? members
    byteLimit = AdmissionLimits.forwardedBytes(under: replica.parameters)
  }

  package mutating func next() -> Action? {
    defer { if actions.isEmpty { actions = [] } }
    return actions.popFirst()
  }

  // MARK: The node that forwards

  /// Queues a client's request, query or question for some members. The node must have checked that
  /// it forwards for this client. `sender` identifies the party whose turn the call takes.
  package mutating func forward(
    _ frame: [UInt8], to receivers: [ReplicaID], in lane: Lane, from connection: UInt64,
    of sender: UInt64, at now: Micros
  ) {
    guard let (name, kind) = Self.identify(frame) else { return }
    let wanted = Set(receivers)
    let call = ForwardedCalls.Call(
      frame: frame, name: name, receivers: members.members.map(\.id).filter(wanted.contains),
      connection: connection, sender: sender)
    calls[Self.index(of: kind, in: lane)].add(call, byteLimit: byteLimit)
    sendReadyCalls(at: now)
  }

  /// Sends the calls in flight to a member again. Call this when a connection to it has opened.
  package mutating func resendCalls(to member: ReplicaID) {
    for index in calls.indices {
      for frame in calls[index].frames(awaiting: member) {
        send(frame, in: Self.lane(at: index), to: [member])
      }
    }
  }

  /// The time at which ``sendReadyCalls(at:)`` must be called, or nil if no call waits.
  package var timerDue: Micros? { calls.compactMap(\.timerDue).min() }

  package mutating func sendReadyCalls(at now: Micros) {
    for index in calls.indices {
      while let call = calls[index].next(among: members, byteLimit: byteLimit, at: now) {
        send(call.frame, in: Self.lane(at: index), to: call.receivers)
      }
    }
  }

  private mutating func send(_ frame: [UInt8], in lane: Lane, to receivers: [ReplicaID]) {
    let others = receivers.filter { $0 != id }
    if !others.isEmpty { actions.append(.send(.call(frame, lane), to: others)) }
    if others.count < receivers.count {
      actions.append(.serve(frame, connection: Self.connection(of: id, lane)))
    }
  }

  /// Nil if the frame isn't a request, a query or a question. Signatures aren't checked.
  private static func identify(_ frame: [UInt8]) -> (CallName, Kind)? {
    switch try? Call(decoding: frame) {
    case .request(let request):
      let kind: Kind = Request.solverSessions.contains(request.session) ? .solverRequest : .request
      return (CallName(digest: request.digest, isRequest: true), kind)
    case .query(let query): return (CallName(digest: query.digest, isRequest: false), .read)
    case nil where Call.isQuestion(frame) && frame.count <= Call.questionBytes:
      return (CallName(digest: SHA256.hash(frame), isRequest: false), .read)
    case nil: return nil
    }
  }

  private static func index(of kind: Kind, in lane: Lane) -> Int {
    Kind.allCases.count * Int(lane.rawValue) + kind.rawValue
  }

  private static func lane(at index: Int) -> Lane { Lane.allCases[index / Kind.allCases.count] }

  // MARK: Frames between members

  package mutating func onFrame(_ frame: TunnelFrame, from member: ReplicaID, at now: Micros) {
    guard members.seat(of: member) != nil else { return }
    switch frame {
    case .call(let call, let lane):
      actions.append(.serve(call, connection: Self.connection(of: member, lane)))
    case .response(let response, let lane):
      for kind: Kind in response.name.isRequest ? [.request, .solverRequest] : [.read] {
        let index = Self.index(of: kind, in: lane)
        for connection in calls[index].record(response, from: member, among: members) {
          actions.append(.deliver(response.frame, from: member, to: connection))
        }
      }
      sendReadyCalls(at: now)
    case .hello, .forward, .forwarded, .refused: break
    }
  }

  /// Returns the host's response to the member whose lane has this connection.
  package mutating func sendResponse(
    _ response: CallResponse, over connection: UInt64, at now: Micros
  ) {
    guard let (member, lane) = Self.owner(of: connection) else { return }
    guard member != id else { return onFrame(.response(response, lane), from: id, at: now) }
    actions.append(.send(.response(response, lane), to: [member]))
  }

  // MARK: Lanes as connections

  /// No transport counts its connections this far. The number also serves as the lane's address,
  /// and would be an IPv6 multicast address, from which no client can connect.
  private static let connectionMark: UInt64 = 1 << 63 | 0xFF

  package static func connection(of member: ReplicaID, _ lane: Lane) -> UInt64 {
    connectionMark | UInt64(member.rawValue) << 16 | UInt64(lane.rawValue) << 8
  }

  /// The member and lane of a connection or an address. Nil for those of ordinary clients.
  package static func owner(of connection: UInt64) -> (member: ReplicaID, lane: Lane)? {
    let member = ReplicaID(UInt32(truncatingIfNeeded: connection >> 16))
    guard let lane = Lane(rawValue: UInt8(truncatingIfNeeded: connection >> 8)),
      connection == Self.connection(of: member, lane)
    else { return nil }
    return (member, lane)
  }

  /// The most memory that the waiting calls, those in flight and their routes can take.
  package static func memoryBound(members: Int, parameters: Parameters) -> Int {
    let longest = AdmissionLimits(members: members, parameters: parameters).clientFrameBytes
    let frames = 2 * AdmissionLimits.forwardedBytes(under: parameters) + 2 * longest
    let entries = 3 * AdmissionLimits.forwardedCalls.upperBound * (256 + 12 * members)
    return windowCount * (frames + entries)
  }
}

import Synchronization
import Witan
import WitanText

/// The connections of the clients in the node's own process.
final class LocalConnections: Sendable {
  private struct Entry { weak var connection: LocalConnection? }

  /// No transport counts its connections this far.
  private static let firstNumber: UInt64 = 1 << 62
  private let state = Mutex<(entries: [UInt64: Entry], count: UInt64)>(([:], 0))

  func open(to node: ReplicaID, in lane: Tunnel.Lane, through mailbox: Mailbox) -> LocalConnection {
    state.withLock { state in
      state.count += 1
      let number = Self.firstNumber + state.count
      let connection = LocalConnection(to: node) { frame, receivers, sender in
        mailbox.append(
          .localCall(.forward(frame, to: receivers, lane), connection: number, sender: sender))
      }
      state.entries = state.entries.filter { $0.value.connection != nil }
      state.entries[number] = Entry(connection: connection)
      return connection
    }
  }

  subscript(number: UInt64) -> LocalConnection? {
    number < Self.firstNumber ? nil : state.withLock { $0.entries[number]?.connection }
  }
}

/// Handles the frames of clients that don't go straight to the host: the calls that this node or
/// another member forwards, and the questions that the node answers by itself.
struct ClientFrames {
  private var tunnel: Tunnel
  /// The sender of each connection whose client the operator has listed.
  var listed: [UInt64: UInt64] = [:]
  private let local: LocalConnections
  private let answer: (NodeQuestion) -> JSON
  /// Questions are answered on the replica's thread. An address gets an eighth of them, and so does a
  /// member's lane.
  private var questions = Allowance(burst: 1_024, perSecond: 2_048)
  private var forwardedQuestions: [UInt64: Allowance] = [:]
  private var outgoing: [OutgoingFrame] = []

  init(for replica: Replica, local: LocalConnections, answer: @escaping (NodeQuestion) -> JSON) {
    tunnel = Tunnel(for: replica)
    self.local = local
    self.answer = answer
  }

  var timerDue: Micros? { tunnel.timerDue }

  /// Returns false if the frame is for the host.
  mutating func onFrame(_ frame: [UInt8], from source: FrameSource) -> Bool {
    if case .client(let connection) = source, Call.isQuestion(frame) {
      answerQuestion(frame, over: connection, at: SystemClock.uptime)
      return true
    }
    guard TunnelFrame.handles(frame) else { return false }
    guard let decoded = try? TunnelFrame(decoding: frame) else { return true }
    switch source {
    case .replica(let member): tunnel.onFrame(decoded, from: member, at: SystemClock.uptime)
    case .client(let connection):
      if let sender = listed[connection] {
        forward(decoded, from: connection, of: sender)
      } else {
        outgoing.append(OutgoingFrame(TunnelFrame.refused.encoded, to: .client(connection)))
      }
    }
    return true
  }

  mutating func forward(_ frame: TunnelFrame, from connection: UInt64, of sender: UInt64) {
    guard case .forward(let call, let receivers, let lane) = frame else { return }
    tunnel.forward(
      call, to: receivers, in: lane, from: connection, of: sender, at: SystemClock.uptime)
  }

  mutating func resendCalls(to member: ReplicaID) { tunnel.resendCalls(to: member) }

  mutating func send(_ response: CallResponse, over connections: [UInt64]) {
    for connection in connections {
      if Tunnel.owner(of: connection) == nil {
        outgoing.append(OutgoingFrame(response.frame, to: .client(connection)))
      } else {
        tunnel.sendResponse(response, over: connection, at: SystemClock.uptime)
      }
    }
  }

  /// The host's next action. Before it says that there is none, the host gets the tunnel's frames.
  ///
  /// Keep this loop out of `ReplicaLoop`. There, an optimised build merges its two accesses to the
  /// host, and then traps on an overlapping access.
  mutating func nextAction(of host: inout Host) -> HostAction? {
    repeat {
      if let action = host.next() { return action }
    } while advance(&host)
    return nil
  }

  /// Performs the tunnel's actions. Returns whether the host has got a frame.
  private mutating func advance(_ host: inout Host) -> Bool {
    if let due = tunnel.timerDue, due <= SystemClock.uptime {
      tunnel.sendReadyCalls(at: SystemClock.uptime)
    }
    var hasServed = false
    while let action = tunnel.next() {
      switch action {
      case .send(let frame, let members):
        let bytes = frame.encoded
        outgoing += members.map { OutgoingFrame(bytes, to: .replica($0), isBulk: true) }
      case .serve(let frame, let connection) where Call.isQuestion(frame):
        answerQuestion(frame, over: connection, at: SystemClock.uptime)
      case .serve(let frame, let connection):
        host.handle(.frame(frame, from: .client(connection)), at: SystemClock.now)
        hasServed = true
      case .deliver(let frame, let member, let connection):
        if let client = local[connection] {
          client.deliver(frame, from: member)
        } else {
          let bytes = TunnelFrame.forwarded(frame, from: member).encoded
          outgoing.append(OutgoingFrame(bytes, to: .client(connection)))
        }
      }
    }
    return hasServed
  }

  mutating func update(for replica: Replica) { tunnel.update(for: replica) }

  mutating func takeOutgoing() -> [OutgoingFrame] { exchange(&outgoing, with: []) }

  /// Drops the question if its lane, or all clients together, have used up their allowance.
  mutating func answerQuestion(_ frame: [UInt8], over connection: UInt64, at now: Micros) {
    let isForwarded = Tunnel.owner(of: connection) != nil
    guard
      !isForwarded
        || forwardedQuestions[connection, default: GuestLimits.Origin().questions].take(at: now),
      questions.take(at: now), let (id, question) = NodeQuestion.read(frame)
    else { return }
    let bytes = NodeQuestion.answer(answer(question), to: id)
    _ = questions.charge(NodeQuestion.surcharge(for: bytes), at: now)
    _ = forwardedQuestions[connection]?.charge(NodeQuestion.surcharge(for: bytes), at: now)
    send(CallResponse(bytes, toQuestion: frame), over: [connection])
  }
}

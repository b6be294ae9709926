import Synchronization
import Witan
import WitanEvents
import WitanNode

/// Collects a node's work on the replica's thread. Other threads take it and do all the rest.
final class NodeRecorder: NodeObserver {
  /// The work since the last call of ``take()``.
  struct Batch {
    var events: [Event] = []
    var blocks: [ExecutedBlock] = []
    var refusals: [ReplyBody] = []
  }

  private struct State {
    var recorder = ReplicaRecorder()
    var batch = Batch()
  }

  typealias Hook = @Sendable (Host, Execution, NodeID, inout ReplicaRecorder) -> Void

  private let node: NodeID
  private let hook: Hook?
  private let state: Mutex<State>
  /// The time of day at uptime zero. The times of events must not go back when the clock is set.
  private let boot = Micros(SystemClock.timeOfDay) - SystemClock.uptime

  /// Limits the memory if no batch is taken for long.
  private static let eventLimit = 1 << 18

  init(of replica: ReplicaID, in genesis: Genesis, hook: Hook? = nil) {
    node = NodeID(replica)
    self.hook = hook
    var first = State()
    first.recorder.now = Micros(SystemClock.timeOfDay)
    first.recorder.began(genesis)
    first.recorder.present(node, as: replica)
    state = Mutex(first)
  }

  var now: Micros { boot + SystemClock.uptime }

  private func record(_ body: (inout State) -> Void) {
    state.withLock { state in
      guard state.recorder.events.count < Self.eventLimit else { return }
      state.recorder.now = max(state.recorder.now, now)
      body(&state)
    }
  }

  func take() -> Batch {
    state.withLock { state in
      state.batch.events = state.recorder.events
      state.recorder.removeAll()
      return exchange(&state.batch, with: Batch())
    }
  }

  func record(waiting: Int) {
    record { $0.recorder.record(ReplicaGauges(waiting: waiting), by: node) }
  }

  func received(_ message: Message) {
    record { $0.recorder.received(message, by: node, from: .noNode) }
  }

  func performs(_ action: HostAction) {
    switch action {
    case .reply(let reply, _):
      guard case .refused = reply.body.outcome else { return }
      record { $0.batch.refusals.append(reply.body) }
    case .send, .report:
      record { $0.recorder.record(action, by: node) }
    default: break
    }
  }

  func executed(_ execution: Execution, with results: [[UInt8]], on host: Host) {
    guard let decision = host.decision(at: execution.sequence),
      let members = host.verifier.members(of: decision.certificate.epoch)
    else { return }
    record { state in
      state.batch.blocks.append(
        ExecutedBlock(
          decision: decision, members: members, requests: execution.requests, results: results,
          time: state.recorder.now))
      hook?(host, execution, node, &state.recorder)
    }
  }
}

/// A block that the node has executed.
struct ExecutedBlock: Sendable {
  let decision: Decision
  let members: Membership
  /// The requests that ran, and their results.
  let requests: [Request]
  let results: [[UInt8]]
  let time: Micros

  var header: BlockHeader { decision.block.header }

  /// The members whose commits are in the certificate.
  var signers: [ReplicaID] { decision.certificate.commits.seats.map { members[$0].id } }

  /// An estimate of its memory.
  var footprint: Int {
    let requests = decision.block.requests.reduce(0) {
      $0 + $1.footprint
    }
    return 64 * members.count + requests + results.reduce(0) { $0 + $1.count }
  }
}

import Witan

/// Events for the replica's thread.
final class Mailbox: Sendable {
  enum Event: Sendable {
    case received([TransportEvent])
    case host(HostEvent)
    case checked([Checked])
    indirect case executed(ExecutionJob.Done)
    /// A signed request that didn't come over a connection.
    case submitted(Verified<Request>)
    /// A frame that a client in this process wants forwarded.
    case localCall(TunnelFrame, connection: UInt64, sender: UInt64)
    case historyWritten
    /// An inspection is waiting.
    case wake
    /// A write to the disk failed, and the node has to end.
    case failed(any Error)
    case stop
  }

  private struct State {
    var events: [Event] = []
    /// The bytes of received frames.
    var bytes = 0
    var isStopping = false
    var isClosed = false
  }

  private let state = ConditionLock(State())

  /// More bytes wait in the sockets: a busy replica must not fill the memory.
  static let byteLimit = 4 << 20
  /// The time after which frames are dropped instead. The transport's thread must also keep the
  /// connections alive.
  private static let patience = Micros.milliseconds(250)

  func append(_ event: Event) { state.enter { $0.events.append(event) } }

  /// Waits for a moment if there are too many bytes.
  func append(_ events: [TransportEvent]) {
    let bytes = events.reduce(0) { sum, event in
      if case .frame(let frame, _) = event {
        sum + frame.count + AdmissionLimits.frameOverhead
      } else {
        sum
      }
    }
    let isAdded = state.wait(until: SystemClock.uptime + Self.patience) { state -> Bool? in
      guard state.bytes < Self.byteLimit || state.isClosed else { return nil }
      state.bytes += bytes
      state.events.append(.received(events))
      return true
    }
    guard isAdded == nil else { return }
    let others = events.filter { if case .frame = $0 { false } else { true } }
    if !others.isEmpty { append(.received(others)) }
  }

  /// Removes all events. Waits for one until the given time.
  func take(until due: Micros?) -> [Event] {
    func take(_ state: inout State) -> [Event]? {
      guard !state.events.isEmpty else { return nil }
      defer {
        state.events.removeAll(keepingCapacity: true)
        state.bytes = 0
      }
      return state.events
    }
    guard let due else { return state.wait(for: take) }
    return state.wait(until: due, for: take) ?? []
  }

  /// Asks the replica's thread to end.
  func stop() {
    state.enter { state in
      state.events.append(.stop)
      state.isStopping = true
    }
  }

  var isStopping: Bool { state.enter { $0.isStopping } }

  /// The replica's thread has ended: no events are taken any more.
  func close() { state.enter { $0.isClosed = true } }
}

import Witan

/// Keeps a connection to a replica open. After a failure it waits, each time longer, and tries
/// again. If the replica has several possible addresses, it tries them in turn.
///
/// A connection can also vanish without a reset, as when a NAT restarts. So while the open one is
/// stalled, the dialer tries a second one, and changes over only if that works.
final class Dialer {
  static let firstPause: Micros = .milliseconds(100)
  /// The longest pause while the node can't be reached. Failures before it aren't reported, because
  /// the nodes of a network start one after the other.
  private static let longestPause: Micros = .seconds(1)
  /// The longest pause while the node accepts connections, but closes them. Each attempt then counts
  /// towards its limit of new connections.
  private static let longestPauseIfRefused: Micros = .seconds(10)
  private static let checkInterval: Micros = .seconds(1)
  private static let needless = ConnectionError("it isn't needed")

  private let loop: EventLoop
  private let connections: Connections
  private let addresses: () -> [Address]
  private var attempts = 0
  private let makeChannel: () throws(ConnectionError) -> Channel
  private let handle: (Connection, Connections.Event) -> Void
  private let report: (Address, ConnectionError) -> Void
  /// The indices of the addresses whose failure was reported since the replica last sent a frame.
  private var reported: Set<Int> = []
  private var pause = firstPause
  private var open: Connection?
  /// The connection whose handshake is in progress.
  private var attempt: Connection?
  /// Whether an attempt is in progress, or will follow a pause.
  private var isDialling = true
  /// The timer that ends the pause.
  private var timer: UInt64?
  private var isStopped = false
  /// While this returns false, no further attempt begins until `wake()`.
  var isNeeded: () -> Bool = { true }
  private var isAsleep = false

  init(
    _ connections: Connections, on loop: EventLoop, after delay: Micros = 0,
    to addresses: @escaping () -> [Address],
    _ makeChannel: @escaping () throws(ConnectionError) -> Channel,
    _ handle: @escaping (Connection, Connections.Event) -> Void,
    unreachable report: @escaping (Address, ConnectionError) -> Void
  ) {
    self.connections = connections
    self.loop = loop
    self.addresses = addresses
    self.makeChannel = makeChannel
    self.handle = handle
    self.report = report
    if delay == 0 { dial() } else { dial(after: delay) }
  }

  var connection: Connection? { open ?? attempt }

  func stop() {
    isStopped = true
    for case let connection? in [attempt, open] { connections.close(connection, Self.needless) }
  }

  func wake() { if isAsleep { dial() } }

  /// Ends the present pause, if there is one.
  func hurry() {
    guard let timer else { return }
    loop.cancel(timer)
    dial()
  }

  private func dial(after delay: Micros) {
    timer = loop.after(delay) { [weak self] in self?.dial() }
  }

  private func dial() {
    timer = nil
    isDialling = !isStopped && open?.isStalled ?? true
    guard isDialling else { return }
    isAsleep = open == nil && !isNeeded()
    guard !isAsleep else { return }
    let candidates = addresses()
    guard !candidates.isEmpty else { return retry() }
    let (round, index) = attempts.quotientAndRemainder(dividingBy: candidates.count)
    let address = candidates[index]
    attempts += 1
    let resolve = { @Sendable () throws(ConnectionError) in try address.resolved(attempt: round) }
    guard !address.isNumeric else { return connect(Result(catching: resolve), address, index) }
    // A name server may take seconds to answer.
    let loop = loop
    nonisolated(unsafe) let dialer = self
    let thread = try? SystemThread {
      let resolved = Result(catching: resolve)
      loop.submit { dialer.connect(resolved, address, index) }
    }
    if let thread { thread.detach() } else { retry() }
  }

  private func connect(
    _ resolved: Result<SocketAddress, ConnectionError>, _ address: Address, _ index: Int
  ) {
    guard !isStopped else { return }
    do {
      attempt = try connections.connect(to: resolved.get(), makeChannel()) {
        [self] connection, event in
        switch event {
        case .opened: adopt(connection)
        case .frame:
          // What the replica sends is authenticated: it works.
          pause = Self.firstPause
          reported = []
        case .read, .closed: break
        }
        handle(connection, event)
        guard case .closed(let reason) = event else { return }
        if connection === attempt {
          attempt = nil
          if open == nil { record(reason, at: address, index) }
        } else {
          open = nil
          guard !isDialling else { return }
        }
        retry(wasRefused: connection.wasAccepted)
      }
    } catch {
      record(error, at: address, index)
      retry()
    }
  }

  private func record(_ failure: ConnectionError, at address: Address, _ index: Int) {
    guard !isStopped, pause >= Self.longestPause, reported.insert(index).inserted else { return }
    report(address, failure)
  }

  /// Makes the attempt that has succeeded the open connection.
  private func adopt(_ connection: Connection) {
    if let open { connections.close(open, .replaced) }
    (open, attempt, isDialling) = (connection, nil, false)
    watch(connection)
  }

  private func watch(_ connection: Connection) {
    loop.after(Self.checkInterval) { [weak self, weak connection] in
      guard let self, let connection, connection === open else { return }
      if !isDialling {
        dial()
      } else if let attempt, !connection.isStalled {
        connections.close(attempt, Self.needless)
      }
      watch(connection)
    }
  }

  /// The pause is random, so that replicas don't all connect at the same time after a failure.
  private func retry(wasRefused: Bool = false) {
    isDialling = true
    pause = min(pause, wasRefused ? Self.longestPauseIfRefused : Self.longestPause)
    dial(after: Micros(UInt64.random(in: pause.rawValue / 2...pause.rawValue)))
    pause = pause * 2
  }
}

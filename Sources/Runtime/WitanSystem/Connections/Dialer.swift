import Witan

/// Keeps a connection to a replica open. After a failure it waits, each time longer, and tries
/// again. If the replica has several possible addresses, it tries them in turn.
final class Dialer {
  static let firstPause: Micros = .milliseconds(100)
  /// Failures before this pause aren't reported: the nodes of a network start one after the other.
  private static let reportedPause: Micros = .seconds(1)
  private static let longestPause: Micros = .seconds(10)

  private let loop: EventLoop
  private let connections: Connections
  private let addresses: () -> [Address]
  private var attempts = 0
  private let makeChannel: () throws(ConnectionFailure) -> Channel
  private let handle: (Connection, Connections.Event) -> Void
  private let report: (Address, ConnectionFailure) -> Void
  /// The indices of the addresses whose failure was reported since the replica last sent a frame.
  private var reported: Set<Int> = []
  private var pause = firstPause
  private(set) var connection: Connection?
  private var isStopped = false
  /// While this returns false, no further attempt begins until `wake()`.
  var isNeeded: () -> Bool = { true }
  private var isAsleep = false

  init(
    _ connections: Connections, on loop: EventLoop, after delay: Micros = 0,
    to addresses: @escaping () -> [Address],
    _ makeChannel: @escaping () throws(ConnectionFailure) -> Channel,
    _ handle: @escaping (Connection, Connections.Event) -> Void,
    unreachable report: @escaping (Address, ConnectionFailure) -> Void
  ) {
    self.connections = connections
    self.loop = loop
    self.addresses = addresses
    self.makeChannel = makeChannel
    self.handle = handle
    self.report = report
    if delay == 0 { dial() } else { loop.after(delay) { [weak self] in self?.dial() } }
  }

  func stop() {
    isStopped = true
    if let connection { connections.close(connection, ConnectionFailure("it isn't needed")) }
  }

  func wake() { if isAsleep { dial() } }

  private func dial() {
    guard !isStopped else { return }
    isAsleep = !isNeeded()
    guard !isAsleep else { return }
    let candidates = addresses()
    guard !candidates.isEmpty else { return retry() }
    let (round, index) = attempts.quotientAndRemainder(dividingBy: candidates.count)
    let address = candidates[index]
    attempts += 1
    let resolve = { @Sendable () throws(ConnectionFailure) in try address.resolved(attempt: round) }
    guard !address.isNumeric else { return open(Result(catching: resolve), address, index) }
    // A name server may take seconds to answer.
    let loop = loop
    nonisolated(unsafe) let dialer = self
    let thread = try? SystemThread {
      let resolved = Result(catching: resolve)
      loop.submit { dialer.open(resolved, address, index) }
    }
    if let thread { thread.detach() } else { retry() }
  }

  private func open(
    _ resolved: Result<SocketAddress, ConnectionFailure>, _ address: Address, _ index: Int
  ) {
    guard !isStopped else { return }
    do {
      connection = try connections.connect(to: resolved.get(), makeChannel()) {
        [self] connection, event in
        // What the replica sends is authenticated: it works.
        if case .frame = event {
          pause = Self.firstPause
          reported = []
        }
        handle(connection, event)
        if case .closed(let reason) = event {
          self.connection = nil
          if !connection.channel.isOpen { record(reason, at: address, index) }
          retry()
        }
      }
    } catch {
      record(error, at: address, index)
      retry()
    }
  }

  private func record(_ failure: ConnectionFailure, at address: Address, _ index: Int) {
    guard !isStopped, pause >= Self.reportedPause, reported.insert(index).inserted else { return }
    report(address, failure)
  }

  /// Random, so that replicas don't all connect at the same time after a failure.
  private func retry() {
    let delay = Micros(UInt64.random(in: pause.rawValue / 2...pause.rawValue))
    pause = min(pause * 2, Self.longestPause)
    loop.after(delay) { [weak self] in self?.dial() }
  }
}

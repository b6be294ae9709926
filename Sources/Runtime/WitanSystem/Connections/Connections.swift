import CWitanSystem
import Witan

/// A channel with its socket.
package final class Connection {
  package let number: UInt64
  let socket: Int32
  package let channel: Channel
  /// The IPv4 address or IPv6 network of the other side.
  package let origin: UInt64
  /// Limits the frames with addresses, whose signatures are checked on the loop's thread.
  var addressFrames = Allowance(burst: 8, perSecond: 2)
  fileprivate var handshakeTimer: UInt64 = 0
  fileprivate var isPaused = false
  /// Bytes that the socket didn't accept yet.
  fileprivate var unsent: ArraySlice<UInt8> = []
  fileprivate var hasOutput = false
  fileprivate var isWaitingToWrite = false
  /// Whether the other machine has accepted the connection, even if it has closed it at once.
  fileprivate(set) var wasAccepted = false
  package fileprivate(set) var isClosed = false
  fileprivate var handle: (Connection, Connections.Event) -> Void

  fileprivate init(
    number: UInt64, socket: Int32, channel: Channel, origin: UInt64,
    _ handle: @escaping (Connection, Connections.Event) -> Void
  ) {
    self.number = number
    self.socket = socket
    self.channel = channel
    self.origin = origin
    self.handle = handle
  }

  /// Whether the other machine has stopped acknowledging what is sent. A slow link doesn't count,
  /// because the system adapts its timeout to it.
  var isStalled: Bool { !isClosed && witan_is_stalled(socket) }

  /// The memory of incomplete and of unsent frames.
  package var bufferedBytes: Int { channel.bufferedBytes + unsent.endIndex }
}

/// The sockets of a node or client. Everything runs on the thread of its event loop.
package final class Connections {
  package enum Event {
    /// The handshake is over.
    case opened
    case frame([UInt8])
    /// This many bytes were read, with this many frames or TLS records. The frames follow.
    case read(bytes: Int, pieces: Int)
    case closed(ConnectionError)
  }

  private let loop: EventLoop
  private var all: [UInt64: Connection] = [:]
  private var lastNumber: UInt64 = 0
  private var listener: Int32?
  /// Connections with frames that were queued in this iteration: they are sealed together at its end.
  private var waiting: [Connection] = []
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 80 << 10, alignment: 64)

  /// A handshake that takes longer fails.
  static let handshakeTime: Micros = .seconds(5)
  /// The time after which a connection ends if the other machine acknowledges nothing.
  private static let silentSeconds: Int32 = 15
  /// The number of times that a socket is read in one iteration, so that no connection delays others.
  private static let readsPerIteration = 4

  /// Call ``flush()`` at the end of each iteration.
  package init(on loop: EventLoop) { self.loop = loop }

  deinit { buffer.deallocate() }

  package subscript(number: UInt64) -> Connection? { all[number] }

  // MARK: Opening

  /// Accepts connections. Returns the port, which the system chooses if the address has port 0.
  package func listen(
    at address: SocketAddress, _ accept: @escaping (Int32, SocketAddress) -> Void
  ) throws(ConnectionError) -> UInt16 {
    let (socket, port) = try address.listen()
    listener = socket
    loop.watch(socket, for: .readable) { [unowned self] _ in
      // Bounded, so that a flood of connections doesn't delay others.
      for _ in 0..<8 {
        var peer = SocketAddress()
        let accepted = witan_accept(socket, &peer.raw)
        guard accepted >= 0 else {
          if witan_errno() == WITAN_EMFILE || witan_errno() == WITAN_ENFILE { pauseListening() }
          return
        }
        accept(accepted, peer)
      }
    }
    return port
  }

  /// The system has no file descriptor left. Trying at once again would only keep it busy.
  private func pauseListening() {
    guard let listener else { return }
    loop.change(listener, to: [])
    loop.after(.milliseconds(100)) { [weak self] in
      guard let self, self.listener == listener else { return }
      loop.change(listener, to: .readable)
    }
  }

  /// Starts to connect. The channel's handshake follows.
  func connect(
    to address: SocketAddress, _ channel: Channel,
    _ handle: @escaping (Connection, Event) -> Void
  ) throws(ConnectionError) -> Connection {
    let socket = witan_connect(address.raw, 0)
    guard socket >= 0 else { throw Self.lastFailure }
    return add(socket, channel, origin: address.origin, handle)
  }

  /// Serves an accepted socket.
  @discardableResult
  package func add(
    _ socket: Int32, _ channel: Channel, origin: UInt64,
    _ handle: @escaping (Connection, Event) -> Void
  ) -> Connection {
    witan_tune(socket, Self.silentSeconds)
    lastNumber += 1
    let connection = Connection(
      number: lastNumber, socket: socket, channel: channel, origin: origin, handle)
    all[lastNumber] = connection
    loop.watch(socket, for: [.readable, .writable]) { [unowned self] ready in
      // Also for errors, and first, because a write would clear them.
      if ready != .writable { read(connection) }
      if ready.contains(.writable) { write(connection) }
    }
    connection.isWaitingToWrite = true
    connection.handshakeTimer = loop.after(Self.handshakeTime) { [weak self] in
      self?.close(connection, ConnectionError("the handshake took too long"))
    }
    return connection
  }

  static var lastFailure: ConnectionError {
    ConnectionError(String(cString: witan_strerror(witan_errno())))
  }

  // MARK: Closing

  package func close(_ connection: Connection, _ reason: ConnectionError) {
    guard !connection.isClosed else { return }
    connection.channel.close()
    // The last bytes are sent if there is room for them.
    write(connection)
    guard !connection.isClosed else { return }
    discard(connection, reason)
  }

  private func discard(_ connection: Connection, _ reason: ConnectionError) {
    guard !connection.isClosed else { return }
    connection.isClosed = true
    loop.cancel(connection.handshakeTimer)
    loop.forget(connection.socket)
    witan_close(connection.socket)
    all[connection.number] = nil
    connection.handle(connection, .closed(reason))
    connection.handle = { _, _ in }
  }

  package func closeAll() {
    if let listener {
      loop.forget(listener)
      // Frees the port even if a child process that is just starting has a copy of the socket.
      witan_shutdown(listener)
      witan_close(listener)
    }
    listener = nil
    for number in all.keys.sorted() {
      if let connection = all[number] { close(connection, ConnectionError("this side stops")) }
    }
  }

  // MARK: Bytes

  private func read(_ connection: Connection) {
    for _ in 0..<Self.readsPerIteration where !connection.isClosed {
      let count = witan_read(connection.socket, buffer.baseAddress, 64 << 10)
      guard count > 0 else {
        guard count == 0 || (witan_errno() != WITAN_EAGAIN && witan_errno() != WITAN_EINTR) else {
          return
        }
        let reason =
          count == 0 ? ConnectionError("the other side closed it") : Self.lastFailure
        return discard(connection, reason)
      }
      let wasOpen = connection.channel.isOpen
      do {
        let bytes = UnsafeRawBufferPointer(rebasing: buffer[..<count])
        let frames = try connection.channel.receive(bytes)
        if !wasOpen {
          record(connection)
          if connection.channel.isOpen {
            loop.cancel(connection.handshakeTimer)
            connection.handle(connection, .opened)
          }
        }
        let pieces = max(frames.count, connection.channel.records)
        connection.handle(connection, .read(bytes: count, pieces: pieces))
        for frame in frames where !connection.isClosed {
          connection.handle(connection, .frame(frame))
        }
      } catch {
        // Sends the alert that tells the other side why.
        write(connection)
        return discard(connection, error)
      }
      if count < 64 << 10 || connection.isPaused { return }
    }
  }

  /// Stops reading for a while. TCP then slows the sender down.
  package func pause(_ connection: Connection, for duration: Micros) {
    guard !connection.isPaused else { return }
    connection.isPaused = true
    watch(connection)
    loop.after(duration) { [weak self, weak connection] in
      guard let connection else { return }
      connection.isPaused = false
      self?.watch(connection)
    }
  }

  /// Queues a frame. Returns the number of older frames that were dropped for it.
  @discardableResult
  package func send(_ frame: [UInt8], over connection: Connection) -> Int {
    guard !connection.isClosed else { return 0 }
    record(connection)
    return connection.channel.send(frame)
  }

  private func record(_ connection: Connection) {
    guard !connection.hasOutput else { return }
    connection.hasOutput = true
    waiting.append(connection)
  }

  /// Sends the frames that were queued in this iteration.
  package func flush() {
    let connections = waiting
    waiting.removeAll(keepingCapacity: true)
    for connection in connections {
      connection.hasOutput = false
      if !connection.isWaitingToWrite { write(connection) }
    }
  }

  /// Writes until the socket is full or there is nothing left.
  private func write(_ connection: Connection) {
    while !connection.isClosed {
      if connection.unsent.isEmpty {
        let count = connection.channel.output(into: buffer)
        guard count > 0 else { break }
        let sent = max(
          0, witan_send(connection.socket, buffer.baseAddress, count))
        if sent > 0 { connection.wasAccepted = true }
        // An error is reported by the next read.
        if sent < count { connection.unsent = ArraySlice(buffer[sent..<count]) }
      } else {
        let sent = connection.unsent.withUnsafeBytes {
          witan_send(connection.socket, $0.baseAddress, $0.count)
        }
        if sent > 0 {
          connection.wasAccepted = true
          connection.unsent = connection.unsent.dropFirst(sent)
        }
        // An empty slice would keep its storage.
        if connection.unsent.isEmpty { connection.unsent = [] }
      }
      guard connection.unsent.isEmpty else {
        return watchForRoom(connection, true)
      }
    }
    watchForRoom(connection, false)
  }

  private func watchForRoom(_ connection: Connection, _ isWaiting: Bool) {
    guard connection.isWaitingToWrite != isWaiting else { return }
    connection.isWaitingToWrite = isWaiting
    watch(connection)
  }

  private func watch(_ connection: Connection) {
    guard !connection.isClosed else { return }
    var interest: EventLoop.Readiness = connection.isPaused ? [] : .readable
    if connection.isWaitingToWrite { interest.insert(.writable) }
    loop.change(connection.socket, to: interest)
  }
}

import CWitanHTTP
import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanText

/// An HTTP/1.1 server on libmicrohttpd. One thread reads and writes all connections. While a request
/// waits for its response, its connection is suspended, so a slow request delays no other.
package final class HTTPServer {
  /// The address with the port that the system chose.
  package let address: Address
  private let daemon: OpaquePointer
  private let context: Context

  /// A request from its headers to its response.
  private final class Upload: @unchecked Sendable {
    // Unchecked: other threads use it only under `Context.suspended`, while the library doesn't.

    let connection: OpaquePointer
    var request: HTTPRequest
    let limit: Int
    var received = 0
    /// The bytes for which the service has given room.
    var reserved = 0
    var task: Task<Void, Never>?
    var response: HTTPResponse?

    init(_ request: HTTPRequest, limit: Int, on connection: OpaquePointer) {
      self.connection = connection
      self.request = request
      self.limit = limit
    }
  }

  private final class Context: Sendable {
    let handler: Service
    private let limit: Int
    /// The open connections, oldest first.
    private let open = Mutex<[(socket: Int32, origin: UInt64)]>([])
    /// The sockets that have shown a token of the door, by its key. They aren't evicted.
    private let trusted = Mutex<[Int: Set<Int32>]>([:])
    /// The requests that wait for their responses. Nil once the server stops.
    private let suspended = Mutex<[ObjectIdentifier: Upload]?>([:])

    init(_ handler: Service, limit: Int) {
      self.handler = handler
      self.limit = limit
    }

    /// If there are too many, ends the oldest untrusted connection of the address that has most.
    func add(_ socket: Int32, from origin: UInt64) {
      open.withLock { open in
        open.append((socket, origin))
        guard open.count > limit else { return }
        let trusted = trusted.withLock { Set($0.values.joined()) }
        let others = open.filter { !trusted.contains($0.socket) }
        let counts = Dictionary(others.map { ($0.origin, 1) }, uniquingKeysWith: +)
        let most = counts.values.max()
        guard let oldest = others.first(where: { counts[$0.origin] == most }) else { return }
        open.removeAll { $0.socket == oldest.socket }
        witan_shutdown(oldest.socket)
      }
    }

    /// Does nothing beyond the key's share, so that some connections can always be evicted.
    func trust(_ socket: Int32, of user: Int) {
      trusted.withLock { trusted in
        guard trusted[user]?.count ?? 0 < handler.share(of: DoorLimits.connections) else { return }
        trusted[user, default: []].insert(socket)
      }
    }

    /// Takes room for what has arrived of a call through the door, or refuses the call as busy.
    /// Other requests need none, because a stranger's body is small.
    func reserveRoom(for upload: Upload) {
      guard upload.response == nil, let share = handler.doorShare(forCall: upload.request) else {
        return
      }
      let bytes = max(upload.received, DoorLimits.leastCallBytes) - upload.reserved
      guard share.reserve(bytes: bytes) else {
        // Give the room back at once, or large bodies that arrive together would all be refused.
        releaseRoom(of: upload)
        upload.response = handler.refuseAsBusy(upload.request)
        return
      }
      upload.reserved += bytes
    }

    func releaseRoom(of upload: Upload) {
      handler.doorShare(forCall: upload.request)?.release(
        bytes: exchange(&upload.reserved, with: 0))
      upload.request.body = []
    }

    /// The library closes the socket only afterwards.
    func remove(_ socket: Int32) {
      open.withLock { $0.removeAll { $0.socket == socket } }
      trusted.withLock { trusted in
        for user in Array(trusted.keys) { trusted[user]?.remove(socket) }
      }
    }

    /// Suspends a connection until the service has its response. Returns false if the server stops.
    func suspend(_ upload: Upload) -> Bool {
      suspended.withLock { suspended in
        guard suspended != nil else { return false }
        suspended?[ObjectIdentifier(upload)] = upload
        MHD_suspend_connection(upload.connection)
        upload.task = handler.respondInBackground(to: upload.request) {
          self.resume(upload, with: $0)
        }
        return true
      }
    }

    private func resume(_ upload: Upload, with response: HTTPResponse) {
      suspended.withLock { suspended in
        guard suspended?.removeValue(forKey: ObjectIdentifier(upload)) != nil else {
          if case .file(let descriptor, _) = response.body { witan_close(descriptor) }
          return
        }
        upload.response = response
        MHD_resume_connection(upload.connection)
      }
    }

    /// The library must not stop while a connection is suspended.
    func abandonRequests() {
      suspended.withLock { suspended in
        for upload in (suspended.take() ?? [:]).values {
          upload.task?.cancel()
          MHD_resume_connection(upload.connection)
        }
      }
    }
  }

  private static let idleSeconds: UInt32 = 15

  init(at address: Address, connections: Int, _ handler: Service) throws(WitanError) {
    let listener: (socket: Int32, port: UInt16)
    do { listener = try address.resolved().listen() } catch {
      throw WitanError.environment(
        "can't serve HTTP at \(address): \(error)",
        remedy: "stop the program that uses the port, or choose another, like \(address.port &+ 1)")
    }
    self.address = Address(host: address.host, port: listener.port)
    context = Context(handler, limit: connections)
    let pointer = Unmanaged.passUnretained(context).toOpaque()
    let changed: MHD_NotifyConnectionCallback = { context, connection, _, event in
      guard let context, let connection else { return }
      let server = Unmanaged<Context>.fromOpaque(context).takeUnretainedValue()
      let socket = witan_socket(connection)
      if event == .CONNECTION_NOTIFY_STARTED {
        server.add(socket, from: HTTPServer.origin(of: connection))
      } else {
        server.remove(socket)
      }
    }
    let ended: MHD_RequestCompletedCallback = { context, _, state, _ in
      guard let context, let upload = state?.pointee else { return }
      let server = Unmanaged<Context>.fromOpaque(context).takeUnretainedValue()
      server.releaseRoom(of: Unmanaged<Upload>.fromOpaque(upload).takeRetainedValue())
      state?.pointee = nil
    }
    // At its own limit, the library accepts no more connections, not even a health check. It also
    // counts those that were evicted or abandoned, until their requests have ended.
    let socketLimit = 2 * connections + 64 + DoorLimits.calls
    let options: [any CVarArg] = [
      MHD_OPTION.LISTEN_SOCKET.rawValue, listener.socket,
      MHD_OPTION.CONNECTION_LIMIT.rawValue, UInt32(clamping: socketLimit),
      MHD_OPTION.NOTIFY_CONNECTION.rawValue, unsafeBitCast(changed, to: OpaquePointer.self),
      OpaquePointer(pointer),
      MHD_OPTION.CONNECTION_TIMEOUT.rawValue, Self.idleSeconds,
      MHD_OPTION.NOTIFY_COMPLETED.rawValue, unsafeBitCast(ended, to: OpaquePointer.self),
      OpaquePointer(pointer),
      MHD_OPTION.END.rawValue,
    ]
    let flags = MHD_USE_AUTO_INTERNAL_THREAD.rawValue | MHD_ALLOW_SUSPEND_RESUME.rawValue
    let handle: MHD_AccessHandlerCallback = {
      context, connection, path, method, _, data, size, state in
      guard let context, let connection, let path, let method, let size, let state else {
        return .NO
      }
      let server = Unmanaged<Context>.fromOpaque(context).takeUnretainedValue()
      guard let upload = state.pointee else {
        return HTTPServer.begin(method, path, on: connection, server, state)
      }
      return HTTPServer.read(
        UnsafeRawBufferPointer(start: data, count: exchange(&size.pointee, with: 0)),
        of: Unmanaged<Upload>.fromOpaque(upload).takeUnretainedValue(), server)
    }
    guard
      let daemon = withVaList(
        options, { MHD_start_daemon_va(flags, 0, nil, nil, handle, pointer, $0) })
    else {
      throw WitanError.environment("can't start the HTTP server", remedy: "end other programs")
    }
    self.daemon = daemon
  }

  /// Closes all connections. The requests in progress get no response.
  deinit {
    context.abandonRequests()
    withExtendedLifetime(context) { MHD_stop_daemon(daemon) }
  }

  fileprivate static func origin(of connection: OpaquePointer) -> UInt64 {
    witan_client_address(connection).map { witan_origin($0) } ?? 0
  }

  private static func begin(
    _ method: UnsafePointer<CChar>, _ path: UnsafePointer<CChar>, on connection: OpaquePointer,
    _ server: Context, _ state: UnsafeMutablePointer<UnsafeMutableRawPointer?>
  ) -> MHD_Result {
    do {
      var request = try HTTPRequest(method, path, on: connection)
      let limit = try server.handler.admit(&request)
      if let user = request.doorUser { server.trust(witan_socket(connection), of: user) }
      let upload = Upload(request, limit: limit, on: connection)
      server.reserveRoom(for: upload)
      state.pointee = Unmanaged.passRetained(upload).toOpaque()
      return .YES
    } catch { return send(error.response, over: connection) }
  }

  /// Takes a part of the body. An empty part ends it, and comes again when the response is ready.
  private static func read(
    _ part: UnsafeRawBufferPointer, of upload: Upload, _ server: Context
  ) -> MHD_Result {
    guard !part.isEmpty else {
      if let response = upload.response.take() { return send(response, over: upload.connection) }
      return server.suspend(upload) ? .YES : .NO
    }
    // A body in chunks announces no size. The library can't respond before its end.
    upload.received += part.count
    guard upload.received <= upload.limit else { return .NO }
    server.reserveRoom(for: upload)
    if upload.response == nil { upload.request.body += part }
    return .YES
  }

  private static func send(_ response: HTTPResponse, over connection: OpaquePointer) -> MHD_Result {
    let made: OpaquePointer? =
      switch response.body {
      case .bytes(let bytes):
        bytes.withUnsafeBytes {
          MHD_create_response_from_buffer(
            $0.count, UnsafeMutableRawPointer(mutating: $0.baseAddress), .RESPMEM_MUST_COPY)
        }
      case .file(let descriptor, let size): MHD_create_response_from_fd64(size, descriptor)
      }
    guard let made else { return .NO }
    defer { MHD_destroy_response(made) }
    for (name, value) in response.headers { MHD_add_response_header(made, name, value) }
    return MHD_queue_response(connection, response.status, made)
  }
}

extension HTTPRequest {
  fileprivate init(
    _ method: UnsafePointer<CChar>, _ path: UnsafePointer<CChar>, on connection: OpaquePointer
  ) throws(HTTPError) {
    typealias Query = [(name: [UInt8], value: [UInt8])]
    var query = Query()
    withUnsafeMutablePointer(to: &query) { query in
      let add: MHD_KeyValueIterator = { query, _, name, value in
        guard let query, let name, let value else { return .YES }
        query.assumingMemoryBound(to: Query.self).pointee.append((name.bytes, value.bytes))
        return .YES
      }
      _ = MHD_get_connection_values(connection, .GET_ARGUMENT_KIND, add, query)
    }
    try self.init(method: method.bytes, path: path.bytes, query: query) {
      MHD_lookup_connection_value(connection, .HEADER_KIND, $0)?.bytes
    }
    sender = HTTPServer.origin(of: connection)
  }
}

extension UnsafePointer<CChar> {
  /// The bytes of a C string.
  fileprivate var bytes: [UInt8] {
    var count = 0
    while self[count] != 0 { count += 1 }
    return Array(UnsafeRawBufferPointer(start: self, count: count))
  }
}

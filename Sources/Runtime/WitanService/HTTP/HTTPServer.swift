import CWitanHTTP
import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanText

/// An HTTP/1.1 server on libmicrohttpd. Each connection has a thread, so a slow request delays no
/// other.
package final class HTTPServer {
  /// The address with the port that the system chose.
  package let address: Address
  private let daemon: OpaquePointer
  private let context: Context

  private final class Context {
    let handler: Service
    private let limit: Int
    /// The open connections, oldest first.
    private let open = Mutex<[(socket: Int32, origin: UInt64)]>([])

    init(_ handler: Service, limit: Int) {
      self.handler = handler
      self.limit = limit
    }

    /// If there are too many, ends the oldest connection of the address that has most.
    func add(_ socket: Int32, from origin: UInt64) {
      open.withLock { open in
        open.append((socket, origin))
        guard open.count > limit else { return }
        let counts = Dictionary(open.map { ($0.origin, 1) }, uniquingKeysWith: +)
        let most = counts.values.max()
        guard let index = open.firstIndex(where: { counts[$0.origin] == most }) else { return }
        witan_shutdown(open.remove(at: index).socket)
      }
    }

    /// The library closes the socket only afterwards.
    func remove(_ socket: Int32) { open.withLock { $0.removeAll { $0.socket == socket } } }
  }

  /// A request whose body is being read.
  private final class Upload {
    var request: HTTPRequest
    let limit: Int

    init(_ request: HTTPRequest, limit: Int) {
      self.request = request
      self.limit = limit
    }
  }

  private static let idleSeconds: UInt32 = 15

  init(at address: Address, connections: Int, _ handler: Service) throws(Diagnostic) {
    let listener: (socket: Int32, port: UInt16)
    do { listener = try address.resolved().listen() } catch {
      throw Diagnostic.environment(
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
    let ended: MHD_RequestCompletedCallback = { _, _, state, _ in
      if let upload = state?.pointee { Unmanaged<Upload>.fromOpaque(upload).release() }
      state?.pointee = nil
    }
    let options: [any CVarArg] = [
      MHD_OPTION.LISTEN_SOCKET.rawValue, listener.socket,
      // Evicted connections count until their threads have ended.
      MHD_OPTION.CONNECTION_LIMIT.rawValue, UInt32(clamping: 2 * connections + 64),
      MHD_OPTION.NOTIFY_CONNECTION.rawValue, unsafeBitCast(changed, to: OpaquePointer.self),
      OpaquePointer(pointer),
      MHD_OPTION.CONNECTION_TIMEOUT.rawValue, Self.idleSeconds,
      MHD_OPTION.THREAD_STACK_SIZE.rawValue, 16 << 20,
      MHD_OPTION.NOTIFY_COMPLETED.rawValue, unsafeBitCast(ended, to: OpaquePointer.self), 0,
      MHD_OPTION.END.rawValue,
    ]
    let flags = [
      MHD_USE_THREAD_PER_CONNECTION, MHD_USE_INTERNAL_POLLING_THREAD, MHD_USE_POLL, MHD_USE_ITC,
    ].reduce(0) { $0 | $1.rawValue }
    let handle: MHD_AccessHandlerCallback = {
      context, connection, path, method, _, data, size, state in
      guard let context, let connection, let path, let method, let size, let state else {
        return .NO
      }
      let handler = Unmanaged<Context>.fromOpaque(context).takeUnretainedValue().handler
      guard let upload = state.pointee else {
        let request = HTTPRequest(String(cString: method), String(cString: path), on: connection)
        return HTTPServer.begin(request, on: connection, handler, state)
      }
      return HTTPServer.read(
        UnsafeRawBufferPointer(start: data, count: exchange(&size.pointee, with: 0)),
        of: Unmanaged<Upload>.fromOpaque(upload).takeUnretainedValue(), on: connection, handler)
    }
    guard
      let daemon = withVaList(
        options, { MHD_start_daemon_va(flags, 0, nil, nil, handle, pointer, $0) })
    else {
      throw Diagnostic.environment("can't start the HTTP server", remedy: "end other programs")
    }
    self.daemon = daemon
  }

  /// Waits for the requests in progress, and closes all connections.
  deinit { withExtendedLifetime(context) { MHD_stop_daemon(daemon) } }

  fileprivate static func origin(of connection: OpaquePointer) -> UInt64 {
    witan_client_address(connection).map { witan_origin($0) } ?? 0
  }

  private static func begin(
    _ request: HTTPRequest, on connection: OpaquePointer, _ handler: Service,
    _ state: UnsafeMutablePointer<UnsafeMutableRawPointer?>
  ) -> MHD_Result {
    do {
      let upload = Upload(request, limit: try handler.admit(request))
      state.pointee = Unmanaged.passRetained(upload).toOpaque()
      return .YES
    } catch { return send(error, over: connection) }
  }

  /// Takes a part of the body. An empty part ends it.
  private static func read(
    _ part: UnsafeRawBufferPointer, of upload: Upload, on connection: OpaquePointer,
    _ handler: Service
  ) -> MHD_Result {
    guard !part.isEmpty else { return send(handler.respond(to: upload.request), over: connection) }
    // A body in chunks announces no size. The library can't respond before its end.
    guard upload.request.body.count + part.count <= upload.limit else { return .NO }
    upload.request.body += part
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
  fileprivate init(_ method: String, _ path: String, on connection: OpaquePointer) {
    func header(_ name: String) -> String? {
      MHD_lookup_connection_value(connection, .HEADER_KIND, name).map { String(cString: $0) }
    }
    self.init(method: method, path: path)
    host = header("Host")
    origin = header("Origin")
    authorization = header("Authorization")
    site = header("Sec-Fetch-Site")
    length = header("Content-Length").map { Int($0) ?? .max } ?? 0
    sender = HTTPServer.origin(of: connection)
    withUnsafeMutablePointer(to: &query) { query in
      let add: MHD_KeyValueIterator = { query, _, name, value in
        guard let query, let name, let value else { return .YES }
        query.assumingMemoryBound(to: [String: String].self).pointee[String(cString: name)] =
          String(cString: value)
        return .YES
      }
      _ = MHD_get_connection_values(connection, .GET_ARGUMENT_KIND, add, query)
    }
  }
}

import CWitanSystem
import Witan
import WitanNode
import WitanText

/// A JSON-RPC client over plain HTTP. Each call opens a connection and waits for its answer.
public struct RPCClient: Sendable, CustomStringConvertible {
  package let address: Address
  private let path: String
  public var token: String?
  var timeout: Micros = .seconds(10)

  private static let answerLimit = 32 << 20

  /// Takes a URL like `http://127.0.0.1:8600`.
  public init(url: String) throws(WitanError) {
    guard !url.hasPrefix("https://") else {
      throw WitanError(
        "uses TLS, which nodes don't serve",
        remedy: "give the node's own http:// address, through an SSH tunnel if it is remote")
    }
    let rest = url.trimmingPrefix("http://")
    let host = rest.prefix { $0 != "/" }
    guard let address = (try? Address(String(host))) ?? (try? Address("\(host):80")),
      rest.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
    else { throw WitanError("is not a URL", remedy: "give one like http://127.0.0.1:8600") }
    self.address = address
    path = host.count == rest.count ? "/" : String(rest.dropFirst(host.count))
  }

  public var description: String { "http://\(address)\(path == "/" ? "" : path)" }

  /// Throws the server's `RPCError`, or a `WitanError` if there is no valid answer.
  package func call(_ method: String, _ parameters: JSON = []) throws -> JSON {
    let body: JSON = ["jsonrpc": "2.0", "id": 1, "method": .string(method), "params": parameters]
    let text = try post(body.text)
    let answer = try? JSON(parsing: text)
    if let result = answer?["result"] { return result }
    guard let error = answer?["error"], case .integer(let code)? = error["code"] else {
      let line = text.shortened(to: 200).prefix { !$0.isNewline }
      throw failure("it answered \(String(line).quoted)")
    }
    throw RPCError(
      code: Int(code), message: error["message"]?.string ?? "",
      detail: error["data"].map { $0.string ?? $0.text } ?? "")
  }

  /// Waits on a thread of its own.
  public func result(of method: String, _ parameters: JSON = []) async throws -> JSON {
    try await withCheckedThrowingContinuation { end in
      do {
        try SystemThread { end.resume(with: Result { try call(method, parameters) }) }.detach()
      } catch { end.resume(throwing: error) }
    }
  }

  private func failure(_ reason: String) -> WitanError {
    .environment("can't call \(self): \(reason)", remedy: "check that a node serves HTTP there")
  }

  /// Returns the body of the response. With HTTP/1.0 it ends where the connection does.
  private func post(_ body: String) throws(WitanError) -> String {
    let socket = try connect()
    defer { witan_close(socket) }
    let head = [
      "POST \(path) HTTP/1.0", "Host: \(address)", "Content-Type: application/json",
      "Content-Length: \(body.utf8.count)", token.map { "Authorization: Bearer \($0)" },
    ]
    let request = Array(
      (head.compactMap(\.self).joined(separator: "\r\n") + "\r\n\r\n" + body).utf8)
    guard witan_send(socket, request, request.count) == request.count else {
      throw failure(String(cString: witan_strerror(witan_errno())))
    }
    var response: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    let deadline = SystemClock.uptime + timeout
    while case let count = witan_read(socket, &buffer, buffer.count), count != 0 {
      guard count > 0, SystemClock.uptime < deadline else { throw failure("it doesn't answer") }
      guard response.count < Self.answerLimit else { throw failure("its answer is too long") }
      response += buffer[..<count]
    }
    guard let gap = response.firstRange(of: Array("\r\n\r\n".utf8)) else {
      throw failure("its answer isn't HTTP")
    }
    return String(decoding: response[gap.upperBound...], as: UTF8.self)
  }

  private func connect() throws(WitanError) -> Int32 {
    let peer: SocketAddress
    do { peer = try address.resolved() } catch { throw failure("\(error)") }
    let socket = witan_connect(peer.raw, Int32(timeout.rawValue / 1_000_000))
    guard socket >= 0 else { throw failure(String(cString: witan_strerror(witan_errno()))) }
    return socket
  }
}

import CWitanSystem
import Foundation
import Witan

@testable import WitanSystem

/// A connection whose bytes are written by hand. It closes when it is released.
final class RawConnection: Sendable {
  private let socket: Int32

  init(to address: Address) throws {
    socket = witan_connect(try address.resolved().raw, 60)
    guard socket >= 0 else { throw ConnectionError(String(cString: witan_strerror(witan_errno()))) }
  }

  deinit { witan_close(socket) }

  /// Stops early if the server has closed the connection.
  func send(_ bytes: some Sequence<UInt8>) {
    var rest = Array(bytes)[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { witan_send(socket, $0.baseAddress, $0.count) }
      guard count > 0 else { return }
      rest = rest.dropFirst(count)
    }
  }

  /// Tells the server that nothing more will come.
  func finishSending() { shutdown(socket, Int32(SHUT_WR)) }

  /// What the server sends until it closes the connection, or is silent for the given time.
  func receive(untilSilentFor milliseconds: Int32) -> (bytes: [UInt8], isClosed: Bool) {
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while witan_await_input(socket, milliseconds) > 0 {
      let count = witan_read(socket, &buffer, buffer.count)
      guard count > 0 else { return (bytes, true) }
      bytes += buffer[..<count]
    }
    return (bytes, false)
  }

  /// A request that asks the server to close the connection afterwards.
  static func request(_ line: String, token: String? = nil, body: String = "") -> [UInt8] {
    let headers = [
      "\(line) HTTP/1.1", "Host: localhost", "Connection: close",
      token.map { "Authorization: Bearer \($0)" }, "Content-Length: \(body.utf8.count)",
    ]
    return Array((headers.compactMap(\.self).joined(separator: "\r\n") + "\r\n\r\n" + body).utf8)
  }

  /// Sends one request on a new connection. The status is nil if there is no response.
  static func exchange(_ request: [UInt8], with address: Address) throws -> (
    status: Int?, body: String
  ) {
    let connection = try RawConnection(to: address)
    connection.send(request)
    let response = connection.receive(untilSilentFor: 60_000).bytes
    let body = response.firstRange(of: Array("\r\n\r\n".utf8)).map { response[$0.upperBound...] }
    return (
      Int(String(decoding: response.dropFirst("HTTP/1.1 ".count).prefix(3), as: UTF8.self)),
      String(decoding: body ?? [], as: UTF8.self)
    )
  }
}

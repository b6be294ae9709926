import Foundation
import Harness

/// Concurrent calls of one gRPC method, over HTTP/2 on loopback (RFC 9113). It costs little, so that the
/// processors are left to the server.
final class GRPCConnection {
  private enum Frame: UInt8 {
    case data = 0, headers = 1, reset = 3, settings = 4, ping = 6, goAway = 7, windowUpdate = 8
  }

  private static let (endStream, acknowledgement, endHeaders): (UInt8, UInt8, UInt8) = (1, 1, 4)
  private static let frameLimit = 1 << 14

  let socket = Foundation.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
  private let headers: KeyValuePairs<String, String>
  private var input: [UInt8] = []
  private var output = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
  /// Data that waits for the server's window.
  private var held: ArraySlice<(stream: UInt32, data: ArraySlice<UInt8>, isLast: Bool)> = []
  private var window = 65_535
  private var nextStream: UInt32 = 1
  private var calls: [UInt32: (start: Double, replyBytes: Int)] = [:]

  init(port: Int, method: String) throws {
    headers = [
      ":method": "POST", ":scheme": "http", ":path": method, ":authority": "127.0.0.1",
      "content-type": "application/grpc", "te": "trailers",
    ]
    var (address, yes) = (sockaddr_in(), Int32(1))
    (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), UInt16(port).bigEndian)
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    var general = unsafeBitCast(address, to: sockaddr.self)
    try require(connect(socket, &general, 16) == 0, "can't connect to port \(port)")
    setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, 4)
    write(.settings, [])
    write(.windowUpdate, Self.bytes(1 << 30)[...])
  }

  deinit { close(socket) }

  private static func bytes(_ number: some BinaryInteger) -> [UInt8] {
    withUnsafeBytes(of: UInt32(number).bigEndian, Array.init)
  }

  private func write(
    _ frame: Frame, _ content: ArraySlice<UInt8>, flags: UInt8 = 0, stream: UInt32 = 0
  ) {
    output += Self.bytes(content.count << 8 | Int(frame.rawValue))
    output.append(flags)
    output += Self.bytes(stream)
    output += content
  }

  func call(_ message: [UInt8], start: Double) {
    // The first call adds the headers to HPACK's table, whose newest entry has the index 62.
    let block: [UInt8] =
      nextStream == 1
      ? headers.flatMap { [0x40] + [$0, $1].flatMap { [UInt8($0.utf8.count)] + $0.utf8 } }
      : headers.indices.reversed().map { 0x80 | UInt8(62 + $0) }
    write(.headers, block[...], flags: Self.endHeaders, stream: nextStream)
    var rest = ([0] + Self.bytes(message.count) + message)[...]
    while !rest.isEmpty {
      held.append((nextStream, rest.prefix(Self.frameLimit), rest.count <= Self.frameLimit))
      rest = rest.dropFirst(Self.frameLimit)
    }
    calls[nextStream] = (start, 0)
    nextStream += 2
  }

  func flush() throws {
    while let (stream, data, isLast) = held.first, data.count <= window {
      write(.data, data, flags: isLast ? Self.endStream : 0, stream: stream)
      window -= held.removeFirst().data.count
    }
    guard !output.isEmpty else { return }
    try require(
      send(socket, output, output.count, Int32(MSG_NOSIGNAL)) == output.count, "etcd has ended")
    output.removeAll(keepingCapacity: true)
  }

  /// Reads once, and returns the calls that have ended. A failed one has no reply.
  func receive() throws -> [(start: Double, replyBytes: Int)] {
    try withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 1) { buffer in
      let count = recv(socket, buffer.baseAddress, buffer.count, 0)
      try require(count > 0, "etcd has ended")
      input += UnsafeRawBufferPointer(rebasing: buffer[..<count])
    }
    func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }
    var (offset, ended): (Int, [(start: Double, replyBytes: Int)]) = (0, [])
    while offset + 9 <= input.count, case let end = offset + 9 + number(input[offset..<offset + 3]),
      end <= input.count
    {
      let (flags, content) = (input[offset + 4], input[offset + 9..<end])
      let stream = UInt32(number(input[offset + 5..<offset + 9]))
      switch Frame(rawValue: input[offset + 3]) {
      case .data: calls[stream]?.replyBytes += content.count
      case .headers where flags & Self.endStream != 0, .reset:
        if let call = calls.removeValue(forKey: stream) { ended.append(call) }
      case .settings where flags == 0: write(.settings, [], flags: Self.acknowledgement)
      case .ping where flags == 0: write(.ping, content, flags: Self.acknowledgement)
      case .windowUpdate where stream == 0: window += number(content)
      case .goAway: try require(false, "etcd refuses the connection")
      default: break
      }
      offset = end
    }
    input.removeFirst(offset)
    return ended
  }
}

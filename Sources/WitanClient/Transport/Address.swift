import Glibc
import Witan
import WitanText

/// A host with a TCP port: `127.0.0.1:7000`, `[::1]:7000` or `node.example:7000`.
public struct Address: Hashable, Sendable, CustomStringConvertible {
  public let host: String
  public let port: UInt16

  public init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

  /// Throws if the text isn't an address.
  public init(_ text: String) throws(Diagnostic) {
    let colon = text.lastIndex(of: ":")
    let port = colon.flatMap { UInt16(text[text.index(after: $0)...]) }
    var host = colon.map { String(text[..<$0]) } ?? ""
    if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
    let isHost = !host.isEmpty && host.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    guard let port, isHost, !host.contains(":") || text.hasPrefix("[") else {
      throw Diagnostic(
        "\(text.quoted) is not an address", remedy: "give a host and a port, like 127.0.0.1:7000")
    }
    self.init(host: host, port: port)
  }

  public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// The form that the system needs. Waits for the name server if the host isn't numeric. If it has
  /// several addresses, successive attempts get one after the other.
  package func resolved(attempt: Int = 0) throws(ConnectionFailure) -> SocketAddress {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    hints.ai_flags = AI_NUMERICSERV | AI_PASSIVE
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, String(port), &hints, &list)
    defer { freeaddrinfo(list) }
    guard code == 0, let list else {
      throw ConnectionFailure("can't resolve \(host): \(String(cString: gai_strerror(code)))")
    }
    let all = sequence(first: list, next: \.pointee.ai_next).map(\.pointee)
    let found = all[attempt % all.count]
    return SocketAddress(found.ai_addr, found.ai_addrlen)
  }

  /// Whether this stands for all addresses of a machine.
  package var isWildcard: Bool { host == "0.0.0.0" || host == "::" }

  /// Whether the host is an IP address, which needs no name server.
  package var isNumeric: Bool {
    var bytes = in6_addr()
    return inet_pton(AF_INET, host, &bytes) == 1 || inet_pton(AF_INET6, host, &bytes) == 1
  }
}

extension Address: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(bytes: Array(description.utf8)) }

  public init(from reader: inout ByteReader) throws(Malformed) {
    // The longest host name, a colon and a port.
    let text = String(decoding: try reader.readBytes("address", limit: 259), as: UTF8.self)
    guard let address = try? Address(text), address.description == text else {
      throw .invalid("address")
    }
    self = address
  }
}

/// An IP address with a port, as the system stores it.
package struct SocketAddress: Sendable {
  private var storage = sockaddr_storage()
  private var length = socklen_t(MemoryLayout<sockaddr_storage>.size)

  package init(_ address: UnsafePointer<sockaddr>, _ length: socklen_t) {
    withUnsafeMutableBytes(of: &storage) {
      $0.copyMemory(from: UnsafeRawBufferPointer(start: address, count: Int(length)))
    }
    self.length = length
  }

  /// Lets a system call fill in the address. Nil if it fails.
  init?(_ call: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32) {
    var length = length
    let code = withUnsafeMutablePointer(to: &storage) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { call($0, &length) }
    }
    guard code >= 0 else { return nil }
    self.length = length
  }

  package func use<Result>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Result) -> Result {
    withUnsafePointer(to: storage) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, length) }
    }
  }

  package var family: Int32 { Int32(storage.ss_family) }

  /// Opens a socket that accepts connections and never blocks. The system chooses the port if this
  /// one is 0.
  package func listen() throws(ConnectionFailure) -> (socket: Int32, port: UInt16) {
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let socket = Glibc.socket(family, kind, 0)
    var yes: Int32 = 1
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
    guard socket >= 0, use({ bind(socket, $0, $1) }) == 0, Glibc.listen(socket, 1_024) == 0,
      let bound = SocketAddress({ getsockname(socket, $0, $1) })
    else {
      defer { close(socket) }
      throw ConnectionFailure(String(cString: strerror(errno)))
    }
    return (socket, bound.port)
  }

  var port: UInt16 {
    // At the same place for both families.
    withUnsafeBytes(of: storage) { UInt16(bigEndian: $0.load(fromByteOffset: 2, as: UInt16.self)) }
  }

  /// The bytes that identify the machine: an IPv4 address, or the first 64 bits of an IPv6 address,
  /// since a single customer has all addresses below them.
  package var origin: UInt64 {
    withUnsafeBytes(of: storage) { bytes in
      if family == AF_INET { return UInt64(bytes.load(fromByteOffset: 4, as: UInt32.self)) }
      let network = bytes.load(fromByteOffset: 8, as: UInt64.self)
      // An IPv4 address within an IPv6 address.
      return network == 0 ? bytes.load(fromByteOffset: 16, as: UInt64.self) : network
    }
  }
}

import CWitanSystem
import Witan
import WitanText

/// A host with a TCP port: `127.0.0.1:7000`, `[::1]:7000` or `node.example:7000`.
public struct Address: Hashable, Sendable, CustomStringConvertible {
  public let host: String
  public let port: UInt16

  public init(host: String, port: UInt16) {
    self.host = host
    self.port = port
  }

  /// Throws if the text isn't an address.
  public init(_ text: String) throws(WitanError) {
    // Checked first, because a search from the end can take quadratic time in other texts.
    let isASCII = text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    let colon = isASCII ? text.lastIndex(of: ":") : nil
    let port = colon.flatMap { UInt16(text[text.index(after: $0)...]) }
    var host = colon.map { String(text[..<$0]) } ?? ""
    if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
    guard let port, !host.isEmpty, !host.contains(":") || text.hasPrefix("[") else {
      throw WitanError(
        "\(text.quoted) is not an address", remedy: "give a host and a port, like 127.0.0.1:7000")
    }
    self.init(host: host, port: port)
  }

  public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// The form that the system needs. Waits for the name server if the host isn't numeric. If it has
  /// several addresses, successive attempts get one after the other.
  package func resolved(attempt: Int = 0) throws(ConnectionError) -> SocketAddress {
    var found = SocketAddress()
    guard let reason = witan_resolve(host, String(port), attempt, &found.raw) else { return found }
    throw ConnectionError("can't resolve \(host): \(String(cString: reason))")
  }

  /// Whether this stands for all addresses of a machine.
  package var isWildcard: Bool { host == "0.0.0.0" || host == "::" }

  /// Whether the host is an IP address, which needs no name server.
  package var isNumeric: Bool { witan_is_numeric_host(host) }
}

extension Address: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(bytes: Array(description.utf8)) }

  public init(from reader: inout ByteReader) throws(FormatError) {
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
  package var raw = witan_address()

  /// Opens a socket that accepts connections and never blocks. The system chooses the port if this
  /// one is 0.
  package func listen() throws(ConnectionError) -> (socket: Int32, port: UInt16) {
    var port: UInt16 = 0
    let socket = witan_listen(raw, &port)
    guard socket >= 0 else { throw Connections.lastFailure }
    return (socket, port)
  }

  /// The 16 bytes of the IP address. An IPv4 address is mapped to IPv6.
  package var ipBytes: [UInt8] {
    var bytes = [UInt8](repeating: 0, count: 16)
    withUnsafePointer(to: raw) { witan_ip_bytes($0, &bytes) }
    return bytes
  }

  /// The bytes that identify the machine.
  package var origin: UInt64 { withUnsafePointer(to: raw) { witan_origin($0) } }
}

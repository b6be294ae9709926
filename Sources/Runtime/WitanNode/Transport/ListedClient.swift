import Witan
import WitanText

/// Outside clients whose calls a member forwards to the others, as those of its own organisation.
public struct ListedClient: Hashable, Sendable, CustomStringConvertible {
  private enum Rule: Hashable {
    case key(PublicKey)
    /// The addresses that begin with these bits, of 128.
    case network([UInt8], bits: Int)
  }

  private let rule: Rule
  public let description: String

  /// The clients that connect with this key, from any address.
  public init(_ key: PublicKey) {
    rule = .key(key)
    description = key.hex
  }

  /// Reads a public key in hexadecimal, an IP address, or a network such as `10.0.0.0/8`.
  public init(_ text: String) throws(WitanError) {
    description = text
    if let key = PublicKey(hex: text) {
      rule = .key(key)
      return
    }
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    let address = Address(host: String(parts[0]), port: 0)
    let isIPv6 = address.host.contains(":")
    let length = isIPv6 ? 128 : 32
    // The system would also read "10" and "10.1" as addresses.
    guard address.isNumeric, isIPv6 || address.host.count(where: { $0 == "." }) == 3,
      let bytes = try? address.resolved().ipBytes,
      let bits = parts.count == 2 ? Int(parts[1]) : length, (0...length).contains(bits)
    else {
      throw WitanError(
        "\(text.quoted) is neither a public key nor an IP address",
        remedy:
          "give 64 hexadecimal digits, an address like 10.0.0.7, or a network like 10.0.0.0/24")
    }
    rule = .network(bytes, bits: bits + 128 - length)
  }

  func includes(_ key: PublicKey) -> Bool { rule == .key(key) }

  func includes(_ address: SocketAddress) -> Bool {
    guard case .network(let network, let bits) = rule else { return false }
    return zip(network, address.ipBytes).enumerated().allSatisfy { index, pair in
      (pair.0 ^ pair.1) >> (8 - min(8, max(0, bits - 8 * index))) == 0
    }
  }
}

import Witan
import WitanEvents
import WitanText

/// The virtual time that a replica's work takes. See `Documentation/Test/Simulator.md`.
package struct Costs: Hashable, Sendable {
  /// Making a signature.
  package var sign: Micros = 0
  /// Verifying a signature that the replica hasn't seen before.
  package var verify: Micros = 0
  /// Hashing one KiB.
  package var hash: Micros = 0
  /// Executing a request.
  package var execute: Micros = 0
  /// Syncing the disk. If the configuration's `syncTime` is longer, that applies instead.
  package var sync: Micros = 0

  /// Work takes no time.
  package static let free = Costs()

  /// Prices that were measured on a cloud machine, with libsodium's Ed25519, OpenSSL's SHA-256, the
  /// key-value store and a network disk.
  package static let measured = Costs(
    sign: 27, verify: 77, hash: 1, execute: 6, sync: .milliseconds(4))
}

extension Costs: CustomStringConvertible {
  private static var prices: [(name: String, path: WritableKeyPath<Costs, Micros>)] {
    [
      ("sign", \.sign), ("verify", \.verify), ("hash", \.hash), ("execute", \.execute),
      ("sync", \.sync),
    ]
  }

  /// Either `free`, or a list of all prices. The word `measured` is never written, so that a saved
  /// scenario stays the same if the built-in prices are measured again.
  package var description: String {
    guard self != .free else { return "free" }
    return Self.prices.map { "\($0.name):\(self[keyPath: $0.path])" }.joined(separator: ",")
  }

  /// Parses `free`, `measured`, or prices like `verify:2ms,sync:0s`. Prices that the list omits are
  /// taken from `measured`.
  fileprivate init(parsing text: String) throws(WitanError) {
    self = text == "free" ? .free : .measured
    guard text != "free", text != "measured" else { return }
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      let words = part.split(separator: ":", omittingEmptySubsequences: false)
      guard words.count == 2, let price = Self.prices.first(where: { $0.name == words[0] }) else {
        throw WitanError(
          "isn't a list of prices", remedy: "give free, measured, or some of \(Costs.measured)")
      }
      self[keyPath: price.path] = try ValueKind.duration(0...Micros.seconds(1)).parse(
        String(words[1]))
    }
  }
}

extension ValueKind where Value == Costs {
  static var costs: ValueKind {
    ValueKind(
      placeholder: "PRICES", candidates: .words([Candidate("free"), Candidate("measured")]),
      parse: { (text) throws(WitanError) in try Costs(parsing: text) },
      format: { $0.description })
  }
}

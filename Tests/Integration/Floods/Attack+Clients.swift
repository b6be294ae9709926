import Witan
import WitanSimulation
import WitanSystem

extension Attack {
  /// All attacks of a client. A stranger has no `key`, and signs each frame with a new one.
  static func ofClient(with key: Ed25519.SecretKey?, in setting: Flood.Setting, of genesis: Genesis)
    -> [Attack]
  {
    func attack(_ flood: Flood) -> Attack {
      // Signing anew would only slow the attacker down where a node remembers nothing.
      var pool: [UInt64: [UInt8]] = [:]
      let poolSize: UInt64 = flood == .repetitions ? 1 : 64
      return Attack(name: flood.rawValue) { number in
        let isFresh = flood.hasRequests && flood != .repetitions
        if !isFresh, let frame = pool[number % poolSize] { return frame }
        guard let secret = key ?? .random() else { return [] }
        // A key's numbers must increase from one attack to the next.
        let frame = flood.frame(SystemClock.timeOfDay.rawValue, by: Signer(secret), in: setting)
        if !isFresh { pool[number % poolSize] = frame }
        return frame
      }
    }
    let status = Array(#"{"id": 1, "method": "status"}"#.utf8)
    let addresses = AddressBook<Address>(network: genesis.digest, members: []).question
    let longest = [UInt8](repeating: 1, count: Bounds.queryBytes)
    return Flood.allCases.map(attack) + [
      Attack(name: "questions") { _ in status },
      Attack(name: "addresses", connections: 64) { _ in addresses },
      Attack(name: "handshakes", connections: 64, reconnects: true) { _ in [] },
      Attack(
        name: "unread-answers", connections: 256, reads: false,
        frame: attack(.certifiedRanges).frame),
      // More machines than a node has room for, each with frames that end within a TLS record.
      Attack(name: "incomplete-frames", connections: 1_000, machines: 8, stopsAfter: 60_000) { _ in
        longest
      },
    ]
  }
}

import Harness
import Witan
import WitanClient
import WitanStore

/// A client that makes one call after the other.
struct HonestClient: Sendable {
  enum Call: String, CaseIterable {
    case write, row, range, proof, events
  }

  let client: ApplicationClient<KeyValueStore>
  private static let row: [UInt8] = Array("honest".utf8)

  init(of network: ProcessCluster, key: Ed25519.SecretKey) throws {
    client = try ApplicationClient(
      genesis: network.folder.genesis, peers: network.folder.addresses, key: key)
  }

  /// Makes all kinds of call in turn, and returns the latencies of each kind. Throws if one fails.
  func measure(for span: Micros) async throws -> [[Micros]] {
    let end = SystemClock.uptime + span
    var times: [[Micros]] = Call.allCases.map { _ in [] }
    repeat {
      for (index, call) in Call.allCases.enumerated() {
        let began = SystemClock.uptime
        try await perform(call)
        times[index].append(SystemClock.uptime - began)
      }
    } while SystemClock.uptime < end
    return times
  }

  func perform(_ call: Call) async throws {
    let row = KeyValueStore.values[Self.row]
    switch call {
    case .write: try await client.submit(.put(key: [2], value: Self.row))
    case .row: _ = try await client.read(row)
    case .range: _ = try await client.read(KeyValueStore.values[from: Self.row], limit: 8)
    case .proof: _ = try await client.read(row, certifiedAfter: 1)
    case .events: _ = try await client.eventBatch(after: nil)
    }
  }
}

import Harness
import Witan
import WitanClient
import WitanStore

/// A client that makes one call after the other.
struct HonestClient: Sendable {
  enum Call: String, CaseIterable {
    case write, row, range, proof, events
  }

  /// The calls of one kind that have succeeded.
  struct Measurement: CustomStringConvertible {
    let count: Int
    let total: Micros
    let median: Micros
    let longest: Micros

    var description: String { "\(count) calls of \(median), at most \(longest)" }

    /// The throughput of a client that makes only such calls.
    var perSecond: Double { 1e6 * Double(count) / Double(total.rawValue) }
  }

  let client: ApplicationClient<KeyValueStore>
  private static let row: [UInt8] = Array("honest".utf8)

  init(of network: ProcessCluster, key: Ed25519.SecretKey) throws {
    client = try ApplicationClient(
      genesis: network.folder.genesis, peers: network.folder.addresses, key: key,
      timeout: .seconds(30))
  }

  /// Makes these kinds of call in turn for a while. Throws if one fails.
  func measure(_ calls: [Call], for span: Micros) async throws -> [Call: Measurement] {
    let end = SystemClock.uptime + span
    var times: [Call: [Micros]] = [:]
    repeat {
      for call in calls {
        let began = SystemClock.uptime
        try await perform(call)
        times[call, default: []].append(SystemClock.uptime - began)
      }
    } while SystemClock.uptime < end
    return times.mapValues { times in
      Measurement(
        count: times.count, total: times.reduce(0, +), median: times.sorted()[times.count / 2],
        longest: times.max() ?? 0)
    }
  }

  /// The number of writes that many concurrent tasks get through.
  func bulkWrites(for span: Micros) async throws -> Int {
    try await withThrowingTaskGroup(of: Int.self) { group in
      for _ in 0..<512 {
        group.addTask { try await measure([.write], for: span)[.write]?.count ?? 0 }
      }
      return try await group.reduce(0, +)
    }
  }

  func perform(_ call: Call) async throws {
    let row = KeyValueStore.values[Self.row]
    switch call {
    case .write: try await client.submit(.put(key: [2], value: Self.row))
    case .row: _ = try await client.read(row)
    case .range: _ = try await client.read(KeyValueStore.values[from: Self.row], limit: 8)
    case .proof: _ = try await client.read(row, provedAfter: 1)
    case .events: _ = try await client.eventBatch(after: nil)
    }
  }
}

import WitanDraw

@testable import Witan

/// Correct replicas on a network that loses, delays and reorders messages, and where leaders are
/// suspected at random times.
struct RandomRun {
  private(set) var cluster: ManualCluster
  private var draw: Draw

  init(_ count: Int, seed: UInt64, steps: Int) throws {
    cluster = try ManualCluster(count)
    draw = Draw(seed: seed)
    for step in 1...UInt64(steps) {
      if draw.chance(0.3) { try cluster.submit(cluster.request(step)) }
      if draw.chance(0.1) { cluster.suspectLeader(at: draw.integer(in: 0...count - 1)) }
      for _ in 0..<draw.integer(in: 0...12 * count) where !cluster.inFlight.isEmpty {
        let index = draw.integer(in: 0...min(4 * count, cluster.inFlight.count) - 1)
        let envelope = cluster.inFlight.remove(at: index)
        if draw.chance(0.95) { cluster.send(envelope.message, to: envelope.to) }
      }
      if draw.chance(0.3) {
        cluster.elapse(
          .milliseconds(draw.integer(in: 10...400 as ClosedRange<UInt64>)), isConnected: false)
      }
    }
  }

  /// The messages that each replica sent.
  var sent: [[Message]] { cluster.nodes.map(\.sent) }
  var viewChanges: [ViewChange] {
    sent.joined().compactMap { if case .viewChange(let change) = $0 { change } else { nil } }
  }
  var decisions: Int { cluster.nodes.indices.reduce(0) { $0 + cluster.decided(by: $1).count } }
}

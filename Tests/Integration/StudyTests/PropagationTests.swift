import Testing
import Witan
import WitanDraw
import WitanTestSupport

@testable import WitanRollupSimulation
@testable import WitanSimulation

struct PropagationTests {
  private func mesh(_ count: Int, latency: Distribution, seed: UInt64) -> Mesh {
    Mesh(
      count: count, sizes: .init(), isPrivate: Array(repeating: false, count: count),
      latency: latency, floor: 1, draw: Draw(seed: seed))
  }

  /// A reference implementation: relax all links until nothing changes.
  private func arrivals(from source: Int, over mesh: Mesh, _ isOnline: [Bool]) -> [UInt32] {
    var times = isOnline.map { _ in UInt32.max }
    times[source] = 0
    var isChanged = true
    while isChanged {
      isChanged = false
      for node in times.indices where times[node] != .max {
        for link in mesh.rows[node] where isOnline[Int(link.end)] {
          let then = times[node] + link.delay / 10 * 10
          if then < times[Int(link.end)] {
            times[Int(link.end)] = then
            isChanged = true
          }
        }
      }
    }
    return times
  }

  @Test(arguments: [
    Distribution.normal(mean: 50_000, deviation: 20_000), .fixed(1_000),
    .exponential(mean: 30_000), .lognormal(median: 40_000, sigma: 2),
  ])
  func `a message arrives by the shortest path`(_ latency: Distribution) {
    for seed in (UInt64(1)...5).sweep(every: 3) {
      let mesh = mesh(80, latency: latency, seed: seed)
      var draw = Draw(seed: seed)
      let isOnline = (0..<80).map { $0 == 3 || draw.chance(0.9) }
      var propagation = Propagation(count: 80)
      var losses = RareEvents(probability: 0, draw: draw)
      propagation.spread(from: 3, over: mesh.among(isOnline), tenths: 10, losing: &losses)
      let expected = arrivals(from: 3, over: mesh, isOnline)
      for node in 0..<80 where expected[node] != .max {
        #expect(propagation.deliveries[node].arrival == expected[node])
      }
      // Nodes that are offline receive nothing.
      for node in 0..<80 where !isOnline[node] {
        #expect(!propagation.deliveries[node].isDelivered)
      }
    }
  }

  @Test func `A20 mesh links are mutual, about D per node and at most D_high`() {
    let mesh = mesh(200, latency: .fixed(1), seed: 1)
    for node in 0..<200 {
      #expect((6...12).contains(mesh.rows[node].count))
      for link in mesh.rows[node] {
        let back = mesh.rows[Int(link.end)].first { Int($0.end) == node }
        #expect(back?.delay == link.delay)
      }
    }
    // If all nodes accept connections, none needs more than D links, and few have less.
    #expect((0..<200).count { mesh.rows[$0].count == 8 } >= 190)
  }

  @Test func `A22 nodes behind a NAT have outbound links only`() {
    let isPrivate = (0..<60).map { $0 % 3 == 0 }
    let mesh = Mesh(
      count: 60, sizes: .init(), isPrivate: isPrivate, latency: .fixed(1), floor: 1,
      draw: Draw(seed: 4))
    for node in 0..<60 where isPrivate[node] {
      #expect(!mesh.rows[node].isEmpty)
      #expect(mesh.rows[node].allSatisfy { !isPrivate[Int($0.end)] })
    }
  }

  @Test func `A20 a node that missed a message requests it after a heartbeat`() {
    let mesh = mesh(100, latency: .fixed(10_000), seed: 2)
    var propagation = Propagation(count: 100)
    var losses = RareEvents(probability: 0.8, draw: Draw(seed: 5))
    propagation.spread(from: 0, over: mesh, tenths: 10, losing: &losses)
    #expect(propagation.deliveries.allSatisfy { $0.isDelivered })
    #expect(propagation.deliveries.contains { $0.arrival > 1_000_000 })
    #expect(!propagation.lost.isEmpty)
  }

  @Test func `A23 the parts of a partition are connected components`() {
    let mesh = mesh(50, latency: .fixed(1), seed: 3)
    #expect(mesh.parts(Array(repeating: true, count: 50)) == (1, 50))
    #expect(mesh.parts(Array(repeating: false, count: 50)) == (0, 0))
    var isOnline = Array(repeating: false, count: 50)
    isOnline[7] = true
    let stranger = (0..<50).first { node in
      node != 7 && !mesh.rows[7].contains { Int($0.end) == node }
    }
    isOnline[stranger ?? 0] = true
    #expect(mesh.parts(isOnline) == (2, 1))
  }

  @Test func `lost packets are counted individually`() {
    // Without loss the search skips whole rows, and must still count all packets.
    let mesh = mesh(60, latency: .uniform(low: 20_000, high: 90_000), seed: 8)
    for seed in (UInt64(1)...20).sweep(every: 5) {
      var propagation = Propagation(count: 60)
      var losses = RareEvents(probability: 0.004, draw: Draw(seed: seed))
      var packets = RareEvents(probability: 0.004, draw: Draw(seed: seed))
      for source in 0..<60 {
        propagation.spread(from: source, over: mesh, tenths: 10, losing: &losses)
        var count = 0
        for node in 0..<60 {
          let relay = propagation.deliveries[node].relay
          // Nodes that got the message from lazy links after the end don't forward it.
          let isLate = propagation.deliveries[node].arrival >= Propagation.heartbeat
          count += isLate ? 0 : mesh.rows[node].count { $0.end != relay && $0.end != source }
        }
        let lost = (0..<count).count { _ in packets.happens() }
        #expect(lost == propagation.lost.count)
      }
    }
  }

  @Test func `a message to half of the neighbours reaches all nodes later`() {
    let mesh = mesh(100, latency: .fixed(10_000), seed: 6)
    var propagation = Propagation(count: 100)
    var losses = RareEvents(probability: 0, draw: Draw(seed: 5))
    let neighbours = Array(mesh.rows[9])
    let deliveries = [0, 1].map { half in
      let some = neighbours.indices.filter { $0 % 2 == half }.map { neighbours[$0] }
      propagation.spread(from: 9, to: some, over: mesh, tenths: 10, losing: &losses)
      return propagation.deliveries
    }
    for (index, link) in mesh.rows[9].enumerated() {
      let (near, far) = (deliveries[index % 2], deliveries[1 - index % 2])
      #expect(near[Int(link.end)].arrival == 10_000 && near[Int(link.end)].hops == 1)
      #expect(far[Int(link.end)].arrival > 10_000)
    }
    #expect(deliveries.allSatisfy { $0.allSatisfy(\.isDelivered) })
  }

  @Test func `messages don't cross a partition`() {
    let whole = mesh(100, latency: .normal(mean: 50_000, deviation: 20_000), seed: 7)
    let sides = (0..<100).map { UInt64($0 % 3 == 0 ? 1 : 0) }
    let cut = whole.among(sides.map { _ in true }, sides: sides)
    var propagation = Propagation(count: 100)
    var losses = RareEvents(probability: 0.1, draw: Draw(seed: 5))
    let isOnline = Array(repeating: true, count: 100)
    for source in [0, 1] {
      propagation.spread(from: source, over: cut, tenths: 10, losing: &losses)
      for node in 0..<100 where sides[node] != sides[source] {
        #expect(!propagation.deliveries[node].isDelivered)
      }
      #expect(propagation.deliveries.count { $0.isDelivered } > 25)
    }
    #expect(cut.parts(isOnline).count >= 2 && whole.parts(isOnline).count == 1)
  }
}

import Testing
import Witan
import WitanDraw

@testable import WitanSimulation

/// The effects of links on messages.
struct NetworkTests {
  private static let sample = 4_000

  private func network(
    _ quality: LinkQuality = LinkQuality(), nodes: Int = 4,
    _ change: (inout Conditions) -> Void = { _ in }
  ) -> Network {
    var conditions = Conditions()
    conditions.quality = quality
    change(&conditions)
    return Network(nodes: nodes, conditions: conditions, draw: Draw(seed: 7))
  }

  private func fates(
    _ network: inout Network, _ count: Int = sample, from: Int = 0, to: Int = 1, bytes: Int = 100,
    at now: Micros = 0
  ) -> [Network.Fate] {
    (0..<count).map { _ in
      let message = network.nextMessage(from: from)
      return network.fate(of: message, from: from, to: to, bytes: bytes, at: now)
    }
  }

  /// Whether a share is within five standard deviations.
  private func isShare(_ share: Double, _ count: Int) -> Bool {
    abs(Double(count) / Double(Self.sample) - share) < 2.5 / Double(Self.sample).squareRoot()
  }

  @Test func `latency follows its distribution`() throws {
    var network = network(LinkQuality(latency: .uniform(low: 10, high: 19)))
    let arrivals = fates(&network, at: 1_000).compactMap(\.arrival?.rawValue)
    #expect(arrivals.count == Self.sample)
    #expect(Set(arrivals) == Set(1_010...1_019))
  }

  @Test func `messages are lost and bits flip with the given probability`() {
    var (lossy, noisy) = (network(LinkQuality(loss: 0.2)), network(LinkQuality(corrupt: 0.1)))
    #expect(isShare(0.2, fates(&lossy).filter { $0.arrival == nil }.count))
    let flips = fates(&noisy).compactMap(\.flippedBit)
    #expect(isShare(0.1, flips.count))
    #expect(Set(flips.map { $0 % 32 }).count == 32)
  }

  @Test func `duplicates arrive later than the original`() {
    var network = network(LinkQuality(latency: .uniform(low: 5, high: 50), duplicate: 0.3))
    let fates = fates(&network)
    let twice = fates.filter { $0.echo != nil }
    #expect(isShare(0.3, twice.count))
    for fate in twice {
      guard let arrival = fate.arrival, let echo = fate.echo else { continue }
      #expect(echo > arrival)
    }
  }

  @Test func `reordered messages have a bounded delay`() {
    var network = network(LinkQuality(latency: .fixed(10), reorder: 0.4)) {
      $0.reorderSpan = 1_000
    }
    let late = fates(&network).compactMap(\.arrival?.rawValue).filter { $0 != 10 }
    // One reordered message in a thousand has no additional delay.
    #expect(isShare(0.4, late.count))
    #expect(late.allSatisfy { $0 > 10 && $0 <= 1_010 })
    #expect(Set(late).count > 500)
  }

  @Test func `the fate of a message doesn't depend on other links`() {
    var (quiet, busy) = (network(LinkQuality(loss: 0.5)), network(LinkQuality(loss: 0.5)))
    _ = fates(&busy, 100, from: 2, to: 3)
    let alone = fates(&quiet, 200).map(\.arrival)
    #expect(fates(&busy, 200).map(\.arrival) == alone)
    // Fates differ between receivers.
    #expect(fates(&quiet, 200, to: 2).map(\.arrival) != alone)
  }

  @Test func `a stream has one latency, repeats what it loses, and keeps the order`() {
    let quality = LinkQuality(latency: .uniform(low: 40_000, high: 150_000), loss: 0.2)
    var network = network(quality) { $0.links = .streams }
    func delays(from: Int, to: Int) -> [Micros] {
      (1...UInt64(Self.sample)).compactMap { minute in
        let arrival = fates(&network, 1, from: from, to: to, at: .minutes(minute))[0].arrival
        return arrival.map { $0 - .minutes(minute) }
      }
    }
    let there = delays(from: 0, to: 1)
    let latency = there.min() ?? 0
    #expect(delays(from: 1, to: 0).min() == latency && delays(from: 0, to: 2).min() != latency)
    #expect(there.count >= Self.sample - 2, "only a long series of losses breaks a connection")
    #expect(isShare(0.8, there.count { $0 == latency }))
    #expect(isShare(0.2 * 0.8, there.count { $0 == latency * 3 + .milliseconds(50) }))

    let burst = fates(&network, 100, from: 2, to: 3).compactMap(\.arrival)
    #expect(burst == burst.sorted() && Set(burst).count > 1)
  }

  @Test(arguments: ["duplicate 0.1", "reorder 0.1", "corrupt 0.1", "gst 1s"])
  func `streams exclude what TCP prevents`(statement: String) throws {
    _ = try Scenario(parsing: statement)
    #expect(throws: (any Error).self) { try Scenario(parsing: "links streams\n\(statement)") }
  }

  // MARK: Cuts and clogs

  @Test func `a one-way cut affects one direction`() {
    var network = network()
    network.cut([Cut(cause: 1, senders: [0], receivers: [1, 2])])
    #expect(fates(&network, 10).allSatisfy { $0.arrival == nil })
    #expect(fates(&network, 10, from: 1, to: 0).allSatisfy { $0.arrival != nil })
    #expect(fates(&network, 10, from: 0, to: 3).allSatisfy { $0.arrival != nil })
    #expect(!network.carries(from: 0, to: 1) && network.carries(from: 1, to: 0))
    _ = network.mend(2)
    #expect(!network.carries(from: 0, to: 1))
    _ = network.mend(1)
    #expect(network.carries(from: 0, to: 1))
  }

  @Test func `a partition isolates nodes in no group`() {
    let cuts = Cut.between([[0, 1], [2]], of: 4, cause: 1)
    func hears(_ from: Int, _ to: Int) -> Bool { !cuts.contains { $0.severs(from, to) } }
    #expect(hears(0, 1) && hears(1, 0))
    for (from, to) in [(0, 2), (2, 1), (3, 0), (0, 3), (2, 3)] { #expect(!hears(from, to)) }
  }

  @Test func `a cut drops messages on their way`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.watch = [.deliveries]
    var cluster = try Cluster(configuration)
    cluster.submit(.put(key: [1], value: [1]))
    // The leader's proposal is on its way.
    cluster.run(for: .milliseconds(15))
    cluster.fabric.cut(from: [0], to: [1, 2, 3])
    cluster.run(for: .milliseconds(30))
    var lost: Set<Int> = []
    for observation in cluster.takeObservations() {
      if case .lost(.prePrepare, from: 0) = observation.event { lost.insert(observation.node) }
    }
    #expect(lost == [1, 2, 3])
  }

  @Test func `a clogged link holds messages until it is healed`() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 1))
    cluster.fabric.clog(from: [0], to: [1, 2, 3])
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .milliseconds(400))
    #expect(cluster.executedByAll == 0)
    cluster.fabric.heal()
    // The held messages arrive before any retransmission.
    cluster.run(for: .milliseconds(60))
    #expect(cluster.executedByAll == 1)
  }

  @Test func `a swizzle clogs machines and releases them in another order`() throws {
    var configuration = Cluster.Configuration(replicas: 7, seed: 5)
    configuration.clients = 1
    var cluster = try Cluster(configuration)
    cluster.plan([Fault(.swizzle([0, 1, 2, 3, 4, 5, 6]), from: .seconds(1), until: .seconds(16))])
    var (stopped, released): ([Int], [Int]) = ([], [])
    for moment in 1...160 {
      cluster.run(until: .milliseconds(UInt64(moment) * 100))
      let clogged = (0..<7).filter { !cluster.fabric.network.carries(from: $0, to: ($0 + 1) % 7) }
      stopped += clogged.filter { !stopped.contains($0) }
      released += stopped.filter { !clogged.contains($0) && !released.contains($0) }
      if released.isEmpty { #expect(clogged.count == stopped.count) }
    }
    #expect(Set(stopped) == Set(0...6) && Set(released) == Set(0...6))
    #expect(stopped != released)
  }

  // MARK: Synchrony

  @Test func `no message is lost after the global stabilisation time`() {
    var network = network(LinkQuality(latency: .uniform(low: 10, high: 900), loss: 0.5)) {
      $0.stabilisation = .seconds(10)
      $0.wildness = .seconds(20)
      $0.bound = 500
    }
    let early = fates(&network, at: .seconds(1))
    #expect(isShare(0.5, early.filter { $0.arrival == nil }.count))
    let arrivals = early.compactMap(\.arrival)
    #expect(arrivals.contains { $0 > .seconds(9) })
    #expect(arrivals.allSatisfy { $0 <= .seconds(10) + 500 })
    let late = fates(&network, at: .seconds(10))
    #expect(late.allSatisfy { $0.arrival.map { $0 <= .seconds(10) + 500 } ?? false })
  }

  // MARK: Bandwidth

  @Test func `messages queue at a node with limited bandwidth`() {
    var network = network(LinkQuality(latency: .fixed(7))) { $0.nodeBandwidth = 1_000 }
    // A hundred bytes take a tenth of a second, for any receiver.
    let first = fates(&network, 2, to: 1).compactMap(\.arrival?.rawValue)
    #expect(first == [100_007, 200_007])
    #expect(fates(&network, 1, to: 2).compactMap(\.arrival?.rawValue) == [300_007])
    #expect(fates(&network, 1, from: 3, to: 2).compactMap(\.arrival?.rawValue) == [100_007])
    // The queue empties with time.
    #expect(fates(&network, 1, at: .seconds(9)).compactMap(\.arrival?.rawValue) == [9_100_007])
  }

  @Test func `links have separate queues, and a full queue loses messages`() {
    var links = network(LinkQuality(latency: .fixed(7), bandwidth: 1_000))
    #expect(fates(&links, 2, to: 1).compactMap(\.arrival?.rawValue) == [100_007, 200_007])
    #expect(fates(&links, 1, to: 2).compactMap(\.arrival?.rawValue) == [100_007])
    var limited = network(LinkQuality(latency: .fixed(7))) {
      $0.nodeBandwidth = 1_000
      $0.queueLimit = 250
    }
    #expect(fates(&limited, 5).map { $0.arrival != nil } == [true, true, true, false, false])
  }

  @Test func `simultaneous arrivals are received one after the other`() throws {
    var network = network { $0.nodeBandwidth = 1_000 }
    let times = (0..<3).map { _ in network.receipt(at: 1, bytes: 100, now: 50)?.rawValue }
    #expect(times == [100_050, 200_050, 300_050])
    // In a cluster, simultaneous votes are received one after the other.
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.conditions.nodeBandwidth = 10_000
    configuration.watch = [.deliveries]
    var cluster = try Cluster(configuration)
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .seconds(1))
    var heard: [Micros] = []
    for observation in cluster.takeObservations() where observation.node == 3 {
      if case .delivered(.commit, _) = observation.event { heard.append(observation.time) }
    }
    #expect(heard.count == 3)
    for (first, second) in zip(heard, heard.dropFirst()) {
      #expect(second - first >= .milliseconds(10), "a commit has more than a hundred bytes")
    }
  }
}

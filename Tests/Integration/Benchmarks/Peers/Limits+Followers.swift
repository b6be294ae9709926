import Harness
import WitanProgram
import WitanSystem

extension Limits {
  /// The members' work for the same steady load, without followers and with eleven.
  static func followers() throws -> Section {
    let alone = try Probe()
    let followed = try Probe()
    var followers: [ChildProcess] = []
    defer { for follower in followers { follower.stop() } }
    for index in 4..<15 {
      followers.append(
        try followed.network.addFollower(index, of: index == 4 ? [0, 1, 2, 3] : [4]))
    }
    let load = StoreLoad(callers: 4, bundle: 16, rate: 20, seconds: 8)
    let turns = try (0..<3).map { _ in (without: try alone.run(load), with: try followed.run(load))
    }
    let blocks = try [0, 14].map {
      try followed.network.run("node inspect r\($0)/data").first?["block"]?.unsigned ?? 0
    }
    try require(blocks[1] + 1 >= blocks[0], "the followers haven't kept up")

    let measures: KeyValuePairs<String, (Probe.Costs) -> Double> = [
      "processor time": { $0.threadSeconds.values.reduce(0, +) }, "signatures": { $0[.signatures] },
      "checks": { $0[.checks] }, "sent bytes": { $0[.bytes] },
    ]
    let rows = measures.map { name, measure in
      [name, turns.map { measure($0.with) / measure($0.without) }.sorted()[1].asRatio]
    }
    var section = Section("Followers")
    section.add(
      "Four members feed one follower, which feeds ten more. Clients send 20 bundles of 16 writes a second. Medians of three turns:"
    )
    section.add(table: rows, "work of the members", "with followers ÷ without")
    return section
  }
}

import Harness
import Witan
import WitanNode

/// Look-ups in a million rows, on a real node with its page file and cache.
enum IndexBenchmarks {
  private struct Files: ReplicatedApplication {
    struct File: Codable {
      let digest: Digest
      let size: UInt64
    }

    static let files = Table<UInt64, File>("files", .public).indexed(by: \.digest, "digest")
    static let settings = Settings(name: "files", tables: [files])

    func apply(_ numbers: Range<UInt64>, in tx: inout Transaction) throws -> Done {
      for number in numbers {
        try tx.set(Self.files[number], to: File(digest: SHA256.hash(number.encoded), size: number))
      }
      return Done()
    }
  }

  static let all = [
    Benchmark(
      "index.lookup", "a look-up by index in a million rows", atMost: 3, times: "one by key"
    ) {
      var signals = Signals()
      return try signals.run {
        try await withLocalNetwork(Files(), nodes: 1) { network in
          let client = try network.client()
          for first in stride(from: UInt64(0), to: 1_000_000, by: 2_000) {
            try await client.submit(first..<first + 2_000)
          }
          // Waits until all rows are in pages.
          _ = try await client.prove(Files.files[0])
          return try await network.nodes[0].read(compare)
        }
      }
    }
  ]

  /// The two take turns, each with other rows.
  private static func compare(in state: Snapshot) throws -> (value: Double, yardstick: Double?) {
    func time(of lookUp: (UInt64, Digest) throws -> [Files.File]) throws -> Double {
      let wanted = (0..<20_000).map { _ in UInt64.random(in: 0..<1_000_000) }.map {
        ($0, SHA256.hash($0.encoded))
      }
      var found = 0
      let seconds = Stopwatch.thread.seconds {
        found = wanted.count { (try? lookUp($0, $1))?.last?.size == $0 }
      }
      try require(found == wanted.count, "a row wasn't found")
      return seconds / Double(found)
    }
    let turns = try (0..<7).map { _ in
      (
        index: try time { _, digest in
          try state[Files.files[where: \.digest, is: digest]].map(\.value)
        },
        key: try time { number, _ in try state[Files.files[number]].map { [$0] } ?? [] }
      )
    }
    return (turns.map(\.index).median, turns.map(\.key).median)
  }
}

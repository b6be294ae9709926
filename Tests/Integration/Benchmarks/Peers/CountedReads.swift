import Foundation
import Harness
import Witan
import WitanDraw
import WitanNode
import WitanStore

/// Counts the instructions of random reads from a million rows in a node's file, with its default cache.
/// This program starts itself under Valgrind for that.
enum CountedReads {
  static let option = "--counted-reads"

  private static let reads = 2_000
  /// A state has at most twelve, and eight on average.
  private static let trees = 11

  static func measure() throws -> Double {
    try inNewFolder { folder in
      let root = try fill(folder.path)
      let counts = "\(folder.path)/counts"
      try output(
        of: "valgrind", "--tool=callgrind", "--toggle-collect=*measuredPart*",
        "--callgrind-out-file=\(counts)", CommandLine.arguments[0], option, folder.path, root.hex)
      let line = try String(contentsOfFile: counts, encoding: .utf8).split(separator: "\n")
        .last { $0.hasPrefix("totals:") }
      let total = line.flatMap { Double($0.filter(\.isNumber)) } ?? 0
      try require(total > 0, "Valgrind has counted nothing")
      return total / Double(reads)
    }
  }

  /// The part that runs under Valgrind.
  static func read(in folder: String, root: Digest) throws {
    let worker = StateWorker(try file(in: folder), cacheBytes: 32 << 20)
    let map = StateMap(root: root, in: worker.pages)
    var draw = Draw(seed: 2)
    for key in keys(6 * reads, &draw) { _ = try map.value(of: key) }
    try require(measuredPart(keys(reads, &draw), in: map) == reads, "a row is missing")
  }

  /// Valgrind finds it by its mangled name, which spells out only words that appear once.
  @inline(never)
  private static func measuredPart(_ keys: [[UInt8]], in map: StateMap) throws -> Int {
    try keys.count { try map.value(of: $0) != nil }
  }

  private static func keys(_ count: Int, _ draw: inout Draw) -> [[UInt8]] {
    (0..<count).map { _ in KeyValueStore.values[StoreLoad().key(&draw)].key }
  }

  private static func file(in folder: String) throws -> SegmentStore {
    try SegmentStore("\(folder)/state", of: Ed25519.SecretKey(seed: Digest.zero.bytes))
  }

  /// Saves checkpoints until the state has that many trees, and returns its root.
  private static func fill(_ folder: String) throws -> Digest {
    var worker = StateWorker(try file(in: folder))
    defer { worker.store.close() }
    var draw = Draw(seed: 1)
    var map = StateMap()
    var written = (0..<StoreLoad.million).map { KeyValueStore.values[StoreLoad.key($0)].key }
    for _ in 0..<200 {
      for key in written { try map.set(key, to: StoreLoad.value(&draw)) }
      map.freeze(as: 1, deltaThreshold: Int(Parameters().deltaThreshold))
      let job = StateJob(.save([map], kept: nil))
      guard case .saved(let roots) = try worker.perform(job).outcome else { break }
      map = StateMap(root: roots[0], in: worker.pages)
      if try map.treeCount(for: written[0]) == trees { return roots[0] }
      written = keys(16_384, &draw)
    }
    throw WitanError.environment(
      "the state never has \(trees) trees", remedy: "please report this bug")
  }
}

extension StateMap {
  /// The page of a stack begins with 0xFD, and has 58 bytes for each tree.
  fileprivate func treeCount(for key: [UInt8]) throws -> Int {
    let pages = try proving { try $0.value(of: key) }.proof.pages
    return pages.first { $0.bytes[0] == 0xFD }.map { $0.bytes.count / 58 } ?? 1
  }
}

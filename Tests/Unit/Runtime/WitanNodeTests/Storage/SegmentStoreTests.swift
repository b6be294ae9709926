import Foundation
import Testing
import Witan
import WitanFuzzTargets
import WitanPropertyKit
import WitanTestSupport

@testable import WitanNode
@testable import WitanSystem

struct SegmentStoreTests {
  private static let pages = (0..<40).compactMap { page($0, size: 20 + 7 * Int($0)) }

  /// The first byte marks a page with a single value.
  private static func page(_ number: UInt64, size: Int) -> Page? {
    Page([0xFF] + number.encoded + repeatElement(7, count: size))
  }

  /// A store, and the pages on which a node would rely: those of a write that has returned, and those
  /// that it has found after a start.
  private struct History {
    let system = MemoryFileSystem()
    var store: SegmentStore
    var needed: Set<Int> = []

    init() throws { store = try SegmentStore(on: system) }

    var missing: [Int] { needed.sorted().filter { store.page(pages[$0].digest) != pages[$0] } }

    mutating func write(_ draw: inout Draw) throws {
      let added = (0..<draw.integer(in: 0...5)).map { _ in draw.integer(in: 0...pages.count - 1) }
      let deleted = needed.sorted().filter { !added.contains($0) && draw.chance(0.2) }
      needed.subtract(deleted)
      try store.write(added.map { pages[$0] }, deleting: deleted.map { pages[$0].digest })
      needed.formUnion(added)
    }

    mutating func restart(_ draw: inout Draw) throws {
      store = try SegmentStore(on: system)
      let found = pages.indices.filter { store.page(pages[$0].digest) != nil }
      let unneeded = draw.chance(0.5) ? found.filter { !needed.contains($0) } : []
      needed.formUnion(Set(found).subtracting(unneeded))
      if !unneeded.isEmpty { try store.write([], deleting: unneeded.map { pages[$0].digest }) }
    }
  }

  @Test func `no page is lost if the process ends or the power fails at any system call`() {
    property(cases: 300) { draw in
      var history = try History()
      for _ in 0..<draw.integer(in: 1...8) {
        history.system.end(afterCalls: draw.integer(in: 0...(1 << draw.integer(in: 2...7))))
        do {
          try history.restart(&draw)
          for _ in 0..<20 {
            history.system.limitCapacity(
              to: draw.chance(0.1) ? draw.integer(in: 0...8_000) : 1 << 40)
            do { try history.write(&draw) } catch is DiskFullError {}
          }
        } catch is MemoryFileSystem.ProcessEndedError {} catch is DiskFullError {}
        if draw.chance(0.6) { history.system.cutPower(&draw) }

        history.system.end(afterCalls: .max)
        history.store = try SegmentStore(on: history.system, isReadOnly: true)
        try expectEqual(history.missing, [])
      }
    }
  }

  @Test func `it lists the pages that were written and not deleted, in at most twice their space`()
  {
    property { draw in
      var history = try History()
      for _ in 0..<100 {
        try history.write(&draw)
        let live = history.needed.map { Self.pages[$0] }
        let digests = live.map(\.digest).sorted()
        let start = draw.pick(digests) ?? .zero
        try expectEqual(
          history.store.digests(after: start, limit: 3),
          Array(digests.filter { $0 > start }.prefix(3)))
        try expectEqual(history.missing, [])
      }
      // A write copies only a little, so that a burst of deletions takes a few further ones.
      for _ in 0..<8 { try history.store.write([], deleting: []) }
      let live = history.needed.reduce(0) { $0 + Self.pages[$1].bytes.count + 16 }
      #expect(history.system.files.values.joined().count <= 2 * live + 1_000)
      try expectEqual(
        history.store.usage.memoryBytes, history.needed.count * SegmentIndex.bytesPerPage)
    }
  }

  @Test func `damage makes pages missing until they are written again, and never false`() {
    property { draw in
      var history = try History()
      for _ in 0..<20 { try history.write(&draw) }
      guard let (path, intact) = draw.pick(history.system.files.sorted { $0.key < $1.key }) else {
        return
      }
      var bytes = intact
      for _ in 0..<draw.integer(in: 1...4) { bytes[draw.integer(in: 0...bytes.count - 1)] ^= 0x81 }
      history.system.replace(
        path, with: draw.chance(0.3) ? Array(intact.prefix(intact.count / 2)) : bytes)
      if draw.chance(0.5) { history.store = try SegmentStore(on: history.system) }
      let lost = history.missing
      draw.cover(atLeast: 0.2, "a page was lost", when: !lost.isEmpty)
      #expect(lost.allSatisfy { history.store.page(Self.pages[$0].digest) == nil })

      for _ in 0..<20 { try history.write(&draw) }
      #expect(Set(history.missing).isSubset(of: lost))
      // Damage to a list of digests shows only after a restart.
      for _ in 0..<2 {
        try history.store.write(history.missing.map { Self.pages[$0] }, deleting: [])
        history.store = try SegmentStore(on: history.system)
      }
      #expect(history.missing == [])
    }
  }

  @Test func `a segment that can't be read to its end is kept aside`() throws {
    let system = MemoryFileSystem()
    system.replace("state/1", with: [1, 2, 3, 4])
    try SegmentStore(on: system).write([Self.pages[0]], deleting: [])
    #expect(system.files["state/1.damaged-1"] == [1, 2, 3, 4])
  }

  @Test func `after a failed sync, no write succeeds`() throws {
    let system = MemoryFileSystem()
    let store = try SegmentStore(on: system)
    try store.write([Self.pages[0]], deleting: [])
    for calls in [1, .max] {
      system.end(afterCalls: calls)
      #expect(throws: MemoryFileSystem.ProcessEndedError.self) {
        try store.write([Self.pages[1]], deleting: [])
      }
    }
  }

  // MARK: On a real disk

  @Test(arguments: [true, false])
  func `a folder that is deleted while it is open is written again`(isIdle: Bool) throws {
    let folder = try TemporaryFolder()
    let store = try SegmentStore(folder.path("state"))
    try store.write([Self.pages[0]], deleting: [])
    try FileManager.default.removeItem(atPath: folder.path("state"))
    if isIdle { store.close() } else { try store.write([], deleting: []) }
    #expect(try SegmentStore(folder.path("state")).page(Self.pages[0].digest) == Self.pages[0])
  }

  @Test func `readers find each live page while segments are copied, closed and deleted`() throws {
    let folder = try TemporaryFolder()
    var limits = SegmentStore.Limits()
    limits.segmentBytes = 2_000
    limits.openFiles = 3
    let store = try SegmentStore(folder.path("state"), on: RealFileSystem(), limits: limits)
    let garbage = (100..<140).compactMap { Self.page($0, size: 3_000) }
    let progress = ConditionLock((written: 0, misses: 0))
    let reader = try SystemThread {
      while case let count = progress.enter(\.written), count < Self.pages.count {
        let misses = Self.pages.prefix(count).count { store.page($0.digest) != $0 }
        progress.enter { $0.misses += misses }
      }
    }
    for (page, other) in zip(Self.pages, garbage) {
      #expect(throws: Never.self) {
        try store.write([page, other], deleting: [])
        try store.write([], deleting: [other.digest])
      }
      progress.enter { $0.written += 1 }
    }
    reader.join()
    #expect(progress.enter(\.misses) == 0)
    #expect(store.usage.diskBytes < 30_000)
  }

  @Test func `only its owner's tag saves the hashing of a page, also after a restart`() throws {
    let folder = try TemporaryFolder()
    let keys = try [1, 2].map {
      try #require(Ed25519.SecretKey(seed: .init(repeating: $0, count: 32)))
    }
    // A page under a wrong digest shows whether it is hashed.
    let forged = try #require(Page([0xFF, 1], knownAs: .zero))
    try SegmentStore(folder.path("state"), of: keys[0]).write([forged], deleting: [])
    for (owner, isHashed) in [(keys[0], false), (keys[1], true), (nil, true)] {
      #expect(try (SegmentStore(folder.path("state"), of: owner).page(.zero) == nil) == isHashed)
    }
  }
}

// Only Linux lets a test observe the syncs of libraries.
#if os(Linux)
  import Foundation
  import Testing
  import Witan
  import WitanNode
  import WitanPropertyKit

  /// Tests a `NodeStorage` with random calls and simulated power failures, and records an issue for the
  /// first failure.
  ///
  /// ```swift
  /// await checkStorage { folder in DataFolder(folder) }
  /// ```
  ///
  /// The storage must keep its data in the folder, and make it durable with `fsync`, `fdatasync`, or
  /// `pwrite` to a descriptor with `O_DSYNC`.
  func checkStorage(
    sourceLocation: SourceLocation = #_sourceLocation,
    _ make: @escaping @Sendable (_ folder: String) throws -> any NodeStorage
  ) async {
    let options = PropertyOptions.current { $0.failures = 1 }
    let report = await examine(options, name: "storage", sourceLocation: sourceLocation) {
      draw async throws in
      let calls = try draw("calls", .arrays(of: StorageCall.all, count: 0...6))
      let check = StorageCheck(make: make, folder: try WatchedFolder(), draw: draw.split("sectors"))
      try check.run([.replaceJournal(sizes: [])] + calls)
    }
    report.record(at: sourceLocation)
  }

  /// A call, with the sizes of its records or pages in bytes.
  private enum StorageCall {
    case append(sizes: [Int])
    case replaceJournal(sizes: [Int])
    case writePages(sizes: [Int], deletingOldest: Int)
    case archive(sizes: [Int])
    case reopen

    static var all: Generator<Self> {
      let size = Generator<Int>.elements(of: [1, 40, 512, 1_500, 5_000])
      let sizes = Generator<[Int]>.arrays(of: size, count: 1...3)
      return .frequency(
        (4, sizes.map { .append(sizes: $0) }), (2, sizes.map { .replaceJournal(sizes: $0) }),
        (3, sizes.map { .writePages(sizes: $0, deletingOldest: 0) }),
        (2, sizes.map { .writePages(sizes: Array($0.dropFirst()), deletingOldest: 2) }),
        (1, sizes.map { .archive(sizes: $0) }), (1, .constant(.reopen)))
    }
  }

  private struct StorageCheck {
    /// The data that a storage must return.
    struct Expectation {
      /// The acceptable journals. The first one is the latest.
      var journals: [[[UInt8]]] = [[]]
      var pages: [Page] = []
      /// The pages of an interrupted write, and deleted ones. Each may be there or not.
      var uncertain: [Page] = []
    }

    let make: (String) throws -> any NodeStorage
    let folder: WatchedFolder
    let draw: Draw

    /// The power fails during and after the last call. Shorter cases cover the others.
    func run(_ calls: [StorageCall]) throws {
      defer { folder.remove() }
      var storage = try make(folder.path)
      _ = try storage.open()
      defer { storage.close() }
      var (during, after) = (Expectation(), Expectation())
      for (index, call) in calls.enumerated() {
        _ = folder.takeInstants()
        during = try perform(call, number: index + 1, on: &storage, &after)
      }
      let (now, beforeSyncs) = folder.takeInstants()
      try cutPower(at: now, after, "after")
      for instant in beforeSyncs { try cutPower(at: instant, during, "during") }
    }

    /// Updates the expectation, and returns the one for an interrupted call.
    private func perform(
      _ call: StorageCall, number: Int, on storage: inout any NodeStorage,
      _ expected: inout Expectation
    ) throws -> Expectation {
      func records(_ sizes: [Int]) -> [[UInt8]] {
        sizes.enumerated().map { Array(repeating: UInt8(16 * number + $0), count: $1) }
      }
      var during = expected
      let journal = expected.journals[0]
      switch call {
      case .append(let sizes):
        _ = try storage.append(records(sizes))
        during.journals += (1...sizes.count).map { journal + records(sizes).prefix($0) }
        expected.journals = [journal + records(sizes)]
      case .replaceJournal(let sizes):
        _ = try storage.replaceJournal(with: records(sizes))
        during.journals.append(records(sizes))
        expected.journals = [records(sizes)]
      case .writePages(let sizes, let oldest):
        // The first byte marks a page with a single value.
        let added = records(sizes).compactMap { Page([0xFF] + $0) }
        let deleted = expected.pages.prefix(oldest)
        try storage.write(added, deleting: deleted.map(\.digest))
        during.pages.removeFirst(deleted.count)
        during.uncertain += added + deleted
        expected.uncertain += deleted
        expected.pages = during.pages + added
      case .archive(let sizes):
        try storage.archive(records(sizes), until: Timestamp(since1970: .seconds(1 << 33)))
      case .reopen:
        storage.close()
        storage = try make(folder.path)
        if let problem = problem(of: storage, expected) {
          throw PropertyError(check: "wrong data", "wrong data: after `close`, \(problem)")
        }
      }
      return during
    }

    /// Loses one kind of change at a time, so that a failure names its cause.
    private func cutPower(
      at instant: WatchedFolder.Instant, _ expected: Expectation, _ when: String
    )
      throws
    {
      let order = (
        "reordered write",
        "the disk kept only some unsynced writes: sync before a write that depends on another, or use checksums"
      )
      let sync = when == "during" ? order : ("missing sync", "sync each file before returning")
      let name =
        when == "during"
        ? order : ("lost rename", "sync the folder after creating or renaming a file")
      let losses: [(names: Double, sectors: Double, cause: (String, String))] =
        [(1, 1, ("wrong data", "no write was lost")), (1, 0, sync), (0, 1, name), (0, 0, sync)]
        + Array(repeating: (0.7, 0.6, order), count: 4)
      var (names, sectors) = (draw.split("names"), draw)
      var seen: [WatchedFolder.Instant.Image] = []
      for loss in losses {
        let image = instant.image {
          names.chance(loss.names)
        } keepsSector: {
          sectors.chance(loss.sectors)
        }
        guard !seen.contains(image) else { continue }
        seen.append(image)
        let storage = try recover(image)
        defer { storage.close() }
        guard let problem = problem(of: storage, expected) else { continue }
        let (cause, remedy) = loss.cause
        throw PropertyError(
          check: cause, "\(cause): if the power fails \(when) the last call, \(problem); \(remedy)")
      }
    }

    private func recover(_ image: WatchedFolder.Instant.Image) throws -> any NodeStorage {
      try? FileManager.default.removeItem(atPath: folder.recoveryPath)
      for (path, data) in image.sorted(by: { $0.key < $1.key }) {
        let url = URL(filePath: folder.recoveryPath + path)
        try data?.write(to: url)
          ?? FileManager.default.createDirectory(at: url, withIntermediateDirectories: false)
      }
      return try make(folder.recoveryPath)
    }

    private func problem(of storage: any NodeStorage, _ expected: Expectation) -> String? {
      do {
        let journal = try storage.open()
        guard expected.journals.contains(journal ?? []) else {
          let sizes = expected.journals.map { "\($0.map(\.count))" }.joined(separator: " or ")
          let found = journal.map { "other records, of \($0.map(\.count)) bytes," } ?? "nil"
          return "`open` returns \(found) instead of those of \(sizes) bytes"
        }
        if let lost = expected.pages.first(where: { storage.page($0.digest) != $0 }) {
          return "`page` doesn't return a written page of \(lost.bytes.count) bytes"
        }
        // A torn page may be listed, so that it is collected.
        let found = expected.uncertain.filter { storage.page($0.digest) == $0 }
        let digests = storage.digests(after: .zero, limit: 100)
        let isListed =
          digests == Set(digests).sorted()
          && Set(digests).isSuperset(of: (expected.pages + found).map(\.digest))
          && storage.digests(after: digests.first ?? .zero, limit: 2)
            == Array(digests.dropFirst().prefix(2))
        return isListed ? nil : "`digests` doesn't list the stored pages, in order"
      } catch {
        return "reading the data throws \(error)"
      }
    }
  }
#endif

import Testing
import Witan
import WitanFuzzTargets
import WitanPropertyKit

@testable import WitanNode
@testable import WitanSystem

struct PowerFailureTests {
  /// A data folder on a disk in memory, and what a node may expect to find in it.
  private struct Machine {
    let system = MemoryFileSystem(sectorBytes: 512)
    /// The name of the journal's memory depends on its owner, and is shared with other processes.
    let owner = Journal.Owner(
      genesis: SHA256.hash(UInt64.random(in: 0 ... .max).encoded), replica: 0)
    var folder: DataFolder
    /// The journal after the last call that has returned. Nil until the folder is created.
    var journal: [[UInt8]]?
    /// The journals of later calls, which were interrupted, and may have taken effect.
    var attempted: [[[UInt8]]] = []
    var archived: [[UInt8]] = []
    var pages: [Page] = []
    private var count: UInt64 = 0

    init() { folder = Self.folder(on: system) }

    /// The files grow by only a few sectors, so that most appends extend them.
    static func folder(on system: MemoryFileSystem) -> DataFolder {
      var limits = DataFolder.Limits()
      limits.growthBytes = 2_048
      limits.archivePartBytes = 6_000
      limits.segments = .small
      return DataFolder("data", on: system, limits: limits)
    }

    private mutating func records(_ draw: inout Draw) -> [[UInt8]] {
      (0..<draw.integer(in: 1...3)).map { _ in
        count += 1
        return count.encoded + [UInt8](repeating: 7, count: draw.pick([0, 480, 1_500, 3_000]) ?? 0)
      }
    }

    /// Starts a process. From now on, the node relies on the records that it finds.
    mutating func start() throws {
      folder = Self.folder(on: system)
      if journal == nil, system.status(of: "data/journal") == nil {
        try folder.create()
        journal = []
      }
      let found = try folder.open()
      try expect(found != nil, "the journal is missing, or counts as damaged or too old")
      try expect(
        ([journal ?? []] + attempted).contains { $0 == found },
        "the journal has \(found?.count ?? 0) records instead of \(journal?.count ?? 0)")
      journal = found
      attempted = []
    }

    /// Makes one of the calls of a node. A checkpoint or a change of epoch is a series of them: it
    /// writes pages, archives the records of earlier blocks, and replaces the journal.
    mutating func write(_ draw: inout Draw) throws {
      let records = records(&draw)
      let folder = folder
      switch journal == [] ? 0 : draw.integer(in: 0...7) {
      case 0:
        let new = [owner.record] + records
        try change(to: new, &draw) { _ = try folder.replaceJournal(with: new) }
      case 1, 2:
        try waitingForSpace(&draw) { try folder.archive(records, until: Timestamp(1 << 60)) }
        archived += records
      case 3:
        let added = records.compactMap { Page([0xFF] + $0.prefix(600)) }
        try waitingForSpace(&draw) { try folder.write(added, deleting: []) }
        pages += added
      default: try change(to: (journal ?? []) + records, &draw) { _ = try folder.append(records) }
      }
    }

    private mutating func change(
      to new: [[UInt8]], _ draw: inout Draw, _ call: () throws -> Void
    ) throws {
      attempted = [new]
      try waitingForSpace(&draw, call)
      journal = new
      attempted = []
    }

    /// The disk may be full at first. A node then repeats the call.
    private func waitingForSpace(_ draw: inout Draw, _ call: () throws -> Void) throws {
      defer { system.limitCapacity(to: 1 << 40) }
      if draw.chance(0.1) {
        system.limitCapacity(
          to: system.files.values.map(\.count).reduce(0, +) + draw.integer(in: 0...4_000))
      }
      do { try call() } catch is DiskFullError {
        system.limitCapacity(to: 1 << 40)
        try call()
      }
    }

    func cutPower(_ draw: inout Draw) {
      system.cutPower(&draw)
      JournalMemory(of: owner.record)?.forget()
    }

    /// Reads the archive and the pages as another process would, which syncs nothing.
    func checkOtherFiles() throws {
      guard journal != nil else { return }
      var found: Set<[UInt8]> = []
      for name in try system.names(in: "data")
      where name.hasPrefix("archive") && !name.hasSuffix(".new") {
        try folder.readRecordFile(name) { found.formUnion($0) }
      }
      try expect(found.isSuperset(of: archived), "the archive has lost a record")
      let store = try folder.openSegments(isReadOnly: true)
      try expect(pages.allSatisfy { store.page($0.digest) == $0 }, "the state has lost a page")
    }
  }

  // F112: red if an append doesn't sync the journal's new size before it writes.
  @Test func `a folder loses nothing if the process ends or the power fails at any system call`() {
    property(cases: 400) { draw in
      var machine = Machine()
      defer { JournalMemory(of: machine.owner.record)?.forget() }
      for _ in 0..<draw.integer(in: 1...8) {
        machine.system.end(afterCalls: draw.integer(in: 0...(1 << draw.integer(in: 3...6))))
        do {
          try machine.start()
          for _ in 0..<draw.integer(in: 0...12) { try machine.write(&draw) }
        } catch is MemoryFileSystem.ProcessEndedError {}
        if draw.chance(0.6) { machine.cutPower(&draw) }
        machine.system.end(afterCalls: .max)
        try machine.checkOtherFiles()
      }
      try machine.start()
    }
  }
}

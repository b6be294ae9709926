import Foundation
import Testing
import Witan
import WitanDraw
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

struct PageFileTests {
  // Not an exit test: its monitor would spin while the processes of other tests wait to be reaped.
  @Test("Garbage and truncation end no process, and the pages can be written again")
  func damaged() throws {
    let outcomes = try (UInt64(0)..<48).map(Self.damageAndRepair)
    #expect(outcomes.count(where: \.isLost) > 24 && outcomes.count(where: \.isReplaced) > 8)
  }

  #if os(Linux)
    @Test("Damage is still caught after the program has handled a fault of its own", .sweep)
    func foreignFault() async {
      await #expect(processExitsWith: .success) {
        var action = sigaction()
        action.sa_flags = SA_SIGINFO
        // A fault has a positive code, unlike a raised signal.
        action.__sigaction_handler.sa_sigaction = { _, info, _ in
          if info?.pointee.si_code ?? 0 > 0 { _exit(1) }
        }
        for signal in [SIGSEGV, SIGBUS] { sigaction(signal, &action, nil) }
        for seed in UInt64(0)..<48 {
          _ = try PageFileTests.damageAndRepair(seed: seed)
          for signal in [SIGSEGV, SIGBUS] { raise(signal) }
        }
      }
    }
  #endif

  @Test("A file that is deleted while it is open is restored", arguments: ["state", "linked"])
  func deleted(name: String) throws {
    var template = Array("/tmp/witan-XXXXXX\0".utf8.map { CChar(bitPattern: $0) })
    let folder = String(cString: try #require(mkdtemp(&template)))
    defer { _ = ["state", name, "\(name)-lock", ""].map { remove("\(folder)/\($0)") } }
    if name != "state" { symlink(name, "\(folder)/state") }
    let (file, page) = (try PageFile("\(folder)/state"), try #require(Page([0xFF, 1])))
    try file.write([page], deleting: [])
    unlink("\(folder)/\(name)")
    try file.write([], deleting: [])
    file.close()
    #expect(try PageFile("\(folder)/\(name)").page(page.digest) == page)
  }

  @Test func `only its owner's tag saves the hashing of a page, also after a restart`() throws {
    let folder = try TemporaryFolder()
    let keys = try [1, 2].map {
      try #require(Ed25519.SecretKey(seed: .init(repeating: $0, count: 32)))
    }
    // A page under a wrong digest shows whether it is hashed.
    let forged = try #require(Page([0xFF, 1], knownAs: .zero))
    let file = try PageFile(folder.path("state"), of: keys[0])
    try file.write([forged], deleting: [])
    file.close()
    for (owner, isHashed) in [(keys[0], false), (keys[1], true), (nil, true)] {
      let reopened = try PageFile(folder.path("state"), of: owner)
      defer { reopened.close() }
      #expect(reopened.page(.zero)?.digest == (isHashed ? SHA256.hash(forged.bytes) : .zero))
    }
  }

  // Red if the copy misses a write.
  @Test("A sparse file shrinks while it is written and read", .patience(seconds: 60))
  func compaction() throws {
    var template = Array("/tmp/witan-XXXXXX\0".utf8.map { CChar(bitPattern: $0) })
    let folder = String(cString: try #require(mkdtemp(&template)))
    defer { _ = ["state", "state-lock", ""].map { remove("\(folder)/\($0)") } }
    func page(_ number: UInt64) -> Page? {
      Page([0xFF] + number.encoded + Array(repeating: 1, count: 30_000))
    }
    let (path, all) = ("\(folder)/state", (0..<1_000).compactMap(page))
    let file = try PageFile(path, compactingAfter: .milliseconds(20))
    try file.write(all, deleting: [])
    try file.write([], deleting: all[300...].map(\.digest))
    var (kept, status) = (Array(all[..<300]), stat())
    for number in UInt64(1_000)..<20_000 where stat(path, &status) == 0 && status.st_size > 15 << 20
    {
      kept.append(try #require(page(number)))
      try file.write([kept[300]], deleting: [kept.removeFirst().digest])
      #expect(file.page(kept[0].digest) == kept[0])
    }
    file.close()
    #expect(status.st_size <= 15 << 20)
    let reopened = try PageFile(path)
    #expect(reopened.digests(after: .zero, limit: 1_000) == kept.map(\.digest).sorted())
    #expect(kept.allSatisfy { reopened.page($0.digest) == $0 })
  }

  static func damageAndRepair(seed: UInt64) throws -> (isLost: Bool, isReplaced: Bool) {
    var template = Array("/tmp/witan-XXXXXX\0".utf8.map { CChar(bitPattern: $0) })
    let folder = String(cString: try #require(mkdtemp(&template)))
    let path = "\(folder)/state"
    defer {
      for suffix in ["", "-lock", ".damaged-1"] { unlink(path + suffix) }
      rmdir(folder)
    }
    var draw = Draw(seed: seed)
    // The first byte marks a page with a single value.
    let pages = (0..<120).compactMap { (number: UInt8) in
      Page([0xFF] + Array(repeating: number, count: draw.pick([40, 900, 4_000, 9_000]) ?? 1))
    }
    var file: PageFile? = try PageFile(path)
    try file?.write(Array(pages[..<80]), deleting: [])
    // Leaves free pages, of which LMDB keeps a list.
    try file?.write(Array(pages[80...]), deleting: pages[..<20].map(\.digest))
    let isRunning = draw.chance(0.5)
    if !isRunning { file.take()?.close() }
    try damage(File(path, O_RDWR), &draw)

    let store = try file ?? PageFile(path)
    let isLost = pages[20...].count { store.page($0.digest) != $0 } > 0
    _ = store.digests(after: .zero, limit: 1_000)
    // A transfer does the same: it writes the pages that it can't read, until there are none.
    for _ in 0..<4 {
      let missing = pages.filter { store.page($0.digest) != $0 }
      do { try store.write(missing, deleting: []) } catch StateFault.storeLost {}
    }
    #expect(pages.allSatisfy { store.page($0.digest) == $0 }, "seed \(seed)")
    return (isLost, access("\(path).damaged-1", F_OK) == 0)
  }

  private static func damage(_ file: File, _ draw: inout Draw) throws {
    let size = Int(lseek(file.descriptor, 0, SEEK_END))
    func overwrite(_ count: Int, at offset: Int) throws {
      let isBlank = draw.chance(0.25)
      try file.write((0..<count).map { _ in isBlank ? 0 : draw.integer(in: 0...255) }, at: offset)
    }
    switch draw.integer(in: 0...3) {
    case 0: #expect(ftruncate(file.descriptor, off_t(draw.integer(in: 0...size))) == 0)
    case 1: try overwrite(draw.integer(in: 1...40_000), at: draw.integer(in: 0...size))
    case 2: for _ in 0..<8 { try overwrite(512, at: 512 * draw.integer(in: 0...size / 512 - 1)) }
    default:
      // LMDB's structure is at the beginning of its pages.
      for _ in 0..<20 {
        let start = 4_096 * draw.integer(in: 0...size / 4_096 - 1)
        try overwrite(draw.integer(in: 1...4), at: start + draw.integer(in: 0...40))
      }
    }
  }
}

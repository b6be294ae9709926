import Foundation
import Witan
import WitanNode

/// A year in ten minutes: the example bank on real nodes, under load, through all that operators do.
/// It uses the public API and the `witan` beside this program, and fails at the first broken promise.
@main @MainActor final class Year {
  private struct Machine {
    var key: String
    var data: String
    var process: Process?
  }

  private nonisolated static let peers = Dictionary(
    uniqueKeysWithValues: (0..<8 as Range<UInt16>).map {
      (ReplicaID(UInt32($0)), Address(host: "127.0.0.1", port: 7850 + $0))
    })
  private static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()

  private let (began, customers) = (ContinuousClock.now, Customers())
  private var machines: [UInt32: Machine] = [:]
  private var (revision, minted, accounts): (Int, UInt64, UInt64) = (1, 0, 0)
  private var admin: ApplicationClient<Bank>
  private var load: Task<Void, Never>?

  static func main() async {
    let words = CommandLine.arguments
    do {
      guard words.count == 4 else { return try await Year().run() }
      // The pipe closes when the parent ends.
      Thread.detachNewThread { if readLine() == nil { exit(0) } }
      let id = ReplicaID(UInt32(words[1]) ?? 0)
      var configuration = try NodeConfiguration(
        genesis: genesis(), key: key(words[2]), folder: words[3],
        listeningAt: peers[id] ?? Address(""), peers: peers)
      configuration.identity = id
      configuration.log = {
        if $0 > .debug { FileHandle.standardError.write(Data("\(Date()) \($1)\n".utf8)) }
      }
      try await Node(Program(), configuration).run()
    } catch { fail("\(error)") }
  }

  private static func genesis() throws -> Genesis {
    try Genesis(decoding: Array(Data(contentsOf: URL(filePath: "genesis"))))
  }

  private static func connect(to genesis: Genesis) throws -> ApplicationClient<Bank> {
    try Data(genesis.encoded).write(to: URL(filePath: "genesis"))
    return try ApplicationClient(
      genesis: genesis, peers: peers, key: key("admin"), timeout: .minutes(3))
  }

  private init() throws {
    let folder = "\(NSTemporaryDirectory())/witan-year-\(getpid())"
    guard mkdir(folder, 0o700) == 0, chdir(folder) == 0 else { fail("can't create \(folder)") }
    print("The data and logs are in \(folder).")
    try KeyFile.write(key("operator"), to: "operator.key")
    admin = try Self.connect(
      to: Genesis(
        name: "year \(UUID())",
        members: (0..<4).map { Member(id: ReplicaID($0), key: key("r\($0)").publicKey) },
        applicationName: Program().applicationName, applicationRoot: Program().root,
        administrators: [key("operator").publicKey]))
  }

  // MARK: The year

  private func run() async throws {
    for id in 0..<4 as Range<UInt32> { try create(id) }
    try await mint((0..<4).map { key("payer \($0)").publicKey })
    load = Task { [customers, admin] in await customers.run(admin) }
    try await grow()
    try await upgrade()
    for id in 0..<4 as Range<UInt32> { try await replace(id, by: id + 4) }
    try await grow()
    try await upgrade()
    // More epochs than one manifest holds.
    for delay in 10..<17 {
      try network("set batch-delay=\(delay)ms")
      try network("show --wait")
    }
    try witan("node backup data4 backup")
    for id in machines.keys.sorted() { try await replaceKey(of: id) }
    try await split()
    try await loseOneDisk()
    try await loseTwoDisks()
    try await grow()
    load?.cancel()
    await load?.value
    let count = try await customers.audit(with: admin, minted: minted)
    guard try await admin.read(Bank.migrations.all).rows.map(\.key) == [1, 2] else {
      fail("a migration is missing")
    }
    print(
      "\(count) accounts have all the money; \(customers.payments) payments and \(customers.reads.load(ordering: .relaxed)) reads were linearisable."
    )
    for id in machines.keys { stop(id) }
    try FileManager.default.removeItem(atPath: FileManager.default.currentDirectoryPath)
  }

  private func mint(_ owners: [PublicKey]) async throws {
    try await admin.submit(atomically: owners.map { .mint(to: $0, amount: 1 << 31) })
    minted += UInt64(owners.count) << 31
  }

  private func grow() async throws {
    for _ in 0..<400 {
      try await mint(
        (accounts..<accounts + 500).compactMap { PublicKey(bytes: SHA256.hash($0.encoded).bytes) })
      accounts += 500
    }
    try await expectHealth("grew to \(accounts) accounts")
  }

  /// One member is late.
  private func upgrade() async throws {
    revision += 1
    try network("upgrade --revision \(revision)")
    let ids = machines.keys.sorted()
    for id in ids.dropFirst() {
      guard try await admin.bytes.governance().parameters.revision < revision else {
        fail("no quorum runs the revision")
      }
      try start(id)
      try await expect("r\(id) votes") { await self.votes(id) }
    }
    try await expect("the late member stops") {
      try self.log(of: ids[0]).contains("runs revision \(self.revision)")
    }
    try start(ids[0])
    try await expectHealth("upgraded to revision \(revision)")
  }

  private func replace(_ old: UInt32, by new: UInt32) async throws {
    try network("add \(new) \(key("r\(new)").publicKey.hex)")
    try network("remove \(old)")
    try create(new)
    try network("show --wait")
    stop(old)
    machines[old] = nil
    try await expectHealth("replaced r\(old) by r\(new)")
  }

  private func replaceKey(of id: UInt32) async throws {
    machines[id]?.key = "second r\(id)"
    try network("replace \(id) \(key("second r\(id)").publicKey.hex)")
    try network("show --wait")
    try start(id)
    try await expectHealth("replaced the key of r\(id)")
  }

  private func split() async throws {
    let block = try await admin.read(Bank.migrations.all).block.rawValue + 500
    for id: UInt32 in [4, 5] { try start(id, bug: block) }
    try await expect("all report the split") {
      try self.machines.keys.allSatisfy { try self.log(of: $0).contains("r4,r5 | r6,r7") }
    }
    let found = try witan("node inspect data4 data6 --json", exitingWith: 1)
    guard ["\"block\":\(block)", "balances", key("lucky").publicKey.hex].allSatisfy(found.contains)
    else { fail("the bug is in block \(block): \(found)") }
    for id: UInt32 in [4, 5] { try start(id) }
    _ = try await admin.read(Bank.supply, provedAfter: SequenceNumber(block))
    try await expectHealth("corrected a split state")
  }

  private func wipe(_ id: UInt32) throws {
    stop(id)
    try FileManager.default.removeItem(atPath: "data\(id)")
  }

  private func loseOneDisk() async throws {
    try wipe(7)
    try start(7)
    try await expectHealth("lost one disk")
  }

  private func loseTwoDisks() async throws {
    for id in machines.keys { stop(id) }
    for id: UInt32 in [4, 6] { try wipe(id) }
    load?.cancel()
    await load?.value
    let succession = try Succession(
      of: Self.genesis(),
      sources: ["data5", "data7", "backup"].map { try DataFolder($0).remains() })
    admin = try Self.connect(to: DataFolder("successor4").recover(succession, with: Program()))
    for id in machines.keys.sorted() {
      if id != 4 { try witan("node init --data successor\(id)") }
      machines[id]?.data = "successor\(id)"
      try start(id)
    }
    load = Task { [customers, admin] in await customers.run(admin) }
    try await expectHealth("lost two disks, and recovered up to block \(succession.lastKept)")
  }

  // MARK: Processes

  private func create(_ id: UInt32) throws {
    try witan("node init --data data\(id)")
    try Data().write(to: URL(filePath: "log\(id)"))
    machines[id] = Machine(key: "r\(id)", data: "data\(id)")
    try start(id)
  }

  private func start(_ id: UInt32, bug: UInt64? = nil) throws {
    stop(id)
    guard let machine = machines[id] else { return }
    let (process, log) = (Process(), try FileHandle(forWritingTo: URL(filePath: "log\(id)")))
    try log.seekToEnd()
    (process.executableURL, process.arguments) = (
      Self.program, ["\(id)", machine.key, machine.data]
    )
    process.environment = ["REVISION": "\(revision)", "BUG": bug.map(String.init) ?? ""]
    (process.standardInput, process.standardError) = (Pipe(), log)
    try process.run()
    machines[id]?.process = process
  }

  private func stop(_ id: UInt32) {
    guard let process = machines[id]?.process, process.isRunning else { return }
    kill(process.processIdentifier, SIGKILL)
    while process.isRunning { Thread.sleep(forTimeInterval: 0.005) }
  }

  @discardableResult
  private func witan(_ words: String, exitingWith code: Int32 = 0) throws -> String {
    let (process, output) = (Process(), Pipe())
    process.executableURL = Self.program.deletingLastPathComponent().appending(path: "witan")
    (process.arguments, process.standardOutput) = (words.components(separatedBy: " "), output)
    try process.run()
    let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    while process.isRunning { Thread.sleep(forTimeInterval: 0.005) }
    guard process.terminationStatus == code else { fail("witan \(words) failed: \(text)") }
    return text
  }

  /// Each call is a new client, which knows only the genesis and one address.
  private func network(_ words: String) throws {
    let id = machines.keys.sorted()[2]
    try witan(
      "network --genesis genesis --peers \(id)=127.0.0.1:\(7850 + id) --key operator.key \(words)")
  }

  private func log(of id: UInt32) throws -> String {
    try String(contentsOfFile: "log\(id)", encoding: .utf8)
  }

  // MARK: Expectations

  private func votes(_ id: UInt32) async -> Bool {
    await admin.bytes.statuses(within: .seconds(1))[ReplicaID(id)]?["votes"] == .bool(true)
  }

  private func expect(_ name: String, _ holds: () async throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(90)
    while try await !holds() {
      guard .now < end else { fail("waited in vain until \(name)") }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  private func expectHealth(_ event: String) async throws {
    for id in machines.keys {
      try await expect("r\(id) votes") { await self.votes(id) }
      guard try !log(of: id).contains("proven to be faulty") else { fail("r\(id) has evidence") }
    }
    let goal = customers.payments + 100
    try await expect("customers are served") { self.customers.payments > goal }
    print("\((.now - began).components.seconds) s: \(event)")
    fflush(nil)
  }
}

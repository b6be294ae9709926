import Foundation
import Harness
import Witan
import WitanNode
import WitanProgram

/// A year in ten minutes: the example bank on real nodes, under load, through all that operators do.
/// It fails at the first broken promise. With arguments, this program is one of the bank's nodes.
@main @MainActor final class Year {
  private let began = ContinuousClock.now
  private let customers = Customers()
  private let cluster: ProcessCluster
  private var members = Array(0..<4)
  private var revision = 1
  private var minted: UInt64 = 0
  private var accounts: UInt64 = 0
  private var admin: ApplicationClient<Bank>
  /// The genesis after the latest recovery.
  private var successor: Genesis?
  private var load: Task<Void, Never>?
  /// A backup of the successor's first state, which no history leads to.
  private var firstState: String?
  /// The copies of histories that were taken off disks before those were lost.
  private var histories: [String] = []

  static func main() async {
    guard CommandLine.arguments.count == 1 else {
      Program(
        name: "Year", summary: "the example bank", version: "",
        commands: [NodeCommand.command(of: [release])]
      ).main()
    }
    do { try await Year().run() } catch { fail("\(error)") }
  }

  private init() throws {
    cluster = try ProcessCluster(stopped: 4, program: "/proc/self/exe") {
      try $0.genesis(of: Release<NoApplication>.self) { _ in Release() }
    }
    print("The data and logs are in \(cluster.folder.path).")
    admin = try Self.connect(to: cluster.folder.genesis, in: cluster)
  }

  private static func connect(to genesis: Genesis, in cluster: ProcessCluster) throws
    -> ApplicationClient<Bank>
  {
    let peers = (0..<8).map { (ReplicaID(UInt32($0)), cluster.address(of: $0)) }
    return try ApplicationClient(
      genesis: genesis, peers: Dictionary(uniqueKeysWithValues: peers), key: key("admin"),
      timeout: .minutes(3))
  }

  // MARK: The year

  private func run() async throws {
    for id in 0..<4 { try start(id) }
    try await mint((0..<4).map { key("payer \($0)").publicKey })
    load = Task { [customers, admin] in await customers.run(admin) }
    try await grow()
    try await upgrade()
    for id in 0..<4 { try await replace(id, by: id + 4) }
    try await grow()
    try await upgrade()
    // More epochs than one manifest holds.
    for delay in 10..<17 {
      try network("set batch-delay=\(delay)ms")
      try network("show --wait")
    }
    try cluster.run("node backup r4/data backup")
    for id in members { try await replaceKey(of: id) }
    try await loseOneDisk()
    try await loseTwoDisks()
    try await split()
    try await grow()
    load?.cancel()
    await load?.value
    let count = try await customers.audit(with: admin, minted: minted)
    guard try await admin.read(Bank.migrations.all).rows.map(\.key) == [1, 2] else {
      fail("a migration is missing")
    }
    try await verifyLastHistory()
    print(
      "\(count) accounts have all the money; \(customers.payments) payments and \(customers.reads.load(ordering: .relaxed)) reads were linearisable."
    )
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
    if revision == 1 { try rehearse() }
    revision += 1
    try network("upgrade --revision \(revision)")
    let ids = members
    for id in ids.dropFirst() {
      guard try await admin.governance().parameters.revision < revision else {
        fail("no quorum runs the revision")
      }
      try start(id)
      try await expect("r\(id) votes") { await self.votes(id) }
    }
    try await expect("the late member stops") {
      try self.cluster.log(of: ids[0]).contains("runs revision \(self.revision)")
    }
    try start(ids[0])
    try await expectHealth("upgraded to revision \(revision)")
  }

  private func replace(_ old: Int, by new: Int) async throws {
    try cluster.prepare(new, knowing: members[2])
    try network("add \(new) r\(new)/key")
    try network("remove \(old)")
    members.append(new)
    try start(new)
    try network("show --wait")
    cluster.kill(old)
    members.removeAll { $0 == old }
    try await expectHealth("replaced r\(old) by r\(new)")
  }

  private func replaceKey(of id: Int) async throws {
    try FileManager.default.removeItem(atPath: "\(cluster.folder.path)/r\(id)/key")
    try cluster.run("keygen --out r\(id)/key")
    try network("replace \(id) r\(id)/key")
    try network("show --wait")
    try start(id)
    try await expectHealth("replaced the key of r\(id)")
  }

  private func split() async throws {
    let block = try await admin.read(Bank.migrations.all).block.rawValue + 500
    for id in [4, 5] { try start(id, bug: block) }
    try await expect("all report the split") {
      try self.members.allSatisfy { try self.cluster.log(of: $0).contains("r4,r5 | r6,r7") }
    }
    let found = try cluster.run("node inspect r4/data r6/data", exitingWith: 1).map(\.text).joined()
    guard ["\"block\":\(block)", "balances", key("lucky").publicKey.hex].allSatisfy(found.contains)
    else { fail("the bug is in block \(block): \(found)") }
    for id in members { cluster.kill(id) }
    try await recover(from: members.map { "r\($0)/data" }, after: "split the state")
  }

  private func wipe(_ id: Int) throws {
    cluster.kill(id)
    let copy = "\(cluster.folder.path)/history-\(histories.count)"
    try FileManager.default.moveItem(atPath: history(of: id), toPath: copy)
    histories.append(copy)
    try FileManager.default.removeItem(atPath: cluster.data(of: id))
  }

  private func loseOneDisk() async throws {
    try wipe(7)
    try start(7)
    try await expectHealth("lost one disk")
  }

  private func loseTwoDisks() async throws {
    for id in members { cluster.kill(id) }
    for id in [4, 6] { try wipe(id) }
    try await recover(from: ["r5/data", "r7/data", "backup"], after: "lost two disks")
  }

  /// Continues under a successor genesis. No node may be running.
  private func recover(from folders: [String], after incident: String) async throws {
    load?.cancel()
    await load?.value
    let succession = try Succession(
      of: successor ?? cluster.folder.genesis,
      sources: folders.map {
        try DataFolder("\(cluster.folder.path)/\($0)").readSource()
      })
    try verifyHistory(upTo: succession.checkpoint?.sequence, with: folders)
    let successors = try members.map { id in
      try DataFolder(cluster.data(of: id) + ".next").recover(
        succession, with: Deployment(Release<Release<Release<NoApplication>>>(), revision: 1))
    }
    try require(Set(successors).count == 1, "the members compute different successors")
    try TextFile.write(successors[0].encoded, to: "\(cluster.folder.path)/genesis")
    successor = successors[0]
    admin = try Self.connect(to: successors[0], in: cluster)
    let backup = "first-state-\(successors[0].digest.short)"
    try cluster.run("node backup r\(members[0])/data.next \(backup)")
    firstState = "\(cluster.folder.path)/\(backup)"
    for id in members {
      try? wipe(id)
      try FileManager.default.moveItem(
        atPath: cluster.data(of: id) + ".next", toPath: cluster.data(of: id))
      try start(id)
    }
    load = Task { [customers, admin] in await customers.run(admin) }
    try await expectHealth("\(incident), and recovered up to block \(succession.lastKept)")
  }

  // MARK: History

  private func history(of id: Int) -> String { "\(cluster.folder.path)/r\(id)/history" }

  /// The present network's files in the folders of all former and present members, and in their copies.
  private func history(_ application: some ReplicatedApplication, with journals: [String] = [])
    throws -> History
  {
    let genesis = successor ?? cluster.folder.genesis
    let folders = (histories + (0..<8).map(history)).filter { folder in
      let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
      return names.contains { $0.contains(genesis.digest.hex.prefix(8)) }
    }
    var history = try History(
      application, genesis: genesis,
      folders: folders + journals.map { "\(cluster.folder.path)/\($0)" })
    history.backup = firstState
    return history
  }

  /// The history must lead to the state in `certified`, which is the network's last certified one.
  private func verifyHistory(upTo certified: SequenceNumber?, with journals: [String]) throws {
    let start = ContinuousClock.now
    let report = try history(Release<Release<Release<NoApplication>>>(), with: journals).verify()
    guard report.verdict == .verified, report.lastCertified >= certified ?? SequenceNumber(.max)
    else {
      fail("the history should reach block \(certified as Any): \(report)")
    }
    print("verified in \((.now - start).components.seconds) s: \(report)")
  }

  private func verifyLastHistory() async throws {
    let stable = await admin.statuses(within: .seconds(5)).values.compactMap {
      $0["stable"]?.unsigned
    }.max()
    for id in members { cluster.stop(id) }
    try verifyHistory(upTo: stable.map { SequenceNumber($0) }, with: [])
  }

  /// Tries the second revision on the running network's history.
  private func rehearse() throws {
    let rehearsal = try history(Release<Release<NoApplication>>()).rehearse()
    guard rehearsal.verdict == .passed else { fail("\(rehearsal)") }
    print(rehearsal)
  }

  // MARK: Processes

  private func start(_ id: Int, bug: UInt64? = nil) throws {
    cluster.kill(id)
    let peers = members.map { "\($0)=\(cluster.address(of: $0))" }.joined(separator: ",")
    try cluster.start(
      id, ["--peers", peers, "--history", history(of: id)],
      environment: ["REVISION=\(revision)", "BUG=\(bug.map(String.init) ?? "")"])
  }

  /// Each call is a new client, which knows only the genesis and one address.
  private func network(_ words: String) throws {
    let peer = "\(members[2])=\(cluster.address(of: members[2]))"
    try cluster.run("network --genesis genesis --peers \(peer) --key admin.key \(words)")
  }

  // MARK: Expectations

  private func votes(_ id: Int) async -> Bool {
    await admin.statuses(within: .seconds(1))[ReplicaID(UInt32(id))]?["votes"] == .bool(true)
  }

  private func expect(_ name: String, _ holds: () async throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(90)
    while try await !holds() {
      guard .now < end else { fail("waited in vain until \(name)") }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  private func expectHealth(_ event: String) async throws {
    for id in members {
      try await expect("r\(id) votes") { await self.votes(id) }
      guard try !cluster.log(of: id).contains("proven to be faulty") else {
        fail("r\(id) has evidence")
      }
    }
    let goal = customers.payments + 100
    try await expect("customers are served") { self.customers.payments > goal }
    print("\((.now - began).components.seconds) s: \(event)")
    fflush(nil)
  }
}

import Testing

@testable import Witan

/// Senders pay for the work that they cause.
struct AccountTests {
  private let heavy = WorkAccount.Owner.machine(1)
  private let light = WorkAccount.Owner.machine(2)

  @Test func `a sender rests after its work only while others are active`() {
    var accounts = WorkAccounts()
    var now = Micros.seconds(10)
    func restsAfterWork() -> Bool {
      accounts.recordFrame(of: 100, from: heavy, at: now)
      accounts.charge(.milliseconds(100), to: heavy, at: now)
      return accounts.isResting(heavy, at: now + .milliseconds(100))
    }
    #expect(!restsAfterWork())
    accounts.recordFrame(of: 100, from: light, at: now)
    accounts.charge(.milliseconds(1), to: light, at: now)
    #expect(restsAfterWork())
    let rests = (
      accounts.isResting(light, at: now), accounts.isResting(heavy, at: now + .seconds(1))
    )
    #expect(rests == (false, false))
    now = now + .seconds(5)
    #expect(!restsAfterWork())
    #expect(accounts[heavy].work == .milliseconds(300) && accounts[heavy].bytes == 300)
  }

  @Test func `the accounts of idle machines are forgotten`() {
    var accounts = WorkAccounts()
    for number in 0..<UInt64(3 * WorkAccounts.limit) {
      accounts.recordFrame(of: 1, from: .machine(100 + number), at: Micros(number))
      if number.isMultiple(of: 64) { accounts.recordFrame(of: 1, from: light, at: Micros(number)) }
    }
    #expect(accounts.all.count <= WorkAccounts.limit)
    #expect(accounts[light].bytes == UInt64(3 * WorkAccounts.limit / 64))
  }

  @Test func `more connections get a machine neither all the room nor more turns`() {
    var queue = ClientQueue<Int>(countLimit: 1_000, byteLimit: .max)
    func add(from connection: UInt64, on machine: UInt64) -> Bool {
      let entry = ClientQueue.Entry(item: 0, size: 1, connection: connection, machine: machine)
      return queue.add(entry, service: ClientQueue<Int>.quantum) == nil
    }
    #expect((0..<2_000).count { add(from: $0, on: 1) } == 750)
    #expect((0..<100).allSatisfy { _ in add(from: 5_000, on: 2) })
    let served = (0..<200).compactMap { _ in queue.next { _, _ in true }?.machine }
    #expect(served.count { $0 == 2 } == 100)
  }

  @Test func `new keys leave room for other machines and for administrators`() throws {
    let cluster = try ManualCluster()
    var mempool = Mempool()
    var keys: UInt64 = 0
    func add(_ operation: [UInt8], from sender: WorkAccount.Owner) -> Bool {
      keys += 1
      let client = PublicKey(bytes: SHA256.hash(keys.encoded).bytes) ?? PublicKey()
      let request = Request(
        client: client, number: 1, expiry: 1, operations: [operation], signature: Signature())
      return (try? mempool.add(request, from: sender, at: cluster.now)) == true
    }
    while add([1], from: heavy) {}
    #expect(mempool.count <= Mempool.countLimit * 3 / 4 && add([1], from: light))
    var machine: UInt64 = 2
    while add([1], from: .machine(machine)) {
      while add([1], from: .machine(machine)) {}
      machine += 1
    }
    #expect(add(Directive.approve(.restrict(true)).operation, from: heavy))
  }

  @Test func `an unrequested block is dropped before it is checked`() throws {
    var cluster = try ManualCluster(faulty: [3])
    let block = cluster.block(1, [cluster.request(1)])
    let frame = Message.block(cluster.seal(.block, block, at: 1, by: 3)).encoded
    cluster.handle(.frame(frame, from: .replica(3)), at: 0)
    #expect(cluster.nodes[0].latest.isEmpty)
    let account = try #require(cluster.nodes[0].host.accounts[.replica(3)])
    #expect(account.work == 0 && account.wastedBytes > 0)
    #expect(account.bytes == UInt64(frame.count))
  }

  @Test func `a member's account has its last vote and its clock`() throws {
    var cluster = try ManualCluster(faulty: [3])
    let block = cluster.block(1, [cluster.request(1)])
    let body = StatusBody(
      isChangingView: false, stable: 0, held: 0, time: cluster.moment.timeOfDay + .seconds(7))
    for message in [cluster.prepare(block, by: 3), .status(cluster.seal(.status, body, by: 3))] {
      cluster.handle(.frame(message.encoded, from: .replica(3)), at: 0)
    }
    let account = try #require(cluster.nodes[0].host.accounts[.replica(3)])
    #expect(account.lastVote == cluster.moment.timeOfDay && account.clockOffset == .seconds(7))
    #expect(account.work > 0 && account.wastedBytes == 0)
  }
}

import Testing

@testable import Witan

/// Senders pay for the work that they cause.
struct AccountTests {
  private let heavy = WorkAccount.Owner.machine(1)
  private let light = WorkAccount.Owner.machine(2)

  @Test func `a sender rests after its work only while a lighter one is active`() {
    var accounts = WorkAccounts()
    var now = Micros.seconds(10)
    func restsAfterWork() -> Bool {
      accounts.recordFrame(of: 100, from: heavy, at: now)
      accounts.charge(.milliseconds(100), to: heavy, at: now)
      return accounts.isResting(heavy, at: now + .milliseconds(100))
    }
    accounts.recordFrame(of: 100, from: light, at: now)
    #expect(!restsAfterWork(), "a frame that wasn't accepted doesn't count")
    accounts.recordActivity(of: light, at: now)
    accounts.charge(.milliseconds(1), to: light, at: now)
    #expect(restsAfterWork())
    let rests = (
      accounts.isResting(light, at: now), accounts.isResting(heavy, at: now + .seconds(1))
    )
    #expect(rests == (false, false))
    accounts.charge(.milliseconds(500), to: light, at: now)
    #expect(!restsAfterWork(), "the other one is heavier by now")
    now = now + .seconds(5)
    #expect(!restsAfterWork())
    #expect(accounts[heavy].work == .milliseconds(400) && accounts[heavy].bytes == 400)
  }

  @Test func `after expensive requests, a sender pays for further ones in advance`() throws {
    let request = try ManualCluster().request(1)
    var accounts = WorkAccounts()
    var now = Micros.seconds(10)
    func acceptedBeforeRest() -> Int {
      accounts.recordActivity(of: light, at: now)
      return (0..<1_000).prefix { _ in
        accounts.charge(accepted: request, to: heavy, at: now)
        return !accounts.isResting(heavy, at: now)
      }.count
    }
    accounts.record(1, of: heavy, at: now)
    #expect(acceptedBeforeRest() > 20)
    for _ in 0..<4 {
      accounts.charge(executed: request, work: .milliseconds(10), to: heavy, at: now)
    }
    now = now + .milliseconds(500)
    #expect(acceptedBeforeRest() == 1)
  }

  @Test func `a sender's backlog is short beside a lighter one, and bounded without`() {
    var accounts = WorkAccounts()
    var now = Micros.seconds(10)
    func waits() -> [Bool] {
      [1 << 10, 64 << 10, 1 << 20].map { accounts.hasBacklog(heavy, of: $0, at: now) }
    }
    _ = accounts.times.delay(ofBlockProposedAt: now, executedAt: now)
    accounts.record(1, of: heavy, at: now)
    #expect(waits() == [false, false, true])
    accounts.recordActivity(of: light, at: now)
    #expect(waits() == [false, true, true])
    now = now + .seconds(2)
    #expect(waits() == [false, false, false], "a halted network still answers")
  }

  @Test func `a flooder that begins as the lightest machine rests while the other one waits`()
    throws
  {
    let request = try ManualCluster().request(1)
    var accounts = WorkAccounts()
    let now = Micros.seconds(10)
    _ = accounts.times.delay(ofBlockProposedAt: now, executedAt: now)
    accounts.recordActivity(of: light, at: now)
    accounts.record(.milliseconds(5), of: light, at: now)
    accounts.charge(accepted: request, to: heavy, at: now)
    let waits = accounts.hasBacklog(heavy, of: 64 << 10, at: now)
    #expect(accounts.lightest?.owner == heavy && waits)
    for _ in 0..<1_000 { accounts.charge(accepted: request, to: heavy, at: now) }
    let rests = accounts.isResting(heavy, at: now)
    #expect(rests)
  }

  @Test func `requests through other members prolong a rest, but begin none`() {
    var accounts = WorkAccounts()
    var now = Micros.seconds(10)
    accounts.recordActivity(of: light, at: now)
    accounts.charge(request: .milliseconds(50), to: heavy, at: now)
    for isResting in [true, false] {
      accounts.charge(foreign: .milliseconds(100), at: now)
      let rests = accounts.isResting(heavy, at: now + .milliseconds(150))
      #expect(rests == isResting)
      now = now + .milliseconds(500)
    }
  }

  @Test func `changes are charged for their save, but not for the sync of a small one`() {
    var times = BlockTimes()
    times.recordSave(of: 100, after: .milliseconds(8))
    #expect(times.timeToSave(100) == 100)
    times.recordSave(of: 999_950, after: .milliseconds(196))
    #expect(times.timeToSave(10_000) == .milliseconds(2))
  }

  @Test(arguments: [false, true])
  func `a sender also rests for the time that its work has waited for a processor`(isBusy: Bool) {
    var accounts = WorkAccounts()
    let now = Micros.seconds(10)
    accounts.recordActivity(of: light, at: now)
    accounts[heavy].checkedSince = now - .milliseconds(isBusy ? 30 : 2)
    accounts.charge(check: .milliseconds(2), on: 2, to: heavy, at: now)
    let rests = accounts.isResting(heavy, at: now)
    #expect(rests == isBusy)
  }

  @Test func `a directive is charged to its sender`() throws {
    let cluster = try ManualCluster()
    let names = (0..<5_000).map { ("name \($0)", UInt64(1)) }
    let change = NetworkChange.set(Dictionary(uniqueKeysWithValues: names))
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: [change.operation],
      signature: Signature())
    var accounts = WorkAccounts()
    accounts.recordActivity(of: light, at: cluster.now)
    accounts.charge(accepted: request, to: .replica(3), at: cluster.now)
    #expect(accounts[.replica(3)].work > .milliseconds(40))
    #expect(!accounts.mayForward(.replica(3), at: cluster.now))
  }

  @Test func `a block is charged for its delay, and not for round trips or earlier blocks`() {
    var times = BlockTimes()
    func delay(_ proposed: UInt64, _ executed: UInt64) -> UInt64 {
      times.delay(ofBlockProposedAt: .milliseconds(proposed), executedAt: .milliseconds(executed))
        .rawValue / 1_000
    }
    #expect([delay(0, 100), delay(10, 110), delay(200, 351), delay(210, 360)] == [0, 0, 50, 9])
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
    #expect(account.work < WorkAccounts.signatureWork && account.wastedBytes > 0)
    #expect(account.bytes == UInt64(frame.count))
  }

  /// Whether r3 rests at r0, which has an active client, after it has sent these messages.
  private func rests(after messages: [Message], in cluster: inout ManualCluster) -> Bool {
    cluster.nodes[0].host.engine.accounts.recordActivity(of: light, at: cluster.now)
    for message in messages { cluster.handle(.frame(message.encoded, from: .replica(3)), at: 0) }
    return cluster.nodes[0].host.engine.accounts.isResting(.replica(3), at: cluster.now)
  }

  @Test func `a member rests for useless votes, and not for those that count`() throws {
    var cluster = try ManualCluster(faulty: [3])
    let vote = cluster.prepare(cluster.block(1, [cluster.request(1)]), by: 3)
    #expect(!rests(after: [vote], in: &cluster))
    #expect(rests(after: Array(repeating: vote, count: 200), in: &cluster))
  }

  @Test(arguments: [1, 9] as [View])
  func `a member rests for a long view-change only if that is for a distant view`(view: View) throws
  {
    var cluster = try ManualCluster(faulty: [3]) { $0 = Parameters() }
    let locks = (UInt64(1)...100).map { cluster.lock(cluster.block(SequenceNumber($0), [])) }
    let change = Message.viewChange(cluster.viewChange(to: view, by: 3, locks: locks))
    #expect(rests(after: [change], in: &cluster) == (view == 9))
  }

  @Test func `a member's forwarded requests are dropped, and its votes don't wait`() throws {
    var cluster = try ManualCluster(faulty: [3])
    let requests = (UInt64(1)...500).map { Message.request(cluster.request(1, by: $0)) }
    #expect(!rests(after: requests, in: &cluster))
    #expect(cluster.nodes[0].host.waitingRequests < 200)
    #expect(cluster.nodes[0].host.accounts[.replica(3)]?.wastedBytes ?? 0 > 0)
  }

  @Test func `a member rests sooner for useless questions than for useless votes`() throws {
    var cluster = try ManualCluster(faulty: [3])
    let vote = cluster.prepare(cluster.block(1, [cluster.request(1)]), by: 3)
    let question = cluster.seal(.fetchRequests, MissingRequests(indices: [0]), at: 1, by: 3)
    var control = cluster
    #expect(!rests(after: Array(repeating: vote, count: 60), in: &control))
    #expect(rests(after: Array(repeating: .fetchRequests(question), count: 60), in: &cluster))
  }

  enum Sending: CaseIterable { case flood, throughMember, singleCall, withoutCompetition }

  @Test(arguments: Sending.allCases)
  func `only a flood waits for a lighter sender's request, and for no more than the batch delay`(
    sending: Sending
  ) throws {
    var cluster = try ManualCluster { $0.batchDelay = .milliseconds(20) }
    let now = cluster.now
    func receive(from sender: WorkAccount.Owner, client: UInt64) {
      let request = cluster.request(1, by: client)
      cluster.nodes[0].host.engine.receive(request, from: nil, paidBy: sender)
      cluster.perform(at: 0)
      cluster.run()
    }
    cluster.nodes[0].host.engine.accounts.recordActivity(of: light, at: now)
    if sending != .withoutCompetition {
      cluster.nodes[0].host.engine.accounts.charge(request: .milliseconds(100), to: heavy, at: now)
    }
    if sending == .flood {
      cluster.handle(.clientJoined(7, machine: 1), at: 0)
      cluster.handle(.frame(Call.request(cluster.request(1)).encoded, from: .client(7)), at: 0)
    }
    receive(from: sending == .flood || sending == .singleCall ? heavy : .replica(3), client: 1)
    let waits = sending == .flood || sending == .throughMember
    #expect(cluster[0].executed == (waits ? 0 : 1))

    var alone = cluster
    alone.elapse(.milliseconds(21))
    #expect(alone[0].executed == 1)
    receive(from: light, client: 2)
    #expect(cluster[0].executed == (waits ? 1 : 2) && cluster.nodes[0].host.waitingRequests == 0)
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

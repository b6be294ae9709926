import Testing
import WitanCrypto

@testable import Witan

struct MempoolTests {
  static let authority = SimulatedAuthority(seed: 3)

  /// A request with an empty signature.
  private func request(_ number: UInt64, of client: UInt64, bytes: Int = 8) -> Request {
    Request(
      client: Self.authority.signer(client).publicKey, number: number, expiry: 9,
      operations: [Array(repeating: 1, count: bytes)], signature: Signature())
  }

  /// Adds a client's requests until one is refused, and returns the number that were accepted.
  private func fill(
    _ mempool: inout Mempool, by client: UInt64, bytes: Int = 8, isAdmitted: Bool = true
  ) -> Int {
    var number: UInt64 = 0
    while true {
      let request = request(number, of: client, bytes: bytes)
      let isFull = mempool.makeRoom() != nil
      guard !isFull, (try? mempool.add(request, at: 0)) != nil else { return Int(number) }
      if isAdmitted { mempool.admit(request.digest, at: 0) }
      number += 1
    }
  }

  @Test func `one client may fill half of the mempool, by number and by bytes`() {
    var mempool = Mempool()
    #expect(fill(&mempool, by: 1) == Mempool.countLimit / 2)
    mempool = Mempool()
    _ = fill(&mempool, by: 1, bytes: 1 << 16)
    #expect(mempool.bytes <= mempool.byteLimit / 2 + (1 << 17))
    #expect(mempool.bytes > mempool.byteLimit / 2 - (1 << 17))
  }

  @Test func `other clients' requests are accepted while one client floods`() throws {
    var mempool = Mempool()
    _ = fill(&mempool, by: 0)
    for client in UInt64(1)...100 {
      for number in UInt64(0)..<10 {
        let request = request(number, of: client)
        #expect(try mempool.add(request, at: 0))
        mempool.admit(request.digest, at: 0)
      }
      #expect(throws: Refusal.busy) { try mempool.add(request(1 << 20, of: 0), at: 0) }
    }
  }

  @Test(arguments: [8, 60_000])
  func `requests that await admission take at most half of the mempool`(bytes: Int) throws {
    var mempool = Mempool()
    for client in UInt64(1)...3 {
      _ = fill(&mempool, by: client, bytes: bytes, isAdmitted: false)
    }
    #expect(mempool.count <= Mempool.countLimit / 2 + 1)
    #expect(mempool.bytes <= mempool.byteLimit / 2 + (1 << 17) && mempool.ready == 0)
    // The last request is removed unless it is admitted at once.
    let (slow, quick) = (request(0, of: 9, bytes: bytes), request(1, of: 9, bytes: bytes))
    #expect(try mempool.add(slow, at: 0))
    #expect(mempool.makeRoom() == slow)
    #expect(try mempool.add(quick, at: 0))
    mempool.admit(quick.digest, at: 0)
    #expect(mempool.makeRoom() == nil && mempool[quick.digest] != nil)
  }

  @Test(arguments: [false, true])
  func `a forwarded request displaces only pending ones of its client`(isAdmitted: Bool) throws {
    var engine = try ManualCluster().nodes[0].host.engine
    let count = fill(&engine.mempool, by: 1, bytes: 60_000, isAdmitted: isAdmitted)
    let (other, next) = (request(1, of: 2), request(UInt64(count), of: 1, bytes: 60_000))
    engine.receive(other, isForwarded: false)
    engine.receive(next, isForwarded: false)
    #expect(engine.mempool[next.digest] == nil)
    engine.receive(next, isForwarded: true)
    #expect((engine.mempool[next.digest] == nil) == isAdmitted)
    #expect(engine.mempool[other.digest] != nil && engine.mempool.count == count + 1)
  }

  @Test(arguments: [8, 60_000])
  func `many flooding clients don't exceed the limits`(bytes: Int) {
    var mempool = Mempool()
    for client in UInt64(0)..<40 {
      _ = fill(&mempool, by: client, bytes: bytes)
      #expect(mempool.count <= Mempool.countLimit)
      #expect(mempool.bytes <= mempool.byteLimit)
    }
  }

  @Test func `many small operations count with their memory`() {
    let tiny = Request(
      client: Self.authority.signer(0).publicKey, number: 1, expiry: 1,
      operations: Array(repeating: [1], count: 4_096), signature: Signature())
    #expect(tiny.footprint > 40 * tiny.operationBytes)
  }

  @Test func `removed requests take no memory`() throws {
    var mempool = Mempool()
    // A request that stays must not keep the memory of others.
    let stuck = request(0, of: 99)
    #expect(try mempool.add(stuck, at: 0))
    for round in UInt64(0)..<20 {
      let requests = (0..<1_000).map { request(round * 1_000 + $0, of: $0 % 7) }
      for request in requests { #expect(try mempool.add(request, at: Micros(round))) }
      for request in requests {
        let isGone = mempool.remove(request.digest)
        #expect(isGone)
      }
      #expect(mempool.count == 1 && mempool.bytes == stuck.footprint && mempool.ready == 0)
    }
    let entries = Mirror(reflecting: mempool).children.first { $0.label == "entries" }
    #expect(entries.map { Mirror(reflecting: $0.value).children.count <= 2_048 } == true)
  }

  @Test func `a request is ready from its admission until its proposal`() throws {
    var mempool = Mempool()
    let requests = (0..<3).map { request(UInt64($0), of: 1) }
    for request in requests { #expect(try mempool.add(request, at: 5)) }
    #expect(try mempool.add(requests[0], at: 6) == false)
    #expect(mempool.ready == 0 && mempool.recordProposed([requests[2].digest]).isEmpty)
    for request in requests { mempool.admit(request.digest, at: 7) }
    #expect(mempool.ready == 2)
    let stranger = request(9, of: 1).digest
    #expect(mempool.recordProposed([requests[0].digest, stranger]) == [requests[0]])
    #expect(mempool.recordProposed([requests[0].digest]).isEmpty)
    #expect(mempool.ready == 1)
    #expect(mempool.recordReturned([requests[1].digest]).isEmpty, "no block had it")
    // All requests of the client, in order.
    #expect(mempool.recordReturned([requests[0].digest]) == [requests[0], requests[1]])
    #expect(mempool.ready == 2)
    #expect(mempool.beginView() == requests)
    #expect(mempool.ready == 3)
  }

  @Test func `requests are forwarded to the leader, which owes them from then on`() throws {
    var mempool = Mempool()
    let requests = (0..<4).map { request(UInt64($0), of: 1) }
    for request in requests {
      #expect(try mempool.add(request, at: 0))
      mempool.admit(request.digest, at: 20)
    }
    func overdue(at now: Micros) -> Mempool.OverdueRequests {
      mempool.overdue(at: now, after: 100, again: 1_000, among: 4) { $0 == requests[3] }.overdue
    }
    var early = overdue(at: 119)
    #expect(early.requests.isEmpty && !early.isOverdue)
    _ = mempool.recordProposed([requests[0].digest])
    early = overdue(at: 120)
    #expect(early.requests == [requests[1], requests[2]], "one is proposed and one is void")
    #expect(early.isOverdue && early.validationTime == 20)
    #expect(mempool[requests[3].digest] == nil)
    let soon = overdue(at: 500)
    #expect(soon.requests.isEmpty && soon.isOverdue)
    #expect(overdue(at: 1_120).requests == [requests[1], requests[2]])
    // The next leader may not have them.
    _ = mempool.beginView()
    #expect(overdue(at: 1_121).requests == [requests[0], requests[1], requests[2]])
  }

  @Test func `the number of requests forwarded at once is limited`() throws {
    var mempool = Mempool()
    for number in UInt64(0)..<1_000 {
      let request = request(number, of: number)
      #expect(try mempool.add(request, at: 0))
      mempool.admit(request.digest, at: 0)
    }
    let (overdue, void) = mempool.overdue(at: 9, after: 1, again: 1, among: 4) { _ in false }
    #expect(overdue.requests.count == 64 && void.isEmpty)
    // The leader proposes what this member and the others forwarded, then works through the queue, then stops.
    let counts = [67, 200, 200].map { (proposed: UInt64) in
      _ = mempool.recordProposed((0..<proposed).map { request($0, of: $0).digest })
      return mempool.overdue(at: 10, after: 1, again: 1, among: 4) { _ in false }.overdue.requests
        .count
    }
    #expect(counts == [64, 1, 64])
  }
}

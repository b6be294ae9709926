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

  /// Adds and admits a request under a new key. Returns the numbers of the refused requests.
  @discardableResult
  private func add(
    _ number: UInt64, from machine: UInt64, bytes: Int = 8, at now: Micros = 0,
    to mempool: inout Mempool
  ) -> [UInt64] {
    let request = request(number, of: number, bytes: bytes)
    defer { mempool.markAdmitted(request.digest, at: now) }
    return mempool.add(request, from: .address(machine), at: now).map(\.number)
  }

  @Test func `a request is refused only with the copy of its last sender`() {
    var mempool = Mempool()
    let copied = request(1, of: 1)
    add(1, from: 666, to: &mempool)
    #expect(mempool.shedLoad(afterServing: [.address(666)], at: .seconds(1)).isEmpty)
    #expect(mempool.addCopy(of: copied, from: .address(1), at: .seconds(1)) == [])
    #expect(mempool.addCopy(of: copied, from: .address(1), at: .seconds(1)) == nil)
    // The client's own copy hasn't waited as long as the first one.
    #expect(mempool.shedLoad(afterServing: [.address(1), .address(666)], at: .seconds(2)).isEmpty)
    #expect(mempool.takeDroppedCopies().map(\.sender) == [.address(666)])
    #expect(mempool.senders(of: copied.digest) == [.address(1)])
    #expect(mempool.shedLoad(afterServing: [.address(1)], at: .seconds(3)) == [copied])
    #expect(!mempool.isCharged)
  }

  @Test(arguments: [64, 65] as [UInt64])
  func `an unserved sender is refused only beside more than 64 addresses`(addresses: UInt64) {
    var mempool = Mempool()
    for address in 1...addresses { add(address, from: address, to: &mempool) }
    add(99, from: addresses, to: &mempool)
    _ = mempool.recordProposed([request(99, of: 99).digest], pace: ExecutionPace(), at: .seconds(2))
    let refused = (0..<20).flatMap { _ in mempool.shedLoad(afterServing: [], at: .seconds(2)) }
    #expect(refused.count == (addresses > 64 ? 65 : 0))
  }

  @Test(arguments: [8, 200_000])
  func `a sender may fill the mempool, and then gives way to others and to directives`(bytes: Int) {
    var mempool = Mempool()
    var count: UInt64 = 0
    while add(count, from: 1, bytes: bytes, to: &mempool).isEmpty { count += 1 }
    #expect((mempool.byteLimit - 2 * bytes...mempool.byteLimit).contains(mempool.bytes))
    #expect(add(1 << 20, from: 2, bytes: bytes, to: &mempool) == [count - 1])
    let directive = Request(
      number: 1, expiry: 1, operations: [Directive.approve(.restrict(true)).operation],
      signer: Self.authority.signer(0), chain: .zero)
    #expect(!mempool.add(directive, from: .address(1), at: 0).contains(directive))
  }

  @Test func `a request is refused after two seconds behind backlogs, and not behind single calls`()
  {
    var mempool = Mempool()
    func shed(afterServing address: UInt64, at seconds: UInt64) -> [UInt64] {
      mempool.shedLoad(afterServing: [.address(address)], at: .seconds(seconds)).map(\.number)
    }
    for number in UInt64(1)...2 { add(number, from: number, to: &mempool) }
    for second in UInt64(1)...5 { #expect(shed(afterServing: 99, at: second) == []) }
    #expect(shed(afterServing: 1, at: 6) == [])
    #expect(add(3, from: 1, at: .seconds(6), to: &mempool) == [])
    #expect(shed(afterServing: 1, at: 7) == [1], "the other sender has had no turn")
    #expect(shed(afterServing: 1, at: 8) == [3])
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
    _ = mempool.add(stuck, at: 0)
    for round in UInt64(0)..<20 {
      let requests = (0..<1_000).map { request(round * 1_000 + $0, of: $0 % 7) }
      for request in requests { _ = mempool.add(request, at: Micros(round)) }
      for request in requests {
        let isGone = mempool.remove(request.digest)
        #expect(isGone)
      }
      #expect(mempool.count == 1 && mempool.bytes <= 1_024 && mempool.ready == 0)
    }
    let entries = Mirror(reflecting: mempool).children.first { $0.label == "entries" }
    #expect(entries.map { Mirror(reflecting: $0.value).children.count <= 2_048 } == true)
  }

  @Test func `a request is ready from its admission until its proposal`() throws {
    var mempool = Mempool()
    let requests = (0..<3).map { request(UInt64($0), of: 1) }
    for request in requests { _ = mempool.add(request, at: 5) }
    #expect(mempool.add(requests[0], at: 6).isEmpty && mempool.count == 3)
    #expect(
      mempool.ready == 0
        && mempool.recordProposed([requests[2].digest], pace: ExecutionPace(), at: 7).isEmpty)
    for request in requests { mempool.markAdmitted(request.digest, at: 7) }
    #expect(mempool.ready == 2)
    let stranger = request(9, of: 1).digest
    #expect(mempool.recordTaken([requests[0].digest, stranger]) == [requests[0].digest])
    #expect(
      mempool.recordProposed([requests[0].digest, stranger], pace: ExecutionPace(), at: 7) == [
        requests[0]
      ])
    #expect(mempool.recordProposed([requests[0].digest], pace: ExecutionPace(), at: 7).isEmpty)
    #expect(mempool.ready == 1)
    #expect(mempool.recordReturned([requests[1].digest]).isEmpty, "no block had it")
    // All requests of the client, in order.
    #expect(mempool.recordReturned([requests[0].digest]) == [requests[0], requests[1]])
    #expect(mempool.ready == 2)
    #expect(mempool.beginView().isEmpty, "the queue has kept the request of another leader's block")
    #expect(mempool.ready == 3)

    // The queue also hands out requests that are in such a block.
    mempool.recordProposed([requests[2].digest], pace: ExecutionPace(), at: 8)
    #expect(
      mempool.recordTaken([requests[2].digest]).isEmpty && !mempool.isQueued(requests[2].digest))
    #expect(mempool.beginView() == requests && mempool.isQueued(requests[2].digest))
  }

  @Test func `requests are forwarded to the leader, which owes them from then on`() throws {
    var mempool = Mempool()
    let requests = (0..<4).map { request(UInt64($0), of: 1) }
    for request in requests {
      _ = mempool.add(request, at: 0)
      mempool.markAdmitted(request.digest, at: 20)
    }
    func overdue(at now: Micros) -> Mempool.OverdueRequests {
      mempool.sweepOverdue(at: now, after: 100, again: 1_000, among: 4) { $0 == requests[3] }
        .overdue
    }
    var early = overdue(at: 119)
    #expect(early.requests.isEmpty && !early.isOverdue)
    _ = mempool.recordProposed([requests[0].digest], pace: ExecutionPace(), at: 7)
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
      _ = mempool.add(request, at: 0)
      mempool.markAdmitted(request.digest, at: 0)
    }
    let (overdue, void) = mempool.sweepOverdue(at: 9, after: 1, again: 1, among: 4) { _ in false }
    #expect(overdue.requests.count == 64 && void.isEmpty)
    // The leader works through a long backlog, and then stops.
    _ = mempool.recordProposed(
      (0..<200).map { request($0, of: $0).digest }, pace: ExecutionPace(), at: .seconds(2))
    let counts = [true, true, false].map { hasProgress in
      mempool.sweepOverdue(at: .seconds(2), after: 1, again: 1, among: 4, hasProgress: hasProgress)
      {
        _ in false
      }
      .overdue.requests.count
    }
    #expect(counts == [1, 0, 64])
  }
}

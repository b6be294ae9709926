import Testing
import Witan
import WitanCrypto

/// The order in which the default application proposes requests.
struct ClientTurnsTests {
  private let authority = SimulatedAuthority(seed: 5)

  private func request(_ client: UInt64, _ number: UInt64) -> Request {
    Request(
      number: number, expiry: 100, operations: [[1]], signer: authority.signer(client),
      chain: .zero)
  }

  @Test("A returning client's turn comes after those of waiting clients")
  func returning() {
    var queue = ClientTurns()
    let (first, second) = ([request(1, 1), request(2, 1)], [request(2, 2), request(1, 2)])
    for request in first { queue.append(request, from: .machine(1)) }
    #expect(queue.next(count: 9, bytes: 999) == first.map(\.digest))
    queue.remove(first.map(\.digest))
    for request in second { queue.append(request, from: .machine(1)) }
    #expect(queue.next(count: 9, bytes: 999) == second.map(\.digest))
  }

  @Test func `new keys get a machine no further turns`() {
    var queue = ClientTurns()
    for client in UInt64(0)..<1_000 { queue.append(request(client, 1), from: .machine(1)) }
    _ = queue.next(count: 100, bytes: .max)
    let honest = (1...10).map { request(5_000, $0) }
    for request in honest { queue.append(request, from: .machine(2)) }
    let next = queue.next(count: 20, bytes: .max)
    #expect(next.filter(honest.map(\.digest).contains) == honest.map(\.digest))
  }

  @Test func `a client's requests keep their order across senders`() {
    var queue = ClientTurns()
    for client in UInt64(0)..<10 { queue.append(request(client, 1), from: .machine(1)) }
    let own = [request(20, 1), request(20, 2)]
    queue.append(own[0], from: .machine(1))
    queue.append(own[1], from: .replica(3))
    #expect(queue.next(count: 20, bytes: .max).suffix(2) == own.map(\.digest))
  }

  @Test("Each client's requests are returned once and in order, in turns with others")
  func crowd() {
    var queue = ClientTurns()
    for round in UInt64(1)...3 {
      for first in stride(from: UInt64(0), to: 300, by: 100) {
        let clients = first..<first + 100
        let requests = clients.flatMap { [request($0, 2 * round), request($0, 2 * round + 1)] }
        for request in requests { queue.append(request, from: .machine(1)) }
        // No client gets a second request before each has one.
        let (early, late) = (
          queue.next(count: 100, bytes: 100_000), queue.next(count: 200, bytes: 100_000)
        )
        #expect(Set(early) == Set(requests.filter { $0.number == 2 * round }.map(\.digest)))
        #expect(Set(late) == Set(requests.filter { $0.number > 2 * round }.map(\.digest)))
        #expect(early.count + late.count == requests.count)
        queue.remove(requests.map(\.digest))
        #expect(queue.next(count: 1, bytes: 100_000).isEmpty)
      }
    }
  }

  @Test("A removed request isn't returned, and one that is added again is")
  func forgotten() {
    var queue = ClientTurns()
    let requests = (UInt64(1)...40).map { request($0 % 4, $0) }
    for request in requests { queue.append(request, from: .machine(1)) }
    queue.remove(requests.filter { $0.number % 3 == 0 }.map(\.digest))
    let taken = queue.next(count: 99, bytes: 100_000)
    #expect(Set(taken) == Set(requests.filter { $0.number % 3 != 0 }.map(\.digest)))
    queue.append(requests[0], from: .machine(1))
    queue.append(requests[0], from: .machine(1))
    #expect(queue.next(count: 9, bytes: 999) == [requests[0].digest])
  }

  @Test("Clients without a turn in one block have it in the next")
  func smallBlocks() {
    var queue = ClientTurns()
    for number in UInt64(1)...10 {
      for client in UInt64(0)..<10 { queue.append(request(client, number), from: .machine(1)) }
    }
    let first = Set((UInt64(0)..<10).map { request($0, 1).digest })
    let taken = (0..<5).flatMap { _ in queue.next(count: 2, bytes: 999) }
    #expect(taken.count == 10 && Set(taken) == first)
  }

  @Test("A request that is too large for the rest of a block keeps its turn")
  func largerThanTheRest() {
    var queue = ClientTurns()
    #expect(queue.next(count: 1, bytes: 420).isEmpty)
    let large = Request(
      number: 1, expiry: 100, operations: [Array(repeating: 1, count: 100)],
      signer: authority.signer(1), chain: .zero)
    for request in [large, request(2, 1)] { queue.append(request, from: .machine(1)) }
    #expect(queue.next(count: 9, bytes: 419).isEmpty)
    #expect(queue.next(count: 1, bytes: 420) == [large.digest])
  }
}

import Testing
import Witan
import WitanCrypto
import WitanProofs

@testable import WitanLedger

struct ClaimQueueTests {
  private let authority = SimulatedAuthority(seed: 1)

  private func request(_ number: UInt64, by client: UInt64 = 1, bytes: Int = 10) -> Request {
    Request(
      number: number, expiry: 9, operations: [[UInt8](repeating: 0, count: bytes)],
      signer: authority.signer(client), chain: .zero)
  }

  private func weight(_ difficulty: UInt64, budget: UInt64 = 1, spends: [Spend] = [])
    -> ClaimQueue.Weight
  {
    var weight = ClaimQueue.Weight()
    (weight.difficulty, weight.budget, weight.spends) = (difficulty, budget, spends)
    return weight
  }

  private func numbers(_ digests: [Digest]) -> [UInt64] {
    digests.compactMap { digest in
      (0..<100).first { number in
        (1...3).contains { request(number, by: $0).digest == digest }
      }
    }
  }

  @Test func `requests without claims take turns by sender`() {
    var queue = ClaimQueue()
    for number in UInt64(0)..<4 {
      queue.append(request(number, by: 1), from: .address(1), weight: ClaimQueue.Weight())
    }
    queue.append(request(9, by: 2), from: .address(2), weight: ClaimQueue.Weight())
    #expect(numbers(queue.next(count: 3, bytes: 9_999)) == [0, 9, 1])
  }

  @Test func `difficult claims come first and share blocks with other requests`() {
    var queue = ClaimQueue()
    for number in UInt64(10)..<20 {
      queue.append(request(number), from: .address(1), weight: weight(number))
    }
    for number in UInt64(0)..<10 {
      queue.append(request(number, by: 2), from: .address(1), weight: ClaimQueue.Weight())
    }
    #expect(numbers(queue.next(count: 4, bytes: 9_999)) == [19, 18, 0, 1])
    #expect(numbers(queue.next(count: 4, bytes: 9_999)) == [17, 16, 2, 3])
    #expect(numbers(queue.next(count: 1, bytes: 9_999)) == [15])
    #expect(numbers(queue.next(count: 1, bytes: 9_999)) == [4], "claims and others alternate")
    #expect(
      numbers(queue.next(count: 99, bytes: 9_999)).count == 10, "the rest is filled with either")
    #expect(queue.waiting == 0)
  }

  @Test func `E6 two thousand waiting proofs are kept in order`() {
    var queue = ClaimQueue()
    let requests = (1...2_000).map { request($0) }
    for request in requests {
      queue.append(request, from: .address(1), weight: weight(request.number))
    }
    #expect(queue.next(count: .max / 2, bytes: .max) == requests.reversed().map(\.digest))
  }

  @Test func `a claim that was skipped too often comes first`() {
    var queue = ClaimQueue()
    queue.append(request(0), from: .address(1), weight: weight(1))
    for number in UInt64(1)...ClaimQueue.maximumWait {
      queue.append(request(number, by: 2), from: .address(1), weight: weight(1_000))
      #expect(numbers(queue.next(count: 1, bytes: 9_999)) == [number])
    }
    queue.append(request(50, by: 2), from: .address(1), weight: weight(1_000))
    #expect(numbers(queue.next(count: 1, bytes: 9_999)) == [0])
  }

  @Test func `a block has no conflicting spends and respects its budget`() {
    let coin = Spend(owner: authority.signer(1).publicKey, thing: SHA256.hash([1]))
    var queue = ClaimQueue(blockBudget: 10)
    queue.append(request(1), from: .address(1), weight: weight(5, spends: [coin]))
    queue.append(request(2), from: .address(1), weight: weight(4, spends: [coin]))
    queue.append(request(3), from: .address(1), weight: weight(3, budget: 9))
    queue.append(request(4), from: .address(1), weight: weight(2, budget: 9))
    #expect(numbers(queue.next(count: 9, bytes: 9_999)) == [1, 3])
    #expect(numbers(queue.next(count: 9, bytes: 9_999)) == [2, 4])
  }

  @Test func `a block respects the maximum number of claims`() throws {
    let claim = SignedClaim(
      try Claim("claim", script: Array("(assert false)".utf8)), author: authority.signer(1))
    let half = [SignedClaim](repeating: claim, count: ProofRules.claimLimit / 2)
    var weight = ClaimQueue.Weight(half, [Ruling(.proved, resources: 1)])
    weight.spends = []
    var queue = ClaimQueue()
    for number in UInt64(1)...3 { queue.append(request(number), from: .address(1), weight: weight) }
    #expect(queue.next(count: 9, bytes: 9_999).count == 2)
    #expect(queue.next(count: 9, bytes: 9_999).count == 1)
  }

  @Test func `taken requests can be queued again, and removed ones are gone`() {
    var queue = ClaimQueue()
    for number in UInt64(1)...3 {
      queue.append(request(number), from: .address(1), weight: weight(number))
    }
    #expect(numbers(queue.next(count: 2, bytes: 9_999)) == [3, 2])
    queue.append(request(3), from: .address(1), weight: weight(3))
    queue.append(request(3), from: .address(1), weight: weight(3))
    queue.remove([request(2).digest])
    #expect(queue.waiting == 2)
    #expect(numbers(queue.next(count: 9, bytes: 9_999)) == [3, 1])
    #expect(queue.next(count: 9, bytes: 9_999).isEmpty)
  }

  @Test func `claims and other requests share the size limit`() {
    var queue = ClaimQueue()
    queue.append(request(1, bytes: 60), from: .address(1), weight: weight(1))
    queue.append(request(2, by: 2, bytes: 60), from: .address(1), weight: ClaimQueue.Weight())
    #expect(queue.next(count: 9, bytes: 700).count == 1)
    #expect(queue.next(count: 9, bytes: 700).count == 1)
  }
}

extension ClaimQueue {
  mutating func next(count: Int, bytes: Int) -> [Digest] {
    var room = BlockRoom(bytes: bytes)
    return next(count: count, room: &room)
  }
}

import Testing
import WitanCrypto

@testable import Witan

struct EarlyMessagesTests {
  let network: Network

  init() throws { network = try Network(4) }

  private func vote(
    _ view: View, _ sequence: SequenceNumber, by id: ReplicaID
  ) throws -> Verified<Message> {
    try network.verifier.verify(
      .prepare(network.vote(.prepare, for: .zero, at: sequence, view: view, by: id)))
  }

  private func proposal(_ sequence: SequenceNumber, bytes: Int) throws -> Verified<Message> {
    let requests = stride(from: 0, to: bytes, by: 60_000).map {
      network.request(
        UInt64($0), operations: [Array(repeating: 1, count: min(60_000, bytes - $0))])
    }
    return try network.verifier.verify(
      network.propose(network.block(sequence, requests: requests), by: 0))
  }

  @Test("Early messages are returned once, by peer and in order of arrival")
  func drain() throws {
    var early = EarlyMessages(peers: 4, parameters: Parameters())
    #expect(early.isEmpty)
    for (view, id) in [(5, 2), (3, 1), (4, 2)] as [(View, ReplicaID)] {
      #expect(early.store(try vote(view, 1, by: id), from: Seat(Int(id.rawValue))) == true)
    }
    #expect(!early.isEmpty)
    #expect(early.drain().compactMap { $0.value.signed?.statement.view } == [3, 5, 4])
    #expect(early.isEmpty && early.drain().isEmpty)
  }

  @Test("A peer has its own quota of early messages")
  func quota() throws {
    var parameters = Parameters()
    parameters.checkpointInterval = 4
    parameters.window = 8
    var early = EarlyMessages(peers: 4, parameters: parameters)
    var kept = 0
    for view in (1...100).map({ View($0) }) {
      if early.store(try vote(view, 1, by: 1), from: Seat(1)) { kept += 1 }
    }
    #expect(kept == 24)
    #expect(early.store(try vote(1, 1, by: 2), from: Seat(2)) == true)
    #expect(early.drain().count == 25)
    #expect(early.store(try vote(1, 1, by: 1), from: Seat(1)) == true, "the quota comes back")
  }

  @Test("F43: early blocks are limited by their bytes")
  func bytes() throws {
    var early = EarlyMessages(peers: 4, parameters: Parameters())
    var kept = 0
    for sequence in UInt64(1)...10
    where early.store(try proposal(SequenceNumber(sequence), bytes: 500_000), from: Seat(0)) {
      kept += 1
    }
    #expect(kept == 2)
    #expect(early.store(try vote(1, 1, by: 1), from: Seat(1)) == true)
  }

  @Test("A repeated message is kept once")
  func repetition() throws {
    var early = EarlyMessages(peers: 4, parameters: Parameters())
    #expect(early.store(try vote(1, 1, by: 1), from: Seat(1)) == true)
    let repeated = try vote(1, 1, by: 1)
    for _ in 0..<1_000 { #expect(early.store(repeated, from: Seat(1)) == false) }
    #expect(early.store(try vote(1, 2, by: 1), from: Seat(1)) == true)
    #expect(early.drain().count == 2)
  }
}

import WitanCrypto
import WitanSimulation

@testable import Witan

extension ManualCluster {
  func request(
    _ number: UInt64, by client: UInt64 = 0, expiry: SequenceNumber = 10_000,
    _ operation: KeyValueStore.Command = .swap(key: [1], value: [1])
  ) -> Request {
    Request(
      number: number, expiry: expiry, operations: [operation.bytes], signer: self.client(client),
      chain: chain)
  }

  func block(
    _ height: SequenceNumber, after previous: Digest? = nil, by proposer: Int = 0,
    timestamp: Timestamp? = nil, epoch: Epoch = 0, _ requests: [Request],
    endorsements: [SignedStatement] = []
  ) -> Block {
    Block(
      height: height, previous: previous ?? chain, proposer: proposer.replicaID,
      timestamp: timestamp ?? Timestamp(now), epoch: epoch, requests: requests,
      endorsements: endorsements)
  }

  /// A chain of blocks with one request each.
  func blocks(
    _ heights: ClosedRange<UInt64>, by proposer: Int = 0, client: UInt64 = 0
  ) -> [Block] {
    var blocks: [Block] = []
    for height in heights {
      blocks.append(
        block(
          SequenceNumber(height), after: blocks.last?.digest, by: proposer,
          [request(height, by: client)]))
    }
    return blocks
  }

  /// The first members with other weights; more weights than members add observers.
  func reweighted(_ powers: [VotingPower]) -> [Member] {
    powers.enumerated().map { member($0, power: $1) }
  }

  /// Sends a request to some replicas, or to all, as its client would.
  @discardableResult
  mutating func submit(
    _ request: Request, to receivers: [Int]? = nil, over connection: UInt64? = nil
  ) throws -> Request {
    for index in receivers ?? correct where nodes[index].isUp && !faulty.contains(index) {
      let verified = try nodes[index].replica.verifier.verify(request)
      handle(.request(verified, from: connection), at: index)
    }
    return request
  }

  /// Submits one request after the other and delivers what follows from each.
  mutating func execute(
    _ numbers: ClosedRange<UInt64>, by client: UInt64 = 0, at receivers: [Int]? = nil,
    _ operation: (UInt64) -> KeyValueStore.Command = { _ in .swap(key: [1], value: [1]) }
  ) throws {
    for number in numbers {
      try submit(request(number, by: client, operation(number)), to: receivers)
      run()
    }
  }

  mutating func execute(_ number: UInt64, by client: UInt64 = 0, at receivers: [Int]? = nil) throws
  {
    try execute(number...number, by: client, at: receivers)
  }

  /// Executes a change to these members and the rest of an epoch of four blocks.
  mutating func reconfigure(
    to members: [Member], until last: UInt64 = 4, at receivers: [Int]? = nil
  ) throws {
    try submit(request(1, .reconfigure(members)), to: receivers)
    run()
    try execute(2...last, at: receivers)
  }

  /// Puts requests into a replica's mempool and its application's queue.
  mutating func fill(
    _ index: Int, with requests: some Sequence<Request>, from sender: Sender? = nil
  ) {
    for request in requests {
      _ = nodes[index].host.engine.mempool.add(request, from: sender, at: now)
      nodes[index].host.engine.mempool.markAdmitted(request.digest, at: now)
      nodes[index].host.hosted.queue.append(request, from: .address(0), rulings: Rulings())
    }
  }

  /// Sends a query to a replica and returns its latest answer.
  @discardableResult
  mutating func ask(
    _ query: Query, at index: Int, from connection: UInt64 = 0
  ) throws -> Answer? {
    let verified = try nodes[index].replica.verifier.verify(query)
    handle(.query(verified, from: connection), at: index)
    return nodes[index].answers.last
  }

  /// Delivers view-changes and the new-view that names them. Returns why it was refused.
  mutating func open(
    _ newView: NewView, of viewChanges: [ViewChange], at index: Int
  ) -> MessageError? {
    for viewChange in viewChanges { send(.viewChange(viewChange), to: index) }
    return send(.newView(newView), to: index)
  }

  /// Has the applications of some nodes, or of all, leave questions of a kind open.
  mutating func withhold(_ kind: Question.Kind, at indices: [Int]? = nil) {
    withholds = { index, question in
      question.kind == kind && indices?.contains(index) ?? true
    }
  }
}

extension Question {
  enum Kind: Hashable {
    case offer, returned, withdraw, assemble, validate, execute, query
  }

  var kind: Kind {
    switch self {
    case .offer: .offer
    case .returned: .returned
    case .withdraw: .withdraw
    case .assemble: .assemble
    case .validate: .validate
    case .execute: .execute
    case .query: .query
    }
  }
}

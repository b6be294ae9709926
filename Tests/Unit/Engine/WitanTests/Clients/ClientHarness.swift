import WitanCrypto

@testable import Witan

/// A quorum client without replicas: a test sends it replies and reads its effects.
struct ClientHarness {
  let network: Network
  var quorumClient: QuorumClient
  var now: Micros = 0
  private(set) var effects: [QuorumClient.Effect] = []

  init(
    _ network: Network, options: ClientSettings = .init()
  ) {
    self.network = network
    quorumClient = QuorumClient(
      genesis: network.genesis, signer: network.client(), timeOfDay: 0, scheme: network.scheme,
      options: options)
  }

  /// A client of `count` replicas of equal weight.
  init(_ count: Int = 4, options: ClientSettings = .init()) throws {
    self.init(try Network(count), options: options)
  }

  /// A client that submits operation 1 with tag 1 after the network has executed a sequence.
  static func submitting(
    after sequence: SequenceNumber, members count: Int = 4
  ) throws -> ClientHarness {
    var client = try ClientHarness(count)
    client.synchronize(at: sequence)
    client.handle(.submit(tag: 1, operations: [[1]]))
    return client
  }

  /// Handles inputs and keeps all their effects.
  mutating func handle(_ inputs: QuorumClient.Input...) { handle(inputs) }

  mutating func handle(_ inputs: [QuorumClient.Input]) {
    effects.removeAll()
    for input in inputs { quorumClient.handle(input, at: now, into: &effects) }
  }

  /// Delivers replies by these members to a request.
  mutating func receive(
    _ outcome: Outcome, to request: Request?, at sequence: SequenceNumber, from ids: [ReplicaID],
    epoch: Epoch = 0
  ) {
    guard let request else { return }
    let members = network.withKeys(of: epoch)
    handle(
      ids.map { .reply(members.reply(to: request, outcome, at: sequence, by: $0, epoch: epoch)) })
  }

  /// Delivers answers by these members to a query.
  mutating func receive(
    _ outcome: Outcome, to query: Query?, at sequence: SequenceNumber, from ids: [ReplicaID],
    lineage: [EpochChange] = [], certification: AnswerBody.Certification? = nil,
    epoch: Epoch = 0
  ) {
    guard let query else { return }
    let members = network.withKeys(of: epoch)
    handle(
      ids.map {
        .answer(
          members.answer(
            to: query, outcome, at: sequence, by: $0, lineage: lineage,
            certification: certification, epoch: epoch))
      })
  }

  /// Has the client learn which sequence the network has executed, by its first request.
  mutating func synchronize(at sequence: SequenceNumber) {
    handle(.submit(tag: 0, operations: [[0]]))
    receive(.refused(.expired), to: request, at: sequence, from: network.ids)
    receive(.result([0]), to: request, at: sequence.next, from: network.ids)
  }

  /// The last request that the latest inputs caused.
  var request: Request? {
    for case .broadcast(let request) in effects.reversed() { return request }
    return nil
  }

  /// The last query that the latest inputs caused. Without a receiver it goes to all replicas.
  var query: (query: Query, to: ReplicaID?)? {
    for effect in effects.reversed() {
      switch effect {
      case .askAll(let query): return (query, nil)
      case .ask(let query, let replica): return (query, replica)
      default: continue
      }
    }
    return nil
  }

  /// The tags that the latest inputs finished, without receipts and proofs.
  var finished: [UInt64: QuorumClient.Completion] {
    var finished: [UInt64: QuorumClient.Completion] = [:]
    for case .finished(let tag, let completion) in effects {
      finished[tag] = completion.flatMap { .result($0.bytes, at: $0.block) }
    }
    return finished
  }

  /// The time until the request is repeated, or else until a read times out.
  var wait: Micros? { (quorumClient.repeatsAt ?? quorumClient.timerDue).map { $0 - now } }

  /// Lets that time pass.
  mutating func fire() {
    guard let wait else { return }
    now = now + wait
    handle(.timer)
  }

  /// The replicas whose faults the latest inputs revealed.
  var reports: [ReplicaID] {
    effects.compactMap { effect in
      if case .report(let replica, _) = effect { replica } else { nil }
    }
  }
}

extension QuorumClient.Completion {
  static func result(_ bytes: [UInt8], at block: SequenceNumber) -> Self {
    .success(QuorumClient.Success(bytes: bytes, block: block))
  }
}

import Witan
import WitanCrypto
import WitanSimulation

/// Requests to a key-value store, and checkpoints of states that no replica reaches.
extension TestNetwork {
  func request(
    client: Int, number: UInt64, operation: Int, after executed: SequenceNumber
  ) -> Request {
    Request(
      number: number, expiry: executed.advanced(by: genesis.parameters.sessionHorizon / 2),
      operations: [self.operation(operation)?.bytes ?? KeyValueStore.Command.impossible.bytes],
      signer: self.client(UInt64(client)),
      chain: chain)
  }

  private func operation(_ operation: Int) -> KeyValueStore.Command? {
    switch operation {
    case 0...3: .put(key: [UInt8(operation)], value: Array(repeating: 7, count: operation * 9))
    case 4: .swap(key: [1], value: nil)
    case 5: .reconfigure(members(weighing: [1, 2, 1, 1]))
    case 6: .reconfigure(members(weighing: [1, 1, 1]))
    default: nil
    }
  }

  private func members(weighing weights: [UInt64]) -> [Member] {
    zip(members.members, weights).map { member, weight in
      Member(id: member.id, key: member.key, power: VotingPower(weight))
    }
  }

  /// A store with one long value: a leaf, and the page of the value.
  static let state: PageTree = {
    var state = StateMap()
    var pages: [Page] = []
    try? state.set(
      KeyValueStore.values[[1]].key, to: CBOR.encode([UInt8](repeating: 7, count: 1_025)))
    let root = try? state.save { pages.append($0) }
    return PageTree(root: root ?? .zero, pages: pages)
  }()

  /// The only page of a state with one key.
  static func leaf(_ key: UInt8) -> Page? {
    var state = StateMap()
    var page: Page?
    try? state.set(KeyValueStore.values[[key]].key, to: CBOR.encode([key]))
    _ = try? state.save { page = $0 }
    return page
  }

  /// A checkpoint without sessions.
  func summary(
    at height: SequenceNumber, after block: Digest, applicationRoot: Digest = state.root,
    epoch: Epoch = 0, members: Membership? = nil
  ) -> CheckpointSummary {
    CheckpointSummary(
      sequence: height, lastBlock: block,
      timestamp: Timestamp(height.rawValue & 0xFFFF), applicationRoot: applicationRoot,
      systemRoot: .zero, epoch: epoch,
      members: (members ?? self.members).digest)
  }
}

extension CheckpointRecord {
  /// Witan makes records only of a replica's own state, so this one is decoded.
  init(of summary: CheckpointSummary, before next: Membership? = nil) throws(FormatError) {
    var writer = ByteWriter()
    writer.write(summary)
    writer.write(next)
    writer.write([UInt64(7)])
    try self.init(decoding: writer.finish())
  }
}

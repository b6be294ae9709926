import Witan
import WitanDraw

/// Writes and reads of a key-value store.
struct StoreWorkload: Workload {
  let needsDeposit: Bool

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, any Replicated) {
    var store = SimulatedStore(needsDeposit: needsDeposit, entries: configuration.entries)
    store.revision = 2
    store.hasClaims = configuration.judging == .simulated
    store.delay = configuration.parameters.certificationDelay * 3
    return (try configuration.genesis(of: store, members: members), store)
  }

  func predecessor(of application: any Replicated) -> (any Replicated)? {
    var store = application as? SimulatedStore
    store?.revision = 1
    return store
  }

  func ask(_ client: Int, in run: inout Run) { run.askStore(client) }

  /// Each value is unique, so that reads identify the write.
  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    SimulatedStore(needsDeposit: needsDeposit)
      .covered([.put(key: key(of: client), value: [attempt])])
  }

  func question(by client: Int, in run: Run) -> [UInt8]? { key(of: client) }

  /// Each client has its own key: with a shared one, the linearisability search would explode.
  private func key(of client: Int) -> [UInt8] { Array("service \(client)".utf8) }
}

extension Run {
  fileprivate mutating func askStore(_ client: Int) {
    let key: [UInt8] = [UInt8(truncatingIfNeeded: draw.integer(in: 0...max(1, load.keys) - 1))]
    guard draw.chance(load.reads) else {
      let operations = (0..<max(1, load.operations)).map { index in
        ByteStore.Operation.put(
          key: [UInt8(truncatingIfNeeded: (UInt64(key[0]) + UInt64(index)) % max(1, load.keys))],
          value: value(index)
        )
      }
      let store = cluster.application.simulatedStore ?? SimulatedStore()
      let withdraws = store.needsDeposit && draw.chance(0.125)
      return cluster.ask(
        client,
        .submit(tag: asked, operations: store.covered(operations, withdraws: withdraws)))
    }
    let operation = ByteStore.Operation.get(key: key).bytes
    let interval = cluster.configuration.parameters.checkpointInterval
    let read: ClientSession.Read
    switch draw.integer(in: 0...2) {
    // Values never return, so that equal answers are enough.
    case 0: read = .fast(operation: operation, asked.isMultiple(of: 2) ? .sameAnswer : .sameState)
    // Before the first checkpoint there is no certified state, and the read would try every replica
    // in vain.
    case 2 where decidedFinally.rawValue > interval:
      let recent = decidedFinally.rawValue - min(decidedFinally.rawValue, 2 * interval)
      let isAttested = cluster.genesis.parameters.certificationDelay > 0 && asked.isMultiple(of: 2)
      read =
        isAttested
        ? .attested(since: SequenceNumber(recent)) : .certified(since: SequenceNumber(recent))
    default: read = .ordered(operation: operation)
    }
    cluster.ask(client, .read(tag: asked, question: key, read))
  }

  /// A unique value, from the numbers of the request and its operation.
  private func value(_ index: Int) -> [UInt8] {
    let word = asked << 12 | UInt64(truncatingIfNeeded: index & 0xFFF)
    let bytes = withUnsafeBytes(of: word.littleEndian) { Array($0) }
    return bytes + [UInt8](repeating: 0, count: max(0, load.valueSize - bytes.count))
  }
}

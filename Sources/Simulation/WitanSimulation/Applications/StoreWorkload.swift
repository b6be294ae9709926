import Witan
import WitanDraw

/// Every kind of call that a client of the store can make.
struct StoreWorkload: Workload {
  private typealias Command = KeyValueStore.Command

  let needsDeposit: Bool

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment) {
    var policies = StorePolicies()
    policies.needsDeposit = needsDeposit
    policies.exclusive = configuration.exclusive
    policies.entries = configuration.entries
    policies.hasClaims = configuration.judging == .simulated
    let store = policies.deployment
    return (try configuration.genesis(of: store, members: members), store)
  }

  func nextCall(of client: Int, in run: inout Run) -> ClientCall? {
    let key = run.draw.integer(in: 0...max(1, run.load.keys) - 1)
    guard run.draw.chance(run.load.reads) else {
      return try? .submit(commands(from: key, in: &run))
    }
    if run.cluster.administration.hasBallots, run.draw.chance(0.25) { return .governance }
    let row = KeyValueStore.values[[UInt8(truncatingIfNeeded: key)]]
    switch run.draw.integer(in: 0...6) {
    case 0, 1: return .read(row.range)
    // Always the same row, so that a liar has old proofs of it.
    case 2 where run.certified > 0, 4 where run.certified > 0:
      return .read(KeyValueStore.values[[0]].range, provedAfter: run.recentlyCertified())
    case 3 where run.certified > 0: return .events(after: run.eventCursor(of: client))
    default: return .read(row)
    }
  }

  private func commands(from key: UInt64, in run: inout Run) -> [Command] {
    let load = run.load
    // Only single commands share a request.
    let count = load.calls > 1 && run.draw.chance(0.75) ? 1 : max(1, load.operations)
    let firstSize = load.largeValueSize.flatMap { run.draw.chance(0.25) ? $0 : nil }
    var commands = (0..<UInt64(count)).map { index in
      let size = (index == 0 ? firstSize : nil) ?? load.valueSize
      // Each value is unique, so that a read identifies its write.
      let value = (run.asked << 12 | index & 0xFFF).encoded
      return Command.swap(
        key: [UInt8(truncatingIfNeeded: (key + index) % max(1, load.keys))],
        value: value + [UInt8](repeating: 0, count: max(0, size - value.count)))
    }
    if run.cluster.configuration.judging != .none, run.draw.chance(0.1) {
      commands[count - 1] = .refutable
    }
    guard needsDeposit else { return commands }
    return [.deposit] + commands + (run.draw.chance(0.125) ? [.withdraw] : [])
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    let commands: [Command] = [.deposit, .alarm, .put(key: key(of: client), value: [attempt])]
    return commands.map(\.bytes)
  }

  func publicRows(of client: Int, in run: Run) -> RowRange? {
    KeyValueStore.values[key(of: client)].range
  }

  /// Each client has its own key: with a shared one, the linearisability search would explode.
  private func key(of client: Int) -> [UInt8] { Array("service \(client)".utf8) }
}

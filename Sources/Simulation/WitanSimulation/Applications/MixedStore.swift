import Witan
import WitanStore

/// The tables and constants of the `MixedStore`.
enum Mixed {
  struct CommandError: Error, Codable {}

  static let firstItems = Table<UInt8, [UInt8]>("items", .public).indexed(by: \.first, "first")
  static let items = firstItems.indexed(by: \.last, "last")
  static let notes = Table<Pair<PublicKey, UInt8>, [UInt8]>("notes")
  /// The number of requests that each client has paid for.
  static let fees = Table<PublicKey, UInt64>("fees", .public)
  static let lastBlock = Row<UInt64>("last block", .public)
  static let unindexed: [any AnyTable] = [KeyValueStore.values, notes, fees, lastBlock]
  static let keptEvents: UInt64 = 16

  /// Whether the store refuses to charge a request's fee, which happens to about one in 16 requests
  /// with a script. The simulated operators send no scripts, so their requests aren't refused.
  static func refusesFee(of request: Request) -> Bool {
    request.digest.bytes[1] < 16
      && request.operations.contains { KeyValueStore.Command($0).flatMap { Script($0) } != nil }
  }

  /// Whether `reader` may receive an event. An event with the size of a public key is private to
  /// the client with that key. All other events are public.
  static func shows(_ event: [UInt8], to reader: PublicKey) -> Bool {
    event.count != PublicKey.byteCount || event == reader.bytes
  }
}

/// A key-value store that uses all features of an application together: claims, fees, ranges,
/// deletions, indexes, private rows, events, alarms, queries, and commands that fail half-way or
/// cost much. Its results are compared with those of `StoreModel`, an independent implementation.
struct MixedStore<Former: ReplicatedApplication>: ReplicatedApplication {
  typealias Command = KeyValueStore.Command
  typealias Failure = Mixed.CommandError
  typealias Event = [UInt8]

  static var settings: Settings { Former.self == NoApplication.self ? first : second }

  let store: PolicedStore<NoApplication, ModelClaim>
  let former: Former

  func start(in tx: inout Transaction) throws {
    try store.start(in: &tx[as: PolicedStore.self])
    for key in Script.keys.dropFirst(2) { try tx.set(Mixed.items[key], to: [key % 3, key]) }
  }

  func migrate(in tx: inout Transaction) throws {
    try tx.delete(Mixed.items[2])
    try tx.set(Mixed.items[3], to: [1, 1])
  }

  func apply(_ command: Command, in tx: inout Transaction) throws -> [UInt8]? {
    if let script = Script(command) { return try run(script, in: &tx) }
    if command == .alarm { try tx.wake(at: tx.now + StorePolicies.alarmDelay, with: []) }
    return try KeyValueStore().apply(command, in: &tx[as: KeyValueStore.self])
  }

  func wake(_ script: [UInt8], in tx: inout Transaction) throws {
    _ = try run(Script(script), in: &tx)
  }

  func answer(_ script: [UInt8], for reader: PublicKey, in state: Snapshot) throws -> [UInt8] {
    try Script(script).steps.flatMap { try read($0, in: state) }
  }

  // MARK: Scripts

  private func run(_ script: Script, in tx: inout Transaction) throws -> [UInt8] {
    var reply: [UInt8] = []
    for (index, step) in script.steps.enumerated() {
      switch step.kind {
      case .write: try tx.set(Mixed.items[step.key], to: step.value)
      case .delete: try tx.delete(Mixed.items[step.key])
      case .clear:
        for row in try tx[Mixed.items[from: step.key], limit: 2] {
          try tx.delete(Mixed.items[row.key])
        }
      case .note: try tx.set(Mixed.notes[Pair(tx.sender, step.key % 2)], to: step.value)
      case .emit: try tx.emit(tx.sender.bytes)
      case .later:
        let rest = Script(steps: Array(script.steps.dropFirst(index + 1)))
        try tx.wake(at: tx.now + step.delay, with: rest.bytes)
        return reply
      default: reply += try read(step, in: tx.state)
      }
    }
    return reply
  }

  private func read(_ step: Script.Step, in state: Snapshot) throws -> [UInt8] {
    let rows: Rows<UInt8, [UInt8]>
    switch step.kind {
    case .read: return try state[Mixed.items[step.key]] ?? []
    case .scan where step.key > 0 && step.number.isMultiple(of: 2):
      rows = Mixed.items.all.after(Mixed.items.all.cursor(of: (step.key - 1, [])))
    case .scanBack where step.number.isMultiple(of: 2):
      rows = Mixed.items.all.reversed().after(Mixed.items.all.cursor(of: (step.key, [])))
    case .scan: rows = Mixed.items[from: step.key]
    case .scanBack: rows = Mixed.items[below: step.key].reversed()
    case .findFirst: rows = Mixed.items[where: \.first, is: step.key % 3]
    case .findLast: rows = Mixed.items[by: \.last, from: step.key]
    case .waste:
      for _ in 0..<4 * Int(step.number) { _ = try? state[Mixed.items[step.key]] }
      return []
    default: throw Mixed.CommandError()
    }
    return try state[rows, limit: 1 + Int(step.number)].flatMap { [$0.key] + $0.value.prefix(2) }
  }

  // MARK: Policies

  func begin(_ block: BlockInput, in tx: inout Transaction) throws {
    try tx.set(Mixed.lastBlock, to: tx.block.rawValue)
    if tx.block.rawValue.isMultiple(of: 3) { throw Mixed.CommandError() }
  }

  func charge(_ request: Request, in tx: inout Transaction) throws {
    try tx.update(Mixed.fees[tx.sender], default: 0) { $0 += 1 }
    if Mixed.refusesFee(of: request) { throw Mixed.CommandError() }
  }

  func deadline(in state: Snapshot) -> Timestamp? { nil }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) throws -> Bool {
    guard let owner = rows.first(in: Mixed.notes) else { throw Mixed.CommandError() }
    return owner == reader
  }

  func mayReceive(_ event: [UInt8], by reader: PublicKey, in state: Snapshot) -> Bool {
    Mixed.shows(event, to: reader)
  }

  func claims(for command: Command) -> [ModelClaim] {
    store.policies.hasClaims ? command.claims : []
  }

  func nextMembers(in state: Snapshot) throws -> [Member]? { try store.nextMembers(in: state) }
  func isPaid(_ request: Request, in state: Snapshot) -> Bool { true }
  func validate(_ block: Block, in state: Snapshot) -> Verdict { store.validate(block, in: state) }
  func makeQueue() -> any RequestQueue { store.makeQueue() }

  func admits(_ request: Request, in state: Snapshot) throws -> Bool {
    try store.admits(request, in: state)
  }
}

private let first = ApplicationSettings(
  name: "mixed", tables: [Mixed.firstItems] + Mixed.unindexed, keptEvents: Mixed.keptEvents)
private let second = ApplicationSettings(
  name: "mixed", revision: 2, tables: [Mixed.items] + Mixed.unindexed, keptEvents: Mixed.keptEvents)

import Foundation
import Witan
import WitanCrypto

import struct Witan.Host

// The code in Embedding.md, which shows each part between two `page` lines. Foundation is imported
// because most nodes do.

// page
/// A guest book: clients add lines and receive the latest text.
struct Guestbook: StateMachine {
  var text: [UInt8] = []

  /// Executes a request and returns its result.
  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for line in request.operations { text += line }
    return Array(text.suffix(1_000))
  }

  /// The whole state as bytes, and back.
  var snapshot: [UInt8] { text }
  mutating func restore(_ snapshot: [UInt8]) { text = snapshot }
}
// page
extension Guestbook {
  /// 3f + 1 members tolerate f faulty ones.
  static func genesis(
    _ keys: [PublicKey], parameters: Parameters = Parameters()
  ) throws -> Genesis {
    try Genesis(
      name: "guestbook",
      members: keys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1) },
      parameters: parameters, applicationRoot: Guestbook().root)
  }
}
// page
/// Disk, network and clocks. Methods that write return once the data is on stable storage.
protocol Environment {
  /// Reads the records of the journal, in order.
  func journal() throws -> [[UInt8]]
  /// Appends records to the journal. Returns its size in bytes.
  func append(_ records: [[UInt8]]) throws -> Int
  /// Replaces the journal atomically. Returns its size in bytes.
  func replaceJournal(with records: [[UInt8]]) throws -> Int
  /// Appends records to the archive, which keeps them until this time of day.
  func archive(_ records: [[UInt8]], until end: Micros) throws

  associatedtype Pages: PageStore
  /// The pages of the state: a table from digests to bytes.
  var pages: Pages { get }

  /// Sends a frame to a replica, or to all others if `nil`. The frame may be lost.
  func send(_ frame: [UInt8], to replica: ReplicaID?)
  /// Sends a frame over a client's connection. The frame may be lost.
  func send(_ frame: [UInt8], over connection: UInt64)

  /// A monotonic clock, and the time of day.
  var now: Moment { get }
}
// page
struct Node<World: Environment> {
  private(set) var host: Host<Guestbook>
  private let world: World
  /// Saves checkpoints, deletes old pages and stores fetched ones.
  private var worker: StateWorker<World.Pages>
  /// The connections of each client.
  private var connections: [PublicKey: Set<UInt64>] = [:]

  init(genesis: Genesis, id: ReplicaID, signer: Signer, in world: World) throws {
    self.world = world
    worker = StateWorker(world.pages, cacheBytes: 64 << 20)
    let journal = try world.journal().map { try Journal.Record(decoding: $0) }
    host = try Host(
      genesis: genesis, identity: id, signer: signer, journal: journal, pages: worker.pages,
      at: world.now, application: Guestbook())
    try performActions()
  }

  /// Call this for each received frame, and with `.alarm` when `host.alarm` is due.
  mutating func handle(_ event: HostEvent) throws {
    host.handle(event, at: world.now)
    try performActions()
  }

  private mutating func performActions() throws {
    while let action = host.next() {
      if let event = try perform(action) { host.handle(event, at: world.now) }
    }
  }

  /// Performs an action, and returns the event that reports its completion, if there is one.
  private mutating func perform(_ action: HostAction) throws -> HostEvent? {
    switch action {
    case .write(let records):
      return .written(journalSize: try world.append(records.map(\.encoded)))
    case .rewrite(let records):
      return .written(journalSize: try world.replaceJournal(with: records.map(\.encoded)))
    case .archive(let records, let end):
      try world.archive(records.map(\.encoded), until: end)
      return .archived
    case .work(let job, _): return .worked(try worker.perform(job))
    case .read(let request): return request.read()
    case .send(let message, let replica): world.send(message.encoded, to: replica)
    case .reply(let reply): send(reply.encoded, to: reply.body.client)
    case .answer(let answer): send(answer.encoded, to: answer.body.client)
    case .check(let frame):
      let checked = frame.checked()
      if let (key, connection) = checked.client {
        connections[key, default: []].insert(connection)
      }
      return .checked(checked)
    case .ask, .report: break
    }
    return nil
  }

  private func send(_ frame: [UInt8], to client: PublicKey) {
    for connection in connections[client] ?? [] { world.send(frame, over: connection) }
  }
}
// page

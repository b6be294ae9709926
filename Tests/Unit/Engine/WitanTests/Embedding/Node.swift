import Foundation
import Witan
import WitanCrypto

import struct Witan.Host

// The code in Host.md, which shows each part between two `page` lines. Foundation is imported
// because most nodes do.

// page
/// A guest book: clients add lines and receive the latest text.
struct Guestbook: ReplicatedApplication {
  static let settings = Settings(name: "guestbook")
  static let text = Row<[UInt8]>("text", .public)

  func apply(_ line: [UInt8], in tx: inout Transaction) throws -> [UInt8] {
    let text = try Array((tx[Self.text, default: []] + line).suffix(1_000))
    try tx.set(Self.text, to: text)
    return text
  }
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
      parameters: parameters, applicationName: Guestbook.settings.name,
      applicationRoot: Deployment(Guestbook()).root)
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
  func archive(_ records: [[UInt8]], until end: Timestamp) throws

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
  private(set) var host: Host
  private let world: World
  /// Saves checkpoints, deletes old pages and stores fetched ones.
  private var worker: StateWorker<World.Pages>

  init(genesis: Genesis, id: ReplicaID, signer: Signer, in world: World) throws {
    self.world = world
    worker = StateWorker(world.pages, cacheBytes: 64 << 20)
    let journal = try world.journal().map { try Journal.Record(decoding: $0) }
    host = try Host(
      genesis: genesis, identity: id, signer: signer, journal: journal, pages: worker.pages,
      at: world.now, application: Deployment(Guestbook()))
    try performActions()
  }

  /// Call this for each received frame and closed connection, and with `.timer` at `host.timerDue`.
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
    case .reply(let reply, let connections):
      for connection in connections { world.send(reply.encoded, over: connection) }
    case .answer(let answer, let connections):
      for connection in connections { world.send(answer.encoded, over: connection) }
    case .check(let frame): return .checked(frame.checked())
    case .checkInBackground(let frames):
      for frame in frames { host.handle(.checked(frame.checked()), at: world.now) }
    case .query(let job): return job.answer()
    case .solve(let job): return job.finished(with: job.claim.solveInThisProcess())
    case .ask, .report: break
    }
    return nil
  }

}
// page

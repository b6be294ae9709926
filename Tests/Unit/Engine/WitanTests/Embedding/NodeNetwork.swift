import Testing
import Witan
import WitanCrypto

/// An in-memory environment that can crash at any write.
final class MemoryMachine: Environment {
  struct Crash: Error {}

  let id: ReplicaID
  /// The uptime at the start of the test.
  private let age: Micros
  /// The time since then.
  var elapsed: Micros = 0
  /// The number of writes before the next crash.
  var writesLeft = Int.max
  /// Whether a crash leaves half of a write on the disk.
  var keepsHalves = false
  /// Frames on their way to one replica, or to all others if `receiver` is nil.
  var sent: [(frame: [UInt8], receiver: ReplicaID?)] = []
  /// The results that clients received, by request number.
  private(set) var results: [UInt64: [UInt8]] = [:]

  private var records: [[UInt8]] = []
  private(set) var archived = 0
  var stored = MemoryPages()

  init(_ id: ReplicaID, age: Micros) {
    self.id = id
    self.age = age
  }

  // MARK: The disk

  private func write() throws {
    guard writesLeft > 0 else { throw Crash() }
    writesLeft -= 1
  }

  private var size: Int { records.reduce(0) { $0 + $1.count } }

  func journal() -> [[UInt8]] { records }

  func append(_ added: [[UInt8]]) throws -> Int {
    do { try write() } catch {
      if keepsHalves { records += added.prefix(added.count / 2) }
      throw error
    }
    records += added
    return size
  }

  func replaceJournal(with records: [[UInt8]]) throws -> Int {
    try write()
    self.records = records
    return size
  }

  func archive(_ records: [[UInt8]], until end: Timestamp) throws {
    try write()
    #expect(end > now.timeOfDay)
    archived += records.count
  }

  /// The tests use a machine on one thread.
  struct Pages: PageStore, @unchecked Sendable {
    let machine: MemoryMachine

    func page(_ digest: Digest) -> Page? { machine.stored.page(digest) }

    func write(_ pages: [Page], deleting deleted: [Digest]) throws {
      do { try machine.write() } catch {
        guard machine.keepsHalves else { throw error }
        machine.stored.write(
          Array(pages.prefix(pages.count / 2)), deleting: Array(deleted.prefix(deleted.count / 2)))
        throw error
      }
      machine.stored.write(pages, deleting: deleted)
    }

    func digests(after digest: Digest, limit: Int) -> [Digest] {
      machine.stored.digests(after: digest, limit: limit)
    }
  }

  var pages: Pages { Pages(machine: self) }

  // MARK: The network and the clocks

  func send(_ frame: [UInt8], to replica: ReplicaID?) { sent.append((frame, replica)) }

  func send(_ frame: [UInt8], over connection: UInt64) {
    guard connection == 7, let reply = try? Reply(decoding: frame),
      case .result(let result) = reply.body.outcome
    else { return }
    results[reply.body.number] = try? CallResult(decoding: result).get(or: Never.self)
  }

  var now: Moment {
    Moment(
      age + elapsed, timeOfDay: Timestamp(since1970: .seconds(1_800_000_000)) + Duration(elapsed))
  }
}

/// Nodes as in Host.md on a lossless network. A node that crashes restarts immediately.
struct NodeNetwork {
  let machines: [MemoryMachine]
  private(set) var nodes: [Node<MemoryMachine>] = []
  private(set) var crashes = 0
  private let genesis: Genesis
  private let signers: [Signer]
  private let client: Signer

  init(_ count: Int) throws {
    var signers = try (0...UInt8(count)).map { number in
      Signer(try #require(Ed25519.SecretKey(seed: Array(repeating: number, count: 32))))
    }
    client = signers.removeLast()
    self.signers = signers
    var parameters = Parameters.withoutDelays
    (parameters.checkpointInterval, parameters.window) = (2, 4)
    genesis = try Guestbook.genesis(signers.map(\.publicKey), parameters: parameters)
    // The first leader has the longest uptime.
    machines = (0..<count).map { index in
      MemoryMachine(ReplicaID(UInt32(index)), age: .seconds(3_600 * UInt64(count - index)))
    }
    for index in machines.indices { nodes.append(try start(index)) }
  }

  private func start(_ index: Int) throws -> Node<MemoryMachine> {
    try Node(genesis: genesis, id: machines[index].id, signer: signers[index], in: machines[index])
  }

  /// Sends a client's request until all nodes have replied, and returns their results.
  mutating func write(_ number: UInt8) throws -> [[UInt8]] {
    let request = Request(
      number: UInt64(number), expiry: 1_000, operations: [try CBOR.encode([number])],
      signer: client,
      chain: genesis.digest)
    for _ in 0..<1_000 {
      for index in machines.indices {
        try run(index) { try $0.handle(.frame(Call.request(request).encoded, from: .client(7))) }
      }
      try deliver()
      let results = machines.compactMap { $0.results[request.number] }
      if results.count == machines.count { return results }
      try wait()
    }
    return []
  }

  /// Delivers all frames, including the responses.
  private mutating func deliver() throws {
    while let sender = machines.first(where: { !$0.sent.isEmpty }) {
      let (frame, receiver) = sender.sent.removeFirst()
      for (index, machine) in machines.enumerated()
      where machine !== sender && machine.id == receiver ?? machine.id {
        try run(index) { try $0.handle(.frame(frame, from: .replica(sender.id))) }
      }
    }
  }

  private mutating func wait() throws {
    for (index, machine) in machines.enumerated() {
      machine.elapsed = machine.elapsed + .milliseconds(50)
      try run(index) { try $0.handle(.timer) }
      #expect(nodes[index].host.engine.timerDue.map { $0 > machine.now.uptime } == true)
    }
  }

  private mutating func run(
    _ index: Int, _ act: (inout Node<MemoryMachine>) throws -> Void
  ) throws {
    do { try act(&nodes[index]) } catch is MemoryMachine.Crash {
      crashes += 1
      machines[index].writesLeft = .max
      nodes[index] = try start(index)
    }
  }
}

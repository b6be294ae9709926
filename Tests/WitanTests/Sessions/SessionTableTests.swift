import Testing
import WitanCrypto
import WitanDraw

@testable import Witan

/// Requests run at most once, decided by the replicated state alone (F12, F13, F15).
@Suite struct SessionTableTests {
  let network: Network

  init() throws { network = try Network() }

  private func parameters(sessions: UInt32 = 8, horizon: UInt64 = 128) -> Parameters {
    var parameters = Parameters()
    parameters.sessionLimit = sessions
    parameters.sessionHorizon = horizon
    return parameters
  }

  private func table(sessions: UInt32 = 8, horizon: UInt64 = 128) -> SessionTable {
    SessionTable(parameters: parameters(sessions: sessions, horizon: horizon))
  }

  /// Executes a request that was ordered at a sequence.
  @discardableResult
  private func execute(
    _ request: Request, at sequence: SequenceNumber, in table: inout SessionTable
  ) -> SessionTable.Judgement {
    table.expire(at: sequence)
    let judgement = table.judge(request, at: sequence)
    if judgement == .run {
      let outcome = Outcome.result([UInt8(truncatingIfNeeded: request.number)])
      table.record(request, outcome: outcome, at: sequence)
    }
    return judgement
  }

  // MARK: Repetition

  @Test("A request runs once, and its repetition returns the same reply")
  func once() {
    var table = table()
    let request = network.request(5)
    #expect(execute(request, at: 1, in: &table) == .run)
    for sequence in [1, 2, 50, 100, 101] as [SequenceNumber] {
      #expect(
        execute(request, at: sequence, in: &table) == .repeated(.result([5]), at: 1),
        "even after its expiry")
    }
  }

  @Test("A client's request numbers must increase and may have gaps (TOCS §4.2)")
  func rising() {
    var table = table()
    #expect(execute(network.request(0), at: 1, in: &table) == .run)
    #expect(execute(network.request(7), at: 2, in: &table) == .run)
    for number in [0, 1, 6] as [UInt64] {
      #expect(execute(network.request(number), at: 3, in: &table) == .refused(.stale))
    }
    #expect(execute(network.request(8), at: 3, in: &table) == .run)
    #expect(execute(network.request(1, client: 1), at: 3, in: &table) == .run)
  }

  @Test("The largest request number doesn't overflow (F12)")
  func largestNumber() {
    var table = table()
    #expect(execute(network.request(.max), at: 1, in: &table) == .run)
    #expect(
      execute(network.request(.max), at: 2, in: &table) == .repeated(.result([255]), at: 1))
    #expect(execute(network.request(0), at: 2, in: &table) == .refused(.stale))
    #expect(execute(network.request(.max - 1), at: 2, in: &table) == .refused(.stale))
  }

  @Test("Another request with the same number doesn't get its reply (F13)")
  func otherRequest() {
    var table = table()
    let first = network.request(3, operations: [[1]])
    let second = network.request(3, operations: [[2]])
    execute(first, at: 1, in: &table)
    #expect(execute(second, at: 2, in: &table) == .refused(.stale))
    #expect(execute(first, at: 2, in: &table) == .repeated(.result([3]), at: 1))
  }

  // MARK: Expiry

  @Test("A request runs until its expiry, which may not exceed the horizon")
  func expiry() {
    let table = table(horizon: 128)
    func judge(_ expiry: SequenceNumber, at sequence: SequenceNumber) -> SessionTable.Judgement {
      table.judge(network.request(expiry: expiry), at: sequence)
    }
    #expect(judge(10, at: 10) == .run)
    #expect(judge(10, at: 11) == .refused(.expired))
    #expect(judge(0, at: 1) == .refused(.expired))
    #expect(judge(138, at: 10) == .run)
    #expect(judge(139, at: 10) == .refused(.expired))
    let last = SequenceNumber(.max)
    #expect(judge(last, at: 1) == .refused(.expired))
    #expect(judge(last, at: last) == .run)
  }

  @Test("A session is forgotten when all its requests have expired")
  func forgetting() {
    var table = table(horizon: 128)
    let request = network.request(1, expiry: 138)
    #expect(execute(request, at: 10, in: &table) == .run)
    table.expire(at: 138)
    #expect(table.count == 1)
    #expect(execute(request, at: 138, in: &table) == .repeated(.result([1]), at: 10))
    table.expire(at: 139)
    #expect(table.count == 0 && !table.knows(request.client))
    #expect(execute(request, at: 139, in: &table) == .refused(.expired))
  }

  @Test("No request runs twice, whenever it is repeated")
  func replays() {
    var draw = Draw(seed: 12)
    var table = table(sessions: 3, horizon: 10)
    var ran: Set<Digest> = []
    var sent: [Request] = []
    for step in UInt64(1)...2_000 {
      let sequence = SequenceNumber(step / 2)
      let request: Request
      if draw.chance(0.6), let old = draw.pick(sent.suffix(60)) {
        request = old
      } else {
        request = network.request(
          draw.integer(in: 0...step / 20), client: draw.choice(upTo: 5),
          expiry: sequence.advanced(by: draw.choice(upTo: 12)))
        sent.append(request)
      }
      if execute(request, at: sequence, in: &table) == .run {
        #expect(ran.insert(request.digest).inserted)
      }
      #expect(table.count <= 3)
    }
    #expect(ran.count > 100)
  }

  // MARK: Capacity

  @Test("A full table refuses new clients until a session expires")
  func room() {
    var table = table(sessions: 2, horizon: 128)
    execute(network.request(1, client: 0), at: 1, in: &table)
    execute(network.request(1, client: 1), at: 2, in: &table)
    let newcomer = network.request(1, client: 2, expiry: 130)
    #expect(execute(newcomer, at: 3, in: &table) == .refused(.sessionsFull))
    #expect(execute(network.request(2, client: 0), at: 3, in: &table) == .run)
    #expect(execute(newcomer, at: 130, in: &table) == .refused(.sessionsFull))
    #expect(
      execute(network.request(1, client: 2, expiry: 140), at: 131, in: &table) == .run,
      "client 1 was idle since 2, client 0 since 3")
    #expect(!table.knows(network.client(1).publicKey))
  }

  // MARK: Checkpoints

  /// A table that is restored from another's last checkpoint.
  private func restored(_ table: SessionTable, _ parameters: Parameters) throws -> SessionTable {
    try SessionTable(
      parameters: parameters, sessions: table.image.sessions, root: table.image.root)
  }

  // Red if the slots depend on more than the sessions, or the tree misses a change.
  @Test(
    "Equal sessions have equal roots, however they were reached",
    arguments: [(12, 20, 9), (500, 40, 400)] as [(UInt32, UInt64, UInt64)])
  func restored(sessions: UInt32, horizon: UInt64, clients: UInt64) throws {
    var draw = Draw(seed: 99)
    let parameters = parameters(sessions: sessions, horizon: horizon)
    var table = SessionTable(parameters: parameters)
    var other = table
    var number: UInt64 = 0
    var sizes: Set<Int> = []
    for step in UInt64(1)...4_000 {
      let sequence = SequenceNumber(step / 20)
      number += draw.choice(upTo: 1)
      // Clients are replaced over time.
      let client = step / 80 + draw.choice(upTo: clients - 1)
      let request = network.request(
        number, client: client, expiry: sequence.advanced(by: 15))
      let judgement = execute(request, at: sequence, in: &table)
      #expect(judgement == execute(request, at: sequence, in: &other))
      guard step.isMultiple(of: 37) else { continue }
      _ = table.takeCheckpoint()
      if step.isMultiple(of: 2) { continue }
      _ = other.takeCheckpoint()
      #expect(table.image.root == other.image.root && table.sessions == other.sessions)
      // This builds the tree again.
      other = try restored(table, parameters)
      sizes.insert(table.count)
    }
    #expect(sizes.count > 2)
  }

  // Red if a change is missing, or the first record of a restored table builds on another one.
  @Test("The journal's changes reproduce the sessions of each checkpoint")
  func changes() throws {
    var draw = Draw(seed: 5)
    let parameters = parameters(sessions: 150, horizon: 30)
    var table = SessionTable(parameters: parameters)
    var journal = SessionList()
    for step in UInt64(1)...3_000 {
      let sequence = SequenceNumber(step / 10)
      let request = network.request(
        step, client: draw.choice(upTo: 200), expiry: sequence.advanced(by: 9))
      execute(request, at: sequence, in: &table)
      guard step.isMultiple(of: 60) else { continue }
      let changes = table.takeCheckpoint()
      #expect(changes.isWhole || changes.entries.count < 150)
      let read = try SessionChanges(decoding: changes.encoded)
      #expect(read == changes)
      #expect(table.sessions.changes(since: journal).entries.count <= changes.entries.count)
      #expect(
        journal.applying(table.sessions.changes(since: journal)) == table.sessions,
        "a list finds its own changes")
      journal = journal.applying(read)
      #expect(journal == table.sessions)
      if step.isMultiple(of: 900) {
        table = try restored(table, parameters)
        journal = SessionList()
      }
    }
  }

  @Test("Damaged changes are refused or give no sessions")
  func damagedChanges() throws {
    var table = table()
    for client in UInt64(0)..<4 { execute(network.request(1, client: client), at: 1, in: &table) }
    let entries = table.takeCheckpoint().entries
    func changes(_ isWhole: Bool, _ count: Int, _ entries: [SessionChanges.Entry]) -> SessionChanges
    {
      SessionChanges(isWhole: isWhole, count: count, entries: entries)
    }
    let whole = changes(true, 4, entries)
    #expect(SessionList().applying(whole) == table.sessions)
    for length in whole.encoded.indices {
      #expect(throws: Malformed.self) {
        try SessionChanges(decoding: Array(whole.encoded[..<length]))
      }
    }
    for damaged in [
      changes(true, 4, entries.reversed()), changes(true, 3, entries),
      changes(true, 4, [entries[0], entries[0]]), changes(true, .max, []),
      changes(true, SessionTable.countLimit + 1, []),
    ] {
      #expect(throws: Malformed.self) { try SessionChanges(decoding: damaged.encoded) }
    }
    for gap in [
      changes(false, 4, []), changes(false, 4, [entries[3]]), changes(true, 4, [entries[0]]),
      changes(true, 1 << 20, entries),
    ] {
      #expect(SessionList().applying(try SessionChanges(decoding: gap.encoded)) == SessionList())
    }
    #expect(table.sessions.applying(changes(false, 1, [])) == SessionList([entries[0].session]))
  }

  @Test("Sessions that don't match the root are refused")
  func foreignSessions() throws {
    var table = table()
    for client in UInt64(0)..<2 { execute(network.request(1, client: client), at: 1, in: &table) }
    _ = table.takeCheckpoint()
    let (first, second) = (table.sessions[0], table.sessions[1])
    func fault(_ sessions: [Session], room: UInt32 = 8) -> Malformed? {
      do throws(Malformed) {
        _ = try SessionTable(
          parameters: parameters(sessions: room), sessions: SessionList(sessions),
          root: table.image.root)
        return nil
      } catch {
        return error
      }
    }
    #expect(fault([first, second]) == nil)
    #expect(fault([second, first]) == .invalid("sessions"))
    #expect(fault([first]) == .invalid("sessions"))
    #expect(fault([]) == .invalid("sessions"))
    #expect(fault([first, first]) == .notCanonical("sessions"))
    #expect(fault([first, second], room: 1) == .tooLong("sessions", count: 2, limit: 1))
  }

  // Red if pages are joined that exceed a chunk or cross a subtree.
  @Test(
    "Each chunk is small enough and valid only at its own index",
    arguments: [
      (0, 0, 1), (8, 1, 1), (8, 300, 1), (8, 3_000, 4), (8, 3_000, 5), (4_096, 130, 3),
      (65_536, 10, 4),
    ] as [(UInt32, UInt64, Int)])
  func chunks(replyBytes: UInt32, clients: UInt64, count: Int) throws {
    var parameters = parameters(sessions: 4_096)
    parameters.replyByteLimit = max(4_096, replyBytes)
    var table = SessionTable(parameters: parameters)
    for client in 0..<clients {
      // One page of large replies must not make the other chunks small.
      let size = count == 5 && client < 62 ? 4_096 : Int(replyBytes)
      table.record(
        network.request(1, client: client), outcome: .result([UInt8](repeating: 7, count: size)),
        at: 1)
    }
    _ = table.takeCheckpoint()
    let image = table.image
    #expect(image.count >= count && image.count < 2 * count)
    #expect(image.chunk(image.count) == nil && image.chunk(-1) == nil)
    var sessions: [Session] = []
    for index in 0..<image.count {
      let (bytes, proof) = try #require(image.chunk(index))
      #expect(bytes.count <= Bounds.chunkBytes && proof.count <= Bounds.chunkProof)
      let chunk = try SessionChunk(decoding: bytes)
      sessions += chunk.sessions
      for position in 0..<image.count {
        let verifies = chunk.verifies(
          pageSlots: SessionImage.pageSlots(parameters), proof: proof, at: position,
          of: image.count,
          root: image.root)
        #expect(verifies == (position == index))
      }
    }
    #expect(SessionList(sessions) == table.sessions)
  }
}

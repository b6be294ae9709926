import Testing
import WitanCrypto
import WitanDraw

@testable import Witan

/// Requests run at most once, decided by the replicated state alone (F12, F13, F15).
struct SessionTableTests {
  let network: Network

  init() throws { network = try Network() }

  /// Sessions of the last four sequences are never evicted.
  private func parameters(sessions: UInt32 = 8, horizon: UInt64 = 128) -> Parameters {
    var parameters = Parameters()
    parameters.checkpointInterval = 1
    (parameters.window, parameters.sessionLimit, parameters.sessionHorizon) = (2, sessions, horizon)
    return parameters
  }

  private func table(sessions: UInt32 = 8, horizon: UInt64 = 128) -> SessionTable {
    SessionTable(StateMap(), parameters: parameters(sessions: sessions, horizon: horizon))
  }

  /// Executes a request that was ordered at a sequence.
  @discardableResult
  private func execute(
    _ request: Request, at sequence: SequenceNumber, in table: inout SessionTable
  ) -> SessionTable.Treatment {
    table.evict(at: sequence)
    let treatment = table.treatment(of: request, at: sequence)
    if treatment == .run {
      let outcome = Outcome.result([UInt8(truncatingIfNeeded: request.number)])
      table.record(request, outcome: outcome, at: sequence)
    }
    return treatment
  }

  @Test("Long results take several places")
  func weights() {
    var (table, request) = (table(), network.request(5))
    for _ in 0..<2 {
      table.record(request, outcome: .result(Array(repeating: 0, count: 40_000)), at: 1)
    }
    #expect(table.count == 10)
    table.evict(at: 9)
    #expect(table.count == 0 && table.treatment(of: request, at: 9) == .refused(.forgotten))
  }

  @Test("Strangers can neither void an approval nor revive it", arguments: [false, true])
  func offlineApproval(isVoided: Bool) {
    var table = table(sessions: 2)
    func own(_ number: UInt64, _ operation: [UInt8]) -> Request {
      Request(
        client: table.governance.officers[0], number: number, expiry: 100, operations: [operation],
        signature: Signature())
    }
    let approval = own(1, NetworkChange.restrict(true).operation)
    if isVoided { execute(own(2, [1]), at: 1, in: &table) }
    for stranger in UInt64(10)..<30 {
      let request = network.request(client: stranger, expiry: SequenceNumber(100 + stranger))
      execute(request, at: SequenceNumber(stranger), in: &table)
    }
    #expect(table.floor > approval.expiry)
    #expect(table.treatment(of: approval, at: 30) == (isVoided ? .refused(.stale) : .run))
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
    #expect(execute(network.request(63 << 58), at: 2, in: &table) == .refused(.stale))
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

  // MARK: Several sessions

  private func request(_ serial: UInt64, in session: Int, expiry: SequenceNumber = 100) -> Request {
    network.request(Request.number(serial: serial, in: session), expiry: expiry)
  }

  @Test func `a request supersedes those of its own session, and one in session 0 those of all`() {
    var table = table()
    #expect(table.treatment(of: request(0, in: 32), at: 1) == .refused(.stale))
    #expect(execute(request(7, in: 1), at: 1, in: &table) == .run)
    #expect(table.treatment(of: request(6, in: 1), at: 2) == .refused(.stale))
    #expect(execute(request(5, in: 0), at: 2, in: &table) == .run)
    #expect(table.treatment(of: request(5, in: 63), at: 3) == .refused(.stale))
    #expect(execute(request(6, in: 63), at: 3, in: &table) == .run)
    #expect(table.lastSerial(of: network.client().publicKey) == 7)
    #expect(execute(request(8, in: 0), at: 4, in: &table) == .run)
    #expect(table.treatment(of: request(7, in: 1), at: 5) == .repeated(.result([7]), at: 1))
  }

  @Test func `a superseded request stays so if only session 0 is evicted`() {
    var table = table(sessions: 1)
    execute(request(2, in: 1), at: 1, in: &table)
    execute(request(9, in: 0), at: 2, in: &table)
    execute(request(10, in: 2), at: 3, in: &table)
    // Only a hostile client sends this, which keeps session 1 and its low floor in the table.
    table.record(request(3, in: 1), outcome: .result([]), at: 4)
    #expect(execute(request(4, in: 1), at: 20, in: &table) == .refused(.stale))
    #expect(table.count == 1 && table.lastSerial(of: network.client().publicKey) == 10)
  }

  @Test
  func `a busy key keeps no idle sessions in a full table, and an evicted one leaves nothing`()
    throws
  {
    var table = table(sessions: 1)
    for session in 0..<Request.sessionCount {
      execute(request(UInt64(1 + session), in: session), at: 1, in: &table)
    }
    #expect(execute(request(70, in: 5, expiry: 120), at: 10, in: &table) == .run)
    #expect(table.count <= 2)
    execute(network.request(1, client: 1, expiry: 140), at: 20, in: &table)
    table.evict(at: 21)
    var summaries = table.state.entries(withPrefix: SystemKey.sessionSummary.bytes)
    let summary = try summaries.nextKey()
    #expect(table.count == 1 && summary == nil)
  }

  // MARK: Expiry

  @Test("A request runs until its expiry, which may not exceed the horizon")
  func expiry() {
    let table = table(horizon: 128)
    func treatment(withExpiry expiry: SequenceNumber, at sequence: SequenceNumber)
      -> SessionTable.Treatment
    {
      table.treatment(of: network.request(expiry: expiry), at: sequence)
    }
    #expect(treatment(withExpiry: 10, at: 10) == .run)
    #expect(treatment(withExpiry: 10, at: 11) == .refused(.expired))
    #expect(treatment(withExpiry: 0, at: 1) == .refused(.expired))
    #expect(treatment(withExpiry: 138, at: 10) == .run)
    #expect(treatment(withExpiry: 139, at: 10) == .refused(.expired))
    let last = SequenceNumber(.max)
    #expect(treatment(withExpiry: last, at: 1) == .refused(.expired))
    #expect(treatment(withExpiry: last, at: last) == .run)
  }

  // MARK: Eviction

  // Red if the sessions aren't ordered by their last use, also across a byte of the sequence.
  @Test("A full table evicts the session that was idle longest, but none that was just used")
  func eviction() {
    var table = table(sessions: 2)
    let requests = (UInt64(0)...2).map { network.request(1, client: $0, expiry: 300) }
    let latest = network.request(2, client: 0, expiry: 300)
    for (request, sequence) in zip(requests + [latest], UInt64(254)...) {
      #expect(execute(request, at: SequenceNumber(sequence), in: &table) == .run)
    }
    #expect(execute(requests[1], at: 259, in: &table) == .repeated(.result([1]), at: 255))
    #expect(execute(requests[1], at: 299, in: &table) == .refused(.forgotten))
    #expect(execute(requests[2], at: 299, in: &table) == .repeated(.result([1]), at: 256))
    #expect(execute(latest, at: 299, in: &table) == .repeated(.result([2]), at: 257))
    #expect(table.count == 2)
  }

  // Red if sessions of the last two windows are evicted.
  @Test("Eviction never refuses a newcomer, even one that is two windows behind")
  func newcomers() {
    var table = table(sessions: 1)
    for step in UInt64(30)..<300 {
      let sequence = SequenceNumber(step / 3)
      // Some use the latest possible expiry, which raises the floor most.
      let expiry = sequence.advanced(by: step.isMultiple(of: 3) ? 128 : 128 - 4)
      let request = network.request(1, client: step, expiry: expiry)
      #expect(execute(request, at: sequence, in: &table) == .run)
      #expect(table.count <= 15)
    }
  }

  // Red if a session doesn't keep the floor of its beginning, or the latest expiry of its requests.
  @Test("No request runs again when its client restarts its numbers after an eviction")
  func restartedNumbers() {
    var table = table(sessions: 1)
    let old = [network.request(5, expiry: 120), network.request(6, expiry: 100)]
    for request in old { #expect(execute(request, at: 1, in: &table) == .run) }
    execute(network.request(1, client: 1), at: 2, in: &table)
    #expect(execute(old[0], at: 10, in: &table) == .refused(.forgotten))
    #expect(execute(network.request(1, expiry: 130), at: 10, in: &table) == .run)
    for request in old { #expect(execute(request, at: 11, in: &table) == .refused(.forgotten)) }
    #expect(execute(network.request(2, expiry: 130), at: 11, in: &table) == .run)
    for request in old { #expect(execute(request, at: 12, in: &table) == .refused(.forgotten)) }
  }

  // Red if a judgement depends on anything that isn't in the state.
  @Test("No request runs twice, and a table that is restored from its state decides alike")
  func replays() throws {
    var draw = Draw(seed: 12)
    let parameters = parameters(sessions: 3, horizon: 30)
    var table = SessionTable(StateMap(), parameters: parameters)
    var other = table
    var (ran, sent, forgotten): (Set<Digest>, [Request], Int) = ([], [], 0)
    for step in UInt64(1)...2_000 {
      let sequence = SequenceNumber(step / 2)
      let request: Request
      if draw.chance(0.6), let old = draw.pick(sent.suffix(30)) {
        request = old
      } else {
        request = network.request(
          Request.number(serial: draw.choice(upTo: 9), in: draw.pick([0, 0, 1, 63]) ?? 0),
          client: draw.choice(upTo: 7),
          expiry: sequence.advanced(by: 15 + draw.choice(upTo: 17)), operations: [step.encoded])
        sent.append(request)
      }
      let treatment = execute(request, at: sequence, in: &table)
      #expect(treatment == execute(request, at: sequence, in: &other))
      if treatment == .run { #expect(ran.insert(request.digest).inserted) }
      if treatment == .refused(.forgotten), ran.contains(request.digest) { forgotten += 1 }
      guard step.isMultiple(of: 37) else { continue }
      table.flush()
      other.flush()
      try other.state.commit()
      #expect(try table.state.root == other.state.root)
      other = SessionTable(other.state, parameters: parameters)
    }
    #expect(ran.count > 100 && forgotten > 20)
  }
}

extension SessionTable {
  fileprivate init(_ state: StateMap, parameters: Parameters) {
    let member = Member(id: 0, key: SimulatedAuthority(seed: 1).signer(0).publicKey)
    guard let genesis = try? Genesis(name: "a", members: [member], parameters: parameters) else {
      preconditionFailure("the parameters are invalid")
    }
    self.init(state, of: genesis)
  }
}

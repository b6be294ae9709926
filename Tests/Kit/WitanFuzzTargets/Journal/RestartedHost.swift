import Witan
import WitanCrypto
import WitanSimulation

/// A host that starts from a journal, and the messages that it sends before it receives any.
struct RestartedHost: HostHarness {
  var host: Host
  /// It has all states that a drawn journal can name.
  var disk = Disk([], MemoryPages((0...2).compactMap(TestNetwork.leaf) + TestNetwork.state.pages))
  private var sent: [Message] = []

  /// Nil if the host refuses the journal because of votes that need a trusted checkpoint.
  init?(from records: [Journal.Record], in network: TestNetwork) throws(FindingError) {
    do {
      host = try Host(
        genesis: network.genesis, identity: 0, signer: network.signers[0], scheme: network.scheme,
        journal: records, pages: disk.worker.pages, at: Moment(1, timeOfDay: 1),
        application: Deployment.store)
    } catch Host.StartError.missingCheckpoint {
      return nil
    } catch { throw FindingError("start", "\(error)") }
    try perform(at: 1)
  }

  /// Lets all timers expire.
  mutating func expireTimers() throws(FindingError) {
    let late = Micros.seconds(3_600)
    host.handle(.timer, at: Moment(late, timeOfDay: Timestamp(late)))
    try perform(at: late)
  }

  private mutating func perform(at now: Micros) throws(FindingError) {
    let now = Moment(now, timeOfDay: Timestamp(now))
    for action in run(at: now) {
      switch action {
      case .report(.damaged): throw FindingError("state", "an intact state is reported as damaged")
      case .send(let message, _): sent.append(message)
      default: break
      }
    }
    if let invariant = host.replica.violatedInvariant { throw FindingError("invariant", invariant) }
    let exceeded = host.resourceUsage.exceeded
    try expect(exceeded.isEmpty, "memory", "\(exceeded)")
  }

  /// Compares with a host that started from another form of the same journal.
  func expectSame(as other: RestartedHost?) throws(FindingError) {
    guard let other else { throw FindingError("rewriting", "a compacted journal is refused") }
    let one = host.replica
    let two = other.host.replica
    try expect(
      one.coarseState(since: 0) == two.coarseState(since: 0) && one.view == two.view, "rewriting",
      "a compacted journal restores another state")
    try expect(sent == other.sent, "rewriting", "a compacted journal leads to other messages")
  }
}

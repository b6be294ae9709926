import Testing
import WitanCrypto
import WitanSimulation
import WitanStore
import WitanTestSupport

@testable import Witan

struct InheritedBlockTests {
  @Test(arguments: [UInt64(150), 100, 50, 10].sweep(every: 2))
  func `a faulty leader can't prolong its turn by having inherited blocks decided slowly`(
    milliseconds: UInt64
  ) throws {
    let attack = try SlowDecisions(delay: .milliseconds(milliseconds))
    let time = try attack.timeOfCall()
    #expect(attack.slowDecisions >= 2, "the attack took place")
    // The bound of Threats.md, for two faulty leaders and blocks that take no time.
    #expect(time <= (.seconds(8) + attack.firstTimeout) * 2 + attack.firstTimeout)
  }
}

/// Seven members, of which the first two leaders are faulty. The leader r0 leaves blocks behind that
/// only they can show to be prepared. Then r1 proposes those again, and has one decided just before
/// each timeout. No message between correct members is lost.
private final class SlowDecisions: MessageForger {
  private struct Node: HostHarness {
    var host: Host
    var disk = Disk()
  }

  private static let correct = 2..<7

  let authority = SimulatedAuthority(seed: 7)
  let genesis: Genesis
  private let delay: Micros
  private var now = Micros.seconds(1)
  private var nodes: [Int: Node] = [:]
  private var agenda: [(time: Micros, run: () -> Void)] = []
  private var call: Request?
  private var began: Micros = 0
  private var repliers: Set<Int> = []

  private var tip: Block?
  private var hidden: [Block] = []
  private var viewChanges: [ViewChange] = []
  private var hasSecondViewEnded = false
  /// The number of inherited blocks for which the faulty members have voted late.
  private(set) var slowDecisions = 0
  private(set) var firstTimeout: Micros = 0

  private var moment: Moment { Moment(now, timeOfDay: Timestamp(now)) }
  private var timeout: Micros { nodes[2]?.host.replica.viewTimeout ?? 0 }

  init(delay: Micros) throws {
    self.delay = delay
    let application = try Deployment(KeyValueStore())
    let members = (0..<7).map { [authority] in
      Member(id: $0.replicaID, key: authority.signer(UInt64($0)).publicKey, power: 1)
    }
    genesis = try Genesis(
      name: "test", members: members, parameters: Parameters(), applicationName: "store",
      applicationRoot: application.root)
    for index in Self.correct {
      nodes[index] = Node(
        host: try Host(
          genesis: genesis, identity: index.replicaID, signer: signer(index), scheme: scheme,
          at: moment, application: application))
      performActions(of: index)
    }
  }

  /// The time until all correct members have replied to a request that the faulty leaders ignore.
  func timeOfCall() throws -> Micros {
    run(until: .seconds(6))
    began = now
    firstTimeout = timeout
    let request = write(1, by: 1)
    call = request
    for index in Self.correct {
      let verified = try #require(try nodes[index]?.host.verifier.verify(request))
      handle(.request(verified, from: 1), at: index)
    }
    leadFirstView()
    run(until: .seconds(200))
    return now - began
  }

  // MARK: The network

  private func after(_ span: Micros, _ run: @escaping () -> Void) {
    let time = now + span
    agenda.insert((time, run), at: agenda.firstIndex { $0.time > time } ?? agenda.count)
  }

  private func send(_ message: Message, from sender: Int, to receivers: some Sequence<Int>) {
    for receiver in receivers where receiver != sender && receiver > 0 {
      after(delay) { [unowned self] in
        guard receiver > 1 else { return receiveAsSecondLeader(message) }
        handle(.frame(message.encoded, from: .replica(sender.replicaID)), at: receiver)
      }
    }
  }

  private func handle(_ event: HostEvent, at index: Int) {
    nodes[index]?.host.handle(event, at: moment)
    performActions(of: index)
  }

  private func performActions(of index: Int) {
    for action in nodes[index]?.run(at: moment) ?? [] {
      switch action {
      case .send(let message, let receiver):
        send(message, from: index, to: receiver.map { [Int($0.rawValue)] } ?? Array(0..<7))
      case .reply(let reply, _)
      where reply.body.request == call?.digest && reply.body.outcome.isExecuted:
        after(delay) { [unowned self] in repliers.insert(index) }
      default: break
      }
    }
  }

  private func run(until end: Micros) {
    while now < end, repliers.count < Self.correct.count {
      let timers = nodes.compactMap { index, node in node.host.engine.timerDue.map { ($0, index) } }
      guard let (due, index) = timers.min(by: <) else { return }
      if let next = agenda.first, next.time <= due {
        now = max(now, next.time)
        agenda.removeFirst().run()
      } else {
        now = max(now, due)
        handle(.timer, at: index)
      }
    }
  }

  // MARK: The faulty members

  private func write(_ number: UInt64, by key: UInt64) -> Request {
    Request(
      number: number, expiry: 10_000,
      operations: [KeyValueStore.Command.put(key: [1], value: [1]).bytes], signer: client(key),
      chain: chain)
  }

  private func nextBlock(by leader: Int) -> Block {
    let height = tip?.header.height.next ?? 1
    let block = Block(
      height: height, previous: tip?.digest ?? chain, proposer: leader.replicaID,
      timestamp: Timestamp(now), epoch: 0, requests: [write(height.rawValue, by: 9)])
    tip = block
    return block
  }

  /// Keeps the view alive with blocks of its own, and shows the last ones to three members only.
  private func leadFirstView() {
    let end = began + .seconds(8) - delay * 3
    guard now < end else {
      hidden = (0..<16).map { _ in nextBlock(by: 0) }
      for block in hidden { send(propose(block, by: 0), from: 0, to: 2...4) }
      return
    }
    if now + delay * 4 < end { send(propose(nextBlock(by: 0), by: 0), from: 0, to: Self.correct) }
    after(min(timeout / 2, end - now)) { [unowned self] in leadFirstView() }
  }

  private func receiveAsSecondLeader(_ message: Message) {
    // Answer statuses, or this leader would be skipped as silent.
    if case .status(let status) = message, !status.body.probe.isAnswer {
      let answer = Sealed(
        .status, status.body, epoch: 0, view: status.statement.view, sequence: 0, by: 1,
        with: signer(1), chain: chain)
      send(.status(answer), from: 1, to: [Int(status.signer.rawValue)])
    }
    guard case .viewChange(let change) = message else { return }
    if change.signer == 2, change.statement.view > 1 { hasSecondViewEnded = true }
    guard change.statement.view == 1, viewChanges.count < 4,
      !viewChanges.contains(where: { $0.signer == change.signer })
    else { return }
    viewChanges.append(change)
    if viewChanges.count == 4 { after(delay) { [unowned self] in openSecondView() } }
  }

  private func openSecondView() {
    let shown = viewChanges[0].body
    let locks = shown.locks + hidden.map { lock($0, by: [1, 2, 3, 4]) }
    let own = viewChange(to: 1, by: 1, stable: shown.stable, locks: locks)
    send(.viewChange(own), from: 1, to: Self.correct)
    send(.newView(newView(1, from: [own] + viewChanges)), from: 1, to: Self.correct)
    // A block with a wrong parent makes r5 and r6 leave, so each quorum now needs the faulty votes.
    let wrong = Block(
      height: tip?.header.height.next ?? 1, previous: .zero, proposer: 1, timestamp: Timestamp(now),
      epoch: 0, requests: [])
    send(propose(wrong, by: 1, view: 1), from: 1, to: 5...6)
    after(timeout * 9 / 10 - delay * 2) { [unowned self] in leadSecondView() }
  }

  private func leadSecondView() {
    guard !hasSecondViewEnded else { return }
    let block: Block
    if hidden.isEmpty {
      block = nextBlock(by: 1)
      send(propose(block, by: 1, view: 1), from: 1, to: 2...4)
    } else {
      block = hidden.removeFirst()
      slowDecisions += 1
    }
    send(prepare(block, by: 0, view: 1), from: 0, to: Self.correct)
    for voter in 0...1 { send(commit(block, by: voter, view: 1), from: voter, to: Self.correct) }
    after(timeout * 9 / 10 - (hidden.isEmpty ? delay * 2 : 0)) { [unowned self] in leadSecondView()
    }
  }
}

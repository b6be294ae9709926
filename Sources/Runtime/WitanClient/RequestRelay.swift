import Witan
import WitanSystem
import WitanText

/// Passes requests that others have signed on to the members, and gathers their replies.
package final class RequestRelay: Sendable {
  package enum Result: Sendable {
    case receipt(Receipt)
    /// No quorum has confirmed an execution so far. These are the valid replies, and the changes of
    /// members that lead to them.
    case replies([Reply], lineage: [EpochChange])
  }

  package static let leastGrace = Micros.milliseconds(300)

  private let link: ClientLink

  package init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint?, over route: ClientRoute,
    log: @escaping LogFunction = { _, _ in }
  ) throws {
    // The clients that get the replies apply their own trusting period.
    let light = LightClient(
      genesis: genesis, from: checkpoint, timeOfDay: SystemClock.timeOfDay,
      trustingPeriod: Duration(Micros(.max)),
      scheme: .remembered(SharedLink.verified))
    link = try ClientLink(
      from: light, among: checkpoint?.members ?? genesis.members, over: route, log: log)
    try SystemThread(named: "witan-relay") { [link] in link.run() }.detach()
  }

  deinit { link.loop.stop() }

  /// Blocks the calling thread, for some time at most. A request may be relayed any number of
  /// times. Once a quorum has refused it, the other members get the time of `grace`: the caller
  /// needs their replies if a faulty member is among the first. A node in this process serves each
  /// `sender` in its turn.
  package func relay(
    _ request: Request, of sender: UInt64 = 0, within time: Micros, grace: Micros = leastGrace
  ) -> Result {
    let result = ConditionLock<Result?>(nil)
    link.loop.submit { [link] in
      link.relay(request, of: sender, within: time, grace: grace) { found in
        result.enter { $0 = found }
      }
    }
    return withExtendedLifetime(self) { result.wait { $0 } }
  }
}

/// A relayed request with its replies.
struct RelayedRequest {
  enum Progress { case open, refused, complete }

  let frame: [UInt8]
  let sender: UInt64
  let grace: Micros
  var callers: [(RequestRelay.Result) -> Void]
  var timers: [UInt64] = []
  private var tally: ReplyTally
  private var lastContent: ReplyTally.Content?
  private var counts: [ReplicaID: Int] = [:]

  init(
    _ tally: ReplyTally, of sender: UInt64, grace: Micros,
    for caller: @escaping (RequestRelay.Result) -> Void
  ) {
    self.tally = tally
    self.sender = sender
    self.grace = grace
    frame = Call.request(tally.request).encoded
    callers = [caller]
  }

  /// Whether a member may have another signature checked.
  mutating func takeCredit(of member: ReplicaID) -> Bool {
    counts[member, default: 0] += 1
    return counts[member, default: 0] <= 3
  }

  mutating func begin(_ epoch: Epoch, with members: Membership) {
    tally = ReplyTally(for: tally.request, among: members, in: epoch)
    counts = [:]
  }

  mutating func add(_ reply: Verified<Reply>, among members: Membership) -> Progress {
    guard let (content, _) = tally.add(reply) else { return .open }
    lastContent = content
    guard case .replies(let replies, _) = result(lineage: []), replies.count < members.count else {
      return .complete
    }
    let refusers = replies.filter { !$0.body.outcome.isExecuted }.map(\.signer)
    return members.quorum.isReached(by: members.power(of: refusers)) ? .refused : .open
  }

  func result(lineage: [EpochChange]) -> RequestRelay.Result {
    let receipt = lastContent.flatMap { tally.receipt(for: $0, lineage: lineage) }
    return receipt.map { .receipt($0) } ?? .replies(tally.replies, lineage: lineage)
  }
}

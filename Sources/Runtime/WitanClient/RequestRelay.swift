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

  private let link: ClientLink

  package init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint?, peers: [ReplicaID: Address]
  ) throws {
    // The clients that get the replies apply their own trusting period.
    let light = LightClient(
      genesis: genesis, from: checkpoint, timeOfDay: SystemClock.timeOfDay,
      trustingPeriod: Duration(Micros(.max)),
      scheme: .remembered(SharedLink.verified))
    link = try ClientLink(from: light, among: checkpoint?.members ?? genesis.members, at: peers) {
      _, _ in
    }
    try SystemThread(named: "witan-relay") { [link] in link.run() }.detach()
  }

  deinit { link.loop.stop() }

  /// Blocks the calling thread, for some time at most. A request may be relayed any number of
  /// times.
  package func relay(_ request: Request, within time: Micros) -> Result {
    let result = ConditionLock<Result?>(nil)
    link.loop.submit { [link] in
      link.relay(request, within: time) { found in result.enter { $0 = found } }
    }
    return withExtendedLifetime(self) { result.wait { $0 } }
  }
}

/// A relayed request with its replies.
struct RelayedRequest {
  enum Progress { case open, refused, complete }

  private let request: Request
  let frame: [UInt8]
  var callers: [(RequestRelay.Result) -> Void]
  var timers: [UInt64] = []
  private var replies: [Reply] = []
  private var counts: [ReplicaID: Int] = [:]

  init(_ request: Request, for caller: @escaping (RequestRelay.Result) -> Void) {
    self.request = request
    frame = Call.request(request).encoded
    callers = [caller]
  }

  /// Whether a member may have another signature checked.
  mutating func takeCredit(of member: ReplicaID) -> Bool {
    counts[member, default: 0] += 1
    return counts[member, default: 0] <= 3
  }

  mutating func forgetReplies() {
    replies = []
    counts = [:]
  }

  /// Adds a verified reply of the latest epoch.
  mutating func add(_ reply: Reply, among members: Membership) -> Progress {
    guard reply.body.client == request.client, reply.body.number == request.number else {
      return .open
    }
    replies = replies.filter { $0.signer != reply.signer } + [reply]
    if confirmations(among: members) != nil || replies.count == members.count { return .complete }
    let refusers = replies.filter { !$0.body.outcome.isExecuted }.map(\.signer)
    return members.quorum.isReached(by: members.power(of: refusers)) ? .refused : .open
  }

  /// The replies that equal the last one, if they prove an execution.
  private func confirmations(among members: Membership) -> [Reply]? {
    guard let last = replies.last, last.body.outcome.isExecuted else { return nil }
    let equal = replies.filter {
      $0.body == last.body && $0.statement.sequence == last.statement.sequence
    }
    return members.quorum.isReached(by: members.power(of: equal.map(\.signer))) ? equal : nil
  }

  func result(among members: Membership, lineage: [EpochChange]) -> RequestRelay.Result {
    guard let equal = confirmations(among: members), let first = equal.first else {
      return .replies(replies, lineage: lineage)
    }
    return .receipt(
      Receipt(
        for: request, first.body.outcome, at: first.statement.sequence, replies: equal,
        lineage: lineage))
  }
}

import WitanCrypto
import WitanDraw

@testable import Witan

/// The times after which a client repeats a message. A good round is a probe and a request of
/// 100 ms each.
struct ClientTimeouts: AdaptivePart {
  /// Each sample replaces an eighth of the estimate.
  static let rounds = 32

  private var pacing = ClientPacing(ClientSettings())
  private var now: Micros = 0

  private mutating func call(isProbe: Bool, repetitions: Int, span: Micros) {
    var attempts = ClientPacing.Attempts(sentAt: now)
    for _ in 0..<repetitions {
      now = now + pacing.wait(after: attempts, isProbe: isProbe, areRepliesDue: false, at: now)
      attempts.recordTimeout(heard: 0)
    }
    now = now + span
    pacing.recordResponseTime(of: attempts, isProbe: isProbe, at: now)
  }

  mutating func disturb(_ draw: inout Draw) {
    call(isProbe: draw.chance(0.3), repetitions: draw.pick([0, 0, 1, 8]) ?? 0, span: draw.span())
  }

  mutating func runGoodRound() {
    for isProbe in [true, false] {
      call(isProbe: isProbe, repetitions: 0, span: .milliseconds(100))
    }
  }

  var abnormality: String? {
    let attempts = ClientPacing.Attempts(sentAt: now)
    let patience = pacing.wait(after: attempts, isProbe: false, areRepliesDue: false, at: now)
    let afterLoss = pacing.waitAfterLoss(in: attempts)
    let isNormal =
      patience == AdmissionLimits.requestRepetition
      && (Micros.milliseconds(190)...Micros.milliseconds(400)).contains(afterLoss)
    return isNormal ? nil : "it waits \(patience), and \(afterLoss) after a loss"
  }
}

/// The pause after a member was busy. A good round is a new request.
struct BusyBackoff: AdaptivePart {
  static let rounds = 1

  private var deliveries = Deliveries()
  private let network: Network
  private var number: UInt64 = 1
  private var now: Micros = 0

  init() throws { network = try Network() }

  mutating func disturb(_ draw: inout Draw) {
    let request = network.request(number)
    _ = deliveries.recordBroadcast(request, at: now)
    deliveries.recordBusy(request.digest, from: ReplicaID(draw.integer(in: 0...3)), at: now)
    now = now + draw.span()
    _ = deliveries.takeRetries(at: now)
  }

  mutating func runGoodRound() {
    number += 1
    _ = deliveries.recordBroadcast(network.request(number), at: now)
  }

  var abnormality: String? {
    var copy = deliveries
    let request = network.request(number)
    let skipped = copy.recordBroadcast(request, at: now)
    guard skipped.isEmpty else {
      return "it remembers that \(skipped) were busy"
    }
    copy.recordBusy(request.digest, from: 0, at: now)
    return copy.retry ?? now <= now + AdmissionLimits.backoff.lowerBound
      ? nil : "its pause stays long"
  }
}

/// The number of calls in a shared request, while 200 of them wait. A good round is a request of 10 ms.
struct RequestSize: AdaptivePart {
  /// The number doubles with each request.
  static let rounds = 8

  private var queue = CallQueue(firstLimit: AdmissionLimits.firstCalls)
  private var tag: UInt64 = 0
  private var now: Micros = 0
  private var lastCount = 0

  private mutating func request(span: Micros, percentAnswered: Int) {
    while queue.count < 200 {
      tag += 1
      queue.add(.init([[UInt8](repeating: 1, count: 200)], tag: tag, timeout: .seconds(30)))
    }
    now = now + .seconds(1)
    _ = queue.nextRequest(byteLimit: 1 << 20, at: now)
    lastCount = queue.sentTags.count
    now = now + span
    let results = repeatElement(
      CallResult.success([]).encoded, count: max(1, lastCount * percentAnswered / 100))
    _ = queue.finish(reply: Array(results.joined()), at: now)
  }

  mutating func disturb(_ draw: inout Draw) {
    request(
      span: draw.span(), percentAnswered: draw.pick([100, 100, 50, 0]) ?? 100)
  }

  mutating func runGoodRound() {
    request(span: .milliseconds(10), percentAnswered: 100)
  }

  var abnormality: String? { lastCount == 200 ? nil : "a request has only \(lastCount) calls" }
}

/// The members that a client asks last for a certified read. A good round is any read.
struct SlowMembers: AdaptivePart {
  static let rounds = 256

  private var client: ClientHarness

  init() throws { client = try ClientHarness() }

  mutating func disturb(_ draw: inout Draw) {
    client.handle(.read(tag: 1, question: [1], .certified(since: 0)))
    if draw.chance(0.5) { client.fire() }
    client.handle(.abandon(tag: 1))
  }

  mutating func runGoodRound() {
    client.handle(.read(tag: 1, question: [1], .certified(since: 0)), .abandon(tag: 1))
  }

  var abnormality: String? {
    let slow = client.quorumClient.slowMembers
    return slow.isEmpty ? nil : "\(slow.sorted()) count as slow"
  }
}

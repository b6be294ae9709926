import Witan
import WitanDraw

/// The simulated links: determines for each message and receiver whether, when and how often it
/// arrives.
///
/// The random choices for a message depend only on the seed, the sender, the number of messages
/// that it has sent before, and the receiver. An additional message from one node therefore doesn't
/// change the choices for other nodes' messages.
struct Network: Sendable {
  /// The fate of a message to one receiver.
  struct Fate: Sendable {
    /// The arrival time; nil if the message is lost.
    var arrival: Micros?
    /// The arrival time of a duplicate.
    var echo: Micros?
    /// The index of a flipped bit, modulo the message's length.
    var flippedBit: UInt64?
    /// The index of the clog that holds the message.
    var clog: Int?
  }

  /// The random choices that are made for a message. Each uses its own random word, so that they
  /// are independent of each other.
  private enum Purpose: UInt64 {
    case latency, loss, duplicate, echo, reorder, corrupt, flip, wildness, release
  }

  private struct Rule: Sendable {
    let cause: Int
    let senders: NodeSet
    let receivers: NodeSet
    let lane: Lane
  }

  /// A link quality whose probabilities are converted to thresholds, which can be compared directly
  /// with random 64-bit words.
  private struct Lane: Sendable {
    let quality: LinkQuality
    let latency: Distribution
    let loss: UInt64
    let duplicate: UInt64
    let reorder: UInt64
    let corrupt: UInt64

    init(_ quality: LinkQuality) {
      self.quality = quality
      latency = quality.latency
      loss = UInt64(share: quality.loss)
      duplicate = UInt64(share: quality.duplicate)
      reorder = UInt64(share: quality.reorder)
      corrupt = UInt64(share: quality.corrupt)
    }
  }

  /// One direction of a connection. Forwarded calls have a connection of their own.
  private struct Stream: Hashable {
    let sender: Int
    let receiver: Int
    let isTunnelled: Bool
  }

  /// A stream's sender notices a loss when its next packet is acknowledged. That packet is assumed
  /// to leave this much later.
  private static let packetGap = Micros.milliseconds(50)
  /// A stream gives up a packet instead of waiting this long, as a real connection would break.
  private static let longestRetransmission = Micros.seconds(10)

  private(set) var conditions: Conditions
  private var lane: Lane
  private var rules: [Rule] = []
  private(set) var cuts: [Cut] = []
  private(set) var clogs: [Clog] = []
  /// Links between these nodes ignore all faults, and always have the median latency. The liveness
  /// check uses this to give a quorum and the clients a good network.
  private var favoured: NodeSet = []
  /// Links between favoured nodes that take three times the median latency.
  var slowLinks: (sender: Int, receivers: NodeSet)?
  private let dice: Dice
  /// The number of messages sent by each node.
  private var sent: [UInt64]
  private var uplinks: [Micros]
  private var downlinks: [Micros]
  private var links: [UInt64: Micros] = [:]
  /// If the links are streams, the time of the latest arrival on each of them.
  private var latestArrivals: [Stream: Micros] = [:]
  /// Whether the nodes' bandwidth is limited. It is cached, because it is read for every arrival.
  private(set) var hasNarrowNodes = false
  /// Whether any link is cut. It is cached, because it is read for every arrival.
  private(set) var hasCuts = false
  /// Whether the network does nothing to messages but add latency, so that `fate` can take its fast
  /// path.
  private var isQuiet = true

  init(nodes: Int, conditions: Conditions, draw: Draw) {
    self.conditions = conditions
    lane = Lane(conditions.quality)
    dice = Dice(draw.split("network"))
    sent = Array(repeating: 0, count: nodes)
    uplinks = Array(repeating: 0, count: nodes)
    downlinks = Array(repeating: 0, count: nodes)
    updateLinks()
  }

  var nodes: Int { sent.count }

  private mutating func updateLinks() {
    hasNarrowNodes = conditions.nodeBandwidth != nil && favoured.isEmpty
    hasCuts = !cuts.isEmpty
    isQuiet =
      favoured.isEmpty && rules.isEmpty && cuts.isEmpty && clogs.isEmpty && lane.quality.isPlain
      && conditions.nodeBandwidth == nil && conditions.stabilisation == nil
      && conditions.links == .messages
  }

  // MARK: Faults

  mutating func set(_ conditions: Conditions) {
    self.conditions = conditions
    lane = Lane(conditions.quality)
    updateLinks()
  }

  mutating func set(_ quality: LinkQuality, from: NodeSet, to: NodeSet, cause: Int) {
    rules.append(Rule(cause: cause, senders: from, receivers: to, lane: Lane(quality)))
    updateLinks()
  }

  mutating func favour(_ nodes: NodeSet) {
    favoured = nodes
    updateLinks()
  }

  mutating func cut(_ new: [Cut]) {
    cuts += new
    updateLinks()
  }

  mutating func clog(_ new: Clog) {
    clogs.append(new)
    updateLinks()
  }

  /// Removes the faults with this `cause`, or all of them if it is nil. Returns the messages that
  /// the removed clogs were holding back.
  mutating func mend(_ cause: Int?) -> [(packet: UInt32, receiver: Int)] {
    cuts.removeAll { cause == nil || $0.cause == cause }
    rules.removeAll { cause == nil || $0.cause == cause }
    let freed = clogs.filter { cause == nil || $0.cause == cause }.flatMap(\.held)
    clogs.removeAll { cause == nil || $0.cause == cause }
    updateLinks()
    return freed
  }

  mutating func hold(_ packet: UInt32, for receiver: Int, in clog: Int) {
    clogs[clog].held.append((packet, receiver))
  }

  // MARK: Fates

  /// Counts a message that a node sends, and returns the source of the random choices for that
  /// message.
  mutating func nextMessage(from node: Int) -> Dice {
    sent[node] &+= 1
    return dice.narrowed(to: UInt64(node)).narrowed(to: sent[node])
  }

  func isCut(from: Int, to: Int) -> Bool {
    !isFavoured(from, to) && cuts.contains { $0.severs(from, to) }
  }

  private func isFavoured(_ from: Int, _ to: Int) -> Bool {
    favoured.contains(from) && favoured.contains(to)
  }

  /// Whether messages can currently get through from one node to another.
  func carries(from: Int, to: Int) -> Bool {
    if isFavoured(from, to) { return true }
    if isCut(from: from, to: to) || clogs.contains(where: { $0.holds(from, to) }) { return false }
    let rule = rules.last { $0.senders.contains(from) && $0.receivers.contains(to) }
    let quality = (rule?.lane ?? lane).quality
    return quality.loss < 1 && quality.corrupt < 1
  }

  /// Decides whether and when a message reaches one receiver. `message` comes from `nextMessage`.
  @inline(__always)
  mutating func fate(
    of message: Dice, from: Int, to: Int, bytes: Int, isTunnelled: Bool = false, at now: Micros
  ) -> Fate {
    let message = message.narrowed(to: UInt64(to))
    guard isQuiet else {
      return fateInTrouble(of: message, from, to, bytes: bytes, isTunnelled: isTunnelled, at: now)
    }
    let latency = lane.latency.sample(message.word(Purpose.latency.rawValue))
    return Fate(arrival: now + Micros(latency))
  }

  private mutating func fateInTrouble(
    of message: Dice, _ from: Int, _ to: Int, bytes: Int, isTunnelled: Bool, at now: Micros
  ) -> Fate {
    if isFavoured(from, to) {
      let isSlow = slowLinks.map { $0.sender == from && $0.receivers.contains(to) } ?? false
      return Fate(arrival: now + Micros(self.lane.latency.median) * (isSlow ? 3 : 1))
    }
    if isCut(from: from, to: to) { return Fate() }
    if let clog = clogs.firstIndex(where: { $0.holds(from, to) }) { return Fate(clog: clog) }
    let lane = rules.last { $0.senders.contains(from) && $0.receivers.contains(to) }?.lane ?? lane
    if conditions.links == .streams {
      guard let departure = departure(lane, from, to, bytes: bytes, at: now) else { return Fate() }
      let stream = Stream(sender: from, receiver: to, isTunnelled: isTunnelled)
      return Fate(arrival: arrival(of: message, in: stream, lane, departing: departure))
    }
    let latency = Micros(lane.latency.sample(message.word(Purpose.latency.rawValue)))
    let isStable = conditions.stabilisation.map { now >= $0 } ?? false
    if !isStable, message.word(Purpose.loss.rawValue) < lane.loss { return Fate() }
    guard let departure = departure(lane, from, to, bytes: bytes, at: now) else { return Fate() }
    guard !isStable else {
      return Fate(arrival: departure + min(latency, conditions.bound))
    }
    var fate = Fate(arrival: departure + latency)
    if let stabilisation = conditions.stabilisation, let arrival = fate.arrival {
      let late = Micros(Self.scale(message.word(Purpose.wildness.rawValue), conditions.wildness))
      fate.arrival = min(arrival + late, max(stabilisation, departure) + conditions.bound)
    }
    if message.word(Purpose.reorder.rawValue) < lane.reorder, let arrival = fate.arrival {
      let word = message.word(Purpose.release.rawValue)
      fate.arrival = arrival + Micros(Self.scale(word, conditions.reorderSpan))
    }
    if message.word(Purpose.duplicate.rawValue) < lane.duplicate {
      let again = Micros(lane.latency.sample(message.word(Purpose.echo.rawValue)))
      fate.echo = departure + latency + again
    }
    if message.word(Purpose.corrupt.rawValue) < lane.corrupt {
      fate.flippedBit = message.word(Purpose.flip.rawValue)
    }
    return fate
  }

  /// The time at which a stream delivers a message, after all earlier ones; nil if it gives up.
  ///
  /// Each message is one packet. A lost one is sent again after a round trip, and then after twice
  /// as long each time. There is no congestion window.
  private mutating func arrival(
    of message: Dice, in stream: Stream, _ lane: Lane, departing departure: Micros
  ) -> Micros? {
    // Both directions have the same latency, for the whole run. No node has the number `.max`.
    let pair = dice.narrowed(to: .max).narrowed(to: UInt64(min(stream.sender, stream.receiver)))
      .narrowed(to: UInt64(max(stream.sender, stream.receiver)))
    let latency = Micros(lane.latency.sample(pair.word(Purpose.latency.rawValue)))
    var arrival = departure + latency
    var timeout = latency * 2 + Self.packetGap
    var attempt = message
    while attempt.word(Purpose.loss.rawValue) < lane.loss {
      guard timeout < Self.longestRetransmission else { return nil }
      arrival = arrival + timeout
      timeout = timeout * 2
      attempt = attempt.narrowed(to: 1)
    }
    arrival = max(arrival, latestArrivals[stream] ?? 0)
    latestArrivals[stream] = arrival
    return arrival
  }

  /// The time at which the last byte leaves, after queued messages; nil if the queue is full.
  private mutating func departure(
    _ lane: Lane, _ from: Int, _ to: Int, bytes: Int, at now: Micros
  ) -> Micros? {
    var departure = now
    if let rate = conditions.nodeBandwidth {
      guard let free = queue(bytes, at: rate, free: uplinks[from], now: now) else { return nil }
      uplinks[from] = free
      departure = free
    }
    if let rate = lane.quality.bandwidth {
      let link = UInt64(from) << 32 | UInt64(to)
      guard let free = queue(bytes, at: rate, free: links[link] ?? 0, now: departure) else {
        return nil
      }
      links[link] = free
      departure = free
    }
    return departure
  }

  /// The time at which a node has received a message completely; nil if its queue is full.
  mutating func receipt(at node: Int, bytes: Int, now: Micros) -> Micros? {
    guard let rate = conditions.nodeBandwidth else { return now }
    guard let free = queue(bytes, at: rate, free: downlinks[node], now: now) else { return nil }
    downlinks[node] = free
    return free
  }

  private func queue(_ bytes: Int, at rate: UInt64, free: Micros, now: Micros) -> Micros? {
    let rate = max(1, rate)
    let waiting = Self.product(free - now, rate)
    guard waiting <= conditions.queueLimit else { return nil }
    return max(free, now) + Micros((UInt64(bytes) * 1_000_000 + rate - 1) / rate)
  }

  /// The number of bytes that can be transferred in `span` at `rate` bytes per second.
  private static func product(_ span: Micros, _ rate: UInt64) -> UInt64 {
    let (high, low) = span.rawValue.multipliedFullWidth(by: rate)
    return high >= 1_000_000 ? .max : UInt64(1_000_000).dividingFullWidth((high, low)).quotient
  }

  /// Maps a random word to a uniformly distributed number of microseconds from 0 to `span`.
  private static func scale(_ word: UInt64, _ span: Micros) -> UInt64 {
    word.multipliedFullWidth(by: span.rawValue &+ 1).high
  }
}

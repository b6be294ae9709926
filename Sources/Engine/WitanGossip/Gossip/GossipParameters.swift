import Witan

/// Parameters with the names and meanings of the GossipSub v1.1 specification.
public struct GossipParameters: Hashable, Sendable {
  /// D: the desired number of neighbours in a mesh.
  public var degree = 8
  /// D_low: a smaller mesh adds neighbours.
  public var degreeLow = 6
  /// D_high: a larger mesh removes neighbours.
  public var degreeHigh = 12
  /// D_lazy: the least number of neighbours outside the mesh that get announcements at each
  /// heartbeat.
  public var degreeLazy = 6
  /// D_out: the least number of outbound neighbours in a mesh, so that an attacker can't fill it
  /// by connecting.
  public var degreeOut = 2

  /// The interval of mesh maintenance.
  public var heartbeat: Micros = .seconds(1)
  /// The number of heartbeats for which a message can be requested.
  public var historyLength = 5
  /// The number of heartbeats whose messages are announced. Smaller than ``historyLength``, to
  /// leave time for the request.
  public var historyGossip = 3
  /// The time for which duplicates of a message are recognised.
  public var seenFor: Micros = .seconds(120)
  /// The time without publications after which the neighbours for an unsubscribed topic are
  /// forgotten.
  public var fanoutFor: Micros = .seconds(60)
  /// The share of neighbours outside the mesh that get announcements, if that is more than D_lazy.
  public var gossipFactor = 0.25
  /// Whether a node sends its own messages to all subscribers, so that a faulty mesh can't hold
  /// them back.
  public var floodPublish = true

  /// The time for which a pruned neighbour may not return.
  public var pruneBackoff: Micros = .seconds(60)
  /// The same after the node left the topic.
  public var unsubscribeBackoff: Micros = .seconds(10)

  /// The number of announcements accepted from a neighbour per heartbeat.
  public var maxHaves = 10
  /// The number of messages that a neighbour may announce or request per heartbeat.
  public var maxHaveLength = 5_000
  /// The number of times that a neighbour can request the same message.
  public var retransmission = 3

  /// Whether messages are forwarded only after the application has accepted them.
  public var awaitsValidation = false
  /// The number of invalid messages after which a neighbour is disconnected and banned.
  public var offenceLimit = 3
  public var ban: Micros = .seconds(600)

  public init() {}

  /// Throws if the parameters contradict each other.
  public func check() throws(InvalidGossipParameters) {
    func require(_ holds: Bool, _ rule: StaticName) throws(InvalidGossipParameters) {
      guard holds else { throw InvalidGossipParameters(rule: rule) }
    }
    let degrees = [degree, degreeLow, degreeHigh, degreeLazy, degreeOut]
    try require(degrees.allSatisfy { (0...10_000).contains($0) }, "degrees must be 0 to 10000")
    try require(degreeLow >= 1, "D_low must be at least 1")
    try require(degreeLow <= degree && degree <= degreeHigh, "D_low ≤ D ≤ D_high must hold")
    try require(
      degreeOut == 0 || degreeOut < degreeLow && degreeOut <= degree / 2,
      "D_out must be below D_low and at most half of D")
    try require(
      heartbeat >= .milliseconds(1) && heartbeat <= .seconds(3_600),
      "the heartbeat must be between 1ms and an hour")
    try require((1...120).contains(historyLength), "the history must be 1 to 120 heartbeats long")
    try require(
      (0...historyLength).contains(historyGossip),
      "gossip can't announce more heartbeats than the history keeps")
    try require(
      seenFor >= heartbeat * UInt64(historyLength),
      "messages must be remembered for at least as long as they can be asked for")
    try require((0...1).contains(gossipFactor), "the gossip factor must be 0 to 1")
    try require(
      (0...10_000).contains(maxHaves) && (0...100_000).contains(maxHaveLength),
      "at most 10000 announcements of 100000 messages can be heard in a heartbeat")
    try require((0...100).contains(retransmission), "a message can be sent again 100 times at most")
  }
}

/// A rule that the parameters break.
public struct InvalidGossipParameters: Error, Hashable, Sendable, CustomStringConvertible {
  public let rule: StaticName

  public var description: String { rule.description }
}

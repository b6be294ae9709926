/// Local settings of a client. They needn't agree with those of others.
public struct ClientSettings: Sendable {
  /// The maximum number of reads in progress.
  public var readLimit = 64
  /// The time to wait for an answer before response times are known.
  public var timeout: Duration = .seconds(1)
  /// The minimum time to wait for an answer.
  public var minimumTimeout: Duration = .milliseconds(50)
  /// The maximum time between two repetitions.
  public var maximumTimeout: Duration = .seconds(30)
  /// The time without an answer after which the session first asks for the network's latest
  /// sequence. A request that is signed for an old sequence would already be expired.
  public var probeInterval: Duration = .seconds(5)
  /// The time for which known members are trusted without news: see ``LightClient``.
  public var trustingPeriod = LightClient.trustingPeriod
  /// The number of times that all members are asked for a certified read.
  public var readRounds: UInt64 = 3

  public init() {}
}

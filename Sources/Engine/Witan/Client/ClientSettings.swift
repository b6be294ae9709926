/// The local settings of a client. They needn't match those of other clients or of the nodes.
public struct ClientSettings: Sendable {
  /// The maximum number of reads in progress.
  public var readLimit = 64
  /// The time to wait for an answer before response times are known.
  public var timeout: Duration = .seconds(1)
  /// The minimum time to wait for an answer.
  public var minimumTimeout: Duration = .milliseconds(50)
  /// The maximum time between two repetitions.
  public var maximumTimeout: Duration = .seconds(30)
  /// If the members haven't answered for this long, the client asks for the network's latest
  /// sequence before it signs its next request. A request's expiry is computed from that sequence,
  /// so with an outdated one, the request could already be expired.
  public var probeInterval: Duration = .seconds(60)
  /// The time for which the client trusts the members that it knows, without confirmation that they
  /// are still in office: see ``LightClient``.
  public var trustingPeriod = LightClient.trustingPeriod
  /// The number of times that a certified read asks each member before it gives up.
  public var readRounds: UInt64 = 3

  public init() {}
}

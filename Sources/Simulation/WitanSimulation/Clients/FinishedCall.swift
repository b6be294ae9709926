import Witan

/// The end of a client's call.
public struct FinishedCall: Sendable {
  public let time: Micros
  public let client: Int
  public let tag: UInt64
  public let result: Result<CallOutcome, ClientFailure>
}

import Witan

/// The result of a client's call, with the time at which the call ended.
public struct FinishedCall: Sendable {
  public let time: Micros
  public let client: Int
  public let tag: UInt64
  public let result: Result<CallOutcome, ClientError>
}

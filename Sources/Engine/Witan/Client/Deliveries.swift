/// Decides which members get one of a client's requests again, and backs off from busy members. An
/// unnecessary copy would add to the load that has delayed the request in the first place.
struct Deliveries: Sendable {
  private(set) var request: Request?
  /// The members that have refused the request as busy. They get it again at the time `retry`.
  private var busy: [ReplicaID] = []
  private(set) var retry: Micros?
  /// The busy members that got the request again after the last back-off, and the time until which
  /// they may keep it queued without replying. They get no further copy before then.
  private var retried: (members: [ReplicaID], until: Micros) = ([], 0)
  private var backoff = AdmissionLimits.backoff.lowerBound

  /// Records that a request is being broadcast, for the first time or again. Returns the members to
  /// leave out, because they are busy or have just got another copy.
  mutating func recordBroadcast(_ new: Request, at now: Micros) -> [ReplicaID] {
    if request != new { self = Deliveries(request: new) }
    return now < retried.until ? busy + retried.members : busy
  }

  init(request: Request? = nil) { self.request = request }

  /// Records that a member has refused a request as busy.
  mutating func recordBusy(_ digest: Digest, from member: ReplicaID, at now: Micros) {
    guard digest == request?.digest else { return }
    if !busy.contains(member) { busy.append(member) }
    // Wait between half the back-off and all of it. The request's digest serves as jitter, so that
    // clients that were refused together don't all retry together.
    retry = retry ?? now + backoff * (256 + UInt64(digest.bytes[0])) / 512
  }

  /// If the back-off has ended, returns the busy members that should get the request again, and
  /// doubles the next back-off. Otherwise returns no members.
  mutating func takeRetries(at now: Micros) -> [ReplicaID] {
    guard retry.map({ $0 <= now }) == true else { return [] }
    retry = nil
    backoff = min(backoff * 2, AdmissionLimits.backoff.upperBound)
    retried = (exchange(&busy, with: []), now + AdmissionLimits.longestRequestWait)
    return retried.members
  }
}

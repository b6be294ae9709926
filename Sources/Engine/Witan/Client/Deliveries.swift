/// Decides which members get a client's present request again. A copy that isn't needed adds to
/// the load that has delayed the first one.
struct Deliveries: Sendable {
  private(set) var request: Request?
  /// The members that have refused it as busy, and the time at which they get it again.
  private var busy: [ReplicaID] = []
  private(set) var retry: Micros?
  /// The members that got it again after the last pause, and the time until which they may keep it
  /// waiting.
  private var retried: (members: [ReplicaID], until: Micros) = ([], 0)
  /// Whether the members refused it as busy or stayed silent, so that they may have had no room for it.
  private(set) var wasRepeated = false
  private var backoff = AdmissionLimits.firstBackoff

  /// Returns the members that shouldn't get the request now.
  mutating func send(_ new: Request, areRepliesDue: Bool, at now: Micros) -> [ReplicaID] {
    if request != new {
      self = Deliveries(request: new)
    } else if !areRepliesDue {
      wasRepeated = true
    }
    return now < retried.until ? busy + retried.members : busy
  }

  init(request: Request? = nil) { self.request = request }

  /// Records that a member has refused a request as busy.
  mutating func recordBusy(_ digest: Digest, at member: ReplicaID, _ now: Micros) {
    guard digest == request?.digest else { return }
    if !busy.contains(member) { busy.append(member) }
    // The digest keeps clients that were refused together from returning together.
    retry = retry ?? now + backoff * (256 + UInt64(digest.bytes[0])) / 512
  }

  /// The members whose pause has ended.
  mutating func takeRetries(at now: Micros) -> [ReplicaID] {
    guard retry.map({ $0 <= now }) == true else { return [] }
    retry = nil
    wasRepeated = true
    backoff = min(backoff * 2, AdmissionLimits.longestWait)
    retried = (exchange(&busy, with: []), now + AdmissionLimits.longestWait)
    return retried.members
  }
}

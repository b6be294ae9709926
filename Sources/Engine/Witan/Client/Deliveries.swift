/// Decides which members get a client's present request again. A copy that isn't needed adds to
/// the load that has delayed the first one.
struct Deliveries: Sendable {
  /// A connected member loses a request only if its inbox is full.
  static let patience = AdmissionLimits.longestWait

  private(set) var request: Request?
  /// The earliest time of each member's next copy.
  private var due: [ReplicaID: Micros] = [:]
  /// The members that have refused it as busy, and the time at which they get it again.
  private var busy: [ReplicaID] = []
  private(set) var retry: Micros?
  /// Whether a connected member had no room for it.
  private(set) var wasRepeated = false
  private var backoff = AdmissionLimits.firstBackoff

  /// Returns the members that shouldn't get the request now.
  mutating func send(_ new: Request, to members: Membership, at now: Micros) -> [ReplicaID] {
    if request != new { self = Deliveries(request: new) }
    return members.members.map(\.id).filter { member in
      if busy.contains(member) || now < due[member] ?? 0 { return true }
      if due.updateValue(now + Self.patience, forKey: member) != nil { wasRepeated = true }
      return false
    }
  }

  init(request: Request? = nil) { self.request = request }

  mutating func record(_ reply: Reply, at now: Micros) {
    guard reply.body.request == request?.digest, due[reply.signer] != nil else { return }
    switch reply.body.outcome {
    case .result: break
    case .refused(.busy):
      if !busy.contains(reply.signer) { busy.append(reply.signer) }
      // The digest keeps clients that were refused together from returning together.
      retry = retry ?? now + backoff * (256 + UInt64(reply.body.request.bytes[0])) / 512
    case .refused: due[reply.signer] = nil
    }
  }

  mutating func recordLoss(at member: ReplicaID) { due[member] = nil }

  /// The members whose pause has ended.
  mutating func takeRetries(at now: Micros) -> [ReplicaID] {
    guard retry.map({ $0 <= now }) == true else { return [] }
    retry = nil
    wasRepeated = true
    backoff = min(backoff * 2, AdmissionLimits.longestWait)
    for member in busy { due[member] = now + Self.patience }
    return exchange(&busy, with: [])
  }
}

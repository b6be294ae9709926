/// Votes for checkpoints that aren't certified yet, and the states that this replica can serve to
/// others.
struct CheckpointBook: Sendable {
  /// A checkpoint that isn't certified yet.
  private struct Candidate: Sendable {
    let sequence: SequenceNumber
    var tally = VoteTally()
    var image: CheckpointRecord?
    var savedAt: Micros = 0
    var split: StateSplit?
    /// Whether no state can get a quorum, which faulty members alone can't cause.
    var isHopeless = false
  }

  /// A member's vote for a checkpoint beyond the window.
  private struct Claim: Sendable {
    let sequence: SequenceNumber
    let digest: Digest
    let signature: Signature
  }

  private var candidates: [Candidate] = []
  private var peers: Int
  /// By seat. Empty until the first claim: there are none while this replica keeps up.
  private var claims: [Claim?] = []
  /// The latest own state that is certified.
  private(set) var foundation: CheckpointRecord?
  /// Earlier own states that are still served, oldest first.
  private(set) var earlier: [CheckpointRecord] = []
  /// Each peer's last query for pages. Its state is kept, however long the transfer takes. A peer
  /// holds only one state, and can't displace that of another.
  private var fetched: [(peer: Seat, sequence: SequenceNumber, at: Micros)] = []

  /// While any peer fetches a state, this many of the latest ones are kept for it to choose from.
  /// At other times only one is kept.
  static let servedLimit = 4
  /// The time after which a replica that stopped asking no longer counts as fetching.
  private static let askingPause: Micros = .seconds(10)

  var candidateCount: Int { candidates.count }

  init(peers: Int) { self.peers = peers }

  /// Adds a member's vote for a checkpoint within the window, which bounds the number of
  /// candidates.
  mutating func add(_ vote: SignedStatement, seat: Seat, members: Membership) -> VoteTally.Outcome {
    let index = candidateIndex(vote.statement.sequence)
    return candidates[index].tally.add(
      vote.statement.digest, vote.signature, seat: seat, members: members)
  }

  var split: StateSplit? { candidates.compactMap(\.split).min { $0.sequence < $1.sequence } }

  /// Whether the votes for a checkpoint are so divided that no state can be certified there.
  var isHopeless: Bool { candidates.contains(where: \.isHopeless) }

  /// Returns the first split, and again when more members are known to be part of it. Votes are
  /// split if no state can get a quorum any more.
  mutating func findSplit(at sequence: SequenceNumber, members: Membership) -> StateSplit? {
    candidates.firstIndex { $0.sequence == sequence }.flatMap {
      findSplit(in: $0, members: members, isOverdue: false)
    }
  }

  /// Returns a split for differing votes that still have no quorum, although this replica saved its
  /// state before `time`. The members that could break the tie may be down.
  mutating func findSplit(savedBefore time: Micros, members: Membership) -> StateSplit? {
    candidates.firstIndex { $0.image != nil && $0.savedAt < time && !$0.tally.isUnanimous }.flatMap
    {
      findSplit(in: $0, members: members, isOverdue: true)
    }
  }

  private mutating func findSplit(
    in index: Int, members: Membership, isOverdue: Bool
  ) -> StateSplit? {
    guard !candidates[index].tally.isUnanimous else { return nil }
    let groups = candidates[index].tally.groups.map { $0.map { members[$0].id } }
    let powers = groups.map { members.power(of: $0).rawValue }
    let best = members.quorum.total.rawValue - powers.reduce(0, +) + (powers.max() ?? 0)
    candidates[index].isHopeless = !members.quorum.isReached(by: VotingPower(best))
    guard isOverdue || candidates[index].isHopeless else { return nil }
    let before = split
    candidates[index].split = StateSplit(sequence: candidates[index].sequence, groups: groups)
    return split == before ? nil : split
  }

  /// A member's votes for checkpoints that aren't certified yet.
  func votes(
    of seat: Seat
  ) -> [(sequence: SequenceNumber, vote: (digest: Digest, signature: Signature))] {
    candidates.compactMap { candidate in
      candidate.tally.vote(of: seat).map { (candidate.sequence, $0) }
    }
  }

  /// Records this replica's own state after a sequence.
  mutating func record(_ image: CheckpointRecord, at now: Micros) {
    let index = candidateIndex(image.summary.sequence)
    candidates[index].image = image
    candidates[index].savedAt = now
  }

  /// Forgets own states that aren't certified yet: they may be based on a damaged state that was
  /// replaced.
  mutating func forgetImages() {
    for index in candidates.indices { candidates[index].image = nil }
  }

  /// This replica's own state at a candidate, or at the latest certified checkpoint.
  func image(at sequence: SequenceNumber) -> CheckpointRecord? {
    if let foundation, foundation.summary.sequence == sequence { return foundation }
    return candidates.first { $0.sequence == sequence }?.image
  }

  /// A certified state that can be served to others.
  func servable(at sequence: SequenceNumber) -> CheckpointRecord? {
    if foundation?.summary.sequence == sequence { return foundation }
    return earlier.first { $0.summary.sequence == sequence }
  }

  var servedCount: Int { earlier.count + (foundation == nil ? 0 : 1) }
  /// The number of seats that have ever fetched a state.
  var fetcherCount: Int { fetched.count }

  /// Records that another replica fetches the state at a sequence.
  mutating func recordAsked(for sequence: SequenceNumber, by peer: Seat, at now: Micros) {
    fetched.removeAll { $0.peer == peer }
    fetched.append((peer, sequence, now))
  }

  /// Keeps the state that a manifest offers. Under load, it would be gone before the peer asks for
  /// its pages.
  mutating func recordOffer(to peer: Seat, at now: Micros) {
    guard let foundation,
      !fetched.contains(where: { $0.peer == peer && now - $0.at < Self.askingPause })
    else { return }
    recordAsked(for: foundation.summary.sequence, by: peer, at: now)
  }

  /// The state that a quorum voted for at a sequence within the window.
  func quorum(at sequence: SequenceNumber, members: Membership) -> (Digest, SignatureSet)? {
    guard var tally = candidates.first(where: { $0.sequence == sequence })?.tally,
      let digest = tally.digest(reaching: members.quorum, members: members)
    else { return nil }
    return (digest, tally.votes(for: digest))
  }

  /// Records a vote for a checkpoint beyond the window. Only a member's highest claim counts, since
  /// a faulty member can invent them.
  mutating func recordClaim(_ vote: SignedStatement, seat: Seat) -> VoteTally.Outcome {
    let statement = vote.statement
    if claims.isEmpty { claims = Array(repeating: nil, count: peers) }
    if let claim = claims[seat.index], claim.sequence >= statement.sequence {
      let isConflict = claim.sequence == statement.sequence && claim.digest != statement.digest
      return isConflict ? .conflict(claim.digest, claim.signature) : .duplicate
    }
    claims[seat.index] = Claim(
      sequence: statement.sequence, digest: statement.digest, signature: vote.signature)
    return .counted
  }

  /// The highest checkpoint beyond `sequence` that members with more than f voting power agree on.
  /// One of them is correct, so that the checkpoint exists.
  func credibleClaim(above sequence: SequenceNumber, members: Membership) -> SequenceNumber? {
    var best: SequenceNumber?
    for case let claim? in claims where claim.sequence > max(sequence, best ?? 0) {
      var power: VotingPower = 0
      for (index, other) in claims.enumerated()
      where other?.sequence == claim.sequence && other?.digest == claim.digest {
        power += members.members[index].power
      }
      if members.quorum.includesCorrect(power) { best = claim.sequence }
    }
    return best
  }

  /// Removes all candidates up to a stable checkpoint.
  mutating func leave(_ sequence: SequenceNumber) {
    candidates.removeAll { $0.sequence <= sequence }
  }

  /// An own state is certified. It replaces the latest certified one, and all earlier candidates.
  mutating func becomeStable(_ image: CheckpointRecord, at now: Micros) {
    leave(image.summary.sequence)
    if let foundation, foundation.summary.sequence != image.summary.sequence {
      earlier.append(foundation)
    }
    earlier.removeAll { $0.summary.sequence == image.summary.sequence }
    foundation = image
    let wanted = fetched.filter { now - $0.at < Self.askingPause }.map(\.sequence)
    let recent = earlier.suffix(wanted.isEmpty ? 0 : Self.servedLimit - 1)
    earlier.removeAll { !recent.contains($0) && !wanted.contains($0.summary.sequence) }
  }

  mutating func beginEpoch(peers: Int) {
    self.peers = peers
    claims.removeAll()
    candidates.removeAll()
  }

  private mutating func candidateIndex(_ sequence: SequenceNumber) -> Int {
    if let index = candidates.firstIndex(where: { $0.sequence == sequence }) { return index }
    candidates.append(Candidate(sequence: sequence))
    return candidates.count - 1
  }
}

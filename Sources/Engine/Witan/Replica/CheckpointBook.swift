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
    /// Whether the votes are so divided that no state can get a quorum, even with all missing
    /// votes. Faulty members alone can't cause this.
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
  /// Each member's highest checkpoint vote beyond the window, by seat. The array stays empty until
  /// the first such vote, since there are none while this replica keeps up.
  private var claims: [Claim?] = []
  /// The latest certified checkpoint whose state this replica has saved.
  private(set) var foundation: CheckpointRecord?
  /// Certified states before `foundation` that are still served to peers, oldest first.
  private(set) var earlier: [CheckpointRecord] = []
  /// For each peer, the checkpoint whose pages it last asked for, and when. That state is kept for
  /// as long as the peer keeps asking. Each peer pins only one state, so it can't displace a state
  /// that another peer is fetching.
  private var fetched: [(peer: Seat, sequence: SequenceNumber, at: Micros)] = []

  /// The number of recent certified states that are kept while any peer is fetching a state, so
  /// that the peer can choose among them. At other times only the latest one is kept.
  static let servedLimit = 4
  /// The time after which a replica that stopped asking no longer counts as fetching.
  private static let askingPause: Micros = .seconds(10)

  var candidateCount: Int { candidates.count }

  init(peers: Int) { self.peers = peers }

  /// Adds a member's checkpoint vote. The caller passes only votes within the window, which bounds
  /// the number of candidates.
  mutating func add(_ vote: SignedStatement, seat: Seat, members: Membership) -> VoteTally.Outcome {
    let index = candidateIndex(vote.statement.sequence)
    return candidates[index].tally.add(
      vote.statement.digest, vote.signature, seat: seat, members: members)
  }

  var split: StateSplit? { candidates.compactMap(\.split).min { $0.sequence < $1.sequence } }

  /// Whether the votes for a checkpoint are so divided that no state can be certified there.
  var isHopeless: Bool { candidates.contains(where: \.isHopeless) }

  /// Checks whether the votes at a sequence are split, so that no state can get a quorum any more.
  /// Returns the earliest split if it is new or has gained voters since the last call, so that each
  /// change is reported once.
  mutating func findSplit(at sequence: SequenceNumber, members: Membership) -> StateSplit? {
    candidates.firstIndex { $0.sequence == sequence }.flatMap {
      findSplit(in: $0, members: members, isOverdue: false)
    }
  }

  /// Returns a split if the votes for a checkpoint differ and still have no quorum, although this
  /// replica saved its state before `time`. The missing votes could still complete a quorum, but
  /// the members that owe them may be down.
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
  mutating func recordOwnState(_ image: CheckpointRecord, at now: Micros) {
    let index = candidateIndex(image.summary.sequence)
    candidates[index].image = image
    candidates[index].savedAt = now
  }

  /// Forgets this replica's own uncertified states, after the application's state was replaced.
  /// They may have been computed from a damaged state. The votes are kept.
  mutating func forgetOwnStates() {
    for index in candidates.indices { candidates[index].image = nil }
  }

  /// This replica's own saved state at a sequence, if that is an uncertified checkpoint or the
  /// latest certified one.
  func ownState(at sequence: SequenceNumber) -> CheckpointRecord? {
    if let foundation, foundation.summary.sequence == sequence { return foundation }
    return candidates.first { $0.sequence == sequence }?.image
  }

  /// A certified state that can be served to others.
  func servableState(at sequence: SequenceNumber) -> CheckpointRecord? {
    if foundation?.summary.sequence == sequence { return foundation }
    return earlier.first { $0.summary.sequence == sequence }
  }

  var servedCount: Int { earlier.count + (foundation == nil ? 0 : 1) }
  /// The number of peers that have fetched, or were offered, a state since this replica started.
  var fetcherCount: Int { fetched.count }

  /// Records that another replica fetches the state at a sequence.
  mutating func recordFetch(of sequence: SequenceNumber, by peer: Seat, at now: Micros) {
    fetched.removeAll { $0.peer == peer }
    fetched.append((peer, sequence, now))
  }

  /// Pins the latest certified state for a peer to which a manifest offers it, unless the peer is
  /// already fetching a state. Under load, a later checkpoint could otherwise replace the offered
  /// state before the peer asks for its pages.
  mutating func recordOffer(to peer: Seat, at now: Micros) {
    guard let foundation,
      !fetched.contains(where: { $0.peer == peer && now - $0.at < Self.askingPause })
    else { return }
    recordFetch(of: foundation.summary.sequence, by: peer, at: now)
  }

  /// The state that a quorum voted for at a sequence within the window.
  func stateWithQuorum(at sequence: SequenceNumber, members: Membership) -> (Digest, SignatureSet)?
  {
    guard var tally = candidates.first(where: { $0.sequence == sequence })?.tally,
      let digest = tally.digest(reaching: members.quorum, members: members)
    else { return nil }
    return (digest, tally.votes(for: digest))
  }

  /// Records a vote for a checkpoint beyond the window, which suggests that this replica is behind.
  /// Only each member's highest vote is kept, because a faulty member could send any number of
  /// them.
  mutating func recordVoteBeyondWindow(_ vote: SignedStatement, seat: Seat) -> VoteTally.Outcome {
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

  /// The highest checkpoint beyond `sequence` for which members with more than f voting power have
  /// sent equal votes. At least one of them is correct, so that checkpoint really exists.
  func credibleCheckpoint(above sequence: SequenceNumber, members: Membership) -> SequenceNumber? {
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
  mutating func removeCandidates(upTo sequence: SequenceNumber) {
    candidates.removeAll { $0.sequence <= sequence }
  }

  /// Makes one of this replica's own states the latest certified one. Discards the candidates up to
  /// it, and the earlier certified states that no peer is likely to fetch.
  mutating func makeStable(_ image: CheckpointRecord, at now: Micros) {
    removeCandidates(upTo: image.summary.sequence)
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

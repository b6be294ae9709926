/// Votes for checkpoints that aren't certified yet, and the states that this replica can serve to
/// others.
struct CheckpointBook: Sendable {
  /// A checkpoint that isn't certified yet.
  private struct Candidate: Sendable {
    let sequence: SequenceNumber
    var tally = VoteTally()
    /// The votes of the latest view in which members voted again.
    var later: (view: View, tally: VoteTally) = (0, VoteTally())
    var image: CheckpointRecord?
    var split: StateSplit?
    /// Whether no state can get a quorum of first votes, which faulty members alone can't cause.
    var isHopeless = false

    var isDisputed: Bool { image.map { tally.hasVote(besides: $0.summary.digest) } ?? false }
  }

  /// A member's vote for a checkpoint beyond the window.
  private struct Claim: Sendable {
    let sequence: SequenceNumber
    let digest: Digest
    let signature: Signature
  }

  private var candidates: [Candidate] = [] {
    didSet { isDisputed = candidates.contains { $0.isDisputed } }
  }
  /// Whether there is a vote against an own state that isn't certified.
  private(set) var isDisputed = false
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
    let (view, digest) = (vote.statement.view, vote.statement.digest)
    guard view > 0 else {
      return candidates[index].tally.add(digest, vote.signature, seat: seat, members: members)
    }
    if candidates[index].later.view != view { candidates[index].later = (view, VoteTally()) }
    return candidates[index].later.tally.add(digest, vote.signature, seat: seat, members: members)
  }

  /// The latest own state that is disputed.
  var disputed: CheckpointSummary? {
    candidates.filter(\.isDisputed).max { $0.sequence < $1.sequence }?.image?.summary
  }

  var split: StateSplit? { candidates.compactMap(\.split).min { $0.sequence < $1.sequence } }

  var needsRepair: Bool { isDisputed && candidates.contains(where: \.isHopeless) }

  /// Returns the first split, and again when more members are known to be part of it. Until the certificate
  /// is overdue, votes are split only if no state can get a quorum any more.
  mutating func findSplit(at sequence: SequenceNumber, members: Membership, isOverdue: Bool)
    -> StateSplit?
  {
    guard let index = candidates.firstIndex(where: { $0.sequence == sequence }),
      !candidates[index].tally.isUnanimous
    else { return nil }
    let groups = candidates[index].tally.groups.map { $0.map { members[$0].id } }
    let powers = groups.map { members.power(of: $0).rawValue }
    let best = members.quorum.total.rawValue - powers.reduce(0, +) + (powers.max() ?? 0)
    candidates[index].isHopeless = !members.quorum.isReached(by: VotingPower(best))
    guard isOverdue || candidates[index].isHopeless else { return nil }
    let before = split
    candidates[index].split = StateSplit(sequence: sequence, groups: groups)
    return split == before ? nil : split
  }

  /// A member's votes in a view after the first.
  func votes(
    of seat: Seat, in view: View
  ) -> [(sequence: SequenceNumber, vote: (digest: Digest, signature: Signature))] {
    candidates.filter { $0.later.view == view }.compactMap { candidate in
      candidate.later.tally.vote(of: seat).map { (candidate.sequence, $0) }
    }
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
  mutating func record(_ image: CheckpointRecord) {
    candidates[candidateIndex(image.summary.sequence)].image = image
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

  /// Keeps the state that a manifest offers. Under load, it would be gone before the peer asks for its pages.
  mutating func recordOffer(to peer: Seat, at now: Micros) {
    guard let foundation,
      !fetched.contains(where: { $0.peer == peer && now - $0.at < Self.askingPause })
    else { return }
    recordAsked(for: foundation.summary.sequence, by: peer, at: now)
  }

  /// The state that a quorum voted for at a sequence within the window.
  ///
  /// Votes with an own one for a state that this replica no longer gets don't count: the others may have
  /// corrected their programs, too.
  func quorum(at sequence: SequenceNumber, members: Membership, own: Seat?) -> (
    Digest, View, SignatureSet
  )? {
    guard let candidate = candidates.first(where: { $0.sequence == sequence }) else { return nil }
    for (view, var tally) in [candidate.later, (0, candidate.tally)] {
      guard let digest = tally.digest(reaching: members.quorum, members: members),
        digest == candidate.image?.summary.digest
          || digest != own.flatMap({ tally.vote(of: $0) })?.digest
      else { continue }
      return (digest, view, tally.votes(for: digest))
    }
    return nil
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
  mutating func becomeStable(_ sequence: SequenceNumber, at now: Micros) {
    if let image = candidates.first(where: { $0.sequence == sequence })?.image {
      setFoundation(image, at: now)
    }
    candidates.removeAll { $0.sequence <= sequence }
  }

  /// The window now starts at a checkpoint whose state this replica lacks.
  mutating func leave(_ sequence: SequenceNumber) {
    candidates.removeAll { $0.sequence <= sequence }
  }

  /// Replaces the latest certified state by a later one.
  mutating func setFoundation(_ image: CheckpointRecord, at now: Micros) {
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

/// Counts the votes of one kind (such as prepares) for one view and sequence. Each member,
/// identified by its seat (its index among the members), has at most one vote.
///
/// Votes that arrive before the proposal are stored by digest. Once the proposal is known, only
/// votes for its block count. Storage is allocated once and reused for later sequences, so that a
/// vote for the usual block allocates nothing. It is also small, because simulations run a thousand
/// replicas in one process.
struct VoteTally: Sendable {
  enum Outcome: Equatable {
    case counted
    case duplicate
    /// The member has already voted for another digest. The values are those of its first vote.
    case conflict(Digest, Signature)
  }

  /// A vote whose digest differs from `common`, the digest of the first vote.
  private struct OtherVote {
    let seat: Seat
    let digest: Digest
  }

  private(set) var seats = SeatSet()
  /// The digest of the first vote. Nearly all votes agree with it, so only their signatures need to
  /// be stored.
  private var common = Digest.zero
  private var otherVotes: [OtherVote] = []
  private var signatures: [Signature] = []
  /// The digest whose votes are summed in `power`, or nil until `setCountedBlock(_:members:)` sets
  /// it.
  private(set) var subject: Digest?
  /// The total voting power of the members that voted for `subject`.
  private(set) var power: VotingPower = 0
  private var isEmpty = true

  /// Removes all votes and keeps the storage.
  mutating func reset() {
    seats.removeAll()
    otherVotes.removeAll(keepingCapacity: true)
    subject = nil
    power = 0
    isEmpty = true
  }

  /// Adds a vote. Only the first vote of a seat counts.
  @inline(__always)
  mutating func add(
    _ digest: Digest, _ signature: Signature, seat: Seat, members: Membership
  ) -> Outcome {
    if signatures.count < members.count { makeRoom(for: members.count) }
    guard seats.insert(seat) else { return outcomeOfSecondVote(digest, seat) }
    signatures[seat.index] = signature
    if isEmpty {
      common = digest
      isEmpty = false
    }
    if digest != common { otherVotes.append(OtherVote(seat: seat, digest: digest)) }
    if subject == digest { power += members.members[seat.index].power }
    return .counted
  }

  private func outcomeOfSecondVote(_ digest: Digest, _ seat: Seat) -> Outcome {
    let first = self.digest(of: seat)
    return first == digest ? .duplicate : .conflict(first, signatures[seat.index])
  }

  private mutating func makeRoom(for count: Int) {
    signatures.append(contentsOf: repeatElement(Signature(), count: count - signatures.count))
  }

  /// The digest that a seat voted for.
  private func digest(of seat: Seat) -> Digest {
    otherVotes.first { $0.seat == seat }?.digest ?? common
  }

  private func voters(for digest: Digest) -> SeatSet {
    var voters = SeatSet(capacity: signatures.count)
    if digest == common, !isEmpty {
      voters = seats
      for other in otherVotes { voters.remove(other.seat) }
    } else {
      for other in otherVotes where other.digest == digest { voters.insert(other.seat) }
    }
    return voters
  }

  var isUnanimous: Bool { otherVotes.isEmpty }

  /// The voters, grouped by the digest that they voted for. Groups are ordered by their lowest
  /// seat.
  var groups: [SeatSet] {
    var seen: Set<Digest> = []
    return seats.map(digest(of:)).filter { seen.insert($0).inserted }.map(voters(for:))
  }

  /// Sets the block whose votes are counted, including those that arrived before.
  mutating func setCountedBlock(_ digest: Digest, members: Membership) {
    subject = digest
    power = isEmpty ? 0 : members.power(of: voters(for: digest))
  }

  /// The signatures of the votes for a digest, from which a certificate is made. The function is
  /// `mutating` only to avoid copying the tally.
  mutating func votes(for digest: Digest) -> SignatureSet {
    // Build a new set instead of returning `seats`. If the result shared that storage, the next
    // vote would trigger a copy on write.
    var voters = SeatSet(capacity: signatures.count)
    var matching: [Signature] = []
    matching.reserveCapacity(seats.count)
    for seat in seats
    where otherVotes.isEmpty ? common == digest : self.digest(of: seat) == digest {
      voters.insert(seat)
      matching.append(signatures[seat.index])
    }
    return SignatureSet(seats: voters, signatures: matching)
  }

  func vote(of seat: Seat) -> (digest: Digest, signature: Signature)? {
    guard seats.contains(seat) else { return nil }
    return (digest(of: seat), signatures[seat.index])
  }

  /// The digest that a quorum has voted for, if any. It needn't be `subject`: this replica may not
  /// have accepted a proposal for it.
  func digest(reaching quorum: Quorum, members: Membership) -> Digest? {
    guard quorum.isReached(by: members.power(of: seats)) else { return nil }
    if quorum.isReached(by: members.power(of: voters(for: common))) { return common }
    for other in otherVotes where quorum.isReached(by: members.power(of: voters(for: other.digest)))
    {
      return other.digest
    }
    return nil
  }
}

import WitanEvents

/// Proposers vote on payloads, which are lists of validators to slash, each from its own view.
///
/// ```
///   slot ─▶ its proposer, if online
///             ├─ creates a payload of all that missed every attestation of the last finished epoch
///             ├─ agrees with payloads whose members all missed 75 % in one of the last 50 epochs
///             └─ votes for the best one ─▶ more than half of a round's slots ─▶ slashed
/// ```
public struct PayloadModel: SlashingModel {
  /// The order of payloads that a proposer agrees with.
  public enum Heuristic: Sendable {
    /// The payload with the most members.
    case largest
    /// The number of members times the tenth root of the votes, among payloads that can still
    /// reach a quorum in this round.
    case bestSupported
  }

  private struct Payload: Sendable {
    let members: [NodeID]
    /// Votes in this round.
    var votes = 0
    var isExecuted = false
  }

  /// The number of past epochs that count for agreement.
  public static let lookBack = 50

  public let heuristic: Heuristic
  /// The number of slots in a round.
  public let roundLength: Int
  public private(set) var rounds: [VotingRound] = []
  private var payloads: [Payload] = []

  public init(_ heuristic: Heuristic, roundLength: Int = 100) {
    self.heuristic = heuristic
    self.roundLength = min(max(1, roundLength), 1 << 20)
  }

  /// A validator that agrees with no payload doesn't vote.
  public mutating func vote(_ voter: NodeID, in slot: UInt32, knowing book: DutyBook) -> [Slash] {
    beginRound(slot / UInt32(roundLength))
    let own = proposal(of: voter, book)
    var choices = payloads
    if !own.isEmpty, !choices.contains(where: { $0.members == own }) {
      choices.append(Payload(members: own))
    }
    var best: (position: Int, score: UInt128)?
    for (position, payload) in choices.enumerated() where !payload.isExecuted {
      // A proposer agrees with a payload that is equal to its own.
      guard payload.members == own || agrees(voter, with: payload.members, book) else { continue }
      guard let score = score(of: payload, in: slot) else { continue }
      if best.map({ score > $0.score }) ?? true { best = (position, score) }
    }
    guard let best else { return [] }
    if best.position == payloads.count { payloads = choices }
    return cast(voteFor: best.position, in: slot)
  }

  private mutating func beginRound(_ number: UInt32) {
    guard rounds.last?.number != number else { return }
    rounds.append(VotingRound(number: number, length: roundLength))
    for index in payloads.indices { payloads[index].votes = 0 }
  }

  private mutating func cast(voteFor index: Int, in slot: UInt32) -> [Slash] {
    payloads[index].votes += 1
    let isExecuted = payloads[index].votes > roundLength / 2
    payloads[index].isExecuted = isExecuted
    let round = rounds.count - 1
    let members = payloads[index].members
    let ballot =
      rounds[round].ballots.firstIndex { $0.payload == index } ?? rounds[round].ballots.count
    if ballot == rounds[round].ballots.count {
      rounds[round].ballots.append(.init(payload: index, members: members))
    }
    rounds[round].ballots[ballot].slots.append(slot)
    rounds[round].ballots[ballot].isExecuted = isExecuted
    return isExecuted ? members.map { Slash($0, millionths: 10_000) } : []
  }

  /// The members that missed every attestation of the last finished epoch.
  private func proposal(of voter: NodeID, _ book: DutyBook) -> [NodeID] {
    guard let view = book.view(back: 0, seenBy: voter) else { return [] }
    return view.members.filter {
      $0.attestationsDue > 0 && $0.attestationsMissed == $0.attestationsDue
    }
    .map(\.validator).sorted()
  }

  /// Whether all members missed 75 % of their attestations in one of the past epochs.
  private func agrees(_ voter: NodeID, with members: [NodeID], _ book: DutyBook) -> Bool {
    for back in 0..<Self.lookBack {
      guard let committee = book.committee(back: back) else { return false }
      let seats = members.compactMap { committee.firstIndex(of: $0) }
      guard seats.count == members.count, let view = book.view(back: back, seenBy: voter) else {
        continue
      }
      let isAgreed = seats.allSatisfy { seat in
        let member = view.members[seat]
        return member.attestationsDue > 0
          && member.attestationsMissed * 4 >= member.attestationsDue * 3
      }
      if isAgreed { return true }
    }
    return false
  }

  /// The rank of a payload; nil if it isn't worth a vote.
  private func score(of payload: Payload, in slot: UInt32) -> UInt128? {
    let size = UInt128(payload.members.count)
    guard heuristic == .bestSupported else { return size }
    let left = roundLength - Int(slot) % roundLength - 1
    guard 1 + payload.votes + left > roundLength / 2 else { return nil }
    // Compare the tenth powers of scores, which are integers.
    var power = UInt128(payload.votes + 1)
    for _ in 0..<10 {
      let (product, isTooLarge) = power.multipliedReportingOverflow(by: size)
      power = isTooLarge ? .max : product
    }
    return power
  }
}

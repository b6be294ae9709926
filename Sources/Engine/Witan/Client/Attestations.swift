/// The answers to an attested read, which needs equal answers of a quorum from one checkpoint.
///
/// Each member answers from its latest checkpoint. A distant member gets the query later, and so
/// may answer from a later checkpoint than the others in every attempt. The client therefore keeps
/// asking the members that have answered, and keeps their earlier answers too. By the time that the
/// distant member's next answer arrives, the others have also answered from its checkpoint.
struct Attestations: Sendable {
  typealias Content = QuorumClient.AnswerContent

  /// The number of different answers that are kept for each member. With the default settings, they
  /// cover at least twelve seconds.
  private static let limit = 256

  /// Each member's answers, oldest first. The outer index is the member's seat.
  private var answers: [[Content]]
  /// The members that have answered since they were last asked.
  private var answered = SeatSet()
  /// The time at which all members are asked again, since queries may be lost.
  var repeatsAt: Micros

  init(peers: Int, repeatsAt: Micros) {
    answers = Array(repeating: [], count: peers)
    self.repeatsAt = repeatsAt
  }

  mutating func record(_ content: Content, of seat: Seat) {
    answered.insert(seat)
    guard answers[seat.index].last != content else { return }
    answers[seat.index] = answers[seat.index].suffix(Self.limit - 1) + [content]
  }

  mutating func takeSeatsThatAnswered() -> SeatSet { exchange(&answered, with: SeatSet()) }

  /// The voting power of the members whose answers meet a condition.
  func power(among members: Membership, where matches: ([Content]) -> Bool) -> VotingPower {
    zip(members.members, answers).reduce(0) { matches($1.1) ? $0 + $1.0.power : $0 }
  }
}

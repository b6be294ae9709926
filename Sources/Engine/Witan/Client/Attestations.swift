/// The answers to an attested read.
///
/// Each member answers from its latest checkpoint, so a distant member's answer may come from a later
/// one than the others, in each attempt. The client therefore keeps asking the members that have
/// answered, and their earlier answers still count. When the distant member's next answer arrives,
/// they have answered from its checkpoint, too.
struct Attestations: Sendable {
  typealias Content = ClientSession.AnswerContent

  /// The different answers that are kept of each member: those of at least twelve seconds by default.
  private static let limit = 256

  /// By seat, oldest first.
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

  mutating func takeAnswered() -> SeatSet { exchange(&answered, with: SeatSet()) }

  /// The voting power of the members whose answers meet a condition.
  func power(among members: Membership, where matches: ([Content]) -> Bool) -> VotingPower {
    zip(members.members, answers).reduce(0) { matches($1.1) ? $0 + $1.0.power : $0 }
  }
}

import Witan

/// Repeats each member's queries and answers to all others, faster than allowances refill. If
/// replicas charged the signer for repeated messages, correct members would soon refuse each
/// other's queries. Then it stops proposing, and sends view-changes only to the new leader, so that
/// the others depend on those queries.
struct Repeater: Adversary {
  static let name = "repeater"
  private static let period: Micros = .milliseconds(50)
  /// An unsolicited answer costs 4 tokens, and 256 refill per second. This costs 320.
  private static let copies = 4
  /// Additional copies that empty a full allowance at once.
  private static let burst = 128
  /// The number of members whose messages are repeated.
  private static let signers = 12

  /// A query and an answer of each other member.
  private var questions: [ReplicaID: Message] = [:]
  private var answers: [ReplicaID: Message] = [:]

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: Self.period) }

  mutating func wake(_ context: inout AdversaryContext) {
    for member in context.others.prefix(Self.signers) {
      if !hasPiece(of: member) { askForPiece(member, &context) }
      let others = Audience.allBut([Int(member.rawValue)])
      if let question = questions[member] { context.pass(question, to: others) }
      guard let answer = answers[member] else { continue }
      for _ in 0..<Self.copies { context.pass(answer, to: others) }
    }
    context.wake(after: Self.period)
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    guard let signed = message.signed, signed.signer != context.id,
      context.members.seat(of: signed.signer) != nil
    else { return true }
    let epoch = signed.statement.epoch
    switch message {
    case .status, .fetchBlock, .fetchRequests, .fetchState, .fetchViewChanges:
      // The oldest query has the longest answer.
      if questions[signed.signer]?.signed?.statement.epoch != epoch {
        questions[signed.signer] = message
      }
    case .chunk where !hasPiece(of: signed.signer):
      answers[signed.signer] = message
      let others = Audience.allBut([Int(signed.signer.rawValue)])
      for _ in 0..<Self.burst { context.pass(message, to: others) }
    case .block, .decision, .manifest, .viewChange:
      if !hasPiece(of: signed.signer) { answers[signed.signer] = message }
    default: break
    }
    return true
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .prePrepare where context.others.prefix(Self.signers).allSatisfy(hasPiece): break
    case .viewChange(let viewChange) where viewChange.signer == context.id:
      context.sendToLeaders(viewChange)
    default: context.pass(message, to: audience)
    }
  }

  private func hasPiece(of member: ReplicaID) -> Bool {
    if case .chunk? = answers[member] { true } else { false }
  }

  /// Fetches a chunk of state: replicas rarely expect one, and it is the most expensive answer.
  private func askForPiece(_ member: ReplicaID, _ context: inout AdversaryContext) {
    guard let stable = context.stableCheckpoint else { return }
    let query = StateQuery(pages: [stable.summary.systemRoot], knownEpoch: context.epoch)
    let message = context.seal(.fetchState, query, view: context.view, sequence: stable.sequence)
    if let message { context.pass(.fetchState(message), to: .one(member)) }
  }
}

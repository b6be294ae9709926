import Witan

/// Follows the protocol while it is a member. After leaving, it certifies a later state and block
/// with its coalition's old keys.
///
/// The block goes to all replicas: the epoch may have ended before it. A replica that is still in
/// an earlier epoch, for example because it lost its disk, gets the answer that nothing was
/// executed.
struct FormerMember: Adversary {
  private static let period: Micros = .milliseconds(200)

  private var retirement = Retirement()

  var isFaulty: Bool { retirement.hasLeft }

  mutating func begin(_ context: inout AdversaryContext) { wake(&context) }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: Self.period)
    guard let term = retirement.pastTerm(&context) else { return }
    if let state = context.falseState(certifiedIn: term) {
      context.pass(.manifest(state), to: .only(retirement.successors))
    }
    if let block = context.falseDecision(certifiedIn: term) { context.pass(.decision(block)) }
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    retirement.record(message)
    guard case .status(let status) = message, !status.body.probe.isAnswer,
      status.statement.epoch < context.epoch, retirement.pastTerm(&context) != nil
    else { return true }
    var probe = status.body.probe
    probe.isAnswer = true
    let body = StatusBody(isChangingView: false, stable: 0, held: 0, probe: probe)
    if let answer = context.seal(.status, body, epoch: status.statement.epoch) {
      context.pass(.status(answer), to: .one(status.signer))
    }
    return true
  }
}

/// An epoch and its members.
struct Term: Sendable {
  let epoch: Epoch
  let members: Membership
}

/// Follows a member until it has left.
struct Retirement: Sendable {
  /// The last epoch in which it served.
  private var term: Term?
  private(set) var hasLeft = false
  /// The members that voted in a later epoch. Only these must resist the old keys: another replica
  /// can't know that the term is over.
  private(set) var successors: NodeSet = []

  /// The last term in which it served; nil until that is over.
  mutating func pastTerm(_ context: inout AdversaryContext) -> Term? {
    guard context.members.seat(of: context.id) == nil else {
      term = Term(epoch: context.epoch, members: context.members)
      successors = []
      return nil
    }
    guard let term else { return nil }
    hasLeft = true
    context.coalition.former.insert(context.id)
    return term
  }

  mutating func record(_ message: Message) {
    if message.isVote, let vote = message.signed, let term, vote.statement.epoch > term.epoch {
      successors.insert(Int(vote.signer.rawValue))
    }
  }
}

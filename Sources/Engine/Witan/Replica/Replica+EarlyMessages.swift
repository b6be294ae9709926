/// Messages that arrive before they can be counted, or when they are no longer needed.
extension Replica {
  /// The result for a message that can't be counted now: the reason, or nil if it is stored for
  /// later.
  struct EarlyOrStale {
    let rejection: Rejection?
  }

  /// Returns nil for a message of this epoch, this view and the window.
  @inline(__always)
  mutating func earlyOrStale(
    _ statement: Statement, _ message: Verified<Message>
  ) -> EarlyOrStale? {
    if let fault = wrongEpoch(statement.epoch) { return EarlyOrStale(rejection: fault) }
    guard statement.view == view, phase == .active else {
      return EarlyOrStale(
        rejection: statement.view < view ? .staleView : keepEarly(message, or: .futureView))
    }
    guard window.contains(statement.sequence) else {
      let isStale = statement.sequence <= window.low
      return EarlyOrStale(
        rejection: isStale ? .staleSequence : keepEarly(message, or: .aboveWindow))
    }
    return nil
  }

  /// Whether a vote only adds to a complete quorum, so that its signature needn't be checked. Where
  /// votes differ, each may be evidence.
  mutating func isRedundant(_ vote: SignedStatement) -> Bool {
    let statement = vote.statement
    let sequence = vote.statement.sequence
    guard statement.epoch == position.epoch, statement.view == view, phase == .active,
      window.contains(sequence), window[sequence].lockDigest == statement.digest,
      window[sequence].prepares.isUnanimous, window[sequence].commits.isUnanimous
    else { return false }
    return statement.kind == .prepare && window[sequence].isPrepared
      || statement.kind == .commit && window[sequence].isDecided
  }

  mutating func keepEarly(
    _ message: Verified<Message>, or rejection: Rejection
  ) -> Rejection? {
    guard let seat = message.seat, let statement = message.value.signed?.statement else {
      return rejection
    }
    // No correct member is more than two windows ahead of a replica that can still catch up with
    // votes.
    guard statement.sequence.distance(after: window.high) <= parameters.window else {
      return rejection
    }
    return early.keep(message, from: seat) ? nil : rejection
  }

  /// Handles stored messages again after a view has opened or the window has moved.
  mutating func handleEarlyMessages(into effects: inout Effects) {
    for message in early.drain() {
      let rejection: Rejection? =
        switch message.value {
        case .prepare(let vote): receive(prepare: vote, as: message, into: &effects)
        case .commit(let vote): receive(commit: vote, as: message, into: &effects)
        case .prePrepare(let proposal): receive(proposal, as: message, into: &effects)
        default: nil
        }
      if let rejection { reject(message, rejection, into: &effects) }
    }
  }
}

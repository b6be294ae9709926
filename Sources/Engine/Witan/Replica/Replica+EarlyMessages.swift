/// Messages that arrive before they can be counted, or when they are no longer needed.
extension Replica {
  /// The outcome for a message that can't be counted now. `rejection` is the reason for refusing
  /// the message, or nil if it was stored for later.
  struct EarlyOrStale {
    let rejection: MessageError?
  }

  /// Returns nil if a pre-prepare or vote can be handled now: it belongs to this epoch, to the open
  /// view and to the window. Any other message is refused, or stored if it is merely early.
  @inline(__always)
  mutating func deferOrRejectUnlessCurrent(
    _ statement: Statement, _ message: Verified<Message>
  ) -> EarlyOrStale? {
    if let rejection = epochError(for: statement.epoch) {
      return EarlyOrStale(rejection: rejection)
    }
    guard statement.view == view, phase == .active else {
      return EarlyOrStale(
        rejection: statement.view < view ? .staleView : storeEarlyMessage(message, or: .futureView))
    }
    guard window.contains(statement.sequence) else {
      let isStale = statement.sequence <= window.low
      return EarlyOrStale(
        rejection: isStale ? .staleSequence : storeEarlyMessage(message, or: .aboveWindow))
    }
    return nil
  }

  /// Whether a vote only adds to a quorum that is already complete, so that the host can drop it
  /// without checking its signature. If the slot has votes for different blocks, no vote is
  /// redundant, because each may be evidence of equivocation.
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

  mutating func storeEarlyMessage(
    _ message: Verified<Message>, or rejection: MessageError
  ) -> MessageError? {
    guard let seat = message.seat, let statement = message.value.signed?.statement else {
      return rejection
    }
    // Don't store a message that is more than one window above the high watermark. If a correct
    // member is that far ahead, this replica can no longer catch up through votes anyway.
    guard statement.sequence.distance(after: window.high) <= parameters.window else {
      return rejection
    }
    return early.store(message, from: seat) ? nil : rejection
  }

  /// Handles stored messages again after a view has opened or the window has moved.
  mutating func handleEarlyMessages(into effects: inout Effects) {
    for message in early.drain() {
      let rejection: MessageError? =
        switch message.value {
        case .prepare(let vote): onPrepare(vote, as: message, into: &effects)
        case .commit(let vote): onCommit(vote, as: message, into: &effects)
        case .prePrepare(let proposal): onPrePrepare(proposal, as: message, into: &effects)
        default: nil
        }
      if let rejection { reportAndChargeRejected(message, rejection, into: &effects) }
    }
  }
}

extension Replica {
  /// Returns a violated invariant, or nil. A violation is always a bug, whatever the input was.
  ///
  /// The invariants are checked before any effect is performed, even in release builds, so the
  /// checks have to be cheap.
  mutating func findBrokenInvariant() -> String? {
    if window.low != position.low {
      return "the window begins at \(window.low), but the stable checkpoint is at \(position.low)"
    }
    if execution.executed > min(window.high, position.possibleEnd) {
      return "block \(execution.executed) is executed, but may not belong to epoch \(epoch)"
    }
    if let block = execution.inFlight, block.header.height != execution.executed.next {
      return "executing \(block.header.height) after \(execution.executed)"
    }
    if phase == .active, votedView != view {
      return "active in view \(view), but the slots hold votes of view \(votedView)"
    }
    if let awaited = viewChanges.awaited?.view, phase == .active || awaited != view {
      return "the view-changes that opened view \(awaited) are waited for in view \(view)"
    }
    return nil
  }
}

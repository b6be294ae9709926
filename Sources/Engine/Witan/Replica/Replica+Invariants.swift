extension Replica {
  /// Returns a violated invariant, or nil. Called after every input in debug builds. A violation is
  /// always a bug, whatever the input was.
  mutating func findFault() -> String? {
    if window.low != stable?.sequence ?? 0 {
      return
        "the low watermark \(window.low) isn't the stable checkpoint's \(stable?.sequence ?? 0)"
    }
    if phase == .active, votedView != view {
      return "active in view \(view), but the slots hold votes of view \(votedView)"
    }
    if let awaited, phase == .active || awaited.view != view {
      return "the view-changes that opened view \(awaited.view) are waited for in view \(view)"
    }
    if let block = execution.inFlight, block.header.height != execution.executed.next {
      return "executing \(block.header.height) after \(execution.executed)"
    }
    if transfer.isActive, let epoch = transfer.certificate?.summary.epoch,
      epoch > verifier.latestEpoch
    {
      return "fetching a state of epoch \(epoch), whose members aren't known"
    }
    if let stable, stable.summary.epoch != current.epoch {
      return "the stable checkpoint leads to epoch \(stable.summary.epoch), not \(current.epoch)"
    }
    return nil
  }
}

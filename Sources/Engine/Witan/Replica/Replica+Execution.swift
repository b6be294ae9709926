/// Execution: strictly in order, each sequence once, one at a time (OSDI '99 §4.2).
extension Replica {
  /// Executes the next decided block, unless another one is being executed or the state is being
  /// replaced.
  ///
  /// Execution stops at the high watermark until a later checkpoint is stable. Without this limit,
  /// a replica that catches up would keep an uncertified state for every checkpoint on its way
  /// (F43). Execution also pauses while too many changes wait to be saved.
  mutating func executeNext(into effects: inout Effects) {
    let next = execution.executed.next
    guard execution.inFlight == nil, execution.isTrusted, !transfer.isInstalling,
      !awaitsSaves,
      next <= window.high, !mayEndEpoch(before: next), window.isDecided(next),
      let block = window[next].decidedBlock,
      parameters.missingSupport(ofRevision: revision) == nil
    else { return }
    execution.inFlight = block
    effects.append(.execute(block))
  }

  /// The maximum number of checkpoints that wait to be saved. Each takes some memory even if its
  /// blocks have changed nothing, and the others' votes move the window however slow this disk is.
  static let unsavedLimit = 256

  /// Whether the unsaved checkpoints take so much memory that execution must wait. Usually their
  /// bytes decide that, so that one slow save doesn't stop a node with small checkpoints.
  var awaitsSaves: Bool {
    execution.unsaved.count >= Self.unsavedLimit
      || execution.unsaved.reduce(0, +) > parameters.largestCheckpointBytes
  }

  /// Records that the application has executed a block. If a checkpoint follows the block,
  /// `checkpointBytes` is the size of the changes that have to be saved for it.
  mutating func onExecuted(_ sequence: SequenceNumber, checkpointBytes: Int?) -> MessageError? {
    guard let block = execution.inFlight, block.header.height == sequence else {
      return .unexpectedAnswer
    }
    execution.inFlight = nil
    execution.executed = sequence
    execution.lastBlock = block.digest
    resetRetransmissionBackoff()
    pacemaker.recordProgress(at: now)
    if let checkpointBytes { execution.unsaved.append(checkpointBytes) }
    return nil
  }

  /// Handles a decided block with its certificate from another replica.
  mutating func onDecision(_ decision: Decision, into effects: inout Effects) -> MessageError? {
    let sequence = decision.sequence
    // Refuse a block of another epoch. This replica must enter a later epoch before it executes
    // that epoch's blocks, because its checkpoint votes name the epoch that it is in.
    if let rejection = epochError(for: decision.certificate.epoch) { return rejection }
    // Refuse a block beyond a possible end of the epoch. The members may have changed there, and a
    // certificate from former members proves nothing about later blocks.
    guard !mayEndEpoch(before: sequence) else { return .aboveWindow }
    checkForConflict(decision.certificate, into: &effects)
    guard sequence > execution.executed, !window.isDecided(sequence) else { return .duplicate }
    guard window.canStoreDecision(at: sequence) else { return .aboveWindow }
    recordDecision(decision, into: &effects)
    advanceSlots(from: sequence, into: &effects)
    advanceSlots(from: sequence.next, into: &effects)
    return nil
  }
}

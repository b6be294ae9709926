/// The chain of locks, in which each one follows the previous one.
extension Replica {
  /// Replaces a slot's lock. Each lock is written after its block, and a restart derives none.
  mutating func lock(_ lock: Lock, into effects: inout Effects) {
    let sequence = lock.header.height
    window[sequence].lock = lock
    if let block = window[sequence].block(lock.digest) { effects.append(.persist(.block(block))) }
    effects.append(.persist(.locked(lock)))
  }

  /// Whether a block follows the stable checkpoint or the lock of an anchored slot.
  @inline(__always)
  mutating func followsAnchored(_ header: BlockHeader) -> Bool {
    let previous = header.height.previous
    guard previous > window.low else {
      return previous == window.low && header.previous == position.lastBlock
    }
    return window[previous].isAnchored && header.previous == window[previous].lockDigest
  }

  /// Whether the slot is locked on its decided block, which follows the stable checkpoint or the
  /// lock of an anchored slot.
  @inline(__always)
  mutating func isDecidedAndAnchored(_ sequence: SequenceNumber) -> Bool {
    guard let decided = window[sequence].decidedDigest, decided == window[sequence].lockDigest,
      let lock = window[sequence].lock
    else { return false }
    return followsAnchored(lock.header)
  }

  /// Later blocks may be prepared in a later view than this decided one. View-changes then have to
  /// show its decision: the prepares of an earlier view wouldn't explain why nothing was prepared
  /// here in the later one (see `Evidence`).
  mutating func anchorDecided(at sequence: SequenceNumber, into effects: inout Effects) {
    window[sequence].isAnchored = true
    guard let decision = window[sequence].decided, let old = window[sequence].lock, !old.isDecided,
      old.view < view
    else { return }
    lock(.committed(decision.certificate, decision.block.header), into: &effects)
  }
}

/// Locks: the prepared or commit certificates that a replica must show in its view-changes. A slot
/// is *anchored* if it and all earlier slots are prepared in this view or decided, and their blocks
/// form a chain from the stable checkpoint.
extension Replica {
  /// Replaces a slot's lock, and writes the block and then the lock to the journal. Every lock must
  /// be written, because a restart restores only written locks and doesn't derive them from other
  /// records.
  mutating func adoptLock(_ lock: Lock, into effects: inout Effects) {
    let sequence = lock.header.height
    window[sequence].lock = lock
    if let block = window[sequence].block(lock.digest) { effects.append(.persist(.block(block))) }
    effects.append(.persist(.locked(lock)))
  }

  /// Whether a block directly follows the stable checkpoint, or the locked block of the previous
  /// slot. In the second case that slot must be anchored, that is, chained to the stable
  /// checkpoint.
  @inline(__always)
  mutating func extendsLockedChain(_ header: BlockHeader) -> Bool {
    let previous = header.height.previous
    guard previous > window.low else {
      return previous == window.low && header.previous == position.lastBlock
    }
    return window[previous].isAnchored && header.previous == window[previous].lockDigest
  }

  /// Whether a slot is decided, its lock is on the decided block, and that block extends the chain
  /// of locked blocks from the stable checkpoint.
  @inline(__always)
  mutating func canAnchorDecided(at sequence: SequenceNumber) -> Bool {
    guard let decided = window[sequence].decidedDigest, decided == window[sequence].lockDigest,
      let lock = window[sequence].lock
    else { return false }
    return extendsLockedChain(lock.header)
  }

  /// Marks a decided slot as anchored, so that the following slots can become prepared. If its lock
  /// is a prepared certificate from an earlier view, the commit certificate replaces it.
  ///
  /// Replicas prepare in order, so a commit in this view implies that each earlier slot was
  /// prepared in this view or decided. A view-change that showed only the older prepared
  /// certificate would therefore count as evidence that this replica has omitted a lock (see
  /// `Evidence`).
  mutating func anchorDecided(at sequence: SequenceNumber, into effects: inout Effects) {
    window[sequence].isAnchored = true
    guard let decision = window[sequence].decided, let old = window[sequence].lock, !old.isDecided,
      old.view < view
    else { return }
    adoptLock(.committed(decision.certificate, decision.block.header), into: &effects)
  }
}

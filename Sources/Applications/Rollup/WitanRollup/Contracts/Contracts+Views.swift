import Witan

/// Read access to the contracts.
extension Contracts {
  /// Nil also if the state is damaged, which its reader counts.
  private func value<Value>(of row: Row<Value>) -> Value? { try? snapshot[row] }

  /// The last known block of L1.
  public var clock: L1Block {
    value(of: L1.clock) ?? L1Block(height: 0, time: 0)
  }

  public var head: ChainHead { value(of: L1.head) ?? ChainHead() }

  public var treasury: Treasury { value(of: L1.treasury) ?? Treasury() }

  public var validatorCount: Int { Int((value(of: L1.registry) ?? Registry()).active) }

  public var currentSlot: SlotNumber { rules.timetable.slot(at: clock.time) }

  public var currentEpoch: Epoch { rules.timetable.epoch(at: clock.time) }

  /// The proposer of the current slot, if it is known.
  public var currentSequencer: PublicKey? { proposer(of: currentSlot) }

  /// The committee of an epoch, if it was drawn.
  public func committee(of epoch: Epoch) -> Committee? { value(of: L1.committees[epoch]) }

  /// The committee that an epoch would get if it began now.
  public func committeeToBe(of epoch: Epoch) -> Committee? {
    if let committee = committee(of: epoch) { return committee }
    var copy = self
    _ = try? copy.change(in: clock) { draft in
      try draft.drawCommittee(of: epoch)
    }
    return copy.committee(of: epoch)
  }

  /// The proposer of a slot, if its committee was drawn.
  public func proposer(of slot: SlotNumber) -> PublicKey? {
    committee(of: rules.timetable.epoch(of: slot))?.proposer(of: slot)
  }

  /// A block of the pending chain, if it exists.
  public func block(_ number: BlockNumber) -> PendingBlock? {
    number <= head.pending ? value(of: L1.blocks[number]) : nil
  }

  public func account(_ key: PublicKey) -> L1Account { value(of: L1.accounts[key]) ?? L1Account() }

  public func stake(of key: PublicKey) -> StakeRecord? { value(of: L1.stakes[key]) }
}

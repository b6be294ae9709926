import Witan

/// Read access to the contracts.
extension Contracts {
  /// The last known block of L1.
  public var clock: L1Block {
    read(.clock) ?? L1Block(height: 0, time: 0)
  }

  public var head: ChainHead { read(.head) ?? ChainHead() }

  public var treasury: Treasury { read(.treasury) ?? Treasury() }

  public var validatorCount: Int { Int((read(.registry) ?? Registry()).active) }

  public var currentSlot: SlotNumber { rules.timetable.slot(at: clock.time) }

  public var currentEpoch: Epoch { rules.timetable.epoch(at: clock.time) }

  /// The leader of the current slot, if it is known.
  public var currentSequencer: PublicKey? { proposers(of: currentSlot).first }

  /// The committee of an epoch, if it was drawn.
  public func committee(of epoch: Epoch) -> Committee? { read(.committee(epoch)) }

  /// The committee that an epoch would get if it began now.
  public func committeeToBe(of epoch: Epoch) -> Committee? {
    if let committee = committee(of: epoch) { return committee }
    var draft = draft()
    guard (try? draft.drawCommittee(of: epoch)) != nil else { return nil }
    return try? draft.read(.committee(epoch))
  }

  /// The proposers of a slot: the leader, followed by its substitutes.
  public func proposers(of slot: SlotNumber) -> [PublicKey] {
    let epoch = rules.timetable.epoch(of: slot)
    guard let committee = committee(of: epoch) else { return [] }
    let round: SlotRound? = read(.round(slot))
    return rules.selection.proposers(of: slot, in: committee, entries: round?.entries ?? [])
  }

  /// A block of the pending chain, if it exists.
  public func block(_ number: BlockNumber) -> PendingBlock? {
    number <= head.pending ? read(.block(number)) : nil
  }

  public func account(_ key: PublicKey) -> L1Account { read(.account(key)) ?? L1Account() }

  public func stake(of key: PublicKey) -> StakeRecord? { read(.stake(key)) }

  /// The active bond of an epoch, if any.
  public func bond(of epoch: Epoch) -> EpochBond? { read(.bond(epoch)) }

  private func read<Value: Canonical>(_ key: ContractKey) -> Value? {
    guard let bytes = try? state.value(of: key.bytes) else { return nil }
    return try? Value(decoding: bytes)
  }
}

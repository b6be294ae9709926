extension Journal {
  /// The state that a replica restores from its journal, built by absorbing all records.
  ///
  /// `compacted` is a shorter list of records that is equivalent to all records absorbed so far.
  /// Its size is bounded by two windows of blocks, and two view-changes of each member.
  package struct Recovery: Sendable {
    /// The latest certified checkpoint whose state this replica has saved. The application must be
    /// restored to that state, or to its first state if this is nil.
    package private(set) var foundation: CheckpointRecord?
    private(set) var foundationCertificate: CheckpointCertificate?
    private(set) var stable: CheckpointCertificate?
    private(set) var lineage: [EpochChange] = []
    private(set) var opened: Opening?
    private(set) var left: ViewChange?
    private(set) var preparing: ViewID?
    private(set) var rejoining: Rejoining?
    /// The view-changes that were read since the last `opened` record, and that the next one may
    /// name. They all belong to one view, with at most one from each member.
    private var gathered: [ViewChange] = []
    /// This replica's saved states from the foundation on, for which it may have voted. A sequence
    /// can have two if its blocks were executed again: the first, which determines the replica's
    /// vote, and the latest, which the application has.
    private(set) var images: [CheckpointRecord] = []
    /// The blocks, lock and decision of each sequence above the foundation, sorted by sequence.
    private(set) var slots: [SlotRecords] = []

    /// The records of one sequence.
    struct SlotRecords: Sendable {
      let sequence: SequenceNumber
      var blocks: [Block] = []
      var lock: Lock?
      var decided: CommitCertificate?
    }

    package init() {}

    package init(_ records: some Sequence<Record>) {
      replay(contentsOf: Array(records)[...])
    }

    package var sequenceCount: Int { slots.count }

    /// The roots of each state that was saved after the foundation.
    package var uncertifiedRoots: [[Digest]] {
      images.filter { $0 != foundation }.map(\.summary.roots)
    }

    var epoch: Epoch { foundation?.summary.epoch ?? 0 }

    /// The last sequence up to which all blocks are known to be decided. The count starts at the
    /// stable checkpoint and not at the last certified state that was saved (`foundation`), because
    /// the records between the two may have been discarded if saving is slow.
    package var lastDecided: SequenceNumber {
      var last = stable?.sequence ?? 0
      for slot in slots where slot.sequence == last.next && slot.decided != nil {
        last = slot.sequence
      }
      return last
    }

    /// The last block that the replica may have executed before it stopped. Execution waits for a
    /// block's lock to be durable but not for its decision, so every locked block may have run.
    package var lastLocked: SequenceNumber {
      max(lastDecided, slots.last { $0.lock != nil }?.sequence ?? 0)
    }

    /// Whether the journal has a state or votes from a later epoch than the one in which `restored`
    /// starts. That happens if the replica once started from a trusted checkpoint, and is restarted
    /// without it. It must not run then, because it would forget its votes in the later epoch.
    func hasVotes(beyond restored: Replica) -> Bool {
      let known = restored.epoch
      let views = [opened?.newView.statement.epoch, left?.statement.epoch, preparing?.epoch]
      return epoch > known || (views + slots.map(\.lock?.epoch)).contains { $0 ?? 0 > known }
    }

    /// Absorbs records in order.
    ///
    /// The records about the whole replica are absorbed first, to find the latest certified state.
    /// Blocks, locks and decisions below that state can then be skipped. They make up most of a
    /// long journal, and no other record depends on them.
    package mutating func replay(contentsOf records: ArraySlice<Record>) {
      for index in records.indices where records[index].sequence == nil { replay(records[index]) }
      let low = foundation?.summary.sequence ?? 0
      for index in records.indices {
        if let sequence = records[index].sequence, sequence > low { replay(records[index]) }
      }
    }

    package mutating func replay(_ record: Record) {
      switch record {
      case .preparing(let view): preparing = view
      case .block(let block): updateSlot(at: block.header.height) { $0.add(block) }
      case .locked(let lock):
        updateSlot(at: lock.header.height) { slot in
          slot.lock = lock
          slot.dropUnusedBlocks(keeping: slot.blocks.last?.digest)
        }
      case .decided(let certificate):
        updateSlot(at: certificate.sequence) { slot in
          slot.decided = certificate
          slot.dropUnusedBlocks(keeping: slot.blocks.last?.digest)
        }
      case .viewChange(let viewChange): collectForNewView(viewChange)
      case .opened(let newView):
        var opening = Opening(newView)
        for viewChange in gathered { _ = opening.add(viewChange) }
        opened = opening
        gathered = []
      case .leftView(let viewChange): left = viewChange
      case .checkpoint(let record): replaySavedState(record)
      case .stable(let certificate):
        if certificate.sequence >= stable?.sequence ?? 0 { stable = certificate }
        setFoundationIfSaved(to: certificate)
      case .epoch(let change): extendLineage(by: change)
      case .rejoining(let rejoining): self.rejoining = rejoining
      }
    }

    private mutating func replaySavedState(_ image: CheckpointRecord) {
      // Ignore a state that isn't later than `foundation`, the certified state from which a restart
      // begins.
      guard image.summary.sequence > foundation?.summary.sequence ?? 0 else { return }
      addSavedState(image)
      if let stable { setFoundationIfSaved(to: stable) }
    }

    /// Adds a saved state, and keeps only the first and the latest one for its sequence. The two
    /// can differ if the application's state was replaced and the blocks were executed again.
    private mutating func addSavedState(_ image: CheckpointRecord) {
      let summary = image.summary
      let first = images.first { $0.summary.sequence == summary.sequence }?.summary.digest
      images.removeAll { $0.summary.sequence == summary.sequence && $0.summary.digest != first }
      if summary.digest != first { images.append(image) }
    }

    /// Collects a view-change for the next `opened` record, and discards those of other views. Such
    /// leftovers exist if the replica crashed before it wrote their `opened` record, and later
    /// entered another view.
    private mutating func collectForNewView(_ viewChange: ViewChange) {
      let statement = viewChange.statement
      gathered.removeAll { other in
        other.signer == viewChange.signer || other.statement.view != statement.view
          || other.statement.epoch != statement.epoch
      }
      gathered.append(viewChange)
    }

    /// Inserts a change of members in the order of epochs, unless it is known. Changes can appear
    /// twice or out of order, because a rewritten journal begins with the records that aren't
    /// archived yet, which may include the latest changes.
    private mutating func extendLineage(by change: EpochChange) {
      let epoch = change.certificate.summary.epoch
      let before = lineage.lastIndex { $0.certificate.summary.epoch <= epoch }
      guard epoch > before.map({ lineage[$0].certificate.summary.epoch }) ?? 0 else { return }
      lineage.insert(change, at: before.map { $0 + 1 } ?? 0)
    }

    /// If this replica has saved the state that a certificate names, makes that state the
    /// `foundation` from which a restart begins, and discards the records that it covers.
    private mutating func setFoundationIfSaved(to certificate: CheckpointCertificate) {
      let digest = certificate.summary.digest
      guard let image = images.first(where: { $0.summary.digest == digest }),
        image.summary.sequence >= foundation?.summary.sequence ?? 0
      else { return }
      if image.summary.epoch != epoch {
        // The foundation moves to another epoch, so discard the view records of other epochs. Keep
        // those of the new one: a replica that starts from a trusted checkpoint may have voted in
        // that epoch before it had the state.
        let next = image.summary.epoch
        if opened?.newView.statement.epoch != next { opened = nil }
        if left?.statement.epoch != next { left = nil }
        gathered.removeAll { $0.statement.epoch != next }
      }
      foundation = image
      foundationCertificate = certificate
      // Derive the change of members from the saved state, which names the next members. The
      // replica may have crashed before it wrote the separate `epoch` record.
      if certificate.endsEpoch, let members = image.nextMembers {
        replay(.epoch(EpochChange(certificate: certificate, members: members)))
      }
      let sequence = image.summary.sequence
      images.removeAll { $0.summary.sequence <= sequence && $0.summary.digest != digest }
      removeSlots(upTo: sequence)
    }

    mutating func removeSlots(upTo sequence: SequenceNumber) {
      slots.removeAll { $0.sequence <= sequence }
    }

    /// Whether a restart would find this block.
    func contains(_ block: Block) -> Bool {
      slots.last { $0.sequence <= block.header.height }?.block(block.digest) != nil
    }

    private mutating func updateSlot(
      at sequence: SequenceNumber, _ change: (inout SlotRecords) -> Void
    ) {
      guard sequence > foundation?.summary.sequence ?? 0 else { return }
      var index = slots.count
      while index > 0, slots[index - 1].sequence > sequence { index -= 1 }
      if index > 0, slots[index - 1].sequence == sequence {
        change(&slots[index - 1])
        return
      }
      var slot = SlotRecords(sequence: sequence)
      change(&slot)
      slots.insert(slot, at: index)
    }

    /// An equivalent list of records, for rewriting the journal.
    package var compacted: [Record] {
      var records: [Record] = lineage.map { .epoch($0) }
      if let foundation, let foundationCertificate {
        records += [.checkpoint(foundation), .stable(foundationCertificate)]
      }
      if let stable, stable != foundationCertificate { records.append(.stable(stable)) }
      records += images.filter { $0 != foundation }.map { .checkpoint($0) }
      if let opened {
        records += opened.viewChanges.map { .viewChange($0) } + [.opened(opened.newView)]
      }
      records += gathered.map { .viewChange($0) }
      // List a slot's lock and decision before its blocks. When the records are read back, each
      // block displaces the earlier ones that aren't known to be locked or decided.
      for slot in slots {
        if let lock = slot.lock { records.append(.locked(lock)) }
        if let decided = slot.decided { records.append(.decided(decided)) }
        records += slot.blocks.map { .block($0) }
      }
      if let preparing { records.append(.preparing(preparing)) }
      if let left { records.append(.leftView(left)) }
      if let rejoining { records.append(.rejoining(rejoining)) }
      return records
    }
  }
}

extension Journal.Record {
  /// The sequence that the record is about, or nil if it is about the whole replica.
  package var sequence: SequenceNumber? {
    switch self {
    case .block(let block): block.header.height
    case .locked(let lock): lock.header.height
    case .decided(let certificate): certificate.sequence
    case .preparing, .viewChange, .opened, .leftView, .checkpoint, .stable, .epoch, .rejoining: nil
    }
  }
}

extension Journal.Recovery.SlotRecords {
  /// Adds a block. Only the latest block and those that are locked or decided are kept.
  mutating func add(_ block: Block) {
    dropUnusedBlocks(keeping: nil)
    blocks.removeAll { $0.digest == block.digest }
    blocks.append(block)
  }

  /// Removes all blocks except the locked one, the decided one, and the one with the digest `last`.
  mutating func dropUnusedBlocks(keeping last: Digest?) {
    guard blocks.contains(where: { $0.digest != last }) else { return }
    let counting = [lock?.header.digest, decided?.digest, last]
    blocks.removeAll { block in !counting.contains { $0 == block.digest } }
  }

  /// The decision, if it belongs to this epoch and its block is here.
  func decision(in epoch: Epoch) -> Decision? {
    guard let decided, decided.epoch == epoch, let block = block(decided.digest) else { return nil }
    return Decision(certificate: decided, block: block)
  }

  func block(_ digest: Digest) -> Block? { blocks.first { $0.digest == digest } }
}

extension Journal {
  /// The state that a replica restores from its journal, built by absorbing all records.
  ///
  /// `compacted` is equivalent to all records absorbed so far. The size is bounded by two windows
  /// of blocks, and two view-changes of each member.
  package struct Recovery: Sendable {
    /// The latest own state that is certified. The application must be restored to it, or to its
    /// first state if this is nil.
    package private(set) var foundation: CheckpointRecord?
    private(set) var foundationCertificate: CheckpointCertificate?
    private(set) var stable: CheckpointCertificate?
    private(set) var lineage: [EpochChange] = []
    private(set) var opened: Opening?
    private(set) var left: ViewChange?
    private(set) var preparing: ViewID?
    private(set) var rejoining: Rejoining?
    /// View-changes that the next `opened` record may name: at most one of each member, for one
    /// view.
    private var gathered: [ViewChange] = []
    /// This replica's own later states, which it may have voted for. For one sequence, these are
    /// the first, which binds its vote, and the latest, which the application has.
    private(set) var images: [CheckpointRecord] = []
    /// The records of each sequence, in order.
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
      absorb(contentsOf: Array(records)[...])
    }

    package var sequenceCount: Int { slots.count }

    var epoch: Epoch { foundation?.summary.epoch ?? 0 }

    /// The last sequence up to which all blocks are known to be decided. It is counted from the
    /// stable checkpoint: if saving is slow, the journal has a gap between the foundation and that
    /// checkpoint.
    package var lastDecided: SequenceNumber {
      var last = stable?.sequence ?? 0
      for slot in slots where slot.sequence == last.next && slot.decided != nil {
        last = slot.sequence
      }
      return last
    }

    /// The last block that the replica may have executed, since it doesn't wait until a decision is
    /// durable.
    package var lastLocked: SequenceNumber {
      max(lastDecided, slots.last { $0.lock != nil }?.sequence ?? 0)
    }

    /// Whether a replica has voted after the epoch in which it was restored. Only a trusted
    /// checkpoint can have taken it there. Back in the earlier epoch, it would have forgotten its
    /// votes.
    func hasVotes(beyond restored: Replica) -> Bool {
      let known = restored.epoch
      let views = [opened?.newView.statement.epoch, left?.statement.epoch, preparing?.epoch]
      return epoch > known || (views + slots.map(\.lock?.epoch)).contains { $0 ?? 0 > known }
    }

    /// Absorbs records in order.
    ///
    /// Records of single sequences are skipped until the last checkpoint is known: most of a long
    /// journal lies below it, and no other record depends on them.
    package mutating func absorb(contentsOf records: ArraySlice<Record>) {
      for index in records.indices where records[index].sequence == nil { absorb(records[index]) }
      let low = foundation?.summary.sequence ?? 0
      for index in records.indices {
        if let sequence = records[index].sequence, sequence > low { absorb(records[index]) }
      }
    }

    package mutating func absorb(_ record: Record) {
      switch record {
      case .preparing(let view): preparing = view
      case .block(let block): at(block.header.height) { $0.keep(block) }
      case .locked(let lock):
        at(lock.header.height) { slot in
          slot.lock = lock
          slot.forgetBlocks(butFor: slot.blocks.last?.digest)
        }
      case .decided(let certificate):
        at(certificate.sequence) { slot in
          slot.decided = certificate
          slot.forgetBlocks(butFor: slot.blocks.last?.digest)
        }
      case .viewChange(let viewChange): gather(viewChange)
      case .opened(let newView):
        var opening = Opening(newView)
        for viewChange in gathered { _ = opening.add(viewChange) }
        opened = opening
        gathered = []
      case .leftView(let viewChange): left = viewChange
      case .checkpoint(let record): absorb(record)
      case .stable(let certificate):
        if certificate.sequence >= stable?.sequence ?? 0 { stable = certificate }
        build(on: certificate)
      case .epoch(let change): extendLineage(by: change)
      case .rejoining(let rejoining): self.rejoining = rejoining
      }
    }

    private mutating func absorb(_ image: CheckpointRecord) {
      // A state at or below the foundation is never used.
      guard image.summary.sequence > foundation?.summary.sequence ?? 0 else { return }
      keep(image)
      if let stable { build(on: stable) }
    }

    /// If the state was replaced, executing the blocks again may have led to a different one.
    private mutating func keep(_ image: CheckpointRecord) {
      let summary = image.summary
      let first = images.first { $0.summary.sequence == summary.sequence }?.summary.digest
      images.removeAll { $0.summary.sequence == summary.sequence && $0.summary.digest != first }
      if summary.digest != first { images.append(image) }
    }

    /// The replica may have crashed before it wrote the `opened` record, and then entered another
    /// view.
    private mutating func gather(_ viewChange: ViewChange) {
      let statement = viewChange.statement
      gathered.removeAll { other in
        other.signer == viewChange.signer || other.statement.view != statement.view
          || other.statement.epoch != statement.epoch
      }
      gathered.append(viewChange)
    }

    /// A rewritten journal may begin with the latest changes, if they aren't archived yet.
    private mutating func extendLineage(by change: EpochChange) {
      let epoch = change.certificate.summary.epoch
      let before = lineage.lastIndex { $0.certificate.summary.epoch <= epoch }
      guard epoch > before.map({ lineage[$0].certificate.summary.epoch }) ?? 0 else { return }
      lineage.insert(change, at: before.map { $0 + 1 } ?? 0)
    }

    /// A certified checkpoint with a matching own state becomes the foundation, and replaces all
    /// earlier records.
    private mutating func build(on certificate: CheckpointCertificate) {
      let digest = certificate.summary.digest
      guard let image = images.first(where: { $0.summary.digest == digest }),
        image.summary.sequence >= foundation?.summary.sequence ?? 0
      else { return }
      if image.summary.epoch != epoch {
        // A replica that starts from a trusted checkpoint may vote in this epoch before it has the
        // state.
        let next = image.summary.epoch
        if opened?.newView.statement.epoch != next { opened = nil }
        if left?.statement.epoch != next { left = nil }
        gathered.removeAll { $0.statement.epoch != next }
      }
      foundation = image
      foundationCertificate = certificate
      // The replica may have crashed between the two records: the state also contains the members.
      if certificate.endsEpoch, let members = image.nextMembers {
        absorb(.epoch(EpochChange(certificate: certificate, members: members)))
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

    private mutating func at(_ sequence: SequenceNumber, _ change: (inout SlotRecords) -> Void) {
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
      // Locks and decisions come before the blocks that they protect from being replaced.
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
  mutating func keep(_ block: Block) {
    forgetBlocks(butFor: nil)
    blocks.removeAll { $0.digest == block.digest }
    blocks.append(block)
  }

  /// Removes all blocks that are no longer needed.
  mutating func forgetBlocks(butFor last: Digest?) {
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

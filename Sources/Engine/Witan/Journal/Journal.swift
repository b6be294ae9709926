// Start here. This folder is the replica's write-ahead log: what it must remember across a crash,
// and how its messages wait until that is durable. The folder does no I/O itself: the host asks its
// node to perform the writes. The PBFT papers keep their log in memory, so they don't cover this.
// See "Replicas survive crashes" in `Documentation/Reference/Consensus.md`.
//
// Read the files in this order:
//
// 1. This file: the kinds of records. A record *binds* a message or action if it must be durable
//    before that message is sent or that action is performed.
// 2. `Gate`: holds messages and actions back until their records are durable.
// 3. `JournalWriter`: batches writes, compacts the journal, and archives records for audits.
// 4. `Journal+Recovery`: reduces the records to the state that a restart needs.
// 5. `Journal+Start`: detects a journal that belongs to another replica, or is an older copy.

/// The records that a replica needs after a restart to never contradict itself.
@_documentation(visibility: internal)
public enum Journal {
  /// The default time for which records for audits are kept: as long as a ledger can slash stake.
  package static let auditPeriod: Duration = .days(21)

  /// An entry of the journal. Large values are indirect, so that effects and lists of records are
  /// small.
  public enum Record: Equatable, Sendable {
    /// This replica votes for new blocks in this view. The individual prepares aren't recorded, so
    /// after a restart it prepares no new blocks until the next view.
    indirect case preparing(ViewID)
    /// A block that is locked or decided, or that a new view proposes again.
    case block(Block)
    /// A view-change that the next `opened` record names. It is needed to restore the view, and to
    /// serve replicas that ask for it.
    indirect case viewChange(ViewChange)
    /// The new-view that opened the current view. It is written after its view-changes, and must be
    /// durable before the replica prepares the blocks that it proposes again.
    indirect case opened(NewView)
    /// A prepared or commit certificate. It must be durable before the replica sends its commit or
    /// executes the block, and later view-changes must show it.
    case locked(Lock)
    /// The commit certificate of a decided block. Commits and execution don't wait for this record.
    /// It saves asking the peers after a restart, and audits need it.
    indirect case decided(CommitCertificate)
    /// The view-change with which this replica left its last view. After a restart, it keeps the
    /// replica from voting in earlier views.
    indirect case leftView(ViewChange)
    /// This replica's saved state at a checkpoint. It must be durable before the replica sends its
    /// checkpoint vote, so that a restart can't lead to a different vote.
    indirect case checkpoint(CheckpointRecord)
    /// A certified checkpoint, which replaces all records up to its sequence.
    indirect case stable(CheckpointCertificate)
    /// The beginning of an epoch.
    indirect case epoch(EpochChange)
    /// This replica has lost an earlier journal, and doesn't vote yet. A later record with nil says
    /// that it votes again.
    indirect case rejoining(Rejoining?)
  }
}

extension Journal.Record {
  /// Whether an `Audit` may need this record after a stable checkpoint has covered it.
  ///
  /// When a network forks, the evidence may be in the first view that faulty members opened
  /// incorrectly, and the replica that entered it doesn't know that yet. Hosts therefore archive
  /// such records for as long as stake can be slashed. They aren't needed for recovery.
  package var isForAudits: Bool {
    switch self {
    case .viewChange, .opened, .leftView, .locked, .decided, .stable, .epoch: true
    case .preparing, .block, .checkpoint, .rejoining: false
    }
  }
}

/// A view of an epoch.
@_documentation(visibility: internal)
public struct ViewID: Hashable, Sendable, Canonical {
  public let epoch: Epoch
  public let view: View

  package init(_ view: View, in epoch: Epoch) {
    self.epoch = epoch
    self.view = view
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(epoch)
    writer.write(view)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    epoch = try reader.read()
    view = try reader.read()
  }
}

/// Describes, by its digests, a state that this replica has computed and saved at a checkpoint. The
/// replica's code also calls this an *image*.
@_documentation(visibility: internal)
public struct CheckpointRecord: Equatable, Sendable {
  public let summary: CheckpointSummary
  /// The members of the next epoch, if they change after this checkpoint.
  public let nextMembers: Membership?
  /// A checksum of the writes and results of each block since the previous checkpoint. If two
  /// replicas' states differ, comparing their traces shows the first block at which they diverged.
  var trace: [UInt64] = []
}

extension CheckpointRecord: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(summary)
    writer.write(nextMembers)
    writer.write(trace)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    summary = try CheckpointSummary(from: &reader)
    nextMembers = try reader.readOptional("next members")
    trace = try reader.readArray("checksums of blocks", limit: Bounds.slots, minimumSize: 8)
  }
}

extension Journal.Record: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    switch self {
    case .preparing(let view): writer.write(tag: 12, view)
    case .block(let block): writer.write(tag: 2, block)
    case .opened(let newView): writer.write(tag: 3, newView)
    case .locked(let lock): writer.write(tag: 4, lock)
    case .decided(let certificate): writer.write(tag: 5, certificate)
    case .leftView(let viewChange): writer.write(tag: 6, viewChange)
    case .checkpoint(let record): writer.write(tag: 7, record)
    case .stable(let certificate): writer.write(tag: 8, certificate)
    case .epoch(let change): writer.write(tag: 9, change)
    case .viewChange(let viewChange): writer.write(tag: 10, viewChange)
    case .rejoining(let rejoining):
      writer.write(UInt8(11))
      writer.write(rejoining)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    switch try reader.readUInt8() {
    case 2: self = .block(try Block(from: &reader))
    case 3: self = .opened(try Sealed(from: &reader))
    case 4: self = .locked(try Lock(from: &reader))
    case 5: self = .decided(try CommitCertificate(from: &reader))
    case 6: self = .leftView(try Sealed(from: &reader))
    case 7: self = .checkpoint(try CheckpointRecord(from: &reader))
    case 8: self = .stable(try CheckpointCertificate(from: &reader))
    case 9: self = .epoch(try EpochChange(from: &reader))
    case 10: self = .viewChange(try Sealed(from: &reader))
    case 11: self = .rejoining(try reader.readOptional("rejoining"))
    case 12: self = .preparing(try reader.read())
    case let tag: throw .unknownTag(tag, of: "record")
    }
  }
}

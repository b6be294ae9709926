import Witan
import WitanLedger

/// A block of L1, as the contracts see it.
public struct L1Block: Hashable, Sendable, Codable {
  public var height: L1Height
  public var time: Micros

  public init(height: L1Height, time: Micros) {
    self.height = height
    self.time = time
  }
}

/// The tips of the rollup chain, and the state of committee selection.
public struct ChainHead: Equatable, Sendable, CodableAsBytes {
  public var pending: BlockNumber = 0
  public var proven: BlockNumber = 0
  /// The last block whose state L1 has computed from a witness, and the root of that state.
  public var verified: BlockNumber = 0
  public var stateRoot: Digest = .zero
  /// The first slot that the next block can use.
  public var nextSlot: SlotNumber = 0
  /// Commits to all pending blocks.
  public var archive: Digest = .zero
  /// The total value in the rollup's state after the pending tip.
  public var value: Amount = 0
  /// The epoch after the last one in which a block was accepted or L1 itself had no block.
  public var quietSince: Epoch = 0
  /// Validators that weren't seen since this epoch aren't drawn.
  public var seenSince: Epoch = 0
  /// The next epoch whose committee will be drawn.
  public var nextEpoch: Epoch = 0

  public init() {}

  public func encode(to writer: inout ByteWriter) {
    writer.write(pending)
    writer.write(proven)
    writer.write(verified)
    writer.write(stateRoot)
    writer.write(nextSlot)
    writer.write(archive)
    writer.write(value)
    writer.write(quietSince)
    writer.write(seenSince)
    writer.write(nextEpoch)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    pending = try BlockNumber(from: &reader)
    proven = try BlockNumber(from: &reader)
    verified = try BlockNumber(from: &reader)
    stateRoot = try reader.readFixed()
    nextSlot = try SlotNumber(from: &reader)
    archive = try reader.readFixed()
    value = try Amount(from: &reader)
    quietSince = try Epoch(from: &reader)
    seenSince = try Epoch(from: &reader)
    nextEpoch = try Epoch(from: &reader)
  }
}

/// A block of the pending chain.
public struct PendingBlock: Equatable, Sendable, Codable {
  public var header: RollupHeader
  /// Commits to this block and all before it.
  public var archive: Digest
  public var proposer: PublicKey
  /// The seats whose signatures were submitted.
  public var signers: [UInt32]
  public var effects: [UInt8]
}

/// A validator's stake.
public struct StakeRecord: Equatable, Sendable, CodableAsBytes {
  /// The state of a stake.
  ///
  /// ```
  ///   stake ──▶ queued ── addValidator ──▶ active ── exitStake, removeValidator, slash ─┐
  ///                │                                                                    ▼
  ///                └── exitStake ───────────────────────────────────────▶ leaving ── withdraw ──▶ gone
  /// ```
  public enum State: Hashable, Sendable {
    /// Waiting for activation by the governance.
    case queued
    /// An active validator with this index in the list.
    case active(index: UInt64)
    /// Held until this epoch.
    case leaving(due: Epoch)

    public var name: String {
      switch self {
      case .queued: "queued"
      case .active: "active"
      case .leaving: "leaving"
      }
    }
  }

  public var amount: Amount
  public var state: State
  /// The last epoch in which the validator was known to be online.
  public var lastSeen: Epoch
  /// The first epoch in which it has tickets.
  public var firstEpoch: Epoch = 0
  /// Its name among its peers, which is never given again.
  public var id: ReplicaID = 0
  /// The latest successive slots in which it attested to the tip.
  var attested: Range<SlotNumber> = 0..<0

  public var isActive: Bool { if case .active = state { true } else { false } }
}
extension StakeRecord {
  public func encode(to writer: inout ByteWriter) {
    writer.write(amount)
    writer.write(lastSeen)
    writer.write(firstEpoch)
    writer.write(id)
    writer.write(attested.lowerBound)
    writer.write(attested.upperBound)
    switch state {
    case .queued: writer.write(UInt8(0))
    case .active(let index):
      writer.write(UInt8(1))
      writer.write(index)
    case .leaving(let due):
      writer.write(UInt8(2))
      writer.write(due)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    amount = try Amount(from: &reader)
    lastSeen = try Epoch(from: &reader)
    firstEpoch = try reader.read()
    id = try reader.read()
    let first: SlotNumber = try reader.read()
    let end: SlotNumber = try reader.read()
    guard first <= end else { throw .invalid("slots") }
    attested = first..<end
    switch try reader.readUInt8() {
    case 0: state = .queued
    case 1: state = .active(index: try reader.readUInt64())
    case 2: state = .leaving(due: try Epoch(from: &reader))
    case let tag: throw .unknownTag(tag, of: "state of a stake")
    }
  }
}

/// An account on L1.
public struct L1Account: Equatable, Sendable, Codable {
  public var balance: Amount = 0
  /// Earned or granted rewards that weren't pulled yet.
  public var claimable: Amount = 0
}

/// Token totals. Everything that exists was issued.
public struct Treasury: Equatable, Sendable, Codable {
  public var issued: Amount = 0
  /// Tokens that the governance can grant.
  public var free: Amount = 0
  /// Tokens from which the rollup pays rewards.
  public var rewards: Amount = 0
  /// Tokens deposited by the rollup's users, equal to the value in its proven state.
  public var deposits: Amount = 0
  public var burnt: Amount = 0
}

/// The digests of a validator's latest publications, oldest first.
struct Publications: Equatable, Sendable, Codable {
  static let limit = 16

  var digests: [Digest] = []
}

/// The numbers of validators and proposals.
public struct Registry: Equatable, Sendable, Codable {
  public var active: UInt64 = 0
  /// The number of stakes ever made.
  var stakes: UInt32 = 0
  public var proposals: UInt64 = 0
}

/// A governance proposal.
struct Proposal: Equatable, Sendable, Codable {
  var calls: [ContractCall]
  var approvals: [PublicKey] = []
  var isExecuted = false
}

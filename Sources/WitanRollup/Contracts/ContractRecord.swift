import Witan
import WitanLedger
import WitanProofs

/// A block of L1, as the contracts see it.
public struct L1Block: Hashable, Sendable, CodableAsBytes {
  public var height: L1Height
  public var time: Micros

  public init(height: L1Height, time: Micros) {
    self.height = height
    self.time = time
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(height)
    writer.write(time)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    height = try L1Height(from: &reader)
    time = try Micros(from: &reader)
  }
}

/// The tips of the rollup chain, and the state of committee selection.
public struct ChainHead: Equatable, Sendable, CodableAsBytes {
  public var pending: BlockNumber = 0
  public var proven: BlockNumber = 0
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
    writer.write(nextSlot)
    writer.write(archive)
    writer.write(value)
    writer.write(quietSince)
    writer.write(seenSince)
    writer.write(nextEpoch)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    pending = try BlockNumber(from: &reader)
    proven = try BlockNumber(from: &reader)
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

  init(header: RollupHeader, archive: Digest, proposer: PublicKey) {
    self.header = header
    self.archive = archive
    self.proposer = proposer
  }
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
  }

  public var amount: Amount
  public var state: State
  /// The last epoch in which the validator was known to be online.
  public var lastSeen: Epoch
  /// The first epoch in which it has tickets.
  public var firstEpoch: Epoch = 0

  init(amount: Amount, state: State, lastSeen: Epoch) {
    self.amount = amount
    self.state = state
    self.lastSeen = lastSeen
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(amount)
    writer.write(lastSeen)
    writer.write(firstEpoch)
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

  public init(from reader: inout ByteReader) throws(Malformed) {
    amount = try Amount(from: &reader)
    lastSeen = try Epoch(from: &reader)
    firstEpoch = try Epoch(from: &reader)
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

  init() {}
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

  init() {}
}

/// The digests of a validator's latest publications, oldest first.
struct Publications: Equatable, Sendable, Codable {
  static let limit = 16

  var digests: [Digest] = []

  init() {}
}

/// The numbers of validators and proposals.
struct Registry: Equatable, Sendable, Codable {
  var active: UInt64 = 0
  var proposals: UInt64 = 0

  init() {}
}

/// A governance proposal.
struct Proposal: Equatable, Sendable, Codable {
  var calls: [ContractCall]
  var approvals: [PublicKey] = []
  var isExecuted = false

  init(calls: [ContractCall]) { self.calls = calls }
}

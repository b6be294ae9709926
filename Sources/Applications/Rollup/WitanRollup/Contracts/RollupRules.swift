import Witan
import WitanLedger

/// The rules of the contracts, fixed when they are created.
public struct RollupRules: Equatable, Sendable {
  public var timetable: Timetable
  /// The maximum size of a committee.
  public var committeeSize = 48
  /// The governance's owners.
  public var owners: [PublicKey]
  /// The number of owners that must approve a proposal.
  public var approvals: Int
  /// The key that can slash validators.
  public var slasher: PublicKey
  /// The smallest stake, and the stake for each ticket in the draw of a committee.
  public var minimumStake: Amount = .tokens(100)
  /// The amount above the minimum to which a slashed stake is topped up.
  public var spareStake: Amount = .tokens(2)
  /// The number of epochs for which a stake is held after its validator left.
  public var graceEpochs: UInt64 = 2
  /// Off in studies that only count their transactions, and so have no state to prove.
  public var verifiesStates = true
  /// The number of whole epochs without a block after which absent validators are no longer drawn.
  /// With `.max`, they are always drawn.
  public var idleEpochs: UInt64 = 2
  /// The proposer's reward when its block becomes pending.
  public var pendingReward: Amount = .tokens(1)
  /// The reward when a block is proven.
  public var provenReward: Amount = .tokens(1)
  /// The most that a block can charge for each of its transactions.
  public var transactionFee: Amount = 1_000
  /// The most transactions for which a block can charge.
  public var transactionLimit: UInt32 = 10_000
  /// The penalty for validators reported by the slasher, in basis points of the stake.
  public var slashShare: UInt64 = 1_000

  public init(
    timetable: Timetable, owners: [PublicKey], approvals: Int, slasher: PublicKey
  ) {
    self.timetable = timetable
    self.owners = owners
    self.approvals = approvals
    self.slasher = slasher
  }

  /// The largest stake of one key, which bounds the work of a draw.
  public var maximumStake: Amount { minimumStake.times(UInt64(UInt8.max)) }

  /// The number of an active validator's tickets in an epoch.
  public func tickets(of stake: StakeRecord, in epoch: Epoch) -> UInt8 {
    guard stake.firstEpoch <= epoch else { return 0 }
    return UInt8(clamping: stake.amount.units / max(1, minimumStake.units))
  }

  /// The penalty for a missing contribution to a seed: all rewards of the epoch that it could
  /// influence.
  public var withholdingPenalty: Amount {
    Amount(pendingReward.units &+ provenReward.units).times(timetable.slotsPerEpoch)
  }

  /// The number of successive slots in which a validator must attest to the tip to count as
  /// present.
  public static let presenceSlots: UInt64 = 4

  /// Whether a validator must attest to the tip on L1 to be drawn: blocks have stopped, or it was
  /// left out.
  public func needsPresence(
    of stake: StakeRecord, at head: ChainHead, in slot: SlotNumber
  ) -> Bool {
    stake.isActive
      && (stake.lastSeen < head.seenSince
        || slot >= head.nextSlot.advanced(by: max(3, timetable.slotsPerEpoch / 2)))
  }

  /// The maximum length of an epoch, whose blocks are all proven together.
  static let slotLimit: UInt64 = 10_000

  /// The governance's own account, for which no key exists.
  public static let governance = account("witan/1G")
  /// The rollup contract's account.
  public static let rollup = account("witan/1u")

  private static func account(_ name: StaticString) -> PublicKey {
    PublicKey(bytes: SHA256.hash(Array(name.description.utf8)).bytes) ?? PublicKey()
  }

  /// The first invalid rule; nil if the rules are valid.
  public var problem: StaticName? {
    if !(1...Committee.limit).contains(committeeSize) { return "a committee has 1 to 1000 members" }
    if timetable.slotsPerEpoch > Self.slotLimit { return "an epoch has at most 10000 slots" }
    if Set(owners).count != owners.count { return "an owner is listed twice" }
    if !(1...max(1, owners.count)).contains(approvals) || owners.isEmpty {
      return "approvals must be between 1 and the number of owners"
    }
    if minimumStake == 0 { return "the minimum stake must be above zero" }
    if idleEpochs == 0 { return "timeout must be at least one epoch" }
    if slashShare > 10_000 { return "a share is at most 10000 basis points" }
    return nil
  }
}

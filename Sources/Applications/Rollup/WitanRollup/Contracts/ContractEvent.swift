import Witan
import WitanLedger

/// An event emitted by the contracts.
public enum ContractEvent: Hashable, Codable, Sendable {
  /// The reason for a reward.
  public enum RewardReason: UInt8, Codable, Sendable {
    /// For proposing a pending block.
    case pending = 0
    /// For proposing a proven block.
    case proven = 1
    /// The transaction fees of a block.
    case fees = 2
  }

  /// The reason for slashing.
  public enum Offence: UInt8, CaseIterable, Codable, Sendable {
    /// Reported by the slasher.
    case named = 0
    /// Didn't contribute to the next seed.
    case noContribution = 1
    /// It proposed a block whose transactions don't lead to its state.
    case invalidBlock = 2
  }

  /// A block was added to the pending chain (`L2PendingBlockProcessed`).
  case pendingBlockProcessed(BlockNumber, slot: SlotNumber, proposer: PublicKey)
  /// A block and all before it were proven (`L2ProvenBlockProcessed`).
  case provenBlockProcessed(BlockNumber, coordinator: PublicKey)
  /// This block was invalid, and has left the pending chain with all later ones.
  case pruned(from: BlockNumber, proposer: PublicKey)
  /// The committee of an epoch was drawn.
  case committeeDrawn(Epoch, size: Int)
  /// After a period without blocks, committees are drawn only from validators seen since this
  /// epoch.
  case committeeNarrowed(since: Epoch)
  /// A key joined the queue.
  case staked(PublicKey, Amount)
  /// A key became an active validator.
  case activated(PublicKey)
  /// A validator left and can withdraw from this epoch on.
  case left(PublicKey, due: Epoch)
  case withdrawn(PublicKey, Amount)
  /// A validator attested to the tip in enough successive slots.
  case present(PublicKey)
  case published(Digest)
  case rewarded(PublicKey, Amount, RewardReason)
  case slashed(PublicKey, Amount, Offence)
  /// A stake below the minimum was topped up from the validator's own funds.
  case toppedUp(PublicKey, Amount)
  case proposed(UInt64)
  /// A proposal was approved; `count` is the number of approvals.
  case approved(UInt64, count: Int)
  case executed(UInt64)
  case allocated(PublicKey, Amount)
  case pulled(PublicKey, Amount)
}

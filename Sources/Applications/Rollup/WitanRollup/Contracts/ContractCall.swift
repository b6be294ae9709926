import Witan
import WitanLedger

/// A contract call, in the name of the transaction's sender.
public enum ContractCall: Hashable, Sendable, CanonicalAsCBOR {
  // Governance
  /// Creates a governance proposal.
  case propose([ContractCall])
  case approve(UInt64)
  /// Executes an approved proposal in the name of the governance.
  case execute(UInt64)

  // Validator registry
  /// Stakes an amount for the sender's key, which joins the queue.
  case stake(PublicKey, Amount)
  /// Leaves the validators or the queue; the stake is held for ``RollupRules/graceEpochs``.
  case exitStake(PublicKey)
  /// Pays out the stake of a validator that has left.
  case withdraw(PublicKey)
  /// Activates a validator from the queue. Governance only.
  case addValidator(PublicKey)
  /// Removes a validator. Governance only.
  case removeValidator(PublicKey)
  /// Attests to the pending tip in a slot, to be drawn again: see
  /// ``RollupRules/needsPresence(of:at:in:)``.
  case attestTip(SlotNumber, BlockNumber, archive: Digest)
  /// Contributes to the seed of the next committee: see ``Committee/contribution(by:)``.
  case contribute(Epoch, proof: [UInt8])

  // Rollup
  /// Publishes data on L1.
  case publish([UInt8])
  /// Adds a block to the pending chain.
  case processPendingBlock(RollupHeader, archive: Digest, signatures: [Attestation])
  /// Submits the next part of a proof. If it shows that its block is invalid, the pending chain is
  /// pruned.
  case verify(ProofPart)
  /// Adds all blocks up to a number to the proven chain, once their parts are verified.
  case processProvenBlock(BlockNumber, archive: Digest)

  // Rewards
  /// Grants an amount from the treasury. Governance only.
  case allocateRewards(PublicKey, Amount)
  /// Pays out granted and earned rewards.
  case pullRewards

  // Slasher
  /// Slashes validators, and removes them. Slasher only.
  case slash([PublicKey])
}

/// A committee member's signature on a block.
public struct Attestation: Hashable, Sendable, CodableAsBytes {
  public let seat: UInt32
  /// The signature over ``RollupHeader/signedBytes(archive:proposer:chain:)``.
  public let signature: Signature

  public init(seat: UInt32, signature: Signature) {
    self.seat = seat
    self.signature = signature
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(seat)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    seat = try reader.readUInt32()
    signature = try reader.readFixed()
  }
}

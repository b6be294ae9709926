/// The place in the network's history from which a replica votes: its stable checkpoint, and the
/// epoch, members and parameters that this checkpoint names.
///
/// These are one fact. A replica whose checkpoint was ahead of its epoch would vote on blocks that
/// belong to other members, so a position can't be made without the members that its certificate
/// names. `Replica.adopt(_:)` is the only function that changes a replica's position.
package struct Position: Sendable {
  package let epoch: Epoch
  let members: Membership
  let parameters: Parameters
  /// Nil before the first checkpoint.
  package let stable: CheckpointCertificate?
  /// The low watermark: the sequence of the stable checkpoint.
  package let low: SequenceNumber
  /// The digest of the block at the low watermark, or that of the genesis.
  package let lastBlock: Digest
  /// The next sequence at which the epoch may end. The members of later blocks aren't known until
  /// its checkpoint is stable.
  let possibleEnd: SequenceNumber

  /// The position at which a network begins.
  init(_ genesis: Genesis) { self.init(nil, members: genesis.members, genesis) }

  /// Nil unless these are the members that the certified state names.
  init?(after certificate: CheckpointCertificate, members: Membership?, of genesis: Genesis) {
    guard let members, members.digest == certificate.summary.members else { return nil }
    self.init(certificate, members: members, genesis)
  }

  private init(_ stable: CheckpointCertificate?, members: Membership, _ genesis: Genesis) {
    self.stable = stable
    self.members = members
    epoch = stable?.summary.epoch ?? 0
    parameters = members.parameters ?? genesis.parameters
    low = stable?.sequence ?? 0
    lastBlock = stable?.summary.lastBlock ?? genesis.digest
    var ends = [stable?.summary.plannedEnd ?? 0]
    if case let length = parameters.epochLength, length > 0 {
      ends.append(SequenceNumber(low.rawValue - low.rawValue % length).advanced(by: length))
    }
    possibleEnd = ends.filter { $0 > 0 }.min() ?? SequenceNumber(.max)
  }

  /// Whether a replica may move from this position to the other one.
  func precedes(_ other: Position) -> Bool { low < other.low && epoch <= other.epoch }

  /// Whether the block after this one certainly belongs to this epoch.
  func continues(after sequence: SequenceNumber) -> Bool {
    sequence < min(possibleEnd, low.advanced(by: parameters.window))
  }
}

/// The place in the network's history from which a replica votes: its stable checkpoint, and the
/// epoch, members and parameters that this checkpoint names.
///
/// The checkpoint and the members are one value so that they always change together. A replica that
/// moved its window but kept an earlier epoch's members would vote on blocks that belong to other
/// members. A position therefore can't be made without the members that its certificate names, and
/// `Replica.adopt(_:)` is the only function that changes a replica's position.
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
  /// The next sequence at which the epoch may end. Replicas don't vote on later blocks until the
  /// checkpoint at this sequence is stable, because only that checkpoint says who the members are.
  let possibleEnd: SequenceNumber

  /// The position at which a network begins.
  init(_ genesis: Genesis) { self.init(nil, members: genesis.members, genesis) }

  /// The position after a certified checkpoint. Fails unless `members` are the members that the
  /// checkpoint names.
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

  /// Whether the block after `sequence` certainly belongs to this epoch. That is known only within
  /// the window, and up to the next possible end of the epoch.
  func epochContinues(after sequence: SequenceNumber) -> Bool {
    sequence < min(possibleEnd, low.advanced(by: parameters.window))
  }
}

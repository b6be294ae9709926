import Witan
import WitanText

/// No signature leads from a network to its successor, so the author of a successor's genesis could
/// have put any state into it. A node therefore votes only in a successor that it, or its operator,
/// has computed.
extension DataFolder {
  /// The genesis under which the folder was last used.
  package var genesis: Genesis? {
    system.contents(of: file("genesis"), limit: 1 << 24).flatMap { try? Genesis(decoding: $0) }
  }

  func remember(_ genesis: Genesis) throws {
    guard self.genesis != genesis else { return }
    try system.replace("genesis", in: path) { try $0.write(genesis.encoded, at: 0) }
  }

  /// Takes the open folder of another network over into a successor, and returns its new journal.
  /// Throws, and changes nothing, unless the successor is exactly the one that follows from the
  /// folder.
  func enter(
    _ successor: Genesis, from former: Genesis, journal stored: [[UInt8]],
    with application: Deployment
  ) throws -> [[UInt8]]? {
    // The folder is itself that of a successor, and hasn't been used.
    guard stored.first.map(Journal.Owner.namesReplica) == true else {
      throw refusal(of: successor, insteadOf: former)
    }
    let source = Succession.Source(
      records: stored.compactMap { try? Journal.Record(decoding: $0) }, pages: self)
    guard let succession = try? Succession(of: former, sources: [source]),
      let own = try? succession.perform(with: application, saving: { _ in }).genesis
    else {
      throw WitanError(
        "the genesis can't be checked against this folder", remedy: Self.remedy, in: path)
    }
    guard own == successor else { throw refusal(of: successor, insteadOf: own) }
    try writeRecordFile("journal.of-\(former.digest.hex.prefix(8))", with: stored)
    _ = try write(succession, with: application, to: writableSegments())
    close()
    return try open()
  }

  private func refusal(of successor: Genesis, insteadOf own: Genesis) -> WitanError {
    let differences = successor.differences(from: own).joined(separator: "; ")
    return WitanError(
      "the genesis doesn't follow from this folder: \(differences)", remedy: Self.remedy, in: path)
  }

  static let remedy =
    "compute the successor yourself, with witan node recover and the backups of all members"
}

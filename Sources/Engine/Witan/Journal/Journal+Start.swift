import WitanCrypto

/// The decisions about a stored journal at a start. Nodes and the simulator share them.
///
/// ```
/// the journal                                the replica
/// -----------------------------------------  --------------------------------------------
/// has another owner, or an unknown format    doesn't start, and changes nothing
/// is missing, damaged, or an older copy      keeps it aside with the state, and rejoins
/// is anything else                           continues, and fetches what its state lacks
/// ```
extension Journal {
  /// The first stored record: the network and the replica whose votes follow. It doesn't name a
  /// key, because a replica keeps its journal when it gets a new one.
  package struct Owner: Sendable {
    package enum Failure: Error, Equatable, CustomStringConvertible {
      case otherNetwork, otherReplica, unknownFormat

      package var description: String {
        switch self {
        case .otherNetwork: "the journal belongs to another network"
        case .otherReplica: "the journal belongs to another replica"
        case .unknownFormat: "the journal has a record in an unknown format"
        }
      }
    }

    package static let tag = Array("witan journal of ".utf8)
    package let record: [UInt8]

    package init(genesis: Digest, replica: ReplicaID) {
      record = Self.tag + genesis.bytes + replica.encoded
    }

    /// The owner of a successor's first journal, which becomes that of the first replica that
    /// starts with it.
    package init(successor genesis: Digest) { record = Self.tag + genesis.bytes }

    package static func namesReplica(_ record: [UInt8]) -> Bool {
      record.starts(with: tag) && record.count > tag.count + Digest.byteCount
    }

    /// The network that a journal's first record names.
    package static func network(in record: [UInt8]) -> Digest? {
      record.starts(with: tag)
        ? Digest(bytes: Array(record.dropFirst(tag.count).prefix(Digest.byteCount))) : nil
    }

    /// Decodes a journal that has passed its checksums. One that no replica has used has no owner
    /// yet.
    package func records(in stored: [[UInt8]]) throws(Failure) -> [Record] {
      let isOwned = stored.first?.starts(with: Self.tag) ?? false
      if isOwned, stored[0] != record, stored[0] != record.dropLast(4) {
        throw stored[0].dropLast(4) == record.dropLast(4) ? .otherReplica : .otherNetwork
      }
      do { return try stored.dropFirst(isOwned ? 1 : 0).map { try Record(decoding: $0) } } catch {
        throw .unknownFormat
      }
    }
  }

  /// The ends of the journals that have all votes of a replica, remembered apart from its disk. An
  /// older copy has none of them.
  package struct Ends<End: Equatable & Sendable>: Sendable {
    /// Two while one file replaces another.
    package var present: [End] = []
    /// Those of a journal that was missing at a start, or nil once the replica votes. Until then
    /// that journal may return. Empty if they aren't known.
    package var missing: [End]? = []

    package init() {}

    /// Whether the replica is known to have had a journal with which it could vote.
    package var mayHaveVoted: Bool { missing != [] }

    /// Whether a journal that has passed through some ends may be continued.
    package func admits(_ hasPassed: (End) -> Bool) -> Bool {
      !mayHaveVoted || (present + (missing ?? [])).contains(where: hasPassed)
    }

    /// The replica starts without its journal.
    package mutating func recordLoss() { missing = missing ?? present }

    /// The replica continues with an admitted journal. If that is the one that was missing, its
    /// next write makes all copies of it older ones.
    package mutating func recordStart(_ hasPassed: (End) -> Bool) {
      if !present.contains(where: hasPassed) { present = [] }
    }

    /// Records were appended, or have replaced the journal.
    package mutating func record(
      _ ends: [End], after records: some Sequence<Record>, isWhole: Bool
    ) {
      defer { present = ends }
      guard missing != nil else { return }
      var votes = isWhole || present.isEmpty
      for case .rejoining(let rejoining) in records { votes = rejoining == nil }
      if votes { missing = nil }
    }
  }
}

import WitanCrypto

/// The checks that decide at a start whether a stored journal may be used. Real nodes and the
/// simulator share this code.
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
    package enum RecordsError: Error, Equatable, CustomStringConvertible {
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

    /// The owner of the first journal of a successor network, which continues from another
    /// network's state. It names no replica, and the first replica that starts with the journal
    /// takes it over.
    package init(successor genesis: Digest) { record = Self.tag + genesis.bytes }

    package static func namesReplica(_ record: [UInt8]) -> Bool {
      record.starts(with: tag) && record.count > tag.count + Digest.byteCount
    }

    /// The network that a journal's first record names.
    package static func network(in record: [UInt8]) -> Digest? {
      record.starts(with: tag)
        ? Digest(bytes: Array(record.dropFirst(tag.count).prefix(Digest.byteCount))) : nil
    }

    /// Checks that a stored journal belongs to this owner, and decodes its records, which must have
    /// passed their checksums. A journal that no replica has used yet has no owner record, and is
    /// accepted.
    package func records(in stored: [[UInt8]]) throws(RecordsError) -> [Record] {
      let isOwned = stored.first?.starts(with: Self.tag) ?? false
      if isOwned, stored[0] != record, stored[0] != record.dropLast(4) {
        throw stored[0].dropLast(4) == record.dropLast(4) ? .otherReplica : .otherNetwork
      }
      do { return try stored.dropFirst(isOwned ? 1 : 0).map { try Record(decoding: $0) } } catch {
        throw .unknownFormat
      }
    }
  }

  /// Detects that a replica's journal was replaced by an older copy, with which the replica would
  /// forget its latest votes. An `End` identifies the journal's content after a write. The latest
  /// ends are remembered outside the journal's disk, and an older copy has never reached any of
  /// them.
  package struct Ends<End: Equatable & Sendable>: Sendable {
    /// The end of the journal in use. There are two while a new file replaces the old one, because
    /// a crash may leave either.
    package var present: [End] = []
    /// The ends of a journal that was missing at a start, for example on an unmounted disk. That
    /// journal may be used again as long as the replica hasn't voted since. Nil once the replica
    /// may vote, and empty if no earlier journal is known.
    package var missing: [End]? = []

    package init() {}

    /// Whether the replica is known to have had a journal with which it could vote.
    package var mayHaveVoted: Bool { missing != [] }

    /// Whether the replica may continue with a stored journal. `hasPassed` says whether that
    /// journal has ever reached a given end. Any journal is accepted if no earlier one is known.
    package func acceptsJournal(_ hasPassed: (End) -> Bool) -> Bool {
      !mayHaveVoted || (present + (missing ?? [])).contains(where: hasPassed)
    }

    /// Records that the replica starts without its journal, and remembers that journal's ends in
    /// case it returns.
    package mutating func recordMissingJournal() { missing = missing ?? present }

    /// Records that the replica starts with a journal that `admits` has accepted. If that is the
    /// journal that was missing, the ends of its temporary replacement are forgotten. After the
    /// next write, copies of the returned journal count as outdated too.
    package mutating func recordStart(_ hasPassed: (End) -> Bool) {
      if !present.contains(where: hasPassed) { present = [] }
    }

    /// Records the journal's new ends after `records` were appended, or have replaced the whole
    /// journal (`isWhole`). Once the records show that the replica may vote, a journal that was
    /// missing is no longer accepted.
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

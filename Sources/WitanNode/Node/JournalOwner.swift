import Witan
import WitanText

/// The first record of a node's journal: the network and the replica whose votes follow. With another
/// replica's journal, a node could contradict its own votes.
///
/// It doesn't name a key, because a replica keeps its journal when it gets a new one.
struct JournalOwner {
  private static let tag = Array("witan journal of ".utf8)

  let genesis: Digest
  let replica: ReplicaID

  var record: [UInt8] { Self.tag + genesis.bytes + replica.encoded }

  /// The other records of a journal. Throws if it has another owner.
  func records(in journal: [[UInt8]]) throws(Diagnostic) -> ArraySlice<[UInt8]> {
    guard let first = journal.first, first.starts(with: Self.tag) else { return journal[...] }
    guard first == record else {
      let isSameNetwork = first.starts(with: Self.tag + genesis.bytes)
      throw Diagnostic(
        "the journal belongs to another \(isSameNetwork ? "replica than \(replica)" : "network")",
        remedy: "give the node its own data, or an empty folder if that is lost")
    }
    return journal.dropFirst()
  }
}

import Witan

/// The numbers at which a cluster begins. Large ones show what a network does after years, when a
/// counter no longer fits into 16 or 32 bits.
package struct Origin: Hashable, Sendable {
  /// The block before the first one. Unless it is 0, the network runs under a successor genesis, in
  /// epoch 1.
  package var height: UInt64 = 0
  /// Unless it is 0, each member's journal ends with its view-change for this view.
  package var view: UInt64 = 0
  /// The uptime and the time of day of all clocks.
  package var time: Micros = 0

  package init() {}

  /// The genesis, and the disk with which each machine starts.
  func network(after genesis: Genesis, with application: Deployment) throws -> (Genesis, Disk) {
    guard height > 0 else { return (genesis, Disk()) }
    var succession = try Succession(of: genesis, sources: [])
    succession.lastKnown = SequenceNumber(height - 1)
    var pages = MemoryPages()
    let (successor, journal) = try succession.perform(
      with: application, saving: { pages.write([$0], deleting: []) })
    return (successor, Disk(journal, pages))
  }

  /// The records that a member has besides those of the first disk.
  func records(of id: ReplicaID, signer: Signer, in genesis: Genesis) -> [Journal.Record] {
    guard view > 0, genesis.members.seat(of: id) != nil else { return [] }
    let body = ViewChangeBody(stable: genesis.checkpoint?.certificate, locks: [])
    return [
      .leftView(
        Sealed(
          .viewChange, body, epoch: genesis.firstEpoch, view: View(view),
          sequence: genesis.firstHeight, by: id, with: signer, chain: genesis.digest))
    ]
  }
}

import Testing
import WitanCrypto

@testable import Witan

/// View-changes: a certified checkpoint and proved locks without gaps (TOCS §4.5.1; F18, F31).
struct ViewChangeVerificationTests {
  let network: Network
  let blocks: [Block]

  init() throws {
    network = try Network()
    blocks = network.blocks(4)
  }

  private func rejection(of viewChange: ViewChange, verifier: Verifier? = nil) -> MessageError? {
    (verifier ?? network.verifier).rejection(of: .viewChange(viewChange))
  }

  private func rejection(_ locks: [Lock], to view: View = 3) -> MessageError? {
    rejection(of: network.viewChange(to: view, by: 2, locks: locks))
  }

  private var stable: CheckpointCertificate {
    network.certificate(network.summary(after: blocks[0].header))
  }

  @Test("Locks follow the genesis or the stable checkpoint, and may be from any earlier view")
  func chains() {
    #expect(rejection([]) == nil)
    let decided = Lock.committed(network.committed(blocks[2].header, view: 2), blocks[2].header)
    #expect(rejection([network.lock(blocks[0])]) == nil)
    #expect(
      rejection([network.lock(blocks[0], view: 2), network.lock(blocks[1]), decided]) == nil)

    let viewChange = network.viewChange(
      to: 1, by: 3, stable: stable, locks: [network.lock(blocks[1]), network.lock(blocks[2])])
    #expect(rejection(of: viewChange) == nil)
    for first in [0, 2] {
      let wrong = network.viewChange(
        to: 1, by: 3, stable: stable, locks: [network.lock(blocks[first])])
      #expect(rejection(of: wrong) == .contradictory("the order of locks"))
    }
  }

  @Test("Locks have no gaps (F18; deviation from the null requests of OSDI §4.4)")
  func gaps() {
    let fork = network.blocks(2, fork: 1)
    let broken = MessageError.contradictory("the order of locks")
    #expect(rejection([network.lock(blocks[1])]) == broken)
    #expect(rejection([network.lock(blocks[0]), network.lock(blocks[2])]) == broken)
    #expect(rejection([network.lock(blocks[1]), network.lock(blocks[0])]) == broken)
    #expect(rejection([network.lock(blocks[0]), network.lock(blocks[0])]) == broken)
    #expect(rejection([network.lock(fork[0]), network.lock(fork[1])]) == nil)

    // A lock needn't follow the block of the lock below.
    #expect(rejection([network.lock(blocks[0], view: 1), network.lock(fork[1])]) == nil)
    #expect(rejection([network.lock(blocks[0]), network.lock(fork[1], view: 1)]) == nil)
    #expect(rejection([network.lock(network.block(1, after: fork[0].digest))]) == nil)
    let overtaken = network.viewChange(
      to: 1, by: 3, stable: stable, locks: [network.lock(fork[1]), network.lock(blocks[2])])
    #expect(rejection(of: overtaken) == nil)
  }

  @Test("A lock must be from an earlier view of the same epoch (F18)")
  func laterViews() throws {
    for (view, next) in [(3, 3), (4, 3), (View(.max), View(.max)), (0, 0)] as [(View, View)] {
      #expect(
        rejection([network.lock(blocks[0], view: view)], to: next)
          == .contradictory("a lock's view"))
    }
    #expect(rejection([network.lock(blocks[0], view: 2)], to: View(.max)) == nil)

    let block = network.block(epoch: 1)
    #expect(rejection([network.lock(block)]) == .contradictory("a lock's view"))
  }

  @Test("Every lock is verified (F18, F31, TOCS §4.5)")
  func badLocks() {
    let header = blocks[0].header
    let weak = network.prepared(header, by: [1])
    #expect(rejection([.prepared(weak)]) == .badCertificate(.noQuorum(2, needed: 3)))
    let twice = network.prepared(header, by: [0, 1, 2])
    #expect(rejection([.prepared(twice)]) == .badCertificate(.leaderCountedTwice))
    let undecided = network.committed(header, by: [1, 2])
    #expect(
      rejection([.committed(undecided, header)]) == .badCertificate(.noQuorum(2, needed: 3)))
    // Prepared in view 0 and presented for view 1.
    let prepared = network.prepared(header)
    let moved = PreparedCertificate(
      header: header, epoch: 0, view: 1, proposal: prepared.proposal, prepares: prepared.prepares)
    #expect(rejection([.prepared(moved)]) == .badCertificate(.badSignature(1)))
  }

  @Test("The number of locks is limited to the window")
  func tooMany() throws {
    var parameters = Parameters()
    (parameters.checkpointInterval, parameters.window) = (1, 2)
    let network = try Network(parameters: parameters)
    let locks = network.blocks(3).map { network.lock($0) }
    let verifier = network.verifier
    #expect(
      rejection(of: network.viewChange(to: 1, by: 1, locks: locks), verifier: verifier)
        == .overLimit("locks"))
    #expect(
      rejection(
        of: network.viewChange(to: 1, by: 1, locks: locks.dropLast()), verifier: verifier) == nil)
  }

  @Test("The stable checkpoint is verified")
  func checkpoints() throws {
    let summary = network.summary(after: blocks[0].header)
    let weak = network.certificate(summary, by: [0, 3])
    #expect(
      rejection(of: network.viewChange(to: 1, by: 1, stable: weak))
        == .badCertificate(.noQuorum(2, needed: 3)))
    let next = try Network(5).members
    let later = network.change(to: next).certificate
    #expect(
      rejection(of: network.viewChange(to: 1, by: 1, stable: later))
        == .contradictory("the stable checkpoint's epoch"))
    let strange = network.certificate(network.summary(after: blocks[0].header, members: next))
    #expect(
      rejection(of: network.viewChange(to: 1, by: 1, stable: strange))
        == .contradictory("the stable checkpoint's members"))
    for sequence in [0, 2, SequenceNumber(.max)] {
      let elsewhere = network.seal(
        .viewChange, ViewChangeBody(stable: stable, locks: []), view: 1, at: sequence, by: 1)
      #expect(rejection(of: elsewhere) == .contradictory("the sequence"))
    }
  }

  @Test("In a later epoch a stable checkpoint is required")
  func laterEpoch() throws {
    let next = try Membership(network.members.members + [network.member(4)])
    let change = network.change(to: next)
    var verifier = network.verifier
    verifier.addNextEpoch(from: change)
    let bare = network.viewChange(to: 1, by: 4, epoch: 1)
    #expect(
      rejection(of: bare, verifier: verifier)
        == .contradictory("the stable checkpoint's absence"))
    #expect(rejection(of: bare) == .unknownEpoch(1))
    let first = network.viewChange(to: 1, by: 4, stable: change.certificate, epoch: 1)
    #expect(rejection(of: first, verifier: verifier) == nil)
    #expect(
      rejection(of: network.viewChange(to: 1, by: 1, stable: stable, epoch: 1), verifier: verifier)
        == .contradictory("the stable checkpoint's epoch"))
  }

  @Test("No lock follows the last sequence")
  func lastSequence() {
    let last = network.block(SequenceNumber(.max))
    let stable = network.certificate(network.summary(after: last.header))
    #expect(rejection(of: network.viewChange(to: View(.max), by: 1, stable: stable)) == nil)
    let beyond = network.block(SequenceNumber(.max), after: last.digest)
    #expect(
      rejection(
        of: network.viewChange(to: View(.max), by: 1, stable: stable, locks: [network.lock(beyond)])
      )
        == .contradictory("the order of locks"))
  }
}

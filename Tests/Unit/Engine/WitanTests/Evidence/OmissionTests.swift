import Testing
import WitanCrypto

@testable import Witan

/// View-changes that hide a commit of their signer, and correct ones that seem to. By default r2
/// committed to block 3 of 4 in view 2.
struct OmissionTests {
  let network: Network
  let blocks: [Block]
  /// Another chain, which replaces the first one.
  let fork: [Block]

  private let shown = EvidenceError.nothingHidden("it shows what the commit proves")

  init() throws {
    network = try Network()
    blocks = network.blocks(4)
    fork = network.blocks(4, fork: 1)
  }

  private var commit: SignedStatement {
    network.vote(.commit, for: blocks[2].digest, at: 3, view: 2, by: 2)
  }

  private func stable(_ block: Block) -> CheckpointCertificate {
    network.certificate(network.summary(after: block.header))
  }

  private func decided(_ block: Block, _ view: View) -> Lock {
    .committed(network.committed(block.header, view: view), block.header)
  }

  private func fault(_ viewChange: ViewChange, commit: SignedStatement? = nil) -> EvidenceError? {
    network.fault(of: .omission(commit: commit ?? self.commit, viewChange: viewChange))
  }

  private func viewChange(
    to view: View = 5, by id: ReplicaID = 2, stable: CheckpointCertificate? = nil,
    _ locks: (Block, View)...
  ) -> ViewChange {
    network.viewChange(
      to: view, by: id, stable: stable, locks: locks.map { network.lock($0, view: $1) })
  }

  // MARK: Correct view-changes

  @Test("A view-change that shows the lock, or one that replaced it, doesn't convict")
  func shownLocks() {
    // The lock is shown, from the commit's view or a later one.
    for view in [2, 3, 4] as [View] {
      #expect(fault(viewChange((blocks[0], 2), (blocks[1], 2), (blocks[2], view))) == shown)
    }
    #expect(
      fault(viewChange((blocks[0], 2), (blocks[1], 3), (blocks[2], 2), (blocks[3], 0))) == shown,
      "a lock above may be from an earlier view")
    #expect(fault(viewChange(stable: stable(blocks[1]), (blocks[2], 2))) == shown)
    // A later view's lock replaced it.
    #expect(fault(viewChange((fork[0], 3), (fork[1], 3), (fork[2], 3))) == shown)
    let other = network.block(3, after: blocks[1].digest)
    #expect(fault(viewChange((blocks[0], 2), (blocks[1], 2), (other, 4))) == shown)
    // A later view's locks replaced its ancestors.
    #expect(fault(viewChange((fork[0], 3), (blocks[1], 2), (blocks[2], 2))) == shown)
    #expect(fault(viewChange((fork[0], 3), (fork[1], 3), (blocks[2], 2))) == shown)
    #expect(fault(viewChange((blocks[0], 4), (fork[1], 3), (fork[2], 3))) == shown)
    #expect(fault(viewChange(stable: stable(fork[0]), (blocks[1], 2), (blocks[2], 2))) == shown)
    // Blocks decided in an earlier view need no later lock.
    let locks = [
      decided(blocks[0], 0), network.lock(blocks[1], view: 2), network.lock(blocks[2], view: 2),
    ]
    #expect(fault(network.viewChange(to: 5, by: 2, locks: locks)) == shown)
    let all = [decided(blocks[0], 0), decided(blocks[1], 1), decided(blocks[2], 1)]
    #expect(fault(network.viewChange(to: 5, by: 2, locks: all)) == shown)
  }

  @Test("A view-change that needn't show the commit doesn't convict")
  func notBound() {
    // A checkpoint covers the commit.
    let covered = EvidenceError.nothingHidden("a checkpoint covers the commit")
    #expect(fault(viewChange(stable: stable(blocks[2]))) == covered)
    #expect(fault(viewChange(stable: stable(blocks[3]))) == covered)
    // The view-change came before the commit.
    for view in [1, 2] as [View] {
      #expect(fault(viewChange(to: view)) == .nothingHidden("it comes before the commit"))
    }
    // The commit is another replica's, or from another epoch.
    #expect(fault(viewChange(by: 1)) == .unrelated)
    #expect(fault(network.viewChange(to: 5, by: 2, epoch: 1)) == .unrelated)
    let prepare = network.vote(.prepare, for: blocks[2].digest, at: 3, view: 2, by: 2)
    #expect(fault(viewChange(), commit: prepare) == .unrelated)
    #expect(fault(network.seal(.status, viewChange().body, view: 5, by: 2)) == .unrelated)
  }

  // MARK: False view-changes

  @Test("A view-change that omits a lock convicts")
  func missingLocks() {
    // It shows no lock at all.
    #expect(fault(viewChange()) == nil)
    #expect(fault(viewChange(to: 3)) == nil)
    #expect(fault(viewChange(to: View(.max))) == nil)
    #expect(Evidence.omission(commit: commit, viewChange: viewChange()).culprit == 2)
    // It shows no lock above a lower checkpoint.
    #expect(fault(viewChange(stable: stable(blocks[0]))) == nil)
    #expect(fault(viewChange(stable: stable(blocks[1]))) == nil)
    #expect(fault(viewChange(stable: stable(fork[1]))) == nil)
    // Its locks end below the commit.
    for view in [0, 1, 2, 3, 4] as [View] {
      #expect(fault(viewChange((blocks[0], view))) == nil)
      #expect(fault(viewChange((fork[0], view))) == nil)
      #expect(fault(viewChange((blocks[0], 2), (blocks[1], view))) == nil)
    }
    #expect(fault(viewChange(stable: stable(blocks[0]), (blocks[1], 2))) == nil)
    // Its locks skip a sequence.
    #expect(fault(viewChange((blocks[0], 2), (blocks[2], 2), (blocks[3], 2))) == nil)
  }

  @Test("A view-change that shows a wrong lock convicts")
  func wrongLocks() {
    // It shows an older lock at that sequence.
    #expect(fault(viewChange((blocks[0], 2), (blocks[1], 2), (blocks[2], 1))) == nil)
    #expect(fault(viewChange((fork[0], 3), (fork[1], 3), (fork[2], 1))) == nil)
    // It shows an older lock below.
    for block in [blocks[0], fork[0]] {
      #expect(fault(viewChange((block, 1), (blocks[1], 2), (blocks[2], 2))) == nil)
    }
    #expect(fault(viewChange((blocks[0], 4), (blocks[1], 1), (blocks[2], 4))) == nil)
    // It shows another lock from the same view.
    #expect(fault(viewChange((blocks[0], 2), (blocks[1], 2), (fork[2], 2))) == nil)
  }

  // MARK: Invalid evidence

  @Test("Forged statements are refused")
  func forged() {
    let others = network.vote(.commit, for: blocks[2].digest, at: 3, view: 2, by: 1)
    let commit = SignedStatement(
      statement: others.statement, signer: 2, signature: others.signature)
    #expect(fault(viewChange(), commit: commit) == .badSignature)
    let signed = viewChange(by: 1).signed
    let forged = ViewChange(
      signed: SignedStatement(
        statement: signed.statement, signer: 2, signature: signed.signature),
      body: viewChange(by: 1).body)
    #expect(fault(forged) == .badSignature)
  }

  @Test("The largest sequence doesn't trap")
  func largestNumbers() {
    let own = network.vote(.commit, for: blocks[0].digest, at: SequenceNumber(.max), by: 2)
    #expect(fault(viewChange(), commit: own) == nil)
    #expect(fault(viewChange((blocks[0], 2)), commit: own) == nil)
    let last = network.block(SequenceNumber(.max), after: blocks[2].digest)
    #expect(
      fault(viewChange(stable: stable(last)), commit: own)
        == .nothingHidden("a checkpoint covers the commit"))
  }
}

import Testing
import WitanCrypto

@testable import Witan

/// Evidence of votes after a term.
struct OverstayTests {
  let network: Network
  let change: EpochChange

  init() throws {
    network = try Network(4)
    change = try network.renewal(in: 1, at: 64)
  }

  private func vote(
    _ kind: StatementKind = .commit, by id: ReplicaID = 2, at sequence: SequenceNumber,
    _ digest: Digest = .zero, epoch: Epoch = 0
  ) -> SignedStatement {
    network.vote(kind, for: digest, at: sequence, epoch: epoch, by: id)
  }

  private var end: SignedStatement { vote(.checkpoint, at: 64, change.certificate.summary.digest) }

  @Test("Only a vote after the certified end of its signer's term convicts")
  func convicts() throws {
    let state = change.certificate.summary
    // A vote after the certified end of its signer's term convicts.
    for kind in [StatementKind.prePrepare, .prepare, .commit, .checkpoint] {
      let proof = Evidence.overstay(vote: vote(kind, at: 65), end: end, state: state)
      try proof.verify(network.genesis, scheme: network.scheme)
      try proof.verify(
        key: network.signer(2).publicKey, chain: network.chain, scheme: network.scheme)
      #expect(proof.culprit == 2)
    }
    // Votes within the term, from the next epoch, or without a signed end don't convict.
    func fault(
      _ vote: SignedStatement, _ end: SignedStatement, _ state: CheckpointSummary
    ) -> EvidenceError? {
      network.fault(of: .overstay(vote: vote, end: end, state: state))
    }
    #expect(fault(vote(at: 65), end, state) == nil)
    #expect(fault(vote(at: 64), end, state) == .withinTerm)
    #expect(fault(vote(at: 65, epoch: 1), end, state) == .unrelated)
    #expect(fault(vote(.status, at: 65), end, state) == .unrelated)
    #expect(fault(vote(by: 1, at: 65), end, state) == .unrelated)
    // A checkpoint within the epoch.
    let between = network.summary(at: 64)
    #expect(
      fault(vote(at: 65), vote(.checkpoint, at: 64, between.digest), between) == .withinTerm)
    let forged = SignedStatement(
      statement: end.statement, signer: 2, signature: vote(.checkpoint, by: 1, at: 64).signature)
    #expect(fault(vote(at: 65), forged, state) == .badSignature)
  }

  @Test("An audit convicts former members that certify a later state")
  func audit() throws {
    let late = network.certificate(network.summary(at: 1_000), by: [0, 1, 2])
    var audit = Audit(network.verifier)
    audit.add(late)
    #expect(audit.findings().culprits.isEmpty)
    audit.add(change.certificate)
    #expect(audit.findings().culprits == [0, 1, 2])
    for proof in audit.findings().evidence {
      try proof.verify(network.genesis, scheme: network.scheme)
    }
  }

  @Test("Correct replicas aren't convicted at the end of an epoch")
  func correctReplicas() throws {
    let cluster = try TermFaults().cluster
    var audit = Audit(cluster[4].verifier)
    for node in cluster.nodes {
      for message in node.sent {
        if let signed = message.signed { audit.add(signed) }
      }
    }
    for change in cluster[4].changes { audit.add(change.certificate) }
    #expect(cluster[4].changes.count == 1)
    #expect(audit.findings().culprits.isEmpty)
  }
}

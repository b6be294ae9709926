import Testing
import WitanCrypto

@testable import Witan

/// The verification of certificates (F1, F3, F4, F6, F18, F33).
struct CertificateTests {
  let network: Network
  let header: BlockHeader

  init() throws {
    network = try Network()
    header = network.block().header
  }

  private func fault(of certificate: CommitCertificate) -> CertificateError? {
    network.verifier.validationError(of: certificate)
  }

  private func fault(of lock: Lock) -> CertificateError? {
    lock.validationError(members: network.members, chain: network.chain, scheme: network.scheme)
  }

  /// A copy of a certificate with some fields changed.
  private func commits(
    like other: CommitCertificate, epoch: Epoch? = nil, view: View? = nil,
    sequence: SequenceNumber? = nil, digest: Digest? = nil, commits: SignatureSet? = nil
  ) -> CommitCertificate {
    CommitCertificate(
      epoch: epoch ?? other.epoch, view: view ?? other.view,
      sequence: sequence ?? other.sequence, digest: digest ?? other.digest,
      commits: commits ?? other.commits)
  }

  // MARK: Signers

  @Test("A commit certificate needs a quorum (F6)")
  func quorums() {
    for subset in 0..<16 {
      let ids = network.ids.filter { subset >> Int($0.rawValue) & 1 == 1 }
      let fault = fault(of: network.committed(header, by: ids))
      let expected: CertificateError? =
        ids.count >= 3 ? nil : .noQuorum(VotingPower(UInt64(ids.count)), needed: 3)
      #expect(fault == expected)
    }
  }

  @Test("Signatures count by weight")
  func weights() throws {
    let network = try Network(powers: [10, 1, 1, 1])
    let header = network.block().header
    #expect(network.verifier.validationError(of: network.committed(header, by: [0])) == nil)
    #expect(
      network.verifier.validationError(of: network.committed(header, by: [1, 2, 3]))
        == .noQuorum(3, needed: 9))
  }

  @Test("Signatures and seats must match, and an unknown seat is refused (F3)")
  func seats() {
    let right = network.committed(header)
    for signatures in [
      Array(right.commits.signatures.dropLast()),
      right.commits.signatures + [right.commits.signatures[0]], [],
    ] {
      let set = SignatureSet(seats: right.commits.seats, signatures: signatures)
      #expect(fault(of: commits(like: right, commits: set)) == .wrongSignatureCount)
    }
    for index in [4, 63, 64, 4_095] {
      var seats = right.commits.seats
      seats.insert(Seat(index))
      let set = SignatureSet(
        seats: seats, signatures: right.commits.signatures + [Signature()])
      #expect(fault(of: commits(like: right, commits: set)) == .unknownSeat(Seat(index)))
    }
  }

  @Test("One bad signature invalidates a certificate")
  func badSignature() {
    let right = network.committed(header, by: network.ids)
    for index in 0..<4 {
      var signatures = right.commits.signatures
      signatures[index] = signatures[(index + 1) % 4]
      let set = SignatureSet(seats: right.commits.seats, signatures: signatures)
      #expect(
        fault(of: commits(like: right, commits: set))
          == .badSignature(ReplicaID(UInt32(index))))
    }
  }

  // MARK: Statements

  @Test("Votes of another view, sequence, digest, epoch, kind or network are invalid (F1, F7)")
  func otherStatements() throws {
    let right = network.committed(header)
    #expect(fault(of: right) == nil)
    #expect(fault(of: commits(like: right, view: 1)) == .badSignature(0))
    #expect(fault(of: commits(like: right, view: View(.max))) == .badSignature(0))
    #expect(fault(of: commits(like: right, sequence: 2)) == .badSignature(0))
    #expect(fault(of: commits(like: right, digest: .zero)) == .badSignature(0))
    #expect(fault(of: commits(like: right, epoch: 1)) == .unknownEpoch(1))
    for kind in StatementKind.allCases where kind != .commit {
      let statement = Statement(kind, epoch: 0, sequence: 1, digest: header.digest)
      let set = network.signatures(statement, by: network.ids)
      #expect(fault(of: commits(like: right, commits: set)) == .badSignature(0))
    }
    let other = try Network(name: "other")
    #expect(fault(of: other.committed(header)) == .badSignature(0))
  }

  @Test("Votes for two blocks don't form a certificate (F1)")
  func mixedVotes() {
    let other = network.block(requests: [network.request(2)]).header
    let mine = network.committed(header, by: [0, 1])
    let theirs = network.committed(other, by: [2])
    var seats = mine.commits.seats
    seats.insert(Seat(2))
    let set = SignatureSet(
      seats: seats, signatures: mine.commits.signatures + theirs.commits.signatures)
    #expect(fault(of: commits(like: mine, commits: set)) == .badSignature(2))
  }

  // MARK: Locks

  @Test("The leader's proposal and the others' prepares form a quorum (OSDI §4.2)")
  func prepared() {
    #expect(fault(of: .prepared(network.prepared(header, by: [1, 2]))) == nil)
    #expect(fault(of: .prepared(network.prepared(header, by: [1, 2, 3]))) == nil)
    #expect(
      fault(of: .prepared(network.prepared(header, by: [3]))) == .noQuorum(2, needed: 3))
    #expect(fault(of: .prepared(network.prepared(header, by: []))) == .noQuorum(1, needed: 3))
    // A prepare of the leader is refused beside its proposal.
    #expect(
      fault(of: .prepared(network.prepared(header, by: [0, 1]))) == .leaderCountedTwice)
    #expect(
      fault(of: .prepared(network.prepared(header, view: 1, by: [0, 2]))) == nil)
  }

  @Test("The proposal must be the leader's, for that view and block (F18)")
  func proposals() {
    let right = network.prepared(header)
    func fault(_ proposal: Signature, view: View = 0) -> CertificateError? {
      self.fault(
        of: .prepared(
          PreparedCertificate(
            header: header, epoch: 0, view: view, proposal: proposal, prepares: right.prepares)))
    }
    #expect(fault(right.proposal) == nil)
    #expect(fault(right.proposal, view: 1) == .badSignature(1))
    #expect(fault(Signature()) == .badSignature(0))
    let others = network.vote(.prePrepare, for: header.digest, by: 1).signature
    #expect(fault(others) == .badSignature(0))
    let another = network.vote(.prePrepare, for: .zero, by: 0).signature
    #expect(fault(another) == .badSignature(0))
    let prepare = network.vote(.prepare, for: header.digest, by: 0).signature
    #expect(fault(prepare) == .badSignature(0))
  }

  @Test("A single member's proposal is a quorum")
  func alone() throws {
    let network = try Network(1)
    let lock = network.lock(network.block())
    #expect(
      lock.validationError(members: network.members, chain: network.chain, scheme: network.scheme)
        == nil)
  }

  @Test("A committed lock must match its block")
  func committedLocks() {
    let right = network.committed(header)
    #expect(fault(of: .committed(right, header)) == nil)
    let other = network.block(requests: [network.request(2)]).header
    #expect(fault(of: .committed(right, other)) == .mismatch("the decided block's header"))
    #expect(
      fault(of: .committed(commits(like: right, sequence: 2), header))
        == .mismatch("the decided block's header"))
  }

  // MARK: Checkpoints

  @Test("A checkpoint certificate needs a quorum, not f + 1 signatures (F33)")
  func checkpoints() {
    let summary = network.summary(after: header)
    let verifier = network.verifier
    #expect(verifier.validationError(of: network.certificate(summary)) == nil)
    #expect(
      verifier.validationError(of: network.certificate(summary, by: [2, 3]))
        == .noQuorum(2, needed: 3))
    let other = network.summary(after: network.block(2).header)
    let swapped = CheckpointCertificate(
      summary: other, epoch: 0, signatures: network.certificate(summary).signatures)
    #expect(verifier.validationError(of: swapped) == .badSignature(0))
    #expect(
      verifier.validationError(of: network.certificate(summary, epoch: 1))
        == .unknownEpoch(1))
  }

  @Test("A certificate can't skip an epoch or name other members")
  func epochGaps() throws {
    let other = try Network(5).members
    let summary = network.summary(after: header, members: other)
    #expect(
      network.verifier.validationError(of: network.certificate(summary))
        == .mismatch("the members' digest"))
    let right = network.summary(after: header)
    for epoch in [2, 3, Epoch(.max)] {
      let summary = CheckpointSummary(
        sequence: 1, lastBlock: right.lastBlock, timestamp: 0, applicationRoot: .zero,
        systemRoot: .zero, epoch: epoch,
        members: right.members)
      let certificate = network.certificate(summary)
      #expect(network.verifier.validationError(of: certificate) == .mismatch("the next epoch"))
      #expect(throws: FormatError.invalid("checkpoint's epoch")) {
        try CheckpointCertificate(decoding: certificate.encoded)
      }
    }
  }

  @Test("An epoch change must name the certified members")
  func epochChanges() throws {
    let next = try Network(5).members
    let verifier = network.verifier
    let change = network.change(to: next)
    #expect(verifier.validationError(of: change) == nil)
    let other = EpochChange(certificate: change.certificate, members: network.members)
    #expect(verifier.validationError(of: other) == .mismatch("the next members"))
    #expect(throws: FormatError.invalid("epoch change")) {
      try EpochChange(decoding: other.encoded)
    }
    let within = EpochChange(
      certificate: network.certificate(network.summary(after: header)), members: network.members)
    #expect(verifier.validationError(of: within) == .mismatch("the next members"))
    #expect(
      verifier.validationError(of: network.change(from: 1, members: next, to: network.members))
        == .unknownEpoch(1))
  }

}

struct SignatureSetTests {
  @Test("A set's capacity doesn't change its encoding")
  func room() throws {
    var seats = SeatSet(capacity: 4_096)
    seats.insert(Seat(70))
    let set = SignatureSet(seats: seats, signatures: [Signature()])
    #expect(set.encoded.count == 2 + 2 * 8 + 64)
    #expect(try SignatureSet(decoding: set.encoded) == set)
    #expect(SignatureSet(seats: SeatSet(capacity: 999), signatures: []).encoded == [0, 0])
  }

  @Test("Non-canonical and oversized seat sets are refused")
  func words() {
    #expect(throws: FormatError.notCanonical("set of seats")) {
      try SignatureSet(decoding: [1, 0] + Array(repeating: 0, count: 8))
    }
    #expect(throws: FormatError.tooLong("words of a set of seats", count: 65, limit: 64)) {
      try SignatureSet(decoding: [65, 0] + Array(repeating: 0xff, count: 65 * 8))
    }
    #expect(throws: FormatError.truncated) {
      try SignatureSet(decoding: [1, 0] + Array(repeating: 0xff, count: 8))
    }
  }

  @Test("A signature is found by its seat")
  func lookUp() throws {
    let network = try Network()
    let statement = Statement(.commit, epoch: 0, digest: .zero)
    let set = network.signatures(statement, by: [1, 3])
    #expect(set.signature(of: Seat(1)) == network.sign(statement, by: 1).signature)
    #expect(set.signature(of: Seat(3)) == network.sign(statement, by: 3).signature)
    #expect(set.signature(of: Seat(0)) == nil && set.signature(of: Seat(64)) == nil)
  }
}

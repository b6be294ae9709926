import Testing
import WitanCrypto

@testable import Witan

/// Manifests, in which each epoch change is proved by the members before.
struct ManifestTests {
  let network: Network
  /// The members of epochs 0 to 3. Each replaces one member.
  let terms: [Membership]
  let changes: [EpochChange]

  init() throws {
    let network = try Network()
    self.network = network
    terms = try (0..<4).map { epoch in
      try Membership((epoch..<epoch + 4).map { network.member(ReplicaID($0)) })
    }
    changes = (0..<3).map { [terms] (index: Int) in
      let epoch = UInt64(index)
      return network.change(
        from: Epoch(epoch), members: terms[index], to: terms[index + 1],
        at: SequenceNumber(64 * epoch + 64))
    }
  }

  private func manifest(
    _ lineage: [EpochChange], _ certificate: CheckpointCertificate? = nil, epoch: Epoch = 0,
    by id: ReplicaID = 1
  ) -> Message {
    .manifest(
      network.seal(
        .manifest, Manifest(lineage: lineage, certificate: certificate), epoch: epoch, by: id))
  }

  private func rejection(of message: Message, verifier: Verifier? = nil) -> MessageError? {
    (verifier ?? network.verifier).rejection(of: message)
  }

  private func verifier(knowing count: Int) -> Verifier {
    var verifier = network.verifier
    for change in changes.prefix(count - 1) { verifier.addNextEpoch(from: change) }
    return verifier
  }

  @Test("A lineage leads to unknown members, among them its sender")
  func lineage() throws {
    let certificate = network.certificate(
      network.summary(after: network.block(300, epoch: 3).header, epoch: 3, members: terms[3]),
      epoch: 3, members: terms[3])
    let message = manifest(changes, certificate, epoch: 3, by: 6)
    let verified = try network.verifier.verify(message)
    #expect(verified.seat == Seat(3))
    for known in 1...4 {
      #expect(rejection(of: message, verifier: verifier(knowing: known)) == nil)
    }
    #expect(rejection(of: manifest([], certificate, epoch: 0)) == .badCertificate(.unknownEpoch(3)))
    #expect(network.verifier.latestEpoch == 0, "verification doesn't change the verifier")
  }

  @Test("A lineage has no gaps and is in order")
  func gaps() {
    #expect(
      rejection(of: manifest([changes[1]])) == .badCertificate(.unknownEpoch(1)))
    #expect(
      rejection(of: manifest([changes[0], changes[2]])) == .badCertificate(.unknownEpoch(2)))
    #expect(
      rejection(of: manifest([changes[1], changes[0]])) == .badCertificate(.unknownEpoch(1)))
  }

  @Test("Each step needs the signatures of the epoch before")
  func badSteps() {
    let weak = EpochChange(
      certificate: network.certificate(changes[0].certificate.summary, by: [0, 1]),
      members: terms[1])
    #expect(rejection(of: manifest([weak])) == .badCertificate(.noQuorum(2, needed: 3)))
    // The next members sign their own change.
    let usurped = EpochChange(
      certificate: network.certificate(changes[0].certificate.summary, members: terms[1]),
      members: terms[1])
    #expect(rejection(of: manifest([usurped])) == .badCertificate(.badSignature(0)))
  }

  @Test("Steps to known epochs are verified too")
  func knownSteps() {
    let verifier = verifier(knowing: 3)
    #expect(rejection(of: manifest(changes), verifier: verifier) == nil)
    let weak = EpochChange(
      certificate: network.certificate(changes[0].certificate.summary, by: [0]),
      members: terms[1])
    #expect(
      rejection(of: manifest([weak] + changes[1...]), verifier: verifier)
        == .badCertificate(.noQuorum(1, needed: 3)))
    let other = network.change(to: terms[2])
    #expect(
      rejection(of: manifest([other]), verifier: verifier) == .badCertificate(.otherEnd(0, 64)))
  }

  @Test("A forged manifest doesn't blame the member that it names")
  func framing() {
    let weak = EpochChange(
      certificate: network.certificate(changes[0].certificate.summary, by: [0]),
      members: terms[1])
    let body = Manifest(lineage: [weak], certificate: nil)
    for epoch in [0, 1] as [Epoch] {
      let signed = network.seal(.manifest, body, epoch: epoch, by: 9).signed
      let forged = Sealed(
        signed: SignedStatement(
          statement: signed.statement, signer: 1, signature: signed.signature), body: body)
      let reason = rejection(of: .manifest(forged))
      #expect(reason == (epoch == 0 ? .badSignature : .unknownEpoch(1)))
      #expect(reason?.impliesFaultySender == false)
    }
  }

  @Test("The sender must be a member of the named epoch, unless it only brings new epochs")
  func sender() {
    #expect(rejection(of: manifest([], by: 4)) == .notMember(4))
    #expect(rejection(of: manifest([changes[0]], epoch: 1, by: 0)) == nil)
    #expect(rejection(of: manifest([changes[0]], epoch: 1, by: 4)) == nil)
    #expect(rejection(of: manifest([changes[0]], epoch: 0, by: 4)) == .notMember(4))
    #expect(rejection(of: manifest([], epoch: Epoch(.max), by: 1)) == .unknownEpoch(Epoch(.max)))
  }

  @Test("The certificate needs a quorum and may change the members")
  func certificate() {
    let summary = network.summary(after: network.block(64).header)
    #expect(rejection(of: manifest([], network.certificate(summary))) == nil)
    #expect(
      rejection(of: manifest([], network.certificate(summary, by: [0])))
        == .badCertificate(.noQuorum(1, needed: 3)))
    #expect(rejection(of: manifest([], changes[0].certificate)) == nil)
  }

  @Test("A verifier learns epochs in order and keeps the latest sixteen")
  func learning() throws {
    var verifier = network.verifier
    verifier.addNextEpoch(from: changes[1])
    #expect(verifier.latestEpoch == 0, "a step that doesn't follow isn't learned")
    for epoch in UInt64(0)..<20 {
      verifier.addNextEpoch(from: network.change(from: Epoch(epoch), to: network.members))
    }
    #expect(verifier.latestEpoch == 20)
    #expect(verifier.members(of: 4) == nil && verifier.members(of: 5) == network.members)
    #expect(verifier.members(of: 20) == network.members && verifier.members(of: 21) == nil)
  }
}

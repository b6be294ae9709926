import Testing

@testable import Witan

struct DescriptionTests {
  private func expectDistinct(_ errors: [any CustomStringConvertible]) {
    let texts = Set(errors.map(\.description))
    #expect(texts.count == errors.count && texts.allSatisfy { $0.contains(" ") }, "\(texts)")
  }

  @Test("Every error has its own description")
  func distinct() throws {
    let network = try Network()
    let certificate = network.certificate(network.summary(at: 64))
    expectDistinct(Refusal.allCases.map { MessageError.refused($0) })
    expectDistinct(
      [
        .wrongSignatureCount, .unknownSeat(Seat(4)), .leaderCountedTwice, .noQuorum(2, needed: 3),
        .badSignature(1), .unknownEpoch(7), .mismatch("a part"),
      ] as [CertificateError])
    expectDistinct(
      [
        .unrelated, .noConflict, .notExclusive(.status), .unknownEpoch(3), .notMember(4),
        .badSignature, .withinTerm, .nothingHidden("why"),
      ] as [EvidenceError])
    expectDistinct(
      [
        .ahead(of: 1, 2), .forgotten(1), .expired(since: 1, period: .seconds(2)),
        .gap(from: 1, to: 3),
        .certificate(.wrongSignatureCount), .otherBlock(certified: 1, shown: 2),
        .brokenChain(below: 3), .otherQuestion, .answer(.badSignature), .refused(.busy),
        .unproved(.noProof), .tooOld(certified: 1, asked: 2), .split(certificate, certificate),
      ] as [LightClient.VerificationError])
    expectDistinct(
      [
        .noProof, .malformed(.truncated), .incomplete, .otherAnswer,
      ] as [MerkleProofError])
  }
}

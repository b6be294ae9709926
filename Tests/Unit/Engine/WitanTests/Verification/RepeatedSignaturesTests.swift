import Testing
import WitanCrypto

@testable import Witan

/// View-changes share most of their signatures, and each signature is verified once.
struct RepeatedSignaturesTests {
  // Red if a member's signature is accepted in place of another one.
  @Test("A verified signature doesn't replace another one over the same statement")
  func certificates() throws {
    let signers = (0..<4).compactMap { index in
      Ed25519.SecretKey(seed: Array(repeating: UInt8(index + 1), count: 32)).map { Signer($0) }
    }
    let genesis = try Genesis(
      name: "votes",
      members: signers.enumerated().map {
        Member(id: ReplicaID(UInt32($0)), key: $1.publicKey)
      })
    let header = BlockHeader(
      height: 1, previous: genesis.digest, proposer: 0, timestamp: 1, epoch: 0, payload: .zero)
    func sign(_ kind: StatementKind, _ index: Int) -> Signature {
      Statement(kind, epoch: 0, sequence: 1, digest: header.digest)
        .signed(by: ReplicaID(UInt32(index)), with: signers[index], chain: genesis.digest).signature
    }
    func change(by index: Int, _ prepares: [Signature]) -> Message {
      let lock = Lock.prepared(
        PreparedCertificate(
          header: header, epoch: 0, view: 0, proposal: sign(.prePrepare, 0),
          prepares: SignatureSet(seats: SeatSet(words: [0b110]), signatures: prepares)))
      return .viewChange(
        ViewChange(
          .viewChange, ViewChangeBody(stable: nil, locks: [lock]), epoch: 0, view: 1,
          by: ReplicaID(UInt32(index)), with: signers[index], chain: genesis.digest))
    }
    let verifier = Verifier(genesis: genesis, scheme: .ed25519)
    let prepares = [sign(.prepare, 1), sign(.prepare, 2)]
    #expect(throws: Never.self) { try verifier.verify(change(by: 1, prepares)) }
    #expect(throws: Never.self) { try verifier.verify(change(by: 2, prepares)) }
    #expect(throws: MessageError.badCertificate(.badSignature(2))) {
      try verifier.verify(change(by: 3, [prepares[0], prepares[0]]))
    }
  }
}

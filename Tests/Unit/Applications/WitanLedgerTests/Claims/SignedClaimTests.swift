import Testing
import Witan
import WitanProofs

@testable import WitanLedger

struct SignedClaimTests {
  private let author: Signer
  private let party: Signer

  init() throws {
    author = Signer(try #require(Ed25519.SecretKey(seed: [UInt8](repeating: 1, count: 32))))
    party = Signer(try #require(Ed25519.SecretKey(seed: [UInt8](repeating: 2, count: 32))))
  }

  private func sample() throws -> SignedClaim {
    let claim = try Claim(
      "a \"quoted\" title; with (everything)",
      script: Array("(declare-const x Int)\n(assert (> x 3))\n; (done)\n".utf8),
      expectation: .satisfiable(witness: Array("(define-fun x () Int\n 4) ; \"four\"".utf8)),
      budget: 12_345, parties: [party.publicKey],
      spends: [
        Spend(owner: party.publicKey, thing: SHA256.hash([1])),
        Spend(owner: author.publicKey, thing: SHA256.hash([2])),
      ])
    return SignedClaim(claim, author: author, parties: [party])
  }

  @Test func `the encoding doesn't change between versions`() throws {
    let signed = try sample()
    #expect(try SignedClaim(decoding: signed.encoded) == signed)
    #expect(signed.digest.hex == "6107160b931aeb9fc86d8fd56a285c8e38508016b6a97d5c220b31c4662ba139")
  }

  @Test func `an attachment is refused unless it is the one encoding of valid lists`() throws {
    let twice = Claim.Terms(parties: [party.publicKey, party.publicKey])
    for attachment in [[1], Claim.Terms().encoded, twice.encoded] {
      let signed = SignedClaim(try Claim("a", script: [], attachment: attachment), author: author)
      #expect(throws: FormatError.self) { try SignedClaim(decoding: signed.encoded) }
    }
  }

  @Test func `an attachment has room for the most parties and spends`() throws {
    let parties = (0..<Claim.partyLimit).map { SimulatedAuthority(seed: 1).signer(UInt64($0)) }
    let spends = (0..<Claim.spendLimit).map {
      Spend(owner: author.publicKey, thing: SHA256.hash(Array("\($0)".utf8)))
    }
    let claim = try Claim("a", script: [], parties: parties.map(\.publicKey), spends: spends)
    let signed = SignedClaim(claim, author: author, parties: parties)
    #expect(try SignedClaim(decoding: signed.encoded).claim.spends == spends.sorted())
  }

  @Test func `a changed byte results in another claim or an error`() throws {
    let bytes = try sample().encoded
    let digest = try sample().digest
    for index in bytes.indices {
      var other = bytes
      other[index] ^= 1
      guard let claim = try? SignedClaim(decoding: other) else { continue }
      #expect(claim.digest != digest)
      #expect(claim.encoded == other)
      #expect(claim.signatureError(chain: .zero, scheme: .ed25519) != nil)
    }
  }

  @Test
  func `a claim needs the signatures of its author, its parties and the owners of its spends`()
    throws
  {
    let signed = try sample()
    func fault(_ claim: SignedClaim) -> ClaimError? {
      claim.signatureError(chain: .zero, scheme: .ed25519)
    }
    #expect(fault(signed) == nil)
    #expect(
      signed.signatureError(chain: SHA256.hash([1]), scheme: .ed25519)
        == .unsigned(author.publicKey))
    let unsigned = SignedClaim(
      signed.claim, author: author.publicKey, signature: Signature(),
      countersignatures: signed.countersignatures)
    #expect(fault(unsigned) == .unsigned(author.publicKey))
    #expect(fault(SignedClaim(signed.claim, author: author)) == .unsigned(party.publicKey))
    let fewer = SignedClaim(
      signed.claim, author: author.publicKey, signature: signed.signature, countersignatures: [])
    #expect(fault(fewer) == .unsigned(party.publicKey))
    let stranger = Spend(owner: party.publicKey, thing: SHA256.hash([1]))
    let theft = SignedClaim(try Claim("theft", script: [], spends: [stranger]), author: author)
    #expect(fault(theft) == .unsigned(party.publicKey))
  }
}

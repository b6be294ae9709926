import Testing
import WitanCrypto

struct SignatureCacheTests {
  private let known = SignatureCache<Int>(limit: 2)

  private func signatures(
    _ signers: ClosedRange<Int>, _ salt: UInt8 = 0
  ) -> [(signer: Int, signature: Signature)] {
    signers.map { signer in
      var signature = Signature()
      withUnsafeMutableBytes(of: &signature) { $0[0] = UInt8(signer) + 1 + salt }
      return (signer, signature)
    }
  }

  /// Verifies signatures and returns the signers that weren't cached.
  private func checked(
    _ signatures: [(signer: Int, signature: Signature)], over statement: Int = 0
  ) -> [Int] {
    var checked: [Int] = []
    let fault = known.firstInvalidSignature(in: signatures, over: statement, among: 7) {
      signer, _ in
      checked.append(signer)
      return true
    }
    #expect(fault == nil)
    return checked
  }

  @Test func `each signature is verified once`() {
    #expect(checked(signatures(0...4)) == [0, 1, 2, 3, 4])
    #expect(checked(signatures(2...6)) == [5, 6])
    #expect(checked(signatures(0...6)) == [])
    #expect(checked(signatures(0...1), over: 1) == [0, 1], "over another statement")
  }

  @Test func `another signature of the same signer is verified`() {
    #expect(checked(signatures(0...4)) == [0, 1, 2, 3, 4])
    #expect(checked(signatures(3...4, 50)) == [3, 4])
  }

  @Test func `an invalid signature isn't cached`() {
    for _ in 0..<2 {
      let fault = known.firstInvalidSignature(in: signatures(0...4), over: 0, among: 7) {
        signer, _ in
        signer != 3
      }
      #expect(fault == 3)
    }
  }

  @Test func `the number of cached statements is limited`() {
    for statement in 0...2 { #expect(checked(signatures(0...1), over: statement) == [0, 1]) }
    #expect(checked(signatures(0...1), over: 2) == [])
    #expect(checked(signatures(0...1), over: 0) == [0, 1])
  }
}

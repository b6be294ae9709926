import Testing
import WitanCrypto

struct GMACTests {
  @Test func `a tag is that of openssl mac, also from a context that was used before`() {
    let gmac = GMAC(secret: .zero)
    for _ in 0..<2 {
      let tag = Array("witan".utf8).withUnsafeBytes { gmac.tag(of: $0, nonce: .zero) }
      #expect(tag?.bigEndian == 0x8FAC_821E_7D96_F623_7332_6B33_E992_EB25)
    }
  }
}

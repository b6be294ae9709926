import Testing
import WitanCrypto

struct SimulatedSchemeTests {
  let authority = SimulatedAuthority(seed: 7)
  let message = (0..<100).map { UInt8($0) }

  var scheme: SignatureScheme { .simulated(authority) }

  @Test("Keys and signatures depend only on the seed, the signer and the message")
  func deterministic() {
    let again = SimulatedAuthority(seed: 7)
    for index in [0, 1, 2, 1000, UInt64.max] {
      let signer = authority.signer(index)
      #expect(signer.publicKey == again.signer(index).publicKey)
      #expect(signer.sign(message) == again.signer(index).sign(message))
      #expect(scheme.verifies(signer.sign(message), of: message, by: signer.publicKey))
      #expect(scheme.verifies(signer.sign([]), of: [], by: signer.publicKey))
    }
  }

  @Test("Keys and signatures don't change between versions")
  func golden() {
    let signer = authority.signer(3)
    #expect(
      signer.publicKey.hex
        == "19e8b46486107c99d5022a637c28bdbe9f9554edb8915d1062a387d5e974ba91")
    #expect(
      signer.sign(message).hex
        == "4ee44b9be80c25a3dae97397f53e3620" + String(repeating: "0", count: 96))
  }

  @Test("A signature is rejected for other signers and authorities")
  func otherSigners() {
    let signers = (0..<20).map { authority.signer($0) }
    for signer in signers {
      for other in signers where other.publicKey != signer.publicKey {
        #expect(!scheme.verifies(signer.sign(message), of: message, by: other.publicKey))
      }
    }
    let stranger = SimulatedAuthority(seed: 8).signer(0)
    #expect(!scheme.verifies(stranger.sign(message), of: message, by: stranger.publicKey))
    #expect(!scheme.verifies(stranger.sign(message), of: message, by: signers[0].publicKey))
  }

  @Test("All signers of all authorities have different keys")
  func distinctKeys() {
    var keys: Set<PublicKey> = []
    for seed in UInt64(0)..<8 {
      for index in UInt64(0)..<512 {
        keys.insert(SimulatedAuthority(seed: seed).signer(index).publicKey)
      }
    }
    #expect(keys.count == 8 * 512)
  }

  @Test("Signatures of one scheme are rejected by the other")
  func schemesDontMix() throws {
    let real = Signer(try #require(Ed25519.SecretKey(seed: [UInt8](repeating: 1, count: 32))))
    let simulated = authority.signer(0)
    #expect(
      !SignatureScheme.ed25519.verifies(
        simulated.sign(message), of: message, by: simulated.publicKey))
    #expect(!scheme.verifies(real.sign(message), of: message, by: real.publicKey))
  }
}

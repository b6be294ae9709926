import Foundation
import Testing
import Witan
import WitanCrypto
import WitanNode
import WitanRollup
import WitanTestSupport

@testable import WitanCommand
@testable import WitanSystem

struct SlashCommandTests {
  private static func address(_ byte: UInt8) -> String {
    "0x" + Hex.encode([UInt8](repeating: byte, count: 32))
  }

  @Test func `the payload is the contract's call for all of them`() throws {
    let addresses = [UInt8(1), 2, 3].map(Self.address)
    let session = Session(line: "slash --dry-run \(addresses.joined(separator: " "))")
    #expect(session.code == .success)
    let payload = session.output.trimmingCharacters(in: .newlines)
    #expect(
      payload == "0xa165736c617368a1625f3083" + addresses.map { "5820\($0.dropFirst(2))" }.joined())
    let bytes = try #require(Hex.decode(payload.dropFirst(2)))
    let keys = try addresses.map { try #require(PublicKey(hex: $0.dropFirst(2))) }
    #expect(try ContractCall(decoding: bytes) == .slash(keys))
  }

  @Test func `slash without a key sends nothing`() {
    let session = Session(line: "slash  \(Self.address(1))")
    #expect(session.code == .usage && session.output == "")
    #expect(session.errors.contains("--key is missing"))
  }

  @Test func `the key must be the slasher's`() throws {
    let folder = try TemporaryFolder()
    let secret = try #require(Ed25519.SecretKey.random())
    let file = folder.path("slasher.key")
    try KeyFile.write(secret, to: file)
    let call = "slash --dry-run --private-key \(file) \(Self.address(1)) --slasher"
    #expect(Session(line: "\(call) 0x\(secret.publicKey.hex)").code == .success)
    let session = Session(line: "\(call) \(Self.address(2))")
    #expect(session.code == .usage && session.errors.contains("is the key of 0x"))
  }

  @Test(arguments: [
    ("slash --dry-run 0x2a", "'0x2a' is not an address; that is a validator's number"),
    ("slash --dry-run hello-there", "'hello-there' is not an address; give a public key"),
    ("slash --dry-run", "ADDRESS"),
    ("slash --dry-run \(address(1)) \(address(1))", "is there twice"),
  ])
  func `invalid addresses are refused`(_ line: String, _ complaint: String) {
    let session = Session(line: line)
    #expect(session.code == .usage && session.errors.contains(complaint), "\(session.errors)")
  }
}

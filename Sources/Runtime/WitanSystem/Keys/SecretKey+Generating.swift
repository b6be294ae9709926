import WitanCrypto
import WitanText

extension Ed25519.SecretKey {
  /// A random key, or an error for an operator.
  package static func generate() throws(WitanError) -> Ed25519.SecretKey {
    if let key = random() { return key }
    throw .environment("the system provides no random numbers", remedy: "check /dev/urandom")
  }
}

import Synchronization
import Witan
import WitanText

/// The key of a client: its own, or one that a closure reaches.
struct ClientKey: Sendable {
  private final class Failure: Sendable { let error = Mutex<(any Error)?>(nil) }

  let signer: Signer
  /// A signer can't throw. So it leaves its error here, and the client sends nothing.
  private let failure: Failure?

  init(_ secret: Ed25519.SecretKey) {
    signer = Signer(secret)
    failure = nil
  }

  init(_ key: PublicKey, signingWith sign: @escaping @Sendable ([UInt8]) throws -> [UInt8]) {
    let failure = Failure()
    self.failure = failure
    signer = Signer(publicKey: key) { message in
      do {
        // Replicas ignore a wrong signature, and the call would only time out.
        guard let signature = Signature(bytes: try sign(message)),
          message.withUnsafeBytes({ SignatureScheme.ed25519.verifies(signature, of: $0, by: key) })
        else {
          throw WitanError(
            "the closure's signature isn't valid for the key \(key)",
            remedy: "return the 64 bytes of an Ed25519 signature of the unchanged message")
        }
        return signature
      } catch {
        failure.error.withLock { $0 = error }
        return Signature()
      }
    }
  }

  func takeError() -> (any Error)? { failure?.error.withLock { $0.take() } }
}

import CWitanSodium

/// Ed25519 (RFC 8032) from libsodium, with strict verification: all replicas treat a signature
/// alike, and only its signer can turn one valid signature into another.
///
/// Verification rejects a scalar S that isn't reduced modulo the group order, and a public key or
/// commitment R that isn't canonical or has a small order.
public enum Ed25519 {
  /// A secret key. It prints as its public key, so that logs never contain the secret.
  public struct SecretKey: Sendable {
    /// libsodium's format: the 32-byte seed, followed by the public key.
    let pair: Signature

    /// Derives the key pair from a 32-byte seed; nil for any other length.
    public init?(seed: [UInt8]) {
      guard seed.count == 32, Ed25519.isReady else { return nil }
      var pair = Signature()
      var key = PublicKey()
      pair.withMutablePointer { pair in
        key.withMutablePointer { key in _ = crypto_sign_seed_keypair(key, pair, seed) }
      }
      self.pair = pair
    }

    /// Creates a key from the operating system's randomness; nil if libsodium can't start. Don't
    /// call it where runs must be reproducible.
    public static func random() -> SecretKey? {
      guard Ed25519.isReady else { return nil }
      var seed = [UInt8](repeating: 0, count: 32)
      randombytes_buf(&seed, seed.count)
      defer { sodium_memzero(&seed, seed.count) }
      return SecretKey(seed: seed)
    }

    /// The 32 secret bytes from which the key pair is derived.
    public var seed: [UInt8] { pair.withBytes { Array($0[..<32]) } }

    public var publicKey: PublicKey {
      pair.withBytes {
        PublicKey(copying: UnsafeRawBufferPointer(rebasing: $0[32...])) ?? PublicKey()
      }
    }
  }

  /// Initialises libsodium on first use, and tells whether that succeeded. Swift runs the
  /// initialiser only once. libsodium takes a lock as well, in case other code in the process
  /// initialises it concurrently.
  static let isReady: Bool = sodium_init() >= 0

  static func sign(_ message: UnsafeRawBufferPointer, with secret: SecretKey) -> Signature {
    var signature = Signature()
    signature.withMutablePointer { signature in
      secret.pair.withPointer { pair in
        _ = crypto_sign_detached(
          signature, nil, message.baseAddress?.assumingMemoryBound(to: UInt8.self),
          UInt64(message.count), pair)
      }
    }
    return signature
  }

  static func verifies(
    _ signature: Signature, of message: UnsafeRawBufferPointer, by key: PublicKey
  ) -> Bool {
    guard isReady else { return false }
    return signature.withPointer { signature in
      key.withPointer { key in
        crypto_sign_verify_detached(
          signature, message.baseAddress?.assumingMemoryBound(to: UInt8.self),
          UInt64(message.count), key) == 0
      }
    }
  }
}

extension Ed25519.SecretKey: CustomStringConvertible, CustomReflectable {
  public var description: String { "secret key of \(publicKey)" }

  public var customMirror: Mirror { Mirror(self, children: ["publicKey": publicKey]) }
}

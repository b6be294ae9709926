import WitanCrypto

extension SignatureScheme {
  func verifies(_ signature: Signature, of message: [UInt8], by key: PublicKey) -> Bool {
    message.withUnsafeBytes { verifies(signature, of: $0, by: key) }
  }
}

extension Signer {
  func sign(_ message: [UInt8]) -> Signature {
    message.withUnsafeBytes { sign($0) }
  }
}

extension FixedBytes {
  /// The same bytes with one bit flipped.
  func flipping(bit: Int) -> Self {
    var copy = self
    withUnsafeMutableBytes(of: &copy) { $0[bit / 8] ^= 1 << (bit % 8) }
    return copy
  }
}

extension [UInt8] {
  /// Adds the order of Ed25519's group to a little-endian number of 32 bytes.
  var addingGroupOrder: [UInt8] {
    let order =
      [
        0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde,
        0x14,
      ] + [UInt8](repeating: 0, count: 15) + [0x10]
    var carry = 0
    return zip(self, order).map { own, other in
      let sum = Int(own) + Int(other) + carry
      carry = sum >> 8
      return UInt8(sum & 0xff)
    }
  }
}

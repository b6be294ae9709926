/// The handshake message in which a peer presents its certificates.
///
/// OpenSSL parses all of them before anything checks who the peer is, and a crafted elliptic-curve
/// key takes it half a second. So it only gets messages of the one form that members send.
enum CertificateMessage {
  /// The types of this message, and of its compressed form.
  static let types: [UInt8] = [11, 25]

  private static let certificateLimit = 1_024
  /// The beginning of an Ed25519 key's SubjectPublicKeyInfo (RFC 8410).
  private static let ed25519: [UInt8] = [
    0x30, 0x2A, 0x30, 0x05, 0x06, 0x03, 0x2B, 0x65, 0x70, 0x03, 0x21, 0x00,
  ]

  /// Whether a message has no certificate, or one small certificate with an Ed25519 key (RFC 8446
  /// §4.4.2).
  static func isHarmless(_ message: [UInt8]) -> Bool {
    if message == [11, 0, 0, 4, 0, 0, 0, 0] { return true }
    func length(_ count: Int) -> [UInt8] { [0, UInt8(count >> 8), UInt8(count & 0xFF)] }
    // The type and length, an empty context, the lengths of the list and the certificate, and no
    // extensions.
    let size = message.count - 13
    guard (0...certificateLimit).contains(size), message.suffix(2) == [0, 0],
      message.starts(with: [11] + length(size + 9) + [0] + length(size + 5) + length(size))
    else { return false }

    var rest = message[11..<11 + size]
    // Enter the certificate and its signed part.
    guard removeHeader(from: &rest) != nil, removeHeader(from: &rest) != nil else { return false }
    // The key follows the optional version, the serial number, the algorithm, the issuer, the
    // validity and the subject.
    for _ in 0..<(rest.first == 0xA0 ? 6 : 5) {
      guard let count = removeHeader(from: &rest) else { return false }
      rest = rest.dropFirst(count)
    }
    return rest.starts(with: ed25519)
  }

  /// Removes the tag and the length of a DER value, and returns the length. Nil for long tags and
  /// indefinite lengths.
  private static func removeHeader(from bytes: inout ArraySlice<UInt8>) -> Int? {
    guard let tag = bytes.popFirst(), tag & 0x1F != 0x1F, let first = bytes.popFirst() else {
      return nil
    }
    guard first >= 0x80 else { return Int(first) }
    let width = Int(first & 0x7F)
    guard (1...2).contains(width) else { return nil }
    defer { bytes = bytes.dropFirst(width) }
    return bytes.prefix(width).reduce(0) { $0 << 8 | Int($1) }
  }
}

import WitanDraw

extension Choices {
  /// The choices as a word of letters, digits, `-` and `_`.
  ///
  /// It begins with a format version and ends with a checksum of two letters, which detects typing
  /// errors.
  public var token: String {
    var bytes: [UInt8] = []
    for value in values {
      var left = value
      while left > 0x7f {
        bytes.append(UInt8(truncatingIfNeeded: left) | 0x80)
        left >>= 7
      }
      bytes.append(UInt8(left))
    }
    let letters = Self.letters(of: bytes)
    return "1" + String(decoding: letters + Self.check(letters), as: UTF8.self)
  }

  /// The choices of a token; nil if it was truncated or mistyped.
  public init?(token: String) {
    let letters = Array(token.utf8)
    guard letters.count >= 3, letters[0] == UInt8(ascii: "1") else { return nil }
    let content = Array(letters[1..<(letters.count - 2)])
    guard Array(letters.suffix(2)) == Self.check(content), let bytes = Self.bytes(of: content)
    else {
      return nil
    }
    var values: [UInt64] = []
    var value: UInt64 = 0
    var shift: UInt64 = 0
    for byte in bytes {
      guard shift < 63 || (shift == 63 && byte & 0x7f <= 1) else { return nil }
      value |= UInt64(byte & 0x7f) << shift
      shift += 7
      guard byte < 0x80 else { continue }
      values.append(value)
      value = 0
      shift = 0
    }
    guard shift == 0 else { return nil }
    self.init(values)
  }

  private static let alphabet = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)

  /// Encodes six bits in each letter.
  private static func letters(of bytes: [UInt8]) -> [UInt8] {
    var letters: [UInt8] = []
    var bits: UInt32 = 0
    var count: UInt32 = 0
    for byte in bytes {
      bits = bits << 8 | UInt32(byte)
      count += 8
      while count >= 6 {
        count -= 6
        letters.append(alphabet[Int(bits >> count & 63)])
      }
    }
    if count > 0 { letters.append(alphabet[Int(bits << (6 - count) & 63)]) }
    return letters
  }

  private static func bytes(of letters: [UInt8]) -> [UInt8]? {
    var bytes: [UInt8] = []
    var bits: UInt32 = 0
    var count: UInt32 = 0
    for letter in letters {
      guard let six = alphabet.firstIndex(of: letter) else { return nil }
      bits = bits << 6 | UInt32(six)
      count += 6
      guard count >= 8 else { continue }
      count -= 8
      bytes.append(UInt8(truncatingIfNeeded: bits >> count))
    }
    return bytes
  }

  private static func check(_ letters: [UInt8]) -> [UInt8] {
    let sum = letters.reduce(UInt64(letters.count)) { SplitMix64.scramble($0 ^ UInt64($1)) }
    return [alphabet[Int(sum & 63)], alphabet[Int(sum >> 6 & 63)]]
  }
}

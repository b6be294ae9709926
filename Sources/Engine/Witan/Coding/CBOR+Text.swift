internal import WitanText

extension CBOR {
  /// Throws if a key or string has so many successive combining marks that Swift would take
  /// quadratic time to compare it. The encoder calls this as well as the decoder, because a row
  /// that could be written but not read would be lost.
  ///
  /// The items of a value follow each other without gaps, so this visits them in one pass, without
  /// regard to their nesting.
  static func checkTexts(in bytes: [UInt8]) throws(FormatError) {
    // A combining mark takes at least two bytes in UTF-8, so a string of up to this many bytes
    // can't have too many marks.
    let harmless = 2 * String.markLimit
    var offset = 0
    while bytes.count - offset > harmless {
      let kind = Kind(rawValue: bytes[offset] >> 5)
      let info = bytes[offset] & 0x1F
      let width = info < 24 ? 0 : 1 << Int(min(info - 24, 3))
      let start = offset + 1 + width
      offset = start
      guard kind == .text || kind == .bytes else { continue }
      let length =
        width == 0 ? UInt64(info) : bytes[start - width..<start].reduce(0) { $0 << 8 | UInt64($1) }
      offset += Int(min(length, UInt64(bytes.count - start)))
      guard kind == .text, length > harmless, case let text = bytes[start..<offset],
        text.contains(where: { $0 >= 0xCC }), String(decoding: text, as: UTF8.self).hasTooManyMarks
      else { continue }
      throw .invalid("a text with so many successive combining marks")
    }
  }
}

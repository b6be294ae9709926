/// One item of an encoded value, for code that handles values of any type.
struct CBORItem {
  let kind: CBOR.Kind
  /// A number, or a length.
  let argument: UInt64
  /// The bytes of a string.
  let content: ArraySlice<UInt8>
  /// Its place in the encoding, without the elements of a list or map.
  let place: Range<Int>

  /// The items in the order of their bytes, as far as those are valid.
  static func all(in bytes: [UInt8]) -> [CBORItem] {
    var items: [CBORItem] = []
    var offset = 0
    let input = CBORInput(bytes)
    while offset < bytes.count, let (kind, argument, start) = try? input.head(at: offset) {
      let end = start + (kind == .bytes || kind == .text ? Int(argument) : 0)
      items.append(
        CBORItem(kind: kind, argument: argument, content: bytes[start..<end], place: offset..<end))
      offset = end
    }
    return items
  }
}

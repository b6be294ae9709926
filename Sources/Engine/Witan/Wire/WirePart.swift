/// An encoded value as a tree of its fields. The simulator derives its lies from it, so it needs no
/// list of messages or fields.
package struct WirePart: Sendable {
  package enum Shape: Sendable {
    /// A little-endian integer, a flag or a tag.
    case number
    /// Bytes of a fixed size.
    case raw
    /// Bytes after their length.
    case bytes
    case record, list, optional
  }

  package var shape: Shape
  /// The value that was encoded.
  package var value: any Sendable
  /// The content of the first three shapes.
  package var bytes: [UInt8] = []
  /// The fields or elements of the others.
  package var children: [WirePart] = []

  package var encoded: [UInt8] {
    var writer = ByteWriter()
    encode(to: &writer)
    return writer.finish()
  }

  private func encode(to writer: inout ByteWriter) {
    switch shape {
    case .number, .raw: bytes.withUnsafeBytes { writer.write(raw: $0) }
    case .bytes: writer.write(bytes: bytes)
    case .list: writer.writeCount(children.count)
    case .optional: writer.write(!children.isEmpty)
    case .record: break
    }
    for child in children { child.encode(to: &writer) }
  }
}

extension WirePart {
  package init(_ value: some Canonical) {
    var writer = ByteWriter()
    writer.isOutlining = true
    value.encode(to: &writer)
    self.init(shape: .record, value: value, children: writer.parts)
    // A view or a digest is its only field.
    guard children.count == 1, children[0].shape == .number || children[0].shape == .raw else {
      return
    }
    self = WirePart(shape: children[0].shape, value: value, bytes: children[0].bytes)
  }
}

/// While a writer is outlining, it collects parts instead of bytes. These stay out of the usual
/// path.
extension ByteWriter {
  @usableFromInline @inline(never)
  mutating func outline(_ value: some Canonical) { parts.append(WirePart(value)) }

  @inline(never)
  mutating func outline(
    _ shape: WirePart.Shape, _ value: any Sendable, bytes: [UInt8] = [],
    elements: [any Canonical] = []
  ) {
    parts.append(
      WirePart(shape: shape, value: value, bytes: bytes, children: elements.map { WirePart($0) }))
  }
}

/// The cases of an enumeration that needn't be `CaseIterable`, from the metadata that `Mirror`
/// uses. Its layout is part of Swift's stable ABI.
package struct EnumCases<Value> {
  private let fields: UnsafeRawPointer
  private let hasPayloads: Bool

  /// Nil if the type isn't an enumeration.
  package init?() {
    let metadata = unsafeBitCast(Value.self as Any.Type, to: UnsafeRawPointer.self)
    guard metadata.load(as: Int.self) == 0x201 else { return nil }
    let descriptor = (metadata + MemoryLayout<Int>.size).load(as: UnsafeRawPointer.self)
    guard (descriptor + 16).load(as: Int32.self) != 0 else { return nil }
    fields = follow(descriptor + 16)
    hasPayloads = (descriptor + 20).load(as: UInt32.self) & 0xFF_FFFF > 0
  }

  private var indices: Range<Int> { 0..<Int((fields + 12).load(as: UInt32.self)) }

  package var names: [String] {
    indices.map {
      String(cString: follow(fields + 24 + 12 * $0).assumingMemoryBound(to: CChar.self))
    }
  }

  /// All values, unless a case has a payload.
  package var values: [Value]? {
    hasPayloads ? nil : indices.map { withUnsafeBytes(of: $0) { $0.load(as: Value.self) } }
  }

  package func name(of value: Value) -> String {
    caseName(of: value).map { String(cString: $0) } ?? "\(value)"
  }
}

private func follow(_ relative: UnsafeRawPointer) -> UnsafeRawPointer {
  relative + Int(relative.load(as: Int32.self))
}

@_silgen_name("swift_EnumCaseName")
private func caseName<Value>(of value: Value) -> UnsafePointer<CChar>?

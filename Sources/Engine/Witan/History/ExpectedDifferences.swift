/// The tables and fields in which a developer expects the next revision to write other values.
struct ExpectedDifferences: Sendable {
  /// Each is a table's name, optionally followed by a dot and the path of a field, like `items.since`.
  let names: [String]

  /// The paths of the named fields in a table's rows. An empty path stands for the whole table.
  private func paths(in table: String) -> [ArraySlice<Substring>] {
    names.filter { Self.name($0, isIn: table) }.map {
      $0.dropFirst(table.count).split(separator: ".")[...]
    }
  }

  static func name(_ name: String, isIn table: String) -> Bool {
    name == table || name.hasPrefix(table + ".")
  }

  func covers(_ table: String) -> Bool { names.contains(table) }

  /// Whether two values of a row are equal in all else. A missing row has the value nil.
  func allows(_ one: [UInt8]?, _ other: [UInt8]?, in table: String) -> Bool {
    guard one != other, !covers(table) else { return true }
    guard let one, let other, case let paths = paths(in: table), !paths.isEmpty,
      let rest = try? CBORInput(one).item(at: 0, without: paths)
    else { return false }
    return rest == (try? CBORInput(other).item(at: 0, without: paths))
  }
}

extension CBORInput {
  /// The bytes of an item without some fields. A path leads through a list to each of its elements.
  fileprivate func item(at offset: Int, without paths: [ArraySlice<Substring>], depth: Int = 0)
    throws
    -> [UInt8]
  {
    let end = try end(ofItemAt: offset)
    let (kind, _, first) = try head(at: offset)
    guard !paths.isEmpty, kind == .map || kind == .list, depth < CBOR.depthLimit else {
      return Array(bytes[offset..<end])
    }
    var next = first
    var content: [UInt8] = []
    var count: UInt64 = 0
    while next < end {
      let start = kind == .map ? try self.end(ofItemAt: next) : next
      var inner = paths
      if kind == .map {
        let name = try bytes[head(at: next).end..<start]
        inner = paths.filter { $0.first?.utf8.elementsEqual(name) == true }.map { $0.dropFirst() }
      }
      if !inner.contains(where: \.isEmpty) {
        content += try bytes[next..<start] + item(at: start, without: inner, depth: depth + 1)
        count += 1
      }
      next = try self.end(ofItemAt: start)
    }
    var result: [UInt8] = []
    result.append(kind, count)
    return result + content
  }
}

import Witan

/// The header of a claim file: the `(set-info :witan-KEY VALUE)` commands at its start, which hold
/// the claim's title, expectation, witness and budget.
struct ClaimHeader {
  /// The header's entries in order. Keys lack the prefix `:witan-`, and values lack their quotes.
  private let entries: [(key: String, value: String)]
  /// The byte offset in the file at which the header ends and the script begins.
  let end: Int

  private static let keys: Set<String> = ["title", "asserts", "witness", "budget"]

  init(_ bytes: [UInt8]) throws(ScriptError) {
    let reader = try ScriptReader(bytes)
    let tokens = reader.tokens
    var entries: [(key: String, value: String)] = []
    var end = 0
    var known: Set<String> = []
    for first in stride(from: 0, to: tokens.count - 4, by: 5) {
      let keyword = tokens[first + 2]
      guard tokens[first].kind == .open, reader.text(tokens[first + 1]) == "set-info",
        keyword.kind == .keyword, reader.text(keyword).hasPrefix(ClaimFile.keywordPrefix)
      else { break }
      let key = String(reader.text(keyword).dropFirst(ClaimFile.keywordPrefix.utf8.count))
      guard Self.keys.contains(key) else {
        throw ScriptError(.attribute(reader.shown(keyword)), at: keyword.start, in: bytes)
      }
      guard known.insert(key).inserted else {
        throw ScriptError(.misplaced(reader.shown(keyword)), at: keyword.start, in: bytes)
      }
      let value = tokens[first + 3]
      guard tokens[first + 4].kind == .close, value.kind != .open, value.kind != .close else {
        throw ScriptError(
          .expected(.value, found: reader.shown(value)), at: value.start, in: bytes)
      }
      entries.append((key, Self.content(reader.text(value), value.kind)))
      end = tokens[first + 4].end
    }
    // Count the newline after the last entry as part of the header. Writing a claim to a file and
    // reading it back then yields exactly the same script.
    if end > 0, end < bytes.count, bytes[end] == UInt8(ascii: "\n") { end += 1 }
    self.entries = entries
    self.end = end
  }

  private static func content(_ text: String, _ kind: ScriptToken.Kind) -> String {
    guard kind == .string else { return text }
    let quoted = text.dropFirst().dropLast()
    return quoted.contains("\"\"") ? quoted.replacingDoubledQuotes : String(quoted)
  }

  subscript(key: String) -> String? { entries.first { $0.key == key }?.value }

  func asserts() throws(ClaimFile.ReadingError) -> Bool? {
    switch self["asserts"] {
    case nil: return nil
    case "sat": return true
    case "unsat": return false
    default: throw .header(":witan-asserts must be sat or unsat")
    }
  }

  func number(_ key: String) throws(ClaimFile.ReadingError) -> UInt32? {
    guard let text = self[key] else { return nil }
    guard let number = UInt32(text) else {
      throw .header(":witan-\(key) must be a number from 1 to \(UInt32.max)")
    }
    return number
  }
}

extension Substring {
  /// This text with each doubled quote replaced by a single one. SMT-LIB escapes a quote in a
  /// string by doubling it.
  fileprivate var replacingDoubledQuotes: String {
    var result: [UInt8] = []
    var isSecond = false
    for byte in utf8 {
      if byte == UInt8(ascii: "\""), !isSecond {
        isSecond = true
        continue
      }
      isSecond = false
      result.append(byte)
    }
    return String(decoding: result, as: UTF8.self)
  }
}

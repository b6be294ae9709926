import WitanPropertyKit
import WitanText

/// Bytes for a server, and their *plain* form. That has the same size and layout, but ASCII letters
/// in place of each long text, and many small lists or objects in place of a large one.
struct HostileBytes: ExpressibleByStringInterpolation {
  var bytes: [UInt8]
  var plain: [UInt8]

  init(stringLiteral text: String) { self.init(Array(text.utf8)) }

  init(_ bytes: [UInt8], plain: [UInt8]? = nil) {
    self.bytes = bytes
    self.plain = plain ?? bytes
  }

  init(replacingByLetters bytes: [UInt8]) {
    self.init(bytes, plain: Array(repeating: UInt8(ascii: "a"), count: bytes.count))
  }

  init(joining parts: [Self], by separator: Self = "") {
    self.init(
      Array(parts.map(\.bytes).joined(separator: separator.bytes)),
      plain: Array(parts.map(\.plain).joined(separator: separator.plain)))
  }

  static func + (left: Self, right: Self) -> Self { Self(joining: [left, right]) }

  subscript(range: Range<Int>) -> Self { Self(Array(bytes[range]), plain: Array(plain[range])) }

  /// The lines of the bytes, each shortened.
  var summary: String {
    bytes.split(whereSeparator: "\r\n".utf8.contains).prefix(24).map { line in
      String(decoding: line.prefix(120), as: UTF8.self).harmless
        + (line.count > 120 ? "… (\(line.count) bytes)" : "")
    }.joined(separator: "\n")
  }
}

/// Draws what a hostile caller sends over one connection. Each part of a request is usually valid,
/// so that a single hostile part gets as far as it can.
struct HostileRequests {
  /// Request lines that the server knows, like `GET /metrics`.
  let lines: [String]
  /// The names of the parameters in their URLs.
  let queryNames: [String]
  /// Each token, or nil for none, with the OpenRPC document of the methods that it may call.
  let callers: [(token: String?, document: JSON)]

  /// One request, or several that don't wait for each other's responses. The last may be cut off.
  func connection(_ draw: inout Draw) -> HostileBytes {
    let count = draw.chance(0.15) ? draw.integer(in: 2...4) : 1
    let all = HostileBytes(joining: (0..<count).map { _ in request(&draw) })
    return draw.chance(0.05) ? all[0..<draw.integer(in: 0...all.bytes.count)] : all
  }

  private func request(_ draw: inout Draw) -> HostileBytes {
    let (token, document) = draw.one(of: callers)
    let line = draw.one(of: lines).split(separator: " ")
    var head = [requestLine(method: line[0], path: line[1], &draw)]
    var headers: [(name: String, value: HostileBytes)] = [("Host", "localhost")]
    if let token { headers.append(("Authorization", "Bearer \(token)")) }
    while draw.chance(0.3) {
      // The library reads the first header of a name.
      let name = draw.one(of: Self.headerNames)
      let start = draw.one(of: ["", "Bearer ", "http://", "["] as [HostileBytes])
      headers.insert((name, start + text(&draw)), at: 0)
    }
    var body: HostileBytes = ""
    if line[0] != "GET" || draw.chance(0.1) {
      let calls = document["methods"]?.array ?? []
      body = line[1] == "/" && !calls.isEmpty ? rpc(calls, in: document, &draw) : text(&draw)
    }
    let isChunked = draw.chance(0.3)
    if !isChunked || draw.chance(0.5) {
      let isWrong = draw.chance(isChunked ? 0.8 : 0.1)
      headers.append(("Content-Length", isWrong ? number(&draw) : "\(body.bytes.count)"))
    }
    if isChunked {
      let coding = draw.chance(0.1) ? draw.one(of: ["gzip", "gzip, chunked", ""]) : "chunked"
      headers.append(("Transfer-Encoding", "\(coding)"))
      body = chunks(of: body, &draw)
    }
    if draw.chance(0.05) { headers.append(("Expect", "100-continue")) }
    head += headers.map { "\($0.name): " + $0.value }
    return HostileBytes(joining: head + ["", body], by: draw.chance(0.03) ? "\n" : "\r\n")
  }

  private static let headerNames = [
    "Host", "Origin", "Authorization", "Sec-Fetch-Site", "Content-Type", "Content-Encoding",
    "Connection", "Cookie", "Range", "Content-Length",
  ]

  private func requestLine(method: Substring, path: Substring, _ draw: inout Draw) -> HostileBytes {
    var line: HostileBytes = "\(method)"
    if draw.chance(0.1) {
      line = draw.chance(0.5) ? text(&draw) : draw.one(of: ["HEAD", "OPTIONS", "PUT", "CONNECT"])
    }
    line = line + " " + (draw.chance(0.15) ? "/" + inURL(text(&draw), &draw) : "\(path)")
    var parameters: [HostileBytes] = []
    while draw.chance(0.35) {
      let name = draw.chance(0.3) ? inURL(text(&draw), &draw) : "\(draw.one(of: queryNames))"
      parameters.append(name + "=" + (draw.chance(0.3) ? inURL(text(&draw), &draw) : number(&draw)))
    }
    if !parameters.isEmpty { line = line + "?" + HostileBytes(joining: parameters, by: "&") }
    return line + " HTTP/" + (draw.chance(0.05) ? draw.one(of: ["1.0", "2.0", "9", ""]) : "1.1")
  }

  private func chunks(of body: HostileBytes, _ draw: inout Draw) -> HostileBytes {
    // Smaller chunks than these would make a body of any content expensive.
    let size = max(1 + body.bytes.count / 64, draw.one(of: [1, 100, 1 << 20]))
    let pieces = stride(from: 0, to: body.bytes.count, by: size).map {
      body[$0..<min($0 + size, body.bytes.count)]
    }
    var sizes = pieces.map { "\(String($0.bytes.count, radix: 16))" as HostileBytes } + ["0"]
    if draw.chance(0.2) {
      sizes[draw.integer(in: 0...pieces.count)] =
        draw.chance(0.5) ? number(&draw) : "1;" + text(&draw)
    }
    return HostileBytes(joining: zip(sizes, pieces + [""]).flatMap { [$0, "\r\n", $1, "\r\n"] })
  }

  // MARK: Numbers and texts

  /// The limits of each width of integers, and their neighbours.
  private static let integers: [String] =
    ["0", "1", "-1", "100"]
    + [31, 32, 53, 63, 64].flatMap { bits in
      [-1, 0, 1].flatMap { (step: Int128) in ["\(1 << bits + step)", "\(-(1 << bits) + step)"] }
    }

  private func number(_ draw: inout Draw) -> HostileBytes {
    guard draw.chance(0.15) else {
      // Arithmetic overflows soonest at the very limits.
      let limits = ["\(Int.min)", "\(Int.max)", "\(UInt.max)"]
      return "\(draw.one(of: draw.chance(0.5) ? limits : Self.integers))"
    }
    let long = String(repeating: "9", count: 2_000)
    return
      "\(draw.one(of: ["", "+1", "1e308", "-1e-320", "0.5", "0x10", "ffffffffffffffff", long]))"
  }

  /// Each long text repeats the first of a pair, and then the second.
  private static let repeatedParts: [(String, String)] = [
    ("a", "b"),
    // Combining marks in the wrong order, which each comparison sorts.
    ("\u{301}", "\u{316}"), ("\u{F73}", "\u{F81}"),
    // Characters whose boundaries depend on all that precede them.
    ("🇦", "🇧"), ("👩\u{200D}", "👩\u{200D}"), ("\u{1100}", "\u{1161}"), ("क्", "ष"),
    // Characters that grow when they are normalised, or change their case.
    ("\u{FDFA}", "\u{1F82}"), ("ΐ", "İ"),
    ("/..", "/"), ("%", "%00"), (":", "-"), ("9", "@"), ("[", "{"),
  ]

  private func text(_ draw: inout Draw) -> HostileBytes {
    guard draw.chance(0.8) else {
      return HostileBytes((0..<draw.integer(in: 0...12)).map { _ in draw.integer(in: 0...255) })
    }
    let (first, second) = draw.one(of: Self.repeatedParts)
    // A stranger's body may have 4 KiB, and the library takes a head of 32 KiB.
    let size = draw.one(of: [40, 3_800, 9_000, 30_000])
    let halves = [first, second].map { String(repeating: $0, count: size / 2 / $0.utf8.count) }
    return HostileBytes(replacingByLetters: Array(("a" + halves.joined()).utf8))
  }

  private func inURL(_ text: HostileBytes, _ draw: inout Draw) -> HostileBytes {
    guard draw.chance(0.3) else { return text }
    func escaped(_ bytes: [UInt8]) -> [UInt8] {
      bytes.flatMap { Array("%\($0 < 16 ? "0" : "")\(String($0, radix: 16))".utf8) }
    }
    return HostileBytes(escaped(text.bytes), plain: escaped(text.plain))
  }

  // MARK: JSON-RPC

  private func rpc(_ methods: [JSON], in document: JSON, _ draw: inout Draw) -> HostileBytes {
    let method = draw.one(of: methods)
    var parameters: [HostileBytes] = []
    for parameter in method["params"]?.array ?? []
    where parameter["required"] == true || draw.chance(0.4) {
      parameters.append(
        "\(parameter["name"]?.text ?? ""):" + value(parameter["schema"] ?? [:], in: document, &draw)
      )
    }
    let name = draw.chance(0.05) ? string(&draw) : "\(method["name"]?.text ?? "")"
    let id = draw.chance(0.05) ? anyValue(&draw) : "1"
    let call = HostileBytes(joining: [
      #"{"jsonrpc":"2.0","id":"#, id, #","method":"#, name, #","params":{"#,
      HostileBytes(joining: parameters, by: ","), "}}",
    ])
    return draw.chance(0.1) ? "[" + call + "," + call + "]" : call
  }

  /// A value that usually has the form of a JSON Schema, with extreme numbers and texts.
  private func value(_ schema: JSON, in document: JSON, _ draw: inout Draw) -> HostileBytes {
    if draw.chance(0.1) { return anyValue(&draw) }
    if let name = schema["$ref"]?.string?.split(separator: "/").last {
      return value(document["components"]?["schemas"]?[String(name)] ?? [:], in: document, &draw)
    }
    if let values = schema["enum"]?.array { return "\(draw.one(of: values).text)" }
    if let choices = (schema["oneOf"] ?? schema["anyOf"])?.array {
      return value(draw.one(of: choices), in: document, &draw)
    }
    switch schema["type"]?.string ?? schema["type"]?.array?.first?.string {
    case "integer", "number": return number(&draw)
    case "boolean": return "true"
    case "string" where schema["pattern"] != nil:
      return "\"\(String(repeating: "ff", count: draw.one(of: [0, 1, 32, 5_000])))\""
    case "string": return string(&draw)
    case "array":
      let elements = (0..<draw.integer(in: 0...2)).map { _ in
        value(schema["items"] ?? [:], in: document, &draw)
      }
      return "[" + HostileBytes(joining: elements, by: ",") + "]"
    case "object":
      let members = (schema["properties"]?.members ?? []).map {
        "\"\($0.key)\":" + value($0.value, in: document, &draw)
      }
      return "{" + HostileBytes(joining: members, by: ",") + "}"
    default: return anyValue(&draw)
    }
  }

  /// A long text, or two numbers in the form of a cursor, a ticket or a range.
  private func string(_ draw: inout Draw) -> HostileBytes {
    let content =
      draw.chance(0.3) ? number(&draw) + draw.one(of: ["@", "-"]) + number(&draw) : text(&draw)
    return "\"" + content + "\""
  }

  private func anyValue(_ draw: inout Draw) -> HostileBytes {
    guard draw.chance(0.4) else { return draw.chance(0.5) ? number(&draw) : string(&draw) }
    let count = draw.one(of: [1, 60, 400, 4_000])
    guard draw.chance(0.7) else {
      return "\(String(repeating: "[", count: count))\(String(repeating: "]", count: count))"
    }
    let isObject = draw.chance(0.5)
    func container(_ numbers: Range<Int>) -> String {
      let parts = numbers.map { isObject ? "\"\($0)\":0" : "0" }.joined(separator: ",")
      return isObject ? "{\(parts)}" : "[\(parts)]"
    }
    let large = Array(container(0..<count).utf8)
    let small = stride(from: 0, to: count, by: 20).map { container($0..<min($0 + 20, count)) }
    let plain = Array("[\(small.joined(separator: ","))]".utf8)
    let spaces = repeatElement(UInt8(ascii: " "), count: plain.count - large.count)
    return HostileBytes(large + spaces, plain: plain)
  }
}

extension Draw {
  fileprivate mutating func one<Element>(of elements: [Element]) -> Element {
    elements[integer(in: 0...elements.count - 1)]
  }
}

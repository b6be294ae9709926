import WitanText

/// An HTTP request, with the headers that the service uses.
package struct HTTPRequest: Sendable {
  package var method: String
  package var path: String
  /// The sender's IPv4 address, or its IPv6 network of 64 bits.
  var sender: UInt64 = 0
  var host: String?
  var origin: String?
  /// The header `Sec-Fetch-Site`.
  var site: String?
  var authorization: String?
  /// The number of the door's key that belongs to the token.
  var doorUser: Int?
  /// The announced size of the body. It is never negative, and zero for a body in chunks.
  var length = 0
  package var query: [String: String] = [:]
  package var body: [UInt8] = []
}

extension HTTPRequest {
  /// Checks the head of a request. All of its texts and numbers enter here, before any limit applies
  /// to their sender, and on the thread that serves all connections.
  package init(
    method: [UInt8], path: [UInt8], query: [(name: [UInt8], value: [UInt8])],
    header: (_ name: String) -> [UInt8]?
  ) throws(HTTPError) {
    func asciiHeader(_ name: String) throws(HTTPError) -> String? {
      guard let value = header(name) else { return nil }
      return try Self.ascii(value, as: "the header \(name)")
    }
    try self.init(
      method: Self.ascii(method, as: "the method"), path: Self.ascii(path, as: "the path"))
    host = try asciiHeader("Host")
    origin = try asciiHeader("Origin")
    site = try asciiHeader("Sec-Fetch-Site")
    if let value = header("Authorization") {
      // The name of the scheme may have any case.
      let isBearer = String(decoding: value.prefix(7), as: UTF8.self).lowercased() == "bearer "
      authorization = try Self.text(
        isBearer ? Array("Bearer ".utf8) + value.dropFirst(7) : value,
        as: "the header Authorization")
    }
    if let digits = try asciiHeader("Content-Length") {
      // The library doesn't check this header beside chunks, and a proxy may read it differently.
      guard header("Transfer-Encoding") == nil else {
        throw HTTPError(.text("give Content-Length or Transfer-Encoding, not both", status: 400))
      }
      guard digits.isWholeNumber, !digits.hasPrefix("-") else {
        throw HTTPError(.text("Content-Length must be a whole number", status: 400))
      }
      length = Int(digits) ?? .max
    }
    for (name, value) in query {
      let name = try Self.ascii(name, as: "the name of a parameter")
      self.query[name] = try Self.text(value, as: "a parameter")
    }
  }

  /// A parameter of the URL, or zero without it.
  package func number(_ name: String) throws(HTTPError) -> UInt64 {
    guard let number = UInt64(query[name] ?? "0") else {
      throw HTTPError(.text("\(name) must be a whole number", status: 400))
    }
    return number
  }

  /// Comparing or searching other text can take quadratic time.
  private static func ascii(_ bytes: [UInt8], as part: @autoclosure () -> String) throws(HTTPError)
    -> String
  {
    guard let text = String(validating: bytes, as: Unicode.ASCII.self) else {
      throw HTTPError(.text("\(part()) must be ASCII", status: 400))
    }
    return text
  }

  private static func text(_ bytes: [UInt8], as part: String) throws(HTTPError) -> String {
    let text = String(decoding: bytes, as: UTF8.self)
    guard !text.hasTooManyMarks else {
      throw HTTPError(.text("\(part) has too many successive combining marks", status: 400))
    }
    return text
  }
}

/// Ends the handling of a request early.
package struct HTTPError: Error {
  package let response: HTTPResponse

  init(_ response: HTTPResponse) { self.response = response }
}

package struct HTTPResponse: Sendable {
  package enum Body: Sendable {
    case bytes([UInt8])
    /// An open file, which the server closes.
    case file(descriptor: Int32, size: UInt64)
  }

  package var status: UInt32
  package var body: Body
  package var headers: [(name: String, value: String)]

  package init(_ body: Body, type: String, status: UInt32 = 200) {
    self.status = status
    self.body = body
    headers = [("Content-Type", type)]
  }

  /// A line of plain text.
  package static func text(_ text: String, status: UInt32 = 200) -> HTTPResponse {
    HTTPResponse(
      .bytes(Array((text + "\n").utf8)), type: "text/plain; charset=utf-8", status: status)
  }

  package static func json(_ value: JSON) -> HTTPResponse {
    HTTPResponse(.bytes(Array(value.text.utf8)), type: "application/json")
  }

  /// The response of a JSON-RPC server, which is nil after notifications.
  static func rpc(_ answer: [UInt8]?) -> HTTPResponse {
    HTTPResponse(.bytes(answer ?? []), type: "application/json", status: answer == nil ? 204 : 200)
  }

  package func with(_ name: String, _ value: String) -> HTTPResponse {
    var response = self
    response.headers.append((name, value))
    return response
  }
}

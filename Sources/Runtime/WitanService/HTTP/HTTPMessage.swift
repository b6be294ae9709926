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
  /// The announced size of the body.
  var length = 0
  package var query: [String: String] = [:]
  package var body: [UInt8] = []
}

/// Ends the handling of a request early.
struct HTTPError: Error {
  let response: HTTPResponse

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

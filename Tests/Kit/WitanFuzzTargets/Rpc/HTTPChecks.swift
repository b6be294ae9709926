import WitanService
import WitanText

/// Passes a request through a service, from the check of its head to its response. The parser of
/// HTTP itself is in C, and `HostileHTTPTests` attacks it through sockets.
enum HTTPChecks {
  private static let token = "0123456789abcdef"

  /// A node's port, and a gateway's.
  private static let services = [false, true].map { isPublic in
    var offer = Service.Offer()
    offer.isPublic = isPublic
    offer.methods = [RpcChecks.method]
    offer.routes = [
      Service.Route("POST", "/rows", bodyLimit: 4_096) { .json(.count(try $0.number("since"))) },
      Service.Route("GET", "/secret", needsToken: true) { _ in .text("secret", status: 201) },
    ]
    var configuration = ServiceConfiguration()
    configuration.token = token
    configuration.origins = ["https://example.org"]
    // The response must not depend on the time.
    configuration.rate = 1_000_000_000
    return Service(offer, configuration)
  }

  /// `head` has the line `METHOD PATH?NAME=VALUE&…`, and a line `NAME:VALUE` for each header.
  static func check(head: ArraySlice<UInt8>, body: [UInt8]) throws(FindingError) {
    func halves(_ bytes: ArraySlice<UInt8>, at sign: Unicode.Scalar) -> ([UInt8], [UInt8]) {
      let first = bytes.prefix { $0 != UInt8(ascii: sign) }
      return (Array(first), Array(bytes.dropFirst(first.count + 1)))
    }
    let lines = head.split(separator: UInt8(ascii: "\n"))
    let (method, target) = halves(lines.first ?? [], at: " ")
    let (path, query) = halves(target[...], at: "?")
    let parameters = query.split(separator: UInt8(ascii: "&")).map { halves($0, at: "=") }
    let headers = lines.dropFirst().map { halves($0, at: ":") }
    func header(_ name: String) -> [UInt8]? { headers.first { $0.0 == Array(name.utf8) }?.1 }

    for service in services {
      let response: HTTPResponse
      do {
        var request = try HTTPRequest(method: method, path: path, query: parameters, header: header)
        request.body = try Array(body.prefix(service.admit(&request)))
        response = service.respond(to: request)
      } catch { response = error.response }
      try expect((200..<500).contains(response.status), "status", "it is \(response.status)")
      try expect(
        response.status != 201 || header("Authorization")?.dropFirst(7) == Array(token.utf8)[...],
        "token", "a route answers without the token")
      let origin = response.headers.first { $0.name == "Access-Control-Allow-Origin" }?.value
      try expect(
        [nil, "*", "https://example.org"].contains(origin), "origin",
        "an unlisted site may read the response")
    }
  }

  static let examples: [[UInt8]] = [
    "POST /rows?since=7\nContent-Length:1\n\nx",
    "POST /rows\nTransfer-Encoding:chunked\n\nx",
    "GET /secret\nHost:localhost:80\nAuthorization:bearer \(token)\nOrigin:https://example.org\n\n",
    "POST /\nSec-Fetch-Site:same-origin\n\n" + #"{"method":"node_getSlashable"}"#,
  ].map { Array($0.utf8) }

  static let words: [[UInt8]] = [
    "\n\n", "\nContent-Length:", "\nTransfer-Encoding:chunked", "\nHost:", "\nOrigin:",
    "\nAuthorization:Bearer ", "-9223372036854775808", "9223372036854775807", "HEAD ", "OPTIONS ",
    "/openrpc.json", "/app.js", "[::1]", "\u{301}\u{316}", "🇦",
  ].map { Array($0.utf8) }
}

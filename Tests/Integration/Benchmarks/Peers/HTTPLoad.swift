import Foundation
import Harness
import WitanSystem
import WitanText

/// Writes of 128 bytes to random keys as JSON over HTTP, one at a time on each connection, by wrk.
struct HTTPLoad {
  let connections: Int

  /// The writes a second through a node's door.
  func run(throughDoorAt url: String, token: String) throws -> Double {
    let value = String(repeating: "07", count: 128)
    let call =
      #"{"jsonrpc":"2.0","id":1,"method":"app_call","params":[{"put":{"key":"%08d","value":"\#(value)"}}]}"#
    return try run(call, at: url, headers: ["--header", "Authorization: Bearer \(token)"])
  }

  /// The writes a second through etcd's JSON gateway, which takes the digits of a key as Base64.
  func run(throughGatewayAt url: String) throws -> Double {
    let value = Data(repeating: 7, count: 128).base64EncodedString()
    return try run(#"{"key":"%08d","value":"\#(value)"}"#, at: "\(url)/v3/kv/put", headers: [])
  }

  private func run(_ body: String, at url: String, headers: [String]) throws -> Double {
    try inNewFolder { folder in
      let script = folder.appending(path: "load.lua").path
      try TextFile.write(
        """
        request = function() return wrk.format("POST", nil, nil, string.format([[\(body)]], math.random(0, 999999))) end
        response = function(status, _, body) if status ~= 200 or body:find('"error"') then print("failed: " .. body) end end
        """, to: script)
      let options = "--threads 1 --connections \(connections) --duration 10s --timeout 10s --script"
      let report = try output(
        of: ["wrk"] + options.split(separator: " ").map(String.init) + [script] + headers + [url])
      guard !report.contains("failed: "), !report.contains("Socket errors"),
        let rate = report.firstMatch(of: /Requests\/sec: *([0-9.]+)/).flatMap({ Double($0.1) })
      else {
        throw WitanError.environment(
          "wrk has failed at \(url): \(report.suffix(400))", remedy: "run .ci/setup --peers")
      }
      return rate
    }
  }
}

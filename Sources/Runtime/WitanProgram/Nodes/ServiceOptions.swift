import CWitanSystem
import Witan
import WitanNode
import WitanService
import WitanText

/// The options of commands that serve HTTP.
package struct ServiceOptions: Sendable {
  package var http: Address?
  package var tokenFile: String?
  var origins: [String]?
  var hosts: [String]?
  var rate: Int?

  package init() {}

  package static func parameters(default address: String) -> [Parameter<ServiceOptions>] {
    [
      .option(
        "http", \.http, .portOrAddress,
        "address for JSON-RPC and the dashboard; a port alone means 127.0.0.1 (default: \(address))"
      ),
      .option(
        "token-file", \.tokenFile, .file,
        "file with the bearer token that non-public JSON-RPC methods require"),
      .option(
        "cors", \.origins,
        .list(of: .text("ORIGIN"), count: 1...64, example: "https://example.org"),
        "origins of other websites that may call the HTTP service (default: none)"),
      .option(
        "http-hosts", \.hosts,
        .list(of: .text("NAME"), count: 1...64, example: "node1.example.org"),
        "host names that the HTTP service accepts, besides IP addresses (default: none)"),
      .option(
        "http-rate", \.rate, .integer(1...1_000_000_000),
        "rate limit per IP address, in cost units per second; a call costs 1 to 500 (default: \(ServiceConfiguration().rate))"
      ),
    ]
  }

  package func configuration(at address: Address) throws -> ServiceConfiguration {
    var configuration = ServiceConfiguration(address: address)
    configuration.token = try tokenFile.map(Self.token)
    configuration.origins = origins ?? []
    configuration.hosts = hosts ?? []
    configuration.rate = rate ?? configuration.rate
    return configuration
  }

  /// The pairs of files `NAME.key` and `NAME.token` in a folder.
  static func doorKeys(in folder: String) throws -> [DoorKey] {
    let names = try RealFileSystem().names(in: folder).compactMap { file in
      [".key", ".token"].first(where: file.hasSuffix).map { String(file.dropLast($0.count)) }
    }
    guard !names.isEmpty else {
      throw WitanError(
        "it has no keys", remedy: "add a pair of files like app.key and app.token", in: folder)
    }
    return try Set(names).sorted().map { name in
      try DoorKey(
        token: token(in: "\(folder)/\(name).token"),
        key: KeyFile.read("\(folder)/\(name).key", remedy: "create it with witan keygen"))
    }
  }

  package static func token(in file: String) throws -> String {
    let words = try TextFile.read(file, limit: 1 << 12).split { $0.isWhitespace }
    guard words.count == 1, words[0].count >= 16, words[0].allSatisfy(\.isASCII) else {
      throw WitanError(
        "it isn't a token of at least 16 characters",
        remedy: "create one with: (umask 077; openssl rand -hex 32 > FILE)", in: file)
    }
    let status = witan_stat(file)
    guard status.exists, status.mode & 0o037 == 0 else {
      throw WitanError(
        "other users can read or change it", remedy: "call chmod 600 on it", in: file)
    }
    return String(words[0])
  }
}

extension ValueKind where Value == Address {
  static var portOrAddress: ValueKind {
    var kind = address
    kind.parse = { (text) throws(WitanError) in
      try address.parse(text.isWholeNumber ? "127.0.0.1:\(text)" : text)
    }
    return kind
  }
}

extension ValueKind where Value == RPCClient {
  package static let url = ValueKind(
    placeholder: "URL", parse: { (text) throws(WitanError) in try RPCClient(url: text) },
    format: \.description)
}

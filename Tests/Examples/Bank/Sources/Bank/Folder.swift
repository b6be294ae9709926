import Foundation
import WitanService

/// The files of a bank with four nodes on this machine. On real ones, each node and customer has only
/// its own key, the genesis and the administrator's public key.
struct Folder {
  let path: String
  /// That of the first node. HTTP is served ten ports further.
  var port: UInt16 = 7700
  var timeout = Duration.minutes(1)

  var peers: [ReplicaID: Address] {
    let all = (0..<4 as Range<UInt16>).map {
      (ReplicaID(UInt32($0)), Address(host: "127.0.0.1", port: port + $0))
    }
    return Dictionary(uniqueKeysWithValues: all)
  }

  /// Reads a key, or creates it.
  func key(of name: String) throws -> Ed25519.SecretKey {
    let file = "\(path)/\(name).key"
    if !FileManager.default.fileExists(atPath: file), let key = Ed25519.SecretKey.random() {
      try KeyFile.write(key, to: file)
    }
    return try KeyFile.read(from: file)
  }

  func bank() throws -> Bank { Bank(administrator: try key(of: "admin").publicKey) }

  func genesis() throws -> Genesis {
    try Genesis(decoding: Array(Data(contentsOf: URL(filePath: "\(path)/genesis"))))
  }

  func create() throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
    let members = try (0..<4).map { try key(of: "node\($0)").publicKey }
    let genesis = try Genesis(name: "bank", members: members, running: bank())
    try Data(genesis.encoded).write(to: URL(filePath: "\(path)/genesis"))
    for index in 0..<4 { try DataFolder.create("\(path)/node\(index)") }
  }

  func server(_ index: UInt16) throws -> NodeService<Bank> {
    var configuration = try NodeConfiguration(
      genesis: genesis(), key: key(of: "node\(index)"), folder: "\(path)/node\(index)",
      listeningAt: Address(host: "127.0.0.1", port: port + index), peers: peers)
    configuration.log = { level, text in if level >= .error { print(text) } }

    var hooks = ServiceHooks<Bank>()
    hooks.gauges = [.init("bank_supply", "All money.") { $0[Bank.supply, default: 0] }]
    hooks.methods = { service in
      let held = RPCMethod("bank_getHeld", "The money in escrow.", returns: .count) { _ in
        .count(try service.read { $0[Bank.escrows.all].reduce(0) { $0 + $1.value.amount } })
      }
      return [held]
    }
    let http = ServiceConfiguration(address: Address(host: "127.0.0.1", port: port + 10 + index))
    return try NodeService(bank(), configuration, http, hooks: hooks)
  }

  func client(of name: String) throws -> ApplicationClient<Bank> {
    try ApplicationClient(genesis: genesis(), peers: peers, key: key(of: name), timeout: timeout)
  }
}

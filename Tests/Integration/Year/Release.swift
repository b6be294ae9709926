import Foundation
import Witan
import WitanProgram
import WitanService

/// Each process is one release of the bank, chosen by its environment.
extension Bank {
  static let revision = ProcessInfo.processInfo.environment["REVISION"].flatMap { Int($0) } ?? 3
  static let migrations = Table<Int, UInt64>("migrations", .public)

  /// Each revision takes a fee from all large accounts.
  func migrate(from revision: Int, in tx: inout Transaction) {
    let large = tx[Self.balances.all].filter { $0.value > 1 << 30 }
    for (owner, balance) in large { tx[Self.balances[owner]] = balance - 1 }
    tx[Self.balances[administrator], default: 0] += UInt64(large.count)
    tx[Self.migrations[revision]] = UInt64(large.count)
  }
}

/// The bank as a node runs it, possibly with a bug.
struct Release: Deployment {
  let application = Bank(administrator: key("admin").publicKey)
  var state: StateMap
  private let firstWrongBlock = ProcessInfo.processInfo.environment["BUG"].flatMap { UInt64($0) }

  init() throws { state = try Deployed(application, revision: 1).state }

  mutating func end(_ header: BlockHeader) {
    guard header.height.rawValue == firstWrongBlock else { return }
    _ = try? transact(by: PublicKey(), in: header.height, at: header.timestamp) {
      $0[Bank.balances[key("lucky").publicKey]] = 1
    }
  }
}

extension Release: NodeApplication {
  static let name = Bank.name
  static let hooks = ServiceHooks<Release>(name: name)

  static func firstState(for configuration: inout NodeConfiguration) throws -> Release {
    try Release()
  }

  static func firstState(of genesis: Genesis) throws -> Release { try Release() }
}

func key(_ name: String) -> Ed25519.SecretKey {
  guard let key = Ed25519.SecretKey(seed: SHA256.hash(Array(name.utf8)).bytes) else {
    fail("libsodium can't start")
  }
  return key
}

func fail(_ text: String) -> Never {
  FileHandle.standardError.write(Data("year: \(text)\n".utf8))
  exit(1)
}

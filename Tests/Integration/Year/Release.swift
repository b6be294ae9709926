import Foundation
import Witan
import WitanProgram
import WitanProofs
import WitanService

let bank = Bank(administrator: key("admin").publicKey)

extension Bank {
  static let migrations = Table<Int, UInt64>("migrations", .public)
}

/// The revision of the bank that follows another one, possibly with a bug.
struct Release<Former: ReplicatedApplication>: ReplicatedApplication {
  typealias Failure = Bank.CommandError
  typealias Event = Bank.Event

  static var settings: Settings {
    Settings(
      name: Bank.settings.name,
      revision: Former.self == NoApplication.self ? 1 : Former.settings.revision + 1)
  }

  let former: Former
  let firstWrongBlock = ProcessInfo.processInfo.environment["BUG"].flatMap { UInt64($0) }

  /// Each revision takes a fee from all large accounts.
  func migrate(in tx: inout Transaction) throws {
    let large = try tx[Bank.balances.all, limit: .max].filter { $0.value > 1 << 30 }
    for (owner, balance) in large { try tx.set(Bank.balances[owner], to: balance - 1) }
    try tx.update(Bank.balances[bank.administrator], default: 0) { $0 += UInt64(large.count) }
    try tx.set(Bank.migrations[Former.settings.revision], to: UInt64(large.count))
  }

  func begin(_ block: BlockInput, in tx: inout Transaction) throws {
    if tx.block.rawValue == firstWrongBlock {
      try tx.set(Bank.balances[key("lucky").publicKey], to: 1)
    }
  }

  func charge(_ request: Request, in tx: inout Transaction) {}
  func deadline(in state: Snapshot) -> Timestamp? { nil }
  func start(in tx: inout Transaction) throws { try bank.start(in: &tx[as: Bank.self]) }
  func wake(_ id: UInt64, in tx: inout Transaction) throws {
    try bank.wake(id, in: &tx[as: Bank.self])
  }
  func claims(for command: Bank.Command) throws -> [Claim] { try bank.claims(for: command) }

  func apply(_ command: Bank.Command, in tx: inout Transaction) throws -> Bank.Reply {
    try bank.apply(command, in: &tx[as: Bank.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    bank.mayRead(rows, by: reader, in: state)
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool {
    bank.mayReceive(event, by: reader, in: state)
  }
}

/// A revision that needs no arguments.
protocol Released: ReplicatedApplication { init() }

extension NoApplication: Released {}

extension Release: Released, NodeApplication where Former: Released {
  static var hooks: ServiceHooks<Self> { ServiceHooks() }

  init() { self.init(former: Former()) }

  static func application(of genesis: Genesis) -> Self { Self() }
}

/// Each process is one release of the bank, chosen by its environment.
var release: any NodeApplication.Type {
  switch ProcessInfo.processInfo.environment["REVISION"] {
  case "1": Release<NoApplication>.self
  case "2": Release<Release<NoApplication>>.self
  default: Release<Release<Release<NoApplication>>>.self
  }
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

import Witan
import WitanLedgerCommands
import WitanProgram
import WitanRollupCommands
import WitanStoreCommands
import WitanText

/// The values of `--application`.
enum BuiltInApplication: String, CaseIterable, Sendable {
  case store, ledger, rollup

  var node: any NodeApplication.Type {
    switch self {
    case .store: StoreApplication.self
    case .ledger: LedgerApplication.self
    case .rollup: RollupApplication.self
    }
  }

  /// Throws if the options don't fit the application.
  func genesis(
    from draft: GenesisDraft, owner: PublicKey?, validators: [PublicKey], rollup: RollupSettings,
    term: Micros?
  ) throws -> Genesis {
    guard self == .rollup || validators.isEmpty && rollup == RollupSettings() else {
      throw Diagnostic("a \(self) has no validators and slots", remedy: "give --application rollup")
    }
    guard self == .ledger || term == nil else {
      throw Diagnostic("a \(self) has no --term", remedy: "give --application ledger")
    }
    switch (self, owner) {
    case (.store, nil): return try StoreApplication.genesis(from: draft)
    case (.ledger, let owner?):
      return try LedgerApplication.genesis(from: draft, owner: owner, term: term)
    case (.rollup, let owner?):
      return try rollup.genesis(from: draft, owner: owner, validators: validators)
    case (.store, _?):
      throw Diagnostic(
        "a store has no --owner", remedy: "leave it out, or give another --application")
    case (_, nil): throw Diagnostic("--owner is missing", remedy: "give a key from witan keygen")
    }
  }
}

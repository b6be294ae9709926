import Glibc
import Witan
import WitanLedger
import WitanLedgerSimulation
import WitanLedgerStore
import WitanSimulation
import WitanText

/// A ledger in a folder.
struct SavedLedger {
  let height: SequenceNumber
  let ledger: Ledger

  /// The database in a folder.
  static let fileName = "ledger.sqlite"

  /// Opens a ledger for reading, and checks all its records.
  init(_ folder: String) throws {
    let file = "\(folder)/\(Self.fileName)"
    guard access(file, F_OK) == 0 else {
      throw Diagnostic(
        "it has no ledger", remedy: "give a folder of witan simulate --save-ledger", in: folder)
    }
    (height, ledger) = try InvalidLedger.wrapping(file) {
      guard let latest = try TreeStore(SQLiteBacking(path: file, isReadOnly: true)).latest() else {
        throw TreeFault.unreadable("it has no state")
      }
      let surplus = try latest.tree.audit().holdings
      guard surplus == 0 else {
        throw InvalidLedger("the records differ by \(surplus) units from the issued amount")
      }
      return (SequenceNumber(latest.height), try Ledger(tree: latest.tree, network: nil))
    }
  }

  /// The store for the ledger of a run. Called before the run as well, so that it fails early.
  static func emptyStore(in folder: String) throws -> TreeStore<SQLiteBacking> {
    try TextFile.makeFolder(folder)
    do throws(TreeFault) {
      let store = TreeStore(try SQLiteBacking(path: "\(folder)/\(fileName)"))
      if try store.roots().isEmpty { return store }
    } catch { throw failure(error, in: folder) }
    throw Diagnostic("it already contains a ledger", remedy: "give another folder", in: folder)
  }

  static func save(_ run: Run, to folder: String) throws {
    guard let (ledger, height, _, _) = run.ledgerHistory else { return }
    var store = try emptyStore(in: folder)
    do throws(TreeFault) { try store.keep(ledger.tree, at: height.rawValue) } catch {
      throw failure(error, in: folder)
    }
  }

  private static func failure(_ fault: TreeFault, in folder: String) -> Diagnostic {
    // SQLite reports "database or disk is full", or "disk I/O error".
    guard case .unreadable(let text) = fault, text.contains("or disk") || text.contains("I/O")
    else {
      return Diagnostic("\(fault)", remedy: "check the folder", in: folder)
    }
    return .environment(text, remedy: "check the disk, and try again", at: .init(file: folder))
  }
}

/// The examined ledger or proof is invalid. The command exits with 1.
struct InvalidLedger: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }

  /// Reports errors of `body` as an invalid ledger.
  static func wrapping<Value>(_ subject: String? = nil, _ body: () throws -> Value) throws -> Value
  {
    do { return try body() } catch let error as InvalidLedger { throw error } catch {
      throw InvalidLedger("\(subject.map { "\($0): " } ?? "")\(error)")
    }
  }
}

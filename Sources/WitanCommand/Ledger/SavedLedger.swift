import Glibc
import Witan
import WitanLedger
import WitanLedgerSimulation
import WitanNode
import WitanSimulation
import WitanText

/// A ledger in a folder: the pages of its state, and a file with its height and root.
struct SavedLedger {
  let height: SequenceNumber
  let ledger: Ledger

  static let fileName = "root"

  /// Opens a ledger for reading, and checks all its records.
  init(_ folder: String) throws {
    guard access("\(folder)/\(Self.fileName)", F_OK) == 0 else {
      throw Diagnostic(
        "it has no ledger", remedy: "give a folder of witan simulate --save-ledger", in: folder)
    }
    (height, ledger) = try InvalidLedger.wrapping(folder) {
      let bytes = try TextFile.readBytes("\(folder)/\(Self.fileName)", limit: 64)
      let pages = try PageFile("\(folder)/state", isReadOnly: true)
      let state = try StateMap(root: Digest(decoding: Array(bytes.dropFirst(8))), in: pages)
      let ledger = try Ledger(state: state)
      let surplus = try ledger.audit().holdings
      guard surplus == 0 else {
        throw InvalidLedger("the records differ by \(surplus) units from the issued amount")
      }
      return (try SequenceNumber(decoding: Array(bytes.prefix(8))), ledger)
    }
  }

  /// The store for the ledger of a run. Called before the run as well, so that it fails early.
  static func emptyStore(in folder: String) throws -> PageFile {
    try TextFile.makeFolder(folder)
    guard access("\(folder)/\(fileName)", F_OK) != 0 else {
      throw Diagnostic("it already contains a ledger", remedy: "give another folder", in: folder)
    }
    return try PageFile("\(folder)/state")
  }

  static func save(_ run: Run, to folder: String) throws {
    guard let (ledger, height, _, _) = run.ledgerHistory else { return }
    var pages: [Page] = []
    let root = try ledger.state.save { pages.append($0) }
    do { try emptyStore(in: folder).write(pages, deleting: []) } catch let error as DiskFull {
      throw Diagnostic.environment("\(error)", remedy: "free some space, and try again")
    }
    try TextFile.write(height.encoded + root.encoded, to: "\(folder)/\(fileName)")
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

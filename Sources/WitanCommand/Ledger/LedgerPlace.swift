import Witan
import WitanCrypto
import WitanLedger
import WitanLedgerSimulation
import WitanNode
import WitanSimulation
import WitanText

/// A ledger on disk: a folder or database with its history, or a single state in a snapshot.
struct LedgerPlace {
  let height: SequenceNumber
  let tree: MerkleTree
  /// Nil for a snapshot.
  let backing: SQLiteBacking?

  /// The database in a folder.
  static let fileName = "ledger.sqlite"
  /// The maximum size of a snapshot or proof in bytes.
  static let fileLimit = 1 << 32

  /// Opens a ledger for reading.
  init(_ path: String) throws {
    if !TextFile.isFolder(path) {
      let bytes = try TextFile.readBytes(path, limit: Self.fileLimit)
      if LedgerProof.hasHeader(bytes) {
        throw Diagnostic("it is a proof, not a ledger", remedy: "use witan ledger verify", in: path)
      }
      if LedgerSnapshot.hasHeader(bytes) {
        let snapshot = try InvalidLedger.wrapping(path) { try LedgerSnapshot(bytes) }
        (height, tree, backing) = (snapshot.height, snapshot.tree, nil)
        return
      }
    }
    let file = TextFile.isFolder(path) ? "\(path)/\(Self.fileName)" : path
    (height, tree, backing) = try InvalidLedger.wrapping(file) {
      let backing = try SQLiteBacking(path: file, isReadOnly: true)
      guard let latest = try TreeStore(backing).latest() else {
        throw TreeFault.unreadable("it has no state")
      }
      return (SequenceNumber(latest.height), latest.tree, backing)
    }
  }

  func ledger() throws -> Ledger {
    try InvalidLedger.wrapping("it isn't the state of a ledger") {
      try Ledger(tree: tree, network: nil)
    }
  }

  // MARK: Saving

  /// Checks that the ledger of a run can be saved, before the run.
  static func prepare(_ path: String) throws {
    if !isSnapshot(path) { _ = try emptyBacking(in: path) }
  }

  private static func isSnapshot(_ path: String) -> Bool { path.hasSuffix(".snapshot") }

  private static func emptyBacking(in folder: String) throws -> SQLiteBacking {
    try TextFile.makeFolder(folder)
    let backing: SQLiteBacking
    let isEmpty: Bool
    do throws(TreeFault) {
      backing = try SQLiteBacking(path: "\(folder)/\(fileName)")
      isEmpty = try backing.roots().isEmpty
    } catch { throw failure(error, in: folder) }
    guard isEmpty else {
      throw Diagnostic("it already contains a ledger", remedy: "give another folder", in: folder)
    }
    return backing
  }

  /// Saves the ledger of a run with its history, or only its state as a snapshot.
  static func save(_ run: Run, to path: String) throws {
    guard let (ledger, height, first, transitions) = run.ledgerHistory else { return }
    if isSnapshot(path) {
      return try TextFile.write(
        LedgerSnapshot(height: height, tree: ledger.tree).bytes(), to: path)
    }
    let backing = try emptyBacking(in: path)
    do throws(TreeFault) {
      var store = TreeStore(backing)
      try backing.keep(run.cluster.genesis)
      try store.keep(first.tree, at: 0)
      try backing.keep(transitions)
      try store.keep(ledger.tree, at: height.rawValue)
    } catch { throw failure(error, in: path) }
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

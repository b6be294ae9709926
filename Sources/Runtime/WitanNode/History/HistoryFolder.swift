import Witan
import WitanText

/// The name of a file of history.
///
/// ```
/// r2-1a2b3c4d-000000000123-000000000456.history   finished: the node, the network, the blocks
/// r2-1a2b3c4d-000000000457.open                   being written, from that block on
/// ```
///
/// The files of several nodes and networks can therefore be copied into one folder.
struct HistoryFileName: Equatable, CustomStringConvertible {
  let node: String
  let network: String
  let first: SequenceNumber
  var last: SequenceNumber?

  static func tag(of network: Digest) -> String { String(network.hex.prefix(8)) }

  var description: String {
    let numbers = [first, last].compactMap { $0.map { "\($0.rawValue)" } }
      .map { String(repeating: "0", count: max(0, 12 - $0.count)) + $0 }
    return ([node, network] + numbers).joined(separator: "-") + (last == nil ? ".open" : ".history")
  }
}

extension HistoryFileName {
  init?(_ text: String) {
    let words = text.split(whereSeparator: "-.".contains)
    guard words.count >= 4, let first = UInt64(words[2]) else { return nil }
    self.init(
      node: String(words[0]), network: String(words[1]), first: SequenceNumber(first),
      last: UInt64(words[3]).map { SequenceNumber($0) })
    guard description == text, first > 0, last ?? self.first >= self.first else { return nil }
  }
}

/// Appends a node's history to files in the format of its archive. Use it on one thread at a time.
final class HistoryFolder {
  struct Limits {
    /// The size from which the next file begins. A reader has one file of each node in memory.
    var fileBytes = 16 << 20
    var growthBytes = 256 << 10
  }

  private struct OpenPart {
    let name: HistoryFileName
    let records: RecordFile?
    /// Nil until it has a block.
    var firstBlock: BlockHeader?
  }

  private let path: String
  private let genesis: Genesis
  private let node: String
  private let system: any FileSystem
  private let limits: Limits
  private var part: OpenPart?
  private var finishedBytes = 0
  /// The position after the records that are synced.
  private(set) var position: HistoryPosition

  /// Finishes the files that the last process has left open. Needs no space, unless the folder is new.
  init(
    _ path: String, of genesis: Genesis, as replica: ReplicaID,
    on system: any FileSystem = RealFileSystem(), limits: Limits = Limits(), log: LogFunction
  ) throws {
    self.path = path
    self.genesis = genesis
    self.system = system
    self.limits = limits
    node = "\(replica)"
    position = HistoryPosition(startOf: genesis)
    try DataFolder(path, on: system, limits: .init()).prepare()
    // The last process may have ended before it synced a new name.
    try system.syncFolder(path)
    let names = try ownNames()
    position.block = names.compactMap(\.last).max() ?? position.block
    let unfinished = names.filter { $0.last == nil }
    for name in unfinished {
      try resume(name, log: log)
      if name != unfinished.last || part?.records == nil { try finishPart() }
    }
    try measure()
  }

  /// The size of this node's files that are in the folder, as of the last one that was finished.
  var bytes: Int { finishedBytes + (part?.records?.size ?? 0) }

  /// Returns when the records are durable. After `DiskFullError`, it can be called again with them.
  func append(_ records: [HistoryRecord]) throws {
    if needsNewPart(for: records) { try beginPart() }
    try part?.records?.append(records.map(\.encoded))
    advance(by: records)
  }

  /// A quiet network finishes a file each day, so that it can be copied.
  private func needsNewPart(for records: [HistoryRecord]) -> Bool {
    guard let size = part?.records?.size else { return true }
    guard let first = part?.firstBlock else { return false }
    let day = records.lazy.compactMap(\.decision?.block.header).first?.timestamp.day ?? 0
    return size >= limits.fileBytes || day > first.timestamp.day
  }

  /// Finishes the open file, if it has a block.
  func finish() throws { if part?.firstBlock != nil { try beginPart() } }

  /// The new file exists before the old one is finished, and has the position. An operator may
  /// therefore move all finished files away.
  private func beginPart() throws {
    let name = HistoryFileName(
      node: node, network: HistoryFileName.tag(of: genesis.digest), first: position.block.next)
    let header = HistoryRecord.header(network: genesis.digest, position)
    let records = try system.replace("\(name)", in: path) {
      try RecordFile($0, with: [header.encoded], step: limits.growthBytes)
    }
    try finishPart()
    part = OpenPart(name: name, records: records)
    try measure()
  }

  private func finishPart() throws {
    guard let old = part.take() else { return }
    guard let first = old.firstBlock?.height else {
      return try system.moveAside("\(path)/\(old.name)", as: "damaged")
    }
    let name = HistoryFileName(
      node: node, network: old.name.network, first: first, last: position.block)
    try system.rename("\(path)/\(old.name)", to: "\(path)/\(name)")
    try system.syncFolder(path)
  }

  private func resume(_ name: HistoryFileName, log: LogFunction) throws {
    guard let file = try system.open("\(path)/\(name)", for: .writing) else { return }
    var found: [HistoryRecord] = []
    var records: RecordFile?
    do {
      records = try RecordFile(reading: file, step: limits.growthBytes) { batch, _ in
        found += batch.compactMap { try? HistoryRecord(decoding: $0) }
      }
    } catch let error as WitanError where error.cause == .damage {
      log(.error, "\(error.problem); the history continues in another file")
    }
    part = OpenPart(name: name, records: records)
    position.block = max(position.block, name.first.previous)
    advance(by: found)
  }

  private func advance(by records: [HistoryRecord]) {
    for record in records { position.advance(by: record) }
    let first = part?.firstBlock ?? records.lazy.compactMap(\.decision?.block.header).first
    part?.firstBlock = first
  }

  private func ownNames() throws -> [HistoryFileName] {
    let network = HistoryFileName.tag(of: genesis.digest)
    return try system.names(in: path).compactMap { HistoryFileName($0) }
      .filter { $0.node == node && $0.network == network }
  }

  private func measure() throws {
    finishedBytes = try ownNames().filter { $0.last != nil }.reduce(0) {
      $0 + (system.status(of: "\(path)/\($1)")?.size ?? 0)
    }
  }
}

import WitanCrypto

/// An ordered map from bytes to bytes under one digest, as a value with cheap copies.
///
/// ```swift
/// var state = StateMap()
/// try state.set(key, to: value)
/// let (found, proof) = try state.proving { try $0.value(of: key) }
/// try StateMap(root: state.root, in: proof.source).value(of: key) == found
/// ```
///
/// A write is kept in memory and hashed later, together with all others. Everything else is read
/// from pages, each of which is checked against the root. The root depends only on the entries,
/// unless the map continues a checkpoint that a host has stored with deltas: see ``mergedRoot``.
public struct StateMap: Sendable {
  /// A new value of a key, or its deletion.
  public struct Change: Equatable, Sendable {
    public let key: [UInt8]
    public let value: [UInt8]?

    public init(_ key: [UInt8], _ value: [UInt8]?) {
      self.key = key
      self.value = value
    }
  }

  /// The root of the part of the map that is already hashed into pages.
  struct Root: Sendable {
    /// The digest of the top page, or zero if there are no entries.
    var digest = Digest.zero
    var resident: Resident?

    func read(with reader: PageReader) throws(StateError) -> Node? {
      digest == .zero ? nil : try reader.read(digest, resident: resident)
    }

    func cursor(over range: KeyRange, with reader: PageReader) throws(StateError) -> TreeCursor {
      var tops: [Node] = []
      if let top = try read(with: reader) { tops = try reader.trees(for: range, under: top) }
      return try TreeCursor(range, under: tops, reading: reader)
    }
  }

  public static let keyLimit = 255
  public static let valueLimit = 1_536 << 10

  var base = Root()
  /// The changes up to each checkpoint that isn't saved yet, oldest first.
  var frozen: [(checkpoint: UInt64, changes: Changes, deltaThreshold: Int?)] = []
  var changes = Changes()
  package var reader: PageReader
  /// A checksum of all writes, which doesn't depend on their order. It isn't cryptographic, and
  /// only helps to find the block at which two executions differ.
  @usableFromInline package private(set) var checksum: UInt64 = 0

  /// An empty map in memory.
  public init() { self.init(root: .zero, in: MemoryPages()) }

  /// The map with this root. Its pages are read when they are needed.
  public init(root: Digest, in pages: any PageSource) { self.init(root: root, PageReader(pages)) }

  package init(root: Digest, _ reader: PageReader) {
    base.digest = root
    self.reader = reader
  }

  // MARK: Reading and writing

  public func value(of key: [UInt8]) throws(StateError) -> [UInt8]? {
    try key.withUnsafeBufferPointer { (key) throws(StateError) in
      try value(of: UnsafeRawBufferPointer(key))
    }
  }

  private func value(of key: UnsafeRawBufferPointer) throws(StateError) -> [UInt8]? {
    if let changed = changes.value(of: key) { return changed }
    for index in frozen.indices.reversed() {
      if let changed = frozen[index].changes.value(of: key) { return changed }
    }
    guard let root = try base.read(with: reader) else { return nil }
    let filter = KeyFilter(for: key)
    func value(under top: consuming Node) throws(StateError) -> [UInt8]? {
      guard let (index, leaf) = try reader.find(key, filter, under: top) else { return nil }
      return try reader.value(index, of: leaf)
    }
    guard root.page.height == Page.halvesHeight else { return try value(under: root) }
    guard let stack = try reader.stack(of: Half(firstByte: key.first), under: root) else {
      return nil
    }
    for index in 0..<stack.page.count {
      if let top = try reader.child(index, of: stack), let value = try value(under: top) {
        return value
      }
    }
    return nil
  }

  /// Sets a value, or deletes it if it is nil. Reads nothing, and throws only if a limit is
  /// exceeded.
  public mutating func set(_ key: [UInt8], to value: [UInt8]?) throws(StateError) {
    guard key.count <= Self.keyLimit else { throw .keyTooLong(key.count) }
    if let value, value.count > Self.valueLimit { throw .valueTooLong(value.count) }
    checksum &+= Self.mix(value ?? [], into: Self.mix(key, into: 0))
    key.withUnsafeBytes { key in
      guard let value else { return changes.set(key, to: nil) }
      value.withUnsafeBytes { changes.set(key, to: $0) }
    }
  }

  @usableFromInline package static func mix(_ bytes: [UInt8], into seed: UInt64) -> UInt64 {
    bytes.withUnsafeBytes { $0.mixed(into: seed) }
  }

  /// Makes all changes, or none if one exceeds a limit.
  public mutating func apply(_ changes: [Change]) throws(StateError) {
    try transaction { (state) throws(StateError) in
      for change in changes { try state.set(change.key, to: change.value) }
    }
  }

  /// Runs `body`, and rolls its changes back if it throws.
  public mutating func transaction<Result, Failure>(
    _ body: (inout StateMap) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    var succeeded = false
    beginTransaction()
    defer { endTransaction(keeping: succeeded) }
    let result = try body(&self)
    succeeded = true
    return result
  }

  /// Makes the following changes undoable until ``endTransaction(keeping:)``. Transactions may
  /// nest.
  public mutating func beginTransaction() { changes.beginTransaction() }

  /// Keeps or undoes the changes of the innermost transaction.
  public mutating func endTransaction(keeping: Bool) { changes.endTransaction(keeping: keeping) }

  /// The changes of the innermost transaction so far, by ascending key.
  public var transactionChanges: [Change] { changes.ofTransaction }

  // MARK: Hashing and proving

  /// The digest of all entries; zero if there are none. Hashes the changes since the last
  /// ``commit()``.
  public var root: Digest {
    get throws(StateError) { try hashed().base.digest }
  }

  /// The root that the entries have as a single tree. It is equal for equal entries, whatever their
  /// history. If the map has deltas, this reads all of it. Otherwise it is ``root``.
  public var mergedRoot: Digest {
    get throws {
      let map = try hashed()
      return try map.base.read(with: reader)?.page.height == Page.halvesHeight
        ? map.export { _ in } : map.base.digest
    }
  }

  /// Hashes the changes, and keeps the new pages in memory. Does nothing in a transaction, or in
  /// the state of a hosted application: the host hashes it at checkpoints.
  public mutating func commit() throws(StateError) {
    if !reader.isHosted, !changes.isInTransaction { self = try hashed() }
  }

  /// A copy of the map with all changes hashed into pages in memory. With a `deltaThreshold`, the
  /// latest changes are treated as those of a checkpoint, and may be stored as a delta (a separate
  /// tree: see `Stack`), just as a host would store them.
  package func hashed(deltaThreshold: Int? = nil) throws(StateError) -> StateMap {
    var map = StateMap(root: .zero, reader)
    do {
      map.base = try root(builtBy: Builder(reading: reader), deltaThreshold: deltaThreshold)
    } catch {
      throw error as? StateError ?? .storeLost
    }
    return map
  }

  func root(builtBy builder: Builder, deltaThreshold: Int? = nil) throws -> Root {
    let saved = try frozen.reduce(base) {
      try builder.apply($1.changes, to: $0, deltaThreshold: $1.deltaThreshold)
    }
    return try builder.apply(changes, to: saved, deltaThreshold: deltaThreshold)
  }

  var layers: [Changes] { frozen.map(\.changes) + [changes] }

  /// Runs `body`, and returns the pages that it read as a proof of its result.
  ///
  /// To check the proof, run `body` again on `StateMap(root:in:)` with a trusted root and the
  /// proof's ``StateProof/source``. Every read then throws or gives the true answer. This covers
  /// values, absent keys, ranges, and the root after changes.
  public func proving<Result>(
    _ body: (StateMap) throws -> Result
  ) throws -> (result: Result, proof: StateProof) {
    var map = try hashed()
    map.reader = PageReader(reader.source, isLogging: true)
    let result = try body(map)
    guard map.reader.failures == 0 else { throw StateError.missing(map.base.digest) }
    return (result, StateProof(map.reader.logged))
  }

  /// The same map, with a reader that records the pages that it reads. `reader.loggedBytes` then
  /// gives the size that a proof of those reads would have.
  package var countingPages: StateMap {
    var map = self
    if !reader.isLogging { map.reader = PageReader(reader.source, isLogging: true) }
    return map
  }

  // MARK: Checkpoints

  /// Replaces this map's changes since the last checkpoint by those of `other`. Both maps must have
  /// had the same entries at that checkpoint.
  package mutating func adoptChanges(of other: StateMap) {
    changes = other.changes
    checksum = other.checksum
  }

  /// The root of the pages that reads may need, without the changes that aren't hashed yet.
  package var savedRoot: Digest { base.digest }

  /// Sets the changes so far aside as those of a checkpoint, until that checkpoint is saved. The
  /// `deltaThreshold` is stored with them, because it affects the layout of the pages, and the map
  /// must have the same root before and after the save.
  package mutating func freeze(as checkpoint: UInt64, deltaThreshold: Int? = nil) {
    frozen.append((checkpoint, changes, deltaThreshold))
    changes = Changes()
  }

  /// Replaces the changes up to a checkpoint by the pages under its saved root. A copy of the map
  /// that has waited for its own save may skip several checkpoints at once.
  package mutating func rebase(on root: Digest, of checkpoint: UInt64) {
    guard let last = frozen.firstIndex(where: { $0.checkpoint == checkpoint }) else { return }
    frozen.removeSubrange(...last)
    base = Root(digest: root)
  }

  /// Hashes the changes, and calls `output` with each page that is only in memory, children first.
  /// Returns the root.
  package func save(_ output: (Page) throws -> Void) throws -> Digest {
    func save(_ resident: Resident?) throws {
      guard let resident else { return }
      for child in resident.children { try save(child) }
      try output(resident.page)
    }
    let top = try hashed().base
    try save(top.resident)
    return top.digest
  }

  /// Rebuilds the map's entries as a single tree, without deltas, and returns its root. Calls
  /// `output` with each page of that tree, children first.
  package func export(_ output: (Page) throws -> Void) throws -> Digest {
    try withoutActuallyEscaping(output) { output in
      var builder = Builder(reading: reader, output: output)
      var cursor = entries()
      var list = EditList()
      while let (key, value) = try cursor.next() {
        list.removeAll()
        key.withUnsafeBytes { key in
          value.withUnsafeBytes { list.append(.value, key: key, payload: $0) }
        }
        try builder.add(Root(), applying: list)
      }
      return try builder.finish().digest
    }
  }
}

/// The pages of a state that prove the result of some reads: see ``StateMap/proving(_:)``.
public struct StateProof: Equatable, Sendable {
  public let pages: [Page]

  public init(_ pages: [Page]) { self.pages = pages }

  public var source: MemoryPages { MemoryPages(pages) }
}

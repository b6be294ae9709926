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
/// The root depends only on the entries. A write is kept in memory and hashed later, together with
/// all others. Everything else is read from pages, each of which is checked against the root.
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

  /// The top of the hashed part.
  struct Root: Sendable {
    /// Zero if there are no entries.
    var digest = Digest.zero
    var resident: Resident?

    func read(with reader: PageReader) throws(StateFault) -> Node? {
      digest == .zero ? nil : try reader.read(digest, resident: resident)
    }
  }

  public static let keyLimit = 255
  public static let valueLimit = 1_536 << 10

  var base = Root()
  /// The changes up to each checkpoint that isn't saved yet, oldest first. Then those before each
  /// open transaction, with the maximum number.
  var frozen: [(checkpoint: UInt64, changes: Changes)] = []
  var changes = Changes()
  package var reader: PageReader
  /// A sum over all writes, in any order. It is no digest, and only helps to find where two runs differ.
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

  public func value(of key: [UInt8]) throws(StateFault) -> [UInt8]? {
    if let change = change(of: key) { return change.value }
    var next = try base.read(with: reader)
    while let node = next {
      let (index, isEqual) = node.page.find(key[...])
      guard index >= 0 else { return nil }
      guard node.page.height > 0 else {
        return isEqual ? try reader.value(index, of: node) : nil
      }
      next = try reader.child(index, of: node)
    }
    return nil
  }

  /// The latest change of a key that isn't hashed yet.
  func change(of key: [UInt8]) -> Change? {
    var change = changes.change(of: key)
    var index = frozen.count
    while change == nil, index > 0 {
      index -= 1
      change = frozen[index].changes.change(of: key)
    }
    return change
  }

  /// Sets a value, or deletes it if it is nil. Reads nothing, and throws only if a limit is
  /// exceeded.
  public mutating func set(_ key: [UInt8], to value: [UInt8]?) throws(StateFault) {
    guard key.count <= Self.keyLimit else { throw .keyTooLong(key.count) }
    if let value, value.count > Self.valueLimit { throw .valueTooLong(value.count) }
    checksum &+= Self.mix(value ?? [], into: Self.mix(key, into: 0))
    changes.set(Change(key, value))
  }

  @usableFromInline package static func mix(_ bytes: [UInt8], into seed: UInt64) -> UInt64 {
    bytes.withUnsafeBytes { bytes in
      var sum = seed &+ UInt64(bytes.count)
      var index = 0
      while index < bytes.count {
        let isWord = index + 8 <= bytes.count
        sum ^=
          isWord
          ? bytes.loadUnaligned(fromByteOffset: index, as: UInt64.self) : UInt64(bytes[index])
        sum = (sum ^ sum &>> 29) &* 0x9E37_79B9_7F4A_7C15
        index += isWord ? 8 : 1
      }
      return sum
    }
  }

  /// Makes all changes, or none if one exceeds a limit.
  public mutating func apply(_ changes: [Change]) throws(StateFault) {
    try transaction { (state) throws(StateFault) in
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

  /// Keeps the following changes apart until ``endTransaction(keeping:)``. Transactions may nest.
  public mutating func beginTransaction() { freeze(as: .max) }

  /// Keeps or discards the changes of the innermost transaction, and returns them by ascending key.
  @discardableResult
  public mutating func endTransaction(keeping: Bool) -> [Change] {
    guard isInTransaction else { return [] }
    var own: [Change] = []
    changes.append(to: &own)
    changes = frozen.removeLast().changes
    if keeping { for change in own { changes.set(change) } }
    return own
  }

  private var isInTransaction: Bool { frozen.last?.checkpoint == .max }

  // MARK: Hashing and proving

  /// The digest of all entries; zero if there are none. Hashes the changes since the last
  /// ``commit()``.
  public var root: Digest {
    get throws(StateFault) { try hashed().base.digest }
  }

  /// Hashes the changes, and keeps the new pages in memory. Does nothing in a transaction, or in
  /// the state of a hosted application: the host hashes it at checkpoints.
  public mutating func commit() throws(StateFault) {
    if !reader.isHosted, !isInTransaction { self = try hashed() }
  }

  private func hashed() throws(StateFault) -> StateMap {
    var map = StateMap(root: .zero, reader)
    do {
      map.base = try layers.reduce(base) { try Builder.apply($1, to: $0, reading: reader) }
    } catch { throw error as? StateFault ?? .storeLost }
    return map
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
    guard map.reader.failures == 0 else { throw StateFault.missing(map.base.digest) }
    return (result, StateProof(map.reader.logged))
  }

  // MARK: Checkpoints

  /// Marks the present entries as those of a checkpoint.
  package mutating func freeze(as checkpoint: UInt64) {
    frozen.append((checkpoint, changes))
    changes = Changes()
  }

  /// Replaces the changes up to a checkpoint by the pages under its saved root.
  package mutating func rebase(on root: Digest, of checkpoint: UInt64) {
    guard frozen.first?.checkpoint == checkpoint else { return }
    frozen.removeFirst()
    base = Root(digest: root)
  }

  /// Passes on all pages under a root. Throws if one is missing.
  package static func visit(
    _ root: Digest, in pages: any PageSource, _ body: (Page) throws -> Void
  ) throws {
    let reader = PageReader(pages)
    func visit(_ node: Node?) throws {
      guard let node else { return }
      try body(node.page)
      guard node.page.height != Page.valueHeight else { return }
      for index in 0..<node.page.count { try visit(reader.child(index, of: node)) }
    }
    try visit(Root(digest: root).read(with: reader))
  }

  /// Passes on all pages that aren't in the source yet, children first, and returns the root.
  package func save(_ output: (Page) throws -> Void) throws -> Digest {
    func save(_ resident: Resident?) throws {
      guard let resident else { return }
      for child in resident.children { try save(child) }
      try output(resident.page)
    }
    let layers = layers.filter { !$0.isEmpty }
    // All but the first checkpoint of a network have one layer on top of saved pages.
    if base.resident == nil, layers.count == 1 {
      return try withoutActuallyEscaping(output) {
        try Builder.apply(layers[0], to: base, reading: reader, output: $0).digest
      }
    }
    let top = try hashed().base
    try save(top.resident)
    return top.digest
  }
}

/// The pages of a state that prove the result of some reads: see ``StateMap/proving(_:)``.
public struct StateProof: Equatable, Sendable {
  public let pages: [Page]

  public init(_ pages: [Page]) { self.pages = pages }

  public var source: MemoryPages { MemoryPages(pages) }
}

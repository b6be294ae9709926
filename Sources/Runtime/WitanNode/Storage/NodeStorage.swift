import Witan

/// A node's disk. ``DataFolder`` is the usual one.
///
/// Each method returns once its data is on stable storage. A node calls the methods for the journal
/// and the archive on one thread, and those of `PageStore` on others, all between `open` and
/// `close`.
///
/// If there is no space, throw `DiskFullError`: the node doesn't vote until there is. After any
/// other error, above all a failed sync, the node ends: a second attempt could succeed although the
/// data is lost.
public protocol NodeStorage: PageStore {
  /// Opens the journal for this process alone, syncs it, and returns its records in order. Nil if
  /// it is missing, damaged or older than it was: the node then doesn't vote until that is safe.
  /// Keep such a journal aside when it is replaced. Throw if its format is unknown.
  func open() throws -> [[UInt8]]?
  /// Lets another process open the journal. Nothing follows.
  func close()
  /// Appends records to the journal. Returns its size in bytes.
  func append(_ records: [[UInt8]]) throws -> Int
  /// Replaces the journal atomically. Returns its size in bytes. The records may have all blocks of
  /// a window, and are encoded one by one.
  func replaceJournal(with records: some Sequence<[UInt8]> & Sendable) throws -> Int
  /// Appends records to the archive, which keeps them until this time of day.
  func archive(_ records: [[UInt8]], until end: Timestamp) throws
}

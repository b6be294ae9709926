/// Sessions by slot. Copies share unchanged pages, since a replica keeps the sessions of several
/// checkpoints.
struct SessionList: Equatable, Sendable {
  private static let pageSize = 16

  /// All pages but the last one are full.
  private var pages: [[Session]] = []
  private(set) var count = 0

  init(_ sessions: some Sequence<Session> = []) {
    for session in sessions { append(session) }
  }

  subscript(slot: Int) -> Session {
    get { pages[slot / Self.pageSize][slot % Self.pageSize] }
    set { pages[slot / Self.pageSize][slot % Self.pageSize] = newValue }
  }

  mutating func append(_ session: Session) {
    if count.isMultiple(of: Self.pageSize) { pages.append([]) }
    pages[pages.count - 1].append(session)
    count += 1
  }

  mutating func removeLast() -> Session {
    count -= 1
    let session = pages[pages.count - 1].removeLast()
    if pages[pages.count - 1].isEmpty { pages.removeLast() }
    return session
  }

  /// The changes from `base`, or from an empty list, to this one. Shared pages are skipped.
  func changes(since base: SessionList?) -> SessionChanges {
    let old = base?.pages ?? []
    var changed: [SessionChanges.Entry] = []
    for (index, page) in pages.enumerated() {
      let before = old.indices.contains(index) ? old[index] : []
      guard page != before else { continue }
      for (position, session) in page.enumerated()
      where !before.indices.contains(position) || before[position] != session {
        changed.append(.init(slot: index * Self.pageSize + position, session: session))
      }
    }
    return SessionChanges(isWhole: base == nil, count: count, entries: changed)
  }

  /// Applies changes. Returns an empty list if they don't fit, as in a damaged journal.
  func applying(_ changes: SessionChanges) -> SessionList {
    var list = changes.isWhole ? SessionList() : self
    while list.count > changes.count { _ = list.removeLast() }
    for entry in changes.entries {
      if entry.slot < list.count {
        list[entry.slot] = entry.session
      } else if entry.slot == list.count {
        list.append(entry.session)
      } else {
        return SessionList()
      }
    }
    return list.count == changes.count ? list : SessionList()
  }
}

/// The changes of the sessions since the journal's last checkpoint record.
struct SessionChanges: Equatable, Sendable {
  struct Entry: Equatable, Sendable {
    let slot: Int
    let session: Session
  }

  /// Whether this lists every session, so that no earlier record is needed.
  let isWhole: Bool
  /// The number of sessions afterwards. Higher slots are removed.
  let count: Int
  /// The changed sessions in ascending order of slots.
  let entries: [Entry]
}

extension SessionChanges.Entry: Canonical {
  func encode(to writer: inout ByteWriter) {
    writer.writeCount(slot)
    writer.write(session)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    slot = Int(try reader.readUInt32())
    session = try reader.read()
  }
}

extension SessionChanges: Canonical {
  func encode(to writer: inout ByteWriter) {
    writer.write(isWhole)
    writer.writeCount(count)
    writer.write(entries)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    isWhole = try reader.readFlag("whole sessions")
    count = Int(try reader.readUInt32())
    guard count <= SessionTable.countLimit else {
      throw .tooLong("sessions", count: count, limit: SessionTable.countLimit)
    }
    entries = try reader.readArray(
      "changed sessions", limit: count, minimumSize: 4 + Session.minimumSize)
    guard zip(entries, entries.dropFirst()).allSatisfy({ $0.slot < $1.slot }),
      entries.last.map({ $0.slot < count }) ?? true
    else { throw .notCanonical("changed sessions") }
  }
}

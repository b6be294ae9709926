import Glibc
import Synchronization
import Witan

/// Events in memory, in order. The log grows by chunks and never copies events to make room.
public struct EventLog: Sendable {
  /// The version of the binary format and of the numbers of ``EventKind``.
  public static let version: UInt8 = 1

  private var pieces: [EventPiece] = []
  public private(set) var count = 0
  /// A sentence about events that are missing because the file was cut short; nil for a complete
  /// log.
  public package(set) var shortfall: String?

  public init() {}

  /// Appends events that are later than all others in the log.
  public mutating func append(contentsOf events: some RandomAccessCollection<Event>) {
    let isDone: Void? = events.withContiguousStorageIfAvailable { append($0) }
    if isDone == nil { Array(events).withUnsafeBufferPointer { append($0) } }
  }

  private mutating func append(_ events: UnsafeBufferPointer<Event>) {
    var rest = events[...]
    while !rest.isEmpty {
      let used = count % EventPiece.capacity
      if used == 0 {
        pieces.append(EventPiece())
      } else if !isKnownUniquelyReferenced(&pieces[pieces.count - 1]) {
        // The chunk is shared with a copy of this log.
        pieces[pieces.count - 1] = EventPiece(pieces[pieces.count - 1], upTo: used)
      }
      let part = rest.prefix(EventPiece.capacity - used)
      pieces[pieces.count - 1].put(UnsafeBufferPointer(rebasing: part), at: used)
      count += part.count
      rest = rest.dropFirst(part.count)
    }
  }
}

extension EventLog: RandomAccessCollection {
  public var startIndex: Int { 0 }
  public var endIndex: Int { count }

  public subscript(index: Int) -> Event {
    precondition(index >= 0 && index < count, "there is an event at this place")
    return pieces[index / EventPiece.capacity].events[index % EventPiece.capacity]
  }
}

/// A chunk of 2 MB, aligned to a huge page: the kernel clears one huge page as fast as a few dozen
/// small ones, and 512 small ones would be needed. Freed chunks are reused.
private final class EventPiece: @unchecked Sendable {
  // Unchecked: only the log that owns the chunk writes to it.

  static let capacity = byteCount / Event.byteCount
  private static let byteCount = 2 << 20
  /// Addresses of free chunks.
  private static let spare = Mutex<[UInt]>([])
  private static let spareLimit = 4

  let events: UnsafeMutablePointer<Event>

  init() {
    let address = Self.spare.withLock { $0.popLast() }
    let memory = address.flatMap { UnsafeMutableRawPointer(bitPattern: $0) } ?? Self.allocate()
    events = memory.bindMemory(to: Event.self, capacity: Self.capacity)
  }

  convenience init(_ other: EventPiece, upTo count: Int) {
    self.init()
    events.initialize(from: other.events, count: count)
  }

  deinit {
    let address = UInt(bitPattern: events)
    let isKept = Self.spare.withLock { spare in
      guard spare.count < Self.spareLimit else { return false }
      spare.append(address)
      return true
    }
    if !isKept { UnsafeMutableRawPointer(events).deallocate() }
  }

  private static func allocate() -> UnsafeMutableRawPointer {
    let memory = UnsafeMutableRawPointer.allocate(byteCount: byteCount, alignment: byteCount)
    madvise(memory, byteCount, MADV_HUGEPAGE)
    return memory
  }

  func put(_ part: UnsafeBufferPointer<Event>, at place: Int) {
    guard let start = part.baseAddress else { return }
    (events + place).initialize(from: start, count: part.count)
  }
}

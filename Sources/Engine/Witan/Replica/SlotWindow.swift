/// The slots between the watermarks (OSDI '99 §4.2), and the decisions of one window below them.
///
/// The low watermark is the last stable checkpoint. The high watermark is one window above it, so
/// that a faulty leader can't exhaust the sequence numbers or the memory. The decisions below the
/// low watermark are kept for replicas that are behind, which may include this one. Storage grows
/// as needed, because most replicas never use more than a few slots.
struct SlotWindow: Sendable {
  /// A ring buffer of slots, from index 1 on, indexed by the low bits of the sequence. Element 0 is
  /// an empty slot, which is returned for sequences that have no storage yet.
  private var ring: [Slot]
  /// The number of sequences in the window.
  private let size: UInt64
  /// The low watermark.
  private(set) var low: SequenceNumber
  /// The highest sequence whose decision has been discarded: one window below the low watermark.
  private var floor: SequenceNumber

  private static let leastRoom = 8

  init(low: SequenceNumber, size: UInt64) {
    self.low = low
    self.size = size
    floor = Self.startOfWindow(below: low, size: size)
    ring = Array(repeating: Slot(), count: 1 + min(Self.leastRoom, Self.ringSize(for: size)))
    resetSlots(after: floor)
  }

  private static func startOfWindow(below low: SequenceNumber, size: UInt64) -> SequenceNumber {
    SequenceNumber(low.rawValue - min(low.rawValue, size))
  }

  /// The high watermark. It stays below `UInt64.max`, so that loops up to and including it
  /// terminate although sequence numbers saturate.
  var high: SequenceNumber {
    let (high, isBeyond) = low.rawValue.addingReportingOverflow(size)
    return SequenceNumber(rawValue: isBeyond || high == .max ? .max - 1 : high)
  }

  /// Whether a sequence is between the watermarks.
  @inline(__always)
  func contains(_ sequence: SequenceNumber) -> Bool {
    sequence.rawValue > low.rawValue && sequence.rawValue <= high.rawValue
  }

  /// Whether the decision at a sequence can be stored: it is in the window, or one window below it.
  @inline(__always)
  func canStoreDecision(at sequence: SequenceNumber) -> Bool {
    sequence > floor && sequence <= high
  }

  /// The index of a sequence's slot, or 0 if it has none.
  @inline(__always)
  private func index(of sequence: SequenceNumber) -> Int {
    let room = UInt64(truncatingIfNeeded: ring.count &- 1)
    guard sequence.rawValue &- floor.rawValue &- 1 < room else { return 0 }
    return 1 &+ Int(truncatingIfNeeded: sequence.rawValue & (room &- 1))
  }

  /// The slot of a sequence, for which `canStoreDecision(at:)` must be true. Writing to it grows
  /// the ring if necessary.
  subscript(sequence: SequenceNumber) -> Slot {
    @inline(__always)
    get {
      assert(canStoreDecision(at: sequence), "sequence \(sequence) is outside \(floor)...\(high)")
      return ring[index(of: sequence)]
    }
    @inline(__always)
    _modify {
      assert(canStoreDecision(at: sequence), "sequence \(sequence) is outside \(floor)...\(high)")
      if index(of: sequence) == 0 { makeRoom(for: sequence) }
      yield &ring[index(of: sequence)]
    }
  }

  func decision(at sequence: SequenceNumber) -> Decision? {
    canStoreDecision(at: sequence) ? self[sequence].decided : nil
  }

  @inline(__always)
  func isDecided(_ sequence: SequenceNumber) -> Bool {
    canStoreDecision(at: sequence) && self[sequence].isDecided
  }

  /// Moves the window up to a new stable checkpoint. It never moves down.
  mutating func advance(to sequence: SequenceNumber) {
    guard sequence > low else { return }
    var covered = low.next
    let oldEnd = end
    low = sequence
    floor = Self.startOfWindow(below: low, size: size)
    // Clear every slot that has fallen to the floor or below. The ring may be larger than two
    // windows, so such a slot isn't always reused at once, and would keep its blocks in memory.
    for index in 1..<ring.count where ring[index].sequence <= floor {
      ring[index].reuse(for: floor)
    }
    resetSlots(after: max(floor, oldEnd))
    // Slots that drop below the low watermark count no more votes. Hand their tallies' storage to
    // the slots that enter the window, to avoid new allocations.
    var entered = max(floor, oldEnd).next
    covered = max(covered, floor.next)
    while covered <= min(sequence, oldEnd) {
      let position = index(of: covered)
      ring[position].discardVotesAndLock()
      var prepares = VoteTally()
      var commits = VoteTally()
      swap(&prepares, &ring[position].prepares)
      swap(&commits, &ring[position].commits)
      if entered <= end {
        swap(&prepares, &ring[index(of: entered)].prepares)
        swap(&commits, &ring[index(of: entered)].commits)
      }
      covered = covered.next
      entered = entered.next
    }
  }

  /// The last sequence for which the ring currently has storage.
  private var end: SequenceNumber { min(high, floor.advanced(by: UInt64(ring.count - 1))) }

  private mutating func resetSlots(after sequence: SequenceNumber) {
    var next = sequence.next
    while next <= end {
      let position = index(of: next)
      ring[position].reuse(for: next)
      next = next.next
    }
  }

  /// The smallest power of two that is at least `count`.
  private static func ringSize(for count: UInt64) -> Int {
    1 << (UInt64.bitWidth - (max(count, 1) - 1).leadingZeroBitCount)
  }

  private mutating func makeRoom(for sequence: SequenceNumber) {
    guard canStoreDecision(at: sequence) else { return }
    var old = self
    let room = Self.ringSize(for: sequence.rawValue - floor.rawValue)
    ring = (0...room).map { _ in Slot() }
    for raw in floor.rawValue..<end.rawValue {
      let next = SequenceNumber(raw + 1)
      ring[index(of: next)].sequence = next
      if next <= old.end { swap(&ring[index(of: next)], &old.ring[old.index(of: next)]) }
    }
  }

  var blocks: [Block] { ring.flatMap(\.blocks) }

  /// The memory that the blocks of undecided slots occupy, in bytes.
  var undecidedBytes: Int {
    ring.indices.reduce(0) { $0 + (ring[$1].isDecided ? 0 : ring[$1].footprint) }
  }

  /// Discards the oldest decisions at or below the low watermark until the remaining ones fit in
  /// `bytes`. Decisions that this replica hasn't executed yet are always kept.
  mutating func trim(to bytes: Int, executed: SequenceNumber) {
    var sequence = min(low, end)
    var total = 0
    while sequence > floor {
      let position = index(of: sequence)
      total += ring[position].footprint
      if total > bytes, sequence <= executed { ring[position].reuse(for: sequence) }
      sequence = sequence.previous
    }
  }

  /// Starts a new epoch at the low watermark, with that epoch's window size. All slots above the
  /// watermark are cleared, and the decisions below it are kept.
  mutating func beginEpoch(size: UInt64) {
    let old = self
    self = SlotWindow(low: low, size: size)
    for raw in max(floor, old.floor).rawValue..<low.rawValue
    where old.isDecided(SequenceNumber(raw + 1)) {
      self[SequenceNumber(raw + 1)] = old[SequenceNumber(raw + 1)]
    }
  }

  /// Removes the proposals and votes of the previous view from all slots.
  mutating func forgetView() {
    for index in ring.indices { ring[index].forgetView() }
  }

  /// The raw sequence numbers between the watermarks, in order, as far as the ring has storage for
  /// them. The slots of later sequences are still empty.
  var sequences: Range<UInt64> {
    let first = low.next.rawValue
    return first..<max(first, end.next.rawValue)
  }

  /// Up to `count` of the window's sequences, starting at `first`.
  func sequences(from first: SequenceNumber, atMost count: UInt64) -> Range<UInt64> {
    sequences.clamped(to: first.rawValue..<first.advanced(by: count).rawValue)
  }
}

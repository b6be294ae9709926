import Witan

/// A model of the inbox with plain lists. It checks the guarantees to each sender, and nothing
/// about the implementation.
struct InboxModel {
  typealias Source = FrameSource

  /// Senders that take turns. All replicas that aren't members share a lane.
  private enum Lane: Hashable { case member(ReplicaID), strangers, client(UInt64) }

  private struct Frame {
    let number: Int
    let source: Source
    let size: Int
  }

  private struct Queue {
    var frames: [Frame] = []
    var bytes = 0
    /// The bytes that other lanes received since this lane's last turn.
    var overtaken: [Lane: Int] = [:]
    /// An upper bound for the bytes that the lane still owes for faults.
    var debt = 0
    /// The longest frame so far, an upper bound for the lane's savings.
    var longest = 0

    var isEmpty: Bool { frames.isEmpty }

    mutating func append(_ frame: Frame) {
      frames.append(frame)
      bytes += frame.size
      longest = max(longest, frame.size)
    }
  }

  /// More bytes than two turns.
  private static var turns: Int { 8_192 }

  private var inbox: Inbox<Int>
  private var members: Membership
  private var queues: [Lane: Queue] = [:]
  private var number = 0
  /// The bytes that clients received more than replicas while both were waiting, and the longest
  /// frame in that time.
  private var lead = 0
  private var longestSinceBoth = 0

  init(members: Membership, parameters: Parameters) {
    self.members = members
    inbox = Inbox(members: members, parameters: parameters)
  }

  /// A rough measure of the waiting frames by kind of sender.
  var posture: UInt64 {
    var posture: UInt64 = 0
    for (lane, queue) in queues where !queue.isEmpty {
      let index: UInt64 =
        switch lane {
        case .member: 0
        case .strangers: 1
        case .client: 2
        }
      let magnitude = UInt64(Int.bitWidth - queue.bytes.leadingZeroBitCount)
      posture += 1 << (index * 4) + magnitude << (12 + index * 8)
    }
    return posture
  }

  private func lane(of source: Source) -> Lane {
    switch source {
    case .replica(let id): members.seat(of: id) == nil ? .strangers : .member(id)
    case .client(let number): .client(number)
    }
  }

  // MARK: Adding frames

  /// Adds a frame and checks the response.
  mutating func send(_ length: Int, from source: Source) throws(Finding) {
    number += 1
    let lane = lane(of: source)
    let (count, bytes) = (inbox.count, inbox.bytes)
    let expected = expectation(length, from: lane)
    let overflow = inbox.add(number, bytes: length, from: source)
    try expect(
      expected?.contains(overflow) ?? true, "admission",
      "\(length) bytes of \(source): \(overflow.map { "\($0)" } ?? "kept")")
    if overflow == nil {
      let size = length + InboxRoom.overhead
      queues[lane, default: Queue()].append(Frame(number: number, source: source, size: size))
      if inbox.count != count + 1 { try forgetDisplaced() }
    } else {
      try expect(
        (inbox.count, inbox.bytes) == (count, bytes), "refusal",
        "a rejected frame changed the inbox"
      )
    }
    try expectTotals()
  }

  /// The allowed responses; nil if they depend on the space that replicas share.
  private func expectation(_ length: Int, from lane: Lane) -> [Inbox<Int>.DropReason?]? {
    let room = inbox.room
    let queue = queues[lane] ?? Queue()
    let size = length.addingReportingOverflow(InboxRoom.overhead).partialValue
    guard case .client = lane else {
      guard (0...room.replicaFrameBytes).contains(length) else { return [.tooLong] }
      // Each lane has its own space, whatever other senders do.
      if queue.frames.count < room.replicaFrames, queue.bytes + size <= room.replicaBytes {
        return [nil]
      }
      return size > 4_096 ? [nil, .crowded] : [nil, .tooMany, .tooMuch]
    }
    guard (0...room.clientFrameBytes).contains(length) else { return [.tooLong] }
    // A client may use all free space.
    var frames = room.clientFrames
    var bytes = room.clientBytes
    for (lane, queue) in queues {
      if case .client = lane {
        frames -= queue.frames.count
        bytes -= queue.bytes
      }
    }
    if frames == 0 || bytes < size { return [.crowded] }
    if queue.frames.count >= frames { return [.tooMany] }
    return queue.bytes + size > bytes ? [.tooMuch] : [nil]
  }

  /// Checks that only large frames of replicas were displaced.
  private mutating func forgetDisplaced() throws(Finding) {
    let kept = Set(waiting().map(\.number))
    for (lane, queue) in queues {
      for frame in queue.frames where !kept.contains(frame.number) {
        try expect(
          frame.size > 4_096 && !isClient(lane), "displaced",
          "\(frame.size) bytes of \(frame.source) was displaced")
      }
      var rest = queue
      rest.frames = queue.frames.filter { kept.contains($0.number) }
      rest.bytes = rest.frames.reduce(0) { $0 + $1.size }
      // The lane saved up for another frame.
      if rest.frames.first?.number != queue.frames.first?.number { rest.overtaken = [:] }
      queues[lane] = rest
    }
  }

  /// All waiting frames in order of service.
  private func waiting() -> [(number: Int, source: Source)] {
    var copy = inbox
    var all: [(number: Int, source: Source)] = []
    while let next = copy.next() { all.append((next.frame, next.source)) }
    return all
  }

  private func expectTotals() throws(Finding) {
    var count = 0
    var bytes = 0
    for queue in queues.values {
      count += queue.frames.count
      bytes += queue.bytes
    }
    try expect(
      (inbox.count, inbox.bytes) == (count, bytes), "total",
      "\(inbox.count) frames of \(inbox.bytes) bytes, not \(count) of \(bytes)")
    try expect(bytes <= inbox.room.bytes, "memory", "\(bytes) bytes of \(inbox.room.bytes)")
  }

  // MARK: Removing frames

  /// Removes the next frame and checks whose turn it was. Returns false if nothing waits.
  mutating func take() throws(Finding) -> Bool {
    let (peers, clients) = (waits(client: false), waits(client: true))
    guard let (number, source) = inbox.next() else {
      try expect(!peers && !clients, "service", "a waiting frame isn't served")
      return false
    }
    let lane = lane(of: source)
    guard var queue = queues[lane], let frame = queue.frames.first, frame.number == number,
      frame.source == source
    else { throw Finding("order", "\(number) of \(source) isn't the next frame") }
    try expectTurn(queue, frame)
    let othersWait = queues.contains { $0 != lane && !$1.isEmpty && isClient($0) == isClient(lane) }
    queue.frames.removeFirst()
    queue.bytes -= frame.size
    queue.overtaken = [:]
    // A lane that is alone doesn't pay its debt.
    if othersWait { queue.debt = 0 }
    queues[lane] = queue
    for other in queues.keys where other != lane && isClient(other) == isClient(lane) {
      if queues[other]?.isEmpty == false {
        queues[other]?.overtaken[lane, default: 0] += frame.size
      }
    }
    try expectHalves(frame, isClient: isClient(lane), bothWait: peers && clients)
    try expectTotals()
    return true
  }

  private func isClient(_ lane: Lane) -> Bool { if case .client = lane { true } else { false } }

  private func waits(client: Bool) -> Bool {
    queues.contains { isClient($0) == client && !$1.isEmpty }
  }

  /// Checks that no other lane received much more than this one since its last turn.
  private func expectTurn(_ queue: Queue, _ frame: Frame) throws(Finding) {
    for (lane, bytes) in queue.overtaken {
      let bound = frame.size + queue.debt + (queues[lane]?.longest ?? 0) + Self.turns
      try expect(
        bytes <= bound, "turn",
        "\(frame.source) waited with \(frame.size) bytes while \(lane) was served \(bytes)")
    }
  }

  /// Checks that replicas and clients share the service equally while both wait.
  private mutating func expectHalves(
    _ frame: Frame, isClient: Bool, bothWait: Bool
  ) throws(Finding) {
    guard bothWait else {
      lead = 0
      longestSinceBoth = 0
      return
    }
    lead += isClient ? frame.size : -frame.size
    longestSinceBoth = max(longestSinceBoth, frame.size)
    try expect(
      abs(lead) <= longestSinceBoth, "halves",
      "clients or replicas were served \(abs(lead)) bytes more")
  }

  // MARK: Members

  mutating func charge(_ rejection: Rejection, to replica: ReplicaID, isFault: Bool) {
    inbox.charge(rejection, to: .replica(replica))
    guard isFault else { return }
    let lane = lane(of: .replica(replica))
    queues[lane, default: Queue()].debt = min((queues[lane]?.debt ?? 0) + 1 << 14, 1 << 18)
  }

  /// Changes the members. Each sender's frames stay in order; some may be dropped for lack of
  /// space.
  mutating func beginEpoch(_ next: Membership) throws(Finding) {
    var known: [Int: Frame] = [:]
    for (lane, queue) in queues where !isClient(lane) {
      for frame in queue.frames { known[frame.number] = frame }
    }
    inbox.beginEpoch(next)
    members = next
    queues = queues.filter { isClient($0.key) }
    var last: [Source: Int] = [:]
    for (number, source) in waiting() {
      let lane = lane(of: source)
      guard !isClient(lane) else { continue }
      guard let frame = known[number], frame.source == source, last[source] ?? 0 < number else {
        throw Finding("epoch", "\(number) of \(source) is out of order")
      }
      last[source] = number
      queues[lane, default: Queue()].append(frame)
    }
    try expectTotals()
  }
}

import Witan
import WitanDraw

extension FuzzTarget {
  static let queue = FuzzTarget(
    "Queue", "The fair queue of frames, requests, queries and claims, while senders flood it.",
    drawing: QueueCase.self)
}

/// Senders add items, which are served, withdrawn and evicted.
struct QueueCase: DrawnCase {
  private enum Step: Sendable {
    case add(sender: Int, cost: Int, times: Int)
    case serve(times: Int)
    case withdraw(sender: Int, place: Int)
    case evict(room: Int, oldest: Bool)
  }

  private let steps: [Step]

  init?(drawing draw: inout Draw) {
    steps = draw.steps(about: 31, atMost: 64) { draw in
      let sender: Int = draw.integer(in: 0...QueueModel.senders - 1)
      let number: Int = draw.integer(in: 1...50)
      switch draw.integer(in: 0...7) {
      case 0...2:
        return .add(sender: sender, cost: draw.integer(in: 1...QueueModel.cost), times: number)
      case 3...5: return .serve(times: number)
      case 6: return .withdraw(sender: sender, place: number)
      default: return .evict(room: number * number, oldest: draw.chance(0.5))
      }
    }
    guard !steps.isEmpty else { return nil }
  }

  var description: String { steps.map { "\($0)" }.joined(separator: "\n") }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    var model = QueueModel()
    for step in steps {
      switch step {
      case .add(let sender, let cost, let times): for _ in 0..<times { model.add(cost, of: sender) }
      case .serve(let times): for _ in 0..<times { try model.serve() }
      case .withdraw(let sender, let place): try model.withdraw(at: place, of: sender)
      case .evict(let room, let oldest): try model.evict(beyond: room, oldest: oldest)
      }
      trace.record(model.sizes.reduce(0) { $0 << 8 | UInt64($1.leadingZeroBitCount) })
    }
    while model.sizes.contains(where: { $0 > 0 }) { try model.serve() }
  }
}

/// Plain lists beside the queue. An item's cost is also its size.
private struct QueueModel {
  static let senders = 4
  static let cost = 16

  private struct Item: Equatable {
    let number: Int
    let sender: Int
    let cost: Int
  }

  private var queue = FairQueue<Int, Item>()
  private var tickets: [FairQueue<Int, Item>.Ticket] = []
  private var lanes = [[Item]](repeating: [], count: senders)
  /// The service by which one sender is ahead of another, since both have been waiting.
  private var leads = [[Int]](repeating: [Int](repeating: 0, count: senders), count: senders)

  var sizes: [Int] { lanes.map { $0.reduce(0) { $0 + $1.cost } } }

  mutating func add(_ cost: Int, of sender: Int) {
    for other in lanes.indices where lanes[sender].isEmpty {
      leads[sender][other] = 0
      leads[other][sender] = 0
    }
    let item = Item(number: tickets.count, sender: sender, cost: cost)
    tickets.append(queue.append(item, of: sender, cost: cost, size: cost))
    lanes[sender].append(item)
  }

  mutating func serve() throws(FindingError) {
    guard let item = queue.next() else {
      return try expect(lanes.allSatisfy(\.isEmpty), "service", "a waiting item isn't served")
    }
    try expect(lanes[item.sender].first == item, "order", "\(item) isn't its sender's next one")
    lanes[item.sender].removeFirst()
    for other in lanes.indices where other != item.sender && !lanes[other].isEmpty {
      leads[item.sender][other] += item.cost
      leads[other][item.sender] -= item.cost
      // Each may be off by one item, and by the advance for its first one.
      let lead = leads[item.sender][other]
      try expect(lead <= 4 * Self.cost, "share", "\(item) is \(lead) ahead of sender \(other)")
    }
  }

  mutating func withdraw(at place: Int, of sender: Int) throws(FindingError) {
    guard !lanes[sender].isEmpty else { return }
    let item = lanes[sender].remove(at: place % lanes[sender].count)
    let removed = [queue.remove(tickets[item.number]), queue.remove(tickets[item.number])]
    try expect(removed == [item, nil], "ticket", "the ticket of \(item) gave \(removed)")
  }

  mutating func evict(beyond room: Int, oldest: Bool) throws(FindingError) {
    while let item = queue.evict(beyond: room, oldest: { _ in oldest }) {
      let sizes = sizes
      let lane = lanes[item.sender]
      try expect(
        sizes.reduce(0, +) > room && sizes[item.sender] == sizes.max()
          && item == (oldest ? lane.first : lane.last), "eviction", "\(item) of \(sizes)")
      lanes[item.sender].removeAll { $0 == item }
    }
    try expect(
      queue.size == sizes.reduce(0, +) && queue.size <= room, "memory", "\(queue.size) of \(room)")
  }
}

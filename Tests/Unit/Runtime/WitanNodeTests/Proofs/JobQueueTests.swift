import Testing
import Witan
import WitanProofs
import WitanPropertyKit

@testable import WitanClient
@testable import WitanNode
@testable import WitanNodeProofs

struct JobQueueTests {
  @Test func `urgent claims come first, each kind in order of arrival`() async {
    await property { draw in try await draw.follow(JobQueueSpecification.self, steps: 0...60) }
  }
}

/// Two lists of numbered claims.
private struct JobQueueSpecification: Specification {
  enum Command { case append(count: Int, isUrgent: Bool), next }

  var urgent: [Int] = []
  var others: [Int] = []
  var last = 0

  func command(_ draw: inout Draw) throws -> Command {
    try draw(.booleans(true: 0.3))
      ? .append(count: draw.integer(in: 1...4), isUrgent: draw(.booleans())) : .next
  }

  /// An empty queue would block.
  func allows(_ command: Command) -> Bool {
    if case .next = command { !urgent.isEmpty || !others.isEmpty } else { true }
  }

  mutating func apply(_ command: Command) -> Int? {
    switch command {
    case .append(let count, let isUrgent):
      let new = last + 1...last + count
      if isUrgent { urgent += new } else { others += new }
      last += count
      return nil
    case .next: return urgent.isEmpty ? others.removeFirst() : urgent.removeFirst()
    }
  }

  static func makeSystem() -> (queue: JobQueue, last: Int) { (JobQueue(), 0) }

  static func perform(_ command: Command, on system: inout (queue: JobQueue, last: Int)) throws
    -> Int?
  {
    switch command {
    case .append(let count, let isUrgent):
      let question = WorkerQuestion(
        claim: try Claim("claim", script: []), isOffer: !isUrgent)
      let jobs = (system.last + 1...system.last + count).map { number in
        JobQueue.Job(
          question: question,
          settled: { MeasuredRuling(Ruling(.proved), wall: Micros(UInt64(number))) },
          completion: { _ in })
      }
      system.queue.append(jobs, isUrgent: isUrgent)
      system.last += count
      return nil
    case .next:
      return system.queue.next(whenEmpty: {}, whenIdle: {})?.settled().map { Int($0.wall.rawValue) }
    }
  }
}

import Testing

@testable import WitanCommand
@testable import WitanLaboratory

struct OrderedWorkTests {
  @Test(arguments: [1, 3, 8])
  func `results are delivered in the order of the tasks`(size: Int) throws {
    var next = 0
    var results: [Int] = []
    try OrderedWork(size: size).run({ () -> Int? in
      defer { next += 1 }
      return next < 100 ? next : nil
    }) { number in
      // Earlier tasks take longer.
      (0..<(100 - number) * 20).reduce(number) { $0 ^ $1 } & 0 + number
    } deliver: { task, result in
      #expect(task == result)
      results.append(result)
      return true
    }
    #expect(results == Array(0..<100))
  }

  @Test func `work ends when the receiver returns false`() throws {
    var count = 0
    try OrderedWork(size: 4).run({ 1 }) {
      $0
    } deliver: { _, _ in
      count += 1
      return count < 10
    }
    #expect(count == 10)
  }

  @Test func `without tasks nothing is delivered`() throws {
    try OrderedWork(size: 2).run({ nil as Int? }) {
      $0
    } deliver: { _, _ in
      Issue.record("there is no result")
      return true
    }
  }
}

import Foundation
import Testing
import WitanDraw
import WitanFuzzTargets
import WitanTestSupport

// The code in the guide to fuzzing.
// <!-- target -->
struct TillCase: DrawnCase {
  private enum Step { case put(UInt64), take(UInt64), restart }

  private let steps: [Step]

  /// Only draws the case: mutators draw far more cases than are run.
  init?(drawing draw: inout Draw) {
    steps = draw.steps(about: 10, atMost: 100) { draw in
      switch draw.integer(in: 0...4) {
      case 0, 1: .put(draw.integer(in: 0...1_000))
      case 2, 3: .take(draw.integer(in: 0...1_000))
      default: .restart
      }
    }
  }

  /// Printed with a finding.
  var description: String { steps.map { "\($0)" }.joined(separator: "\n") }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    var till = Till()
    var model: UInt64 = 0
    for (index, step) in steps.enumerated() {
      switch step {
      case .put(let sum):
        till.put(sum)
        model += sum
      case .take(let sum):
        let isTaken = till.take(sum)
        guard isTaken == (sum <= model) else { throw FindingError("credit", "\(sum) of \(model)") }
        if isTaken { model -= sum }
      case .restart: till = Till(snapshot: till.snapshot)
      }
      guard till.sum == model else { throw FindingError("sum", "\(till.sum) instead of \(model)") }
      // Inputs that reach a new state are kept, and others continue from this step.
      trace.record(UInt64(model.bitWidth - model.leadingZeroBitCount), after: index + 1)
    }
  }
}
// <!-- target -->

/// A till whose snapshots have twelve bits only.
struct Till {
  private(set) var sum: UInt64 = 0

  init() {}

  init(snapshot: [UInt8]) { sum = UInt64(snapshot[0]) | UInt64(snapshot[1] & 15) << 8 }

  var snapshot: [UInt8] {
    [UInt8(truncatingIfNeeded: sum), UInt8(truncatingIfNeeded: sum >> 8)]
  }

  mutating func put(_ amount: UInt64) { sum += amount }

  mutating func take(_ amount: UInt64) -> Bool {
    guard amount <= sum else { return false }
    sum -= amount
    return true
  }
}

struct OwnTargetTests {
  private static let target = FuzzTarget("Till", "A till.", drawing: TillCase.self)

  @Test("The article's code compiles")
  func article() throws {
    let here = URL(filePath: #filePath)
    let article = URL(inRepository: "Sources/Documentation/Test/Fuzzing.md")
    func marked(_ file: URL) throws -> Substring? {
      let parts = try String(contentsOf: file, encoding: .utf8)
        .split(separator: "<!-- target -->", omittingEmptySubsequences: false)
      return parts.dropFirst().first
    }
    func code(_ text: Substring?) -> [Substring] {
      (text ?? "").split(separator: "\n").filter { !$0.hasPrefix("```") && $0 != "// " }
    }
    #expect(try code(marked(article)) == code(marked(here)))
    #expect(try !code(marked(here)).isEmpty)
  }

  @Test(
    "A search finds the fault and shrinks it")
  func search() throws {
    let mutator = try #require(Self.target.mutator)
    var random = Draw(seed: 8)
    var corpus: [[UInt8]] = [[]]
    var known: Set<UInt64> = []
    var found: [UInt8]?
    for _ in 0..<4_000 where found == nil {
      guard let parent = random.pick(corpus) else { continue }
      let child =
        random.chance(0.3)
        ? mutator.crossed(parent, random.pick(corpus) ?? [], seed: random.next(), limit: 4_096)
        : mutator.mutated(parent, seed: random.next(), limit: 4_096)
      var trace = StateTrace()
      if case .found = Self.target.run(child, noting: &trace) { found = child }
      if trace.visits.contains(where: { known.insert($0.state).inserted }) { corpus.append(child) }
    }
    let bytes = try #require(found)
    let small = try #require(Self.target.shrunk(bytes, budget: 5_000))
    let lines = try #require(Self.target.description(of: small)).split(separator: "\n")
    // Five deposits of up to 1,000 exceed twelve bits, and a restart loses the rest.
    #expect((6...12).contains(lines.count))
    #expect(lines.last == "restart")
  }

  @Test("Shrinking removes needless steps, however many choices they have")
  func needlessSteps() {
    struct Rows: DrawnCase {
      let rows: [[UInt64]]

      init(drawing draw: inout Draw) {
        rows = draw.steps(about: 10, atMost: 100) { draw in
          (0..<4).map { _ in draw.choice(upTo: 9) }
        }
      }

      var description: String { "\(rows)" }

      func check(_ trace: inout StateTrace) throws(FindingError) {
        if rows.contains([2, 3, 4, 5]) { throw FindingError("row", description) }
      }
    }
    let target = FuzzTarget("Rows", "Rows of digits.", drawing: Rows.self)
    let needless = [UInt8](repeating: 1, count: 50)
    #expect(target.shrunk(needless + [1, 2, 3, 4, 5] + needless, budget: 100) == [1, 2, 3, 4, 5])
  }
}

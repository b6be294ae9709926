import Foundation
import Testing
import Witan
import WitanTestSupport

@testable import WitanSimulation

/// Adversaries within the fault bound are tolerated on an unreliable network. `WITAN_CASES=2000
/// swift test -c release -Xswiftc -enable-testing --filter ToleranceTests` runs all cases, then
/// repeats them with other seeds.
struct ToleranceTests {
  /// A case and its seed.
  struct Case: Sendable, CustomTestStringConvertible {
    let tolerated: ToleranceCase
    let seed: UInt64
    var testDescription: String { "\(tolerated), seed \(seed)" }

    static let some: [Case] = {
      let wanted = ProcessInfo.processInfo.environment["WITAN_CASES"].flatMap { Int($0) } ?? 0
      let all = ToleranceCase.all
      return (0..<(wanted > 0 ? wanted : ToleranceCase.sample.count)).map {
        Case(tolerated: all[$0 % all.count], seed: UInt64($0))
      }
    }()
  }

  @Test(.sweep, arguments: Case.some.sweep(every: 12))
  func `adversaries within the fault bound are tolerated`(item: Case)
    throws
  {
    let scenario = item.tolerated.scenario(seed: item.seed)
    var story = try StoryRun(scenario)
    let flaws = story.flaws(in: [.safe, .live])
    #expect(flaws.isEmpty, "\(scenario)")
  }

  @Test func `the sample contains every adversary alone and in a pair`() {
    let names = Set(Adversaries.all.map(\.name))
    let (alone, pairs) = (
      ToleranceCase.sample.filter { $0.adversaries.count == 1 },
      ToleranceCase.sample.filter { $0.adversaries.count == 2 }
    )
    #expect(Set(alone.flatMap(\.adversaries)) == names)
    #expect(Set(pairs.flatMap(\.adversaries)) == names)
    #expect(Set(ToleranceCase.sample.map(\.weights)) == Set(ToleranceCase.networks))
    // Alone on every network, and in pairs where two are tolerated.
    let couples = names.count * (names.count - 1) / 2
    #expect(ToleranceCase.all.count == names.count * 9 + couples * 6)
    #expect(Set(ToleranceCase.all).count == ToleranceCase.all.count)
  }
}

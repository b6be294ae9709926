import Testing
import Witan
import WitanTesting
import WitanText

struct ScenarioSpaceTests {
  @Test(
    arguments: Profile.allCases.filter { !$0.exceedsFaultBound && !$0.choosesClusters }, [0, 3])
  func `each scenario meets the constraints`(_ profile: Profile, faulty: Int) throws {
    let space = try ScenarioSpace(profile, replicas: 10, faulty: faulty, loss: 0.05...0.2)
    for scenario in (1...40).map({ space.scenario(seed: $0) }) {
      #expect(scenario.replicas == 10 && (0.05...0.2).contains(scenario.quality.loss))
      #expect(
        Set(scenario.adversaries.flatMap(\.machines)).count == faulty && scenario.isWithinFaultBound
      )
      #expect(try Scenario(parsing: scenario.description, in: Catalogue()) == scenario)
    }
  }

  @Test func `impossible constraints are refused`() {
    let error = #expect(throws: WitanError.self) { try ScenarioSpace(replicas: 10, faulty: 4) }
    #expect(error?.description.contains("10 replicas can't tolerate 4 faulty ones") == true)
    #expect(throws: WitanError.self) { try ScenarioSpace(replicas: 3) }
    #expect(throws: WitanError.self) { try ScenarioSpace(faulty: -1) }
    #expect(throws: WitanError.self) { try ScenarioSpace(loss: 0...1) }
    #expect(throws: WitanError.self) { try ScenarioSpace(.forks, replicas: 4) }
  }

  @Test func `a failing property reports a shrunk scenario`() {
    let text = "blocks 2\nduplicate 0.1\nadversary twins on 0,1"
    let report = examine { draw in
      try draw.requireNoViolation(
        in: Generator { _ in try Scenario(parsing: text, in: Catalogue()) })
    }
    let shrunk = report.failures.first?.drawn.first
    #expect(
      shrunk?.contains("adversary twins") == true && shrunk?.contains("duplicate") == false,
      "\(report)")
  }

  @Test func `an adversary that is demanded is in each scenario, also after shrinking`() {
    struct Mute: Adversary {}
    func report(faulty: Int?) -> PropertyReport {
      examine { draw in
        let scenario = try draw(.scenarios(faulty: faulty, including: .init("mute", Mute())))
        try expect(scenario.description.contains("adversary mute"), "it is missing")
        try expect(scenario.faults.count < 3, "there are three faults")
      }
    }
    let failures = report(faulty: nil).failures
    #expect(failures.map(\.failure.message) == ["there are three faults"])
    #expect((failures.first?.drawn.first?.count { $0 == "\n" } ?? .max) <= 6, "\(failures)")
    #expect("\(report(faulty: 0))".contains("no replica for the adversary mute"))
  }
}

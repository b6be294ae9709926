import Testing
import Witan
import WitanSimulation
import WitanSystem
import WitanTestSupport
import WitanText

/// What the commands say about a network's faults is what the simulator finds.
struct ToleranceTextTests {
  private static let networks: [[UInt64]] =
    (1...10).map { Array(repeating: 1, count: $0) } + [
      [2, 1, 1, 1, 1], [10, 1, 1], [3, 3, 1, 1, 1], [3, 2, 2, 2, 2], [2, 2, 2, 2, 2, 2, 1, 1],
    ]

  @Test(arguments: networks)
  func `a network survives the faults that it is told, and no further one`(powers: [UInt64]) throws
  {
    let folder = try TemporaryFolder()
    let keys = try powers.map { _ in try Ed25519.SecretKey.generate().publicKey }
    let members = zip(keys, powers).enumerated().map {
      Member(id: ReplicaID(UInt32($0)), key: $1.0, power: VotingPower($1.1))
    }
    let path = folder.path("genesis")
    try TextFile.write(Genesis(name: "test", members: members).encoded, to: path)
    let shown = try JSON(parsing: Session(line: "network show --genesis \(path) --json").output)
    let tolerated = Int(try #require(shown["faultyTolerated"]?.unsigned))
    let warning = shown["faultWarning"]?.string

    // The members with the most power come first.
    func isLive(without down: Range<Int>) throws -> Bool {
      try run(powers) { $0.faults = [Fault(.crash(NodeSet(down)), from: 0)] }.isLive
    }
    #expect(try isLive(without: 0..<tolerated))
    #expect(try !isLive(without: 0..<tolerated + 1))
    for adversary in ["twins", "equivocating-leader"] where tolerated > 0 {
      let result = try run(powers) {
        $0.adversaries = [AdversaryRole(adversary, machines: NodeSet(0..<tolerated))]
      }
      #expect(result.isSafe, "\(adversary)")
    }
    #expect((warning != nil) == (tolerated == 0))
    for index in powers.indices where tolerated == 0 {
      let isNamed = ["none may fail", "r\(index)"].contains { warning?.contains($0) == true }
      #expect(try isLive(without: index..<index + 1) != isNamed, "r\(index)")
    }

    let doctor = Session(line: "node doctor --genesis \(path)").errors
    #expect(doctor.contains(warning ?? "may") == (warning != nil))
    guard Set(powers) == [1] else { return }
    let list = keys.map(\.hex).joined(separator: ",")
    let created = try JSON(
      parsing: Session(line: "network create --keys \(list) --out \(path)2 --json").output)
    for key in ["faultyTolerated", "faultWarning"] { #expect(created[key] == shown[key]) }
  }

  private func run(_ powers: [UInt64], adjusting adjust: (inout Scenario) -> Void) throws -> (
    isSafe: Bool, isLive: Bool
  ) {
    var scenario = Scenario()
    scenario.replicas = powers.count
    scenario.weights = powers
    scenario.clients = 4
    scenario.blocks = 3
    scenario.viewTimeout = .milliseconds(500)
    scenario.limit = .seconds(20)
    adjust(&scenario)
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    return (run.violations.isEmpty, outcome.decidedAt != nil)
  }
}

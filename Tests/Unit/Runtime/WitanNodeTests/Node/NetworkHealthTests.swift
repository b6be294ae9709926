import Testing
import Witan
import WitanClient
import WitanCrypto
import WitanText

@testable import WitanNode

struct NetworkHealthTests {
  /// What some members say besides that they vote; the tolerated failures; and the problems.
  private static let cases: [([ReplicaID: String], Int?, [String])] = [
    ([:], 1, []),
    ([3: #""unheard": [0, 1, 2]"#], 0, ["r3 is cut off from r0, r1 and r2"]),
    ([0: #""unheard": [3]"#, 1: #""unheard": [3]"#], 0, ["r3 is cut off from r0 and r1"]),
    // A liar can't put the blame on another member.
    ([0: #""unheard": [3, 99], "convicted": [1]"#], 0, ["r0 is cut off from r3"]),
    ([0: #""convicted": [1]"#, 2: #""convicted": [1]"#], 0, ["r1 is proven to be faulty"]),
    (
      [2: #""unheard": [0, 1]"#, 3: #""unheard": [0, 1]"#], nil,
      ["r2 is cut off from r0 and r1", "r3 is cut off from r0 and r1"]
    ),
    ([1: #""clockOffsetMillis": -9000"#], 0, ["the clock of r1 is 9s behind"]),
    ([1: #""clockOffsetMillis": 2000"#], 1, []),
    ([1: #""lagMillis": 1900"#], 1, []),
    ([1: #""lagMillis": 5400"#], 0, ["r1 is 5s behind"]),
    // Slow members still form a quorum.
    (
      [1: #""lagMillis": 2000"#, 2: #""lagMillis": 3000"#], 0,
      ["r1 is 2s behind", "r2 is 3s behind"]
    ),
    // The observer's own clock doesn't matter.
    (
      Dictionary(
        uniqueKeysWithValues: (0..<4).map { (ReplicaID($0), #""clockOffsetMillis": 1e30"#) }), 1, []
    ),
  ]

  @Test(arguments: cases)
  func `health follows from who reaches whom, and from the clocks`(
    reports: [ReplicaID: String], tolerated: Int?, problems: [String]
  ) throws {
    let authority = SimulatedAuthority(seed: 1)
    let members = (0..<4).map {
      Member(id: ReplicaID($0), key: authority.signer(UInt64($0)).publicKey)
    }
    var statuses: [ReplicaID: JSON] = [:]
    for member in members {
      statuses[member.id] = try JSON(
        parsing: #"{"votes": true\#(reports[member.id].map { ", \($0)" } ?? "")}"#)
    }
    let health = NetworkHealth(of: try Membership(members), statuses: statuses)
    #expect(health.toleratedFailures == tolerated)
    #expect(health.problems == problems)
  }

  @Test func `a lag counts from when more than f members had the next block`() throws {
    let authority = SimulatedAuthority(seed: 1)
    let members = try Membership(
      (0..<4).map { Member(id: ReplicaID($0), key: authority.signer(UInt64($0)).publicKey) })
    var frontier = ExecutionFrontier()
    for second in UInt64(1)...9 {
      let block = SequenceNumber(10 * second)
      frontier.record([0: block, 1: block, 2: 5, 3: 1_000], among: members, at: .seconds(second))
    }
    let lags = ([5, 39, 40, 90] as [SequenceNumber]).map {
      frontier.lag(after: $0, at: .seconds(9))
    }
    #expect(lags == [.seconds(8), .seconds(5), .seconds(4), 0])
  }
}

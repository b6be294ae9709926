import Foundation
import Testing
import WitanEventFiles
import WitanEvents
import WitanTestSupport
import WitanText

@testable import WitanCommand
@testable import WitanRollupEvents

/// `witan events inactivity`, `witan events summary` and `witan report` read missed attestations from one
/// `DutyBook`, so they can't contradict each other.
struct DutyAgreementTests {
  private func answers(_ line: String) throws -> [JSON] {
    let session = Session(line: "\(line) --json")
    #expect(session.code == .success, "\(session.errors)")
    return try session.output.split(separator: "\n").map { try JSON(parsing: $0) }
  }

  @Test(.sweep) func `all commands agree on missed attestations where blocks are invalid`() throws {
    let folder = try TemporaryFolder()
    let file = folder.path("run.sqlite")
    let run = Session(line: "rollup --invalid-blocks 5 --seed 6 --events \(file)")
    #expect(run.code == .success, "\(run.errors)")
    let log = try EventLog(contentsOf: file)
    let node = try #require(log.listeners.first)

    var expected: [UInt64: (due: Double, missed: Double)] = [:]
    for epoch in try answers("events \(file) summary --validator \(node)") {
      for member in epoch["members"]?.array ?? [] {
        let validator = try #require(member["validator"]?.unsigned)
        expected[validator, default: (0, 0)].due += member["expected"]?.real ?? 0
        expected[validator, default: (0, 0)].missed += member["missed"]?.real ?? 0
      }
    }
    let inactive = try #require(
      try answers("events inactivity \(file) --node \(node)").first?["validators"]?.array)
    let keys = keys(in: log)
    #expect(!inactive.isEmpty && inactive.count < 50)
    for entry in inactive {
      let validator = try #require(entry["address"]?.string.flatMap { keys[$0] })
      let (due, missed) = try #require(expected[validator])
      #expect(entry["missedAttestationsRate"]?.real == (due == 0 ? 0 : missed / due))
    }

    #expect(Session(line: "report \(file) --out \(folder.path("run.html"))").code == .success)
    let page = try folder.text("run.html")
    let table = try #require(
      page.components(separatedBy: "<h2").first { $0.contains(">Validators</h2>") })
    var reported = 0
    for row in table.components(separatedBy: "<tr>").dropFirst(2) {
      let numbers = row.matches(of: /<td[^>]*>([0-9,]+)</).compactMap { UInt64($0.output.1) }
      let (due, missed) = try #require(expected[numbers[0]])
      #expect(Double(numbers[1]) == due && Double(numbers[3]) == missed, "validator \(numbers[0])")
      reported += 1
    }
    #expect(reported == expected.count)
  }

  private func keys(in log: EventLog) -> [String: UInt64] {
    var keys: [NodeID: Fingerprint] = [:]
    for event in log where event.kind == .validatorKey {
      keys[event.subject, default: Fingerprint()].add(event)
    }
    return Dictionary(
      uniqueKeysWithValues: keys.map { ($0.value.description, UInt64($0.key.rawValue)) })
  }
}

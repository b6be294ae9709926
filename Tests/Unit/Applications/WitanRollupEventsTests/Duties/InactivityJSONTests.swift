import Testing
import Witan

@testable import WitanEvents
@testable import WitanRollupEvents
@testable import WitanText

struct InactivityJSONTests {
  private func answer(withKeys: Bool) throws -> JSON {
    var story = DutyScenario()
    story.tell([1, 2], [.init(leader: 1, onL1: 1, signed: [1])])
    var watch = InactivityWatch(trusting: DutyScenario.node)
    watch.add(Event(.simulationStart, at: 0, value: 3))
    if withKeys {
      let key = try #require(Fingerprint([UInt8](0..<32)))
      for event in key.events(like: Event(.validatorKey, at: 0, subject: NodeID(2))) {
        watch.add(event)
      }
    }
    watch.add(contentsOf: story.events)
    watch.add(Event(.l1Block, at: .seconds(12), value: 7))
    watch.add(Event(.pendingBlock, at: .seconds(12), slot: 0, actor: NodeID(1), value: 3))
    let hash = try #require(Fingerprint([UInt8](repeating: 0xAB, count: 32)))
    for event in hash.events(like: Event(.blockHash, at: .seconds(12))) { watch.add(event) }
    watch.add(Event(.simulationEnd, at: .seconds(12)))
    return watch.report().json
  }

  @Test func `the answer has the members of node_getSlashable`() throws {
    let hash = "0x" + String(repeating: "ab", count: 32)
    #expect(
      try answer(withKeys: false) == [
        "synchedTo": ["l1Block": 7, "l2Block": 3, "l2BlockHash": .string(hash)],
        "validators": [
          [
            "address": "0x02", "lastBlockProposedAt": nil, "lastBlockAttestedAt": nil,
            "missedAttestationsStreak": 1, "missedProposalsStreak": 0,
            "missedProposalsRate": 0.0, "missedAttestationsRate": 1.0,
            "joinedAt": "1970-01-01T00:00:00Z",
            "why": [
              [
                "slot": 0, "missed": "attestation",
                "event": [
                  "event_type": "L2_PENDING_BLOCK_PROCESSED", "timestamp_ms": 12_000.0, "actor": 1,
                ],
              ]
            ],
          ]
        ],
      ])
  }

  @Test func `an address is the key that was recorded`() throws {
    let address = try answer(withKeys: true)["validators"]?.array?.first?["address"]
    #expect(address == "0x000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f")
  }

  @Test func `dates follow the calendar`() {
    for (seconds, date) in [
      (0, "1970-01-01T00:00:00Z"), (951_782_399, "2000-02-28T23:59:59Z"),
      (951_782_400, "2000-02-29T00:00:00Z"), (951_868_800, "2000-03-01T00:00:00Z"),
      (1_735_693_261, "2025-01-01T01:01:01Z"), (4_107_542_400, "2100-03-01T00:00:00Z"),
    ] as [(UInt64, String)] {
      #expect(Micros.seconds(seconds).date == date)
    }
    #expect(Micros(.max).date.hasPrefix("586524-"))
  }
}

import Testing
import Witan
import WitanDraw

@testable import WitanEvents

struct EventTests {

  /// A change requires a new version of event files.
  @Test func `events keep their size, and kinds their unique names and contiguous numbers`() {
    #expect(
      EventKind.allCases.map(\.name) == [
        "SIMULATION_START", "SIMULATION_END", "EPOCH_START", "EPOCH_END", "SLOT_START", "SLOT_END",
        "COMMITTEE_SELECTED", "COMMITTEE_MEMBER", "PROPOSER_ASSIGNED", "BLOCK_PROPOSED",
        "BLOCK_RECEIVED_P2P", "ATTESTATION_CREATED", "ATTESTATION_RECEIVED_P2P",
        "ATTESTATION_RECEIVED_L1", "L1_SUBMISSION", "L1_FINALIZED", "NODE_ONLINE", "NODE_OFFLINE",
        "MESSAGE_DROPPED", "L2_PENDING_BLOCK_PROCESSED", "L2_PROVEN_BLOCK_PROCESSED",
        "L2_FINALIZED_BLOCK", "CALL_REFUSED", "L1_BLOCK", "L1_REORGANISED", "TX_SUBMITTED",
        "PROOF_STARTED", "PROOF_FINISHED", "WORLD_STATE_ADVANCED", "BLOCK_PREPARED",
        "BLOCK_VERIFIED", "SIGNATURES_COLLECTED", "REWARD_PAID", "SLASHED", "EQUIVOCATION_SEEN",
        "PARTITION_CHANGED", "PRESENCE_DECLARED", "NODE_SYNCED", "L1_FEE_PAID", "MESH_LINK",
        "SIDE_TAKEN", "VALIDATOR_KEY", "L2_BLOCK_HASH",
        "NETWORK_BEGAN", "MACHINE_PRESENT", "MACHINE_STARTED", "MACHINE_DIED", "MACHINE_HALTED",
        "MACHINE_RESUMED", "MACHINE_PARTED", "FAULT_PLANNED", "EPOCH_ENTERED", "MEMBER_SEATED",
        "MEMBERS_REFUSED", "VIEW_ENTERED", "VIEW_AWAITED", "LEADER_SUSPECTED", "MESSAGE_SENT",
        "MESSAGE_RECEIVED",
        "MESSAGE_LOST", "MESSAGE_REFUSED", "REQUEST_RECEIVED", "TIMER_FIRED", "PROPOSAL_ACCEPTED",
        "PROPOSAL_REFUSED", "PREPARED", "DECIDED", "DECISION_SIGNED", "EXECUTED", "CLAIMS_PROVED",
        "CHECKPOINT_REACHED", "CHECKPOINT_STABLE", "TRANSFER_STARTED", "STATE_INSTALLED",
        "STATE_RESTORED", "STATE_DIVERGED", "MEMPOOL_CHANGED", "FAULT_PROVED", "EVIDENCE_PIECE",
        "VERDICT_GIVEN", "REQUEST_SENT", "READ_ASKED", "REPLY_SENT", "ASKING_ENDED", "MISBEHAVED",
        "VIOLATION_FOUND", "RUN_JUDGED", "SCENARIO_RUN", "TEXT_PIECE",
      ])
    #expect(EventKind.networkBegan.rawValue == 64 && EventKind.askingEnded.rawValue == 104)
    let kinds = EventKind.allCases
    #expect(Set(kinds.map(\.name)).count == kinds.count)
    for part in [kinds.filter { !$0.isOfReplicas }, kinds.filter(\.isOfReplicas)] {
      let numbers = part.map { Int($0.rawValue) }
      #expect(numbers == Array(numbers[0]..<numbers[0] + part.count))
    }
    #expect(MemoryLayout<Event>.size == 48 && MemoryLayout<Event>.stride == 48)
  }

  @Test func `events are sorted by time, and stable for equal times`() {
    for seed in UInt64(0)..<40 {
      var draw = Draw(seed: seed)
      let reach: UInt64 = [1, 10, 5_000, 40_000_000_000][Int(seed % 4)]
      let most = seed < 36 ? 400 : 9_000
      let events = (0..<UInt64(draw.integer(in: 0...most))).map { number in
        Event(.slotStart, at: Micros(1_000 + draw.integer(in: 0...reach)), value: number)
      }
      var sorter = EventSorter()
      var released: [Event] = []
      for event in events { sorter.record(event) }
      let middle = Micros(1_000 + reach / 2)
      sorter.release(before: middle) { released += $0 }
      #expect(released.allSatisfy { $0.time < middle })
      sorter.release(before: Micros(.max)) { released += $0 }
      // Numbers are in the order of recording.
      let expected = events.sorted {
        $0.time == $1.time ? $0.value < $1.value : $0.time < $1.time
      }
      #expect(released == expected)
    }
  }
}

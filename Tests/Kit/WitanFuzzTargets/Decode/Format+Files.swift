import Witan
import WitanCrypto
import WitanDraw
import WitanEvents
import WitanLedger
import WitanLedgerSimulation
import WitanProofs
import WitanShrinking
import WitanSimulation
import WitanText

extension Format {
  static let addresses: [Format] = [
    Format(
      SignedAddress<ReplicaID>.self,
      examples: [
        SignedAddress(signedBy: Example.network.client(0), network: .zero, address: 1, sequence: 2)
      ])
  ]

  static let texts: [Format] = [
    .text("Scenario", example: Example.scenario) {
      try? Scenario(parsing: $0)
    } writing: {
      $0.description
    },
    .text("Choices", example: Choices([0, 1, 128, .max]).token) {
      Choices(token: $0)
    } writing: {
      $0.token
    },
    Format(
      "ClaimFile", examples: [ClaimFile.text(of: try Example.claim.claim)]
    ) { (bytes) throws(FindingError) in
      guard let file = try? ClaimFile(bytes, title: "") else { return false }
      let written = ClaimFile.text(of: file.claim)
      guard let again = try? ClaimFile(written, title: "") else {
        throw FindingError(
          "round trip", "a claim file can't be parsed: \(String(decoding: written, as: UTF8.self))")
      }
      try expect(again.claim == file.claim, "round trip", "a claim file parses to another claim")
      return true
    },
  ]

  // MARK: States

  static let states: [Format] = [
    Format(Page.self, examples: TestNetwork.state.pages + [try Example.innerPage]) {
      (page) throws(FindingError) in StateProof([page]).readAndChange()
    },
    Format(StateChunk.self, examples: [Example.chunk]),
  ]

  // MARK: JSON

  static let json: [Format] = [
    .text("JSON", example: #"{"a":[1,-2.5,true,null],"b":"\u00e9\n","c":{}}"#) {
      // Numbers like 1e3 are normalised when they are written first.
      (try? JSON(parsing: $0)).flatMap { try? JSON(parsing: $0.text) }
    } writing: {
      $0.text
    }
  ]
}

extension Example {
  static let scenario = """
    # Weights change during equivocation.
    reserve 1
    weights 1,2,1,1
    latency uniform:5ms..30ms
    loss 0.1
    gst 5s
    checkpoint 4
    window 8
    epoch 8
    adversary equivocating-leader on 1 in view 0-2 from 1s with chance 0.5 towards 2-3
    100ms reconfigure 0 1 2 4:2
    1s crash 0 after 7 actions
    2s..3s partition 0,1 | 2,3
    2s..4s link 0 -> 1 latency fixed:1s loss 0.5

    """

  /// A page above leaves.
  static var innerPage: Page? {
    get throws {
      var state: StateMap = StateMap()
      var top: Page? = nil
      for key in UInt8(0)..<8 { try state.set([7, key], to: Array(repeating: key, count: 1_000)) }
      _ = try state.save { top = $0 }
      return top
    }
  }
}

extension StateProof {
  /// Uses the pages under their own root, which an attacker can choose. That must not trap.
  func readAndChange() {
    var state = PageTree(self).state
    var entries: StateMap.Cursor = state.entries()
    var keys: [[UInt8]] = [[], [7], [255]]
    while keys.count < 8, let entry = try? entries.next() { keys.append(entry.key) }
    for key in keys {
      _ = try? state.value(of: key)
      try? state.set(key, to: key.count.isMultiple(of: 2) ? nil : Array(repeating: 1, count: 900))
      try? state.commit()
    }
  }
}

import Testing
import Witan
import WitanRollup
import WitanRollupSimulation

struct ModelAgreementTests {
  /// With as many slots in an epoch as validators, the number of blocks doesn't depend on the draw.
  @Test(arguments: [(0, 0), (1, 0), (0, 1), (2, 0), (3, 0)])
  func `the fast model agrees with the shipped validators`(offline: Int, invalid: Int) throws {
    let model = try FinishedRun {
      $0 = RollupCluster.local.scenario
      ($0.offlineSequencers, $0.invalidBlocks, $0.epochs, $0.tps, $0.proving) = (
        offline, invalid, 6, 0, true
      )
      ($0.proposing.honest, $0.attesting.honest, $0.downtime.honest, $0.l1Finality) = (1, 1, 0, 1)
      $0.hasInactivityRule = true
    }
    var network = try ValidatorNetwork(
      (0..<4).map { $0 < offline ? .offline : $0 < invalid ? .invalidBlocks : .correct }, seed: 1)
    try network.run(slots: 26)
    let slots = try network.contracts.snapshot[L1.blocks.all].map(\.value.header.slot.rawValue)
    let counts = [slots, model.events(.pendingBlock).map { UInt64($0.slot) }].map { slots in
      (0..<6).map { epoch in slots.count { $0 / 4 == epoch } }
    }
    #expect(counts[0] == counts[1] && counts[0].last ?? 0 >= 3)
    #expect(network.contracts.head.proven > 0 && model.run.result.tips.proven > 0)
    #expect(
      network.blamed == Set(network.genesis.validators.prefix(offline + invalid)), "C11 and C12")
  }
}

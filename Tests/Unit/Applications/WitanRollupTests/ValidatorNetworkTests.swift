import Testing
import Witan
import WitanRollup
import WitanRollupSimulation
import WitanTestSupport

struct ValidatorNetworkTests {
  @Test(arguments: (UInt64(1)...300).sweep(every: 150))
  func `validators and provers withstand an attack`(seed: UInt64) throws {
    try ValidatorNetwork.attack(seed: seed)
  }

  @Test(arguments: [ValidatorNetwork.Role.twin, .withholding])
  func `a faulty proposer is blamed alone, and loses little more than its own slots`(
    role: ValidatorNetwork.Role
  ) throws {
    var network = try ValidatorNetwork([role, .correct, .correct, .correct], seed: 1)
    try network.run(slots: 25)
    #expect(
      network.blamed == [network.genesis.validators[0]] && network.contracts.head.pending >= 16)
  }
}

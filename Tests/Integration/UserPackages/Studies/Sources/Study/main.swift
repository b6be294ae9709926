import WitanLedgerTesting
import WitanRollupSimulation

var scenario = RollupScenario()
scenario.validators = 100
scenario.seed = 42
var run = try RollupRun(scenario)
try run.complete { _ in }
print(run.result.tips.finalised, "blocks are final")

var draw = Draw(seed: 1)
print(try draw(.proofBlocks()).claims.count, "claims")
print(try draw(.transitions(conserving: false)).changes.count, "changes")
print(try draw(.rulings).outcome, try draw(.peerRecords).address)
print((0..<20).compactMap { _ in try? draw(.scenarios()).replicas })

import Foundation
import Harness
import Testing
import Witan
import WitanSimulation
import WitanTestSupport

@testable import WitanLaboratory

struct TrialPoolTests {
  @Test func `an endless scenario is a finding, and the next one gets a new worker`() throws {
    let pool = TrialPool(executable: ProcessCluster.witan, limit: .seconds(2))
    let endless = try Scenario(parsing: "blocks 1000000\nlimit 10000m", in: Catalogue())
    #expect(try pool.run(endless).verdict?.kind == .hang)
    let fork = try Scenario(parsing: "blocks 3\nlimit 5s\nadversary twins on 0,1", in: Catalogue())
    let violations = try Trial(of: fork, seeking: .fork).violations
    #expect(try pool.run(fork, seeking: .fork).violations == violations && !violations.isEmpty)
  }

  @Test func `a worker's crash is a finding with its message`() throws {
    let folder = try TemporaryFolder()
    let script = "#!/bin/sh\nread task; echo 'Fatal error: no seat' >&0; kill -KILL $$\n"
    _ = try ProcessRun(
      "/bin/sh", ["-c", #"printf %s "$1" >"$0"; chmod +x "$0""#, folder.path("worker"), script])
    let pool = TrialPool(executable: folder.path("worker"), limit: .seconds(2))
    #expect(try pool.run(Scenario()).verdict?.description == "trap: Fatal error: no seat")
  }
}

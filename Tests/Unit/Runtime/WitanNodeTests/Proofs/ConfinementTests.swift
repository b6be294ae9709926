import CWitanSystem
import Foundation
import Testing
import Witan
import WitanProofs
import WitanPropertyKit

@testable import WitanClient
@testable import WitanNode
@testable import WitanNodeProofs

/// Restrictions of worker processes, each tested in its own process.
@Suite(.urgent) struct ConfinementTests {
  @Test func `a worker can't use files or sockets`() async {
    await #expect(processExitsWith: .success) {
      // Opened before the restrictions apply, like a leaked descriptor.
      let path = "/tmp/witan-confinement-\(getpid())"
      let leaked = open(path, O_RDWR | O_CREAT, 0o600)
      unlink(path)
      signal(SIGXFSZ, SIG_IGN)
      let isFiltered = witan_can_filter_calls()
      witan_confine(64 << 30)
      let opened = open("/etc/hostname", O_RDONLY)
      let made = creat("/tmp/witan-confinement-made", 0o600)
      var ends: [Int32] = [0, 0]
      let connected = witan_socketpair(&ends)
      // Limits alone leave other calls possible, and the node must know that.
      guard witan_exists("/") != isFiltered else { exit(2) }
      let written = write(leaked, "x", 1)
      exit(opened < 0 && made < 0 && connected < 0 && written < 0 ? 0 : 1)
    }
  }

  #if os(Linux)
    @Test func `memory is limited`() async {
      await #expect(processExitsWith: .success) {
        witan_confine(2 << 30)
        let room = mmap(nil, 4 << 30, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        exit(room == MAP_FAILED ? 0 : 1)
      }
    }
  #endif

  @Test func `processor time is limited`() async {
    await #expect(processExitsWith: .signal(SIGXCPU)) {
      witan_limit_processor(0)
      while true {}
    }
  }

  @Test func `rulings are the same under restrictions`() async throws {
    await #expect(processExitsWith: .success) {
      SolverContext.limitMemory(megabytes: 1_024)
      let claims = try [
        "(assert false)", "(declare-const x Int)(assert (> x 3))",
        "(set-logic QF_BV)(declare-const a (_ BitVec 8))(assert (not (= (bvadd a a) (bvmul a #x02))))",
      ].map { try Claim("c", script: Array($0.utf8)) }
      let outside = Z3Solver().rulings(on: claims)
      witan_confine(64 << 30)
      exit(Z3Solver().rulings(on: claims) == outside ? 0 : 1)
    }
  }
}

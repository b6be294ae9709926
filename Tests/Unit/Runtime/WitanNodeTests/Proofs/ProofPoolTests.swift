import Foundation
import Synchronization
import Testing
import Witan
import WitanProofs
import WitanPropertyKit
import WitanTestSupport

@testable import WitanClient
@testable import WitanNode
@testable import WitanNodeProofs
@testable import WitanSystem

/// The workers are the `witan` executable next to the tests.
@Suite(
  .enabled(if: workerExecutable != nil, "it needs Linux"), .patience(seconds: 120))
struct ProofPoolTests {
  private func pool(lanes: Int = 2) throws -> ProofPool {
    ProofPool(
      .processes(executable: try #require(workerExecutable), arguments: ["solver-worker"]),
      lanes: lanes)
  }

  private func claim(_ number: Int, _ script: String = "", budget: UInt32 = 100_000) throws -> Claim
  {
    let text =
      script.isEmpty
      ? "(declare-const x Int)(assert (> x \(number)))(assert (< x \(number)))" : script
    return try Claim("claim \(number)", script: Array(text.utf8), budget: budget)
  }

  /// A claim that takes some milliseconds.
  private func work(_ number: Int) throws -> Claim {
    try claim(
      number,
      """
      (set-logic QF_BV)(declare-const a (_ BitVec 16))(declare-const b (_ BitVec 16))
      (assert (= (bvmul ((_ zero_extend 16) a) ((_ zero_extend 16) b)) (_ bv\(4_294_049_777 - number) 32)))
      (assert (bvugt a (_ bv1 16)))(assert (bvugt b (_ bv1 16)))
      """, budget: 30_000)
  }

  @Test func `rulings of workers and of this process are equal`() throws {
    let claims =
      try (0..<20).map { try claim($0) } + [
        claim(30, "(declare-const x Int)(assert (> x 3))"), claim(31, "(assert"),
        claim(32, "(assert (> y 3))"), work(5),
        Claim(
          "witness", script: Array("(declare-const x Int)(assert (> x 3))".utf8),
          expectation: .satisfiable(witness: Array("(define-fun x () Int 4)".utf8))),
      ]
    let here = Z3Solver().rulings(on: claims)
    #expect(try pool().rulings(on: claims) == here)
    #expect(ProofPool(.none, lanes: 3).rulings(on: claims) == here)
    #expect(Set(here.map(\.outcome.word)) == ["proved", "refuted", "rejected", "undecided"])
  }

  @Test(arguments: ["ulimit -s 128", "ulimit -t 50", "export LC_ALL=tr_TR.UTF-8 OMP_NUM_THREADS=7"])
  func `T11 a worker's environment changes no ruling`(setting: String) throws {
    func nested(_ name: String, _ depth: Int, _ core: String) -> String {
      String(repeating: "(\(name) ", count: depth) + core + String(repeating: ")", count: depth)
    }
    let deep = try claim(
      0,
      """
      (declare-fun f (Int) Int)(declare-const p Bool)(declare-const q Bool)
      (define-fun g ((z Int)) Int \(nested("f", 400, "z")))(assert (= 3 \(nested("g", 4, "0"))))
      (assert (xor p q))(assert (or p (not q)))(assert (or (not p) q))
      """)
    let command = "\(setting); exec \(try #require(workerExecutable)) solver-worker"
    let pool = ProofPool(.processes(executable: "/bin/sh", arguments: ["-c", command]), lanes: 1)
    let rulings = pool.rulings(on: [deep])
    #expect(rulings.map(\.outcome) == [.proved])
    #expect(rulings == ProofPool(.none, lanes: 1).rulings(on: [deep]))
  }

  @Test func `killing workers changes no ruling`() throws {
    let claims = try (0..<60).map { try work($0) }
    let here = ProofPool(.none, lanes: 2).rulings(on: claims)
    let pool = try pool()
    let results = ConditionLock<[Int: [Ruling]]>([:])
    let killed = Mutex<Set<pid_t>>([])
    let batches = stride(from: 0, to: claims.count, by: 5)
    for first in batches {
      pool.solve(Array(claims[first..<first + 5])) { rulings in
        // The other lane is checking meanwhile.
        for worker in first % 15 == 0 ? pool.workers : [] {
          kill(worker, SIGKILL)
          killed.withLock { _ = $0.insert(worker) }
        }
        results.enter { $0[first] = rulings.map(\.ruling) }
      }
    }
    let rulings = results.wait { $0.count == claims.count / 5 ? $0 : nil }
    #expect(killed.withLock { $0.count } >= 4)
    #expect(batches.flatMap { rulings[$0] ?? [] } == here)
  }

  @Test(.sweep) func `a claim that exhausts memory is rejected, and others are checked`() throws {
    // Products of 8,192 bits need more memory than a worker has.
    let greedy = try claim(
      0,
      """
      (set-logic QF_BV)(declare-const a (_ BitVec 8192))(declare-const b (_ BitVec 8192))
      (assert (= (bvmul a b) (bvmul (bvmul a a) (bvmul b b))))
      """, budget: 4_000_000_000)
    let pool = try pool(lanes: 1)
    let rulings = try pool.rulings(on: [greedy, claim(1), claim(2)])
    #expect(rulings.map(\.isProved) == [false, true, true])
    #expect(!rulings[0].isReproducible, "\(rulings[0])")
  }

  @Test func `memory of earlier claims doesn't count towards the next`() throws {
    func pool(saying rulings: [Ruling]) -> ProofPool {
      ProofPool(.worker(saying: rulings), lanes: 1)
    }
    let (proved, greedy) = (Ruling(.proved), Ruling(.rejected(.outOfMemory)))
    let claims = [try claim(1), try claim(2)]
    #expect(pool(saying: [proved, greedy]).rulings(on: claims) == [proved, proved])
    #expect(pool(saying: [greedy]).rulings(on: claims) == [greedy, greedy])
  }

  @Test(arguments: [false, true])
  func `the time limit also applies within a step of the solver`(isShort: Bool) throws {
    var script = "(declare-const a0 Int)(assert (= a0 99))"
    for step in 1...40 {
      let last = "a\(step - 1)"
      script += "(declare-const a\(step) Int)(assert (= a\(step) (* \(last) \(last))))"
    }
    // The whole time limit of the larger budget is longer than this test's patience.
    let endless = try claim(0, script, budget: isShort ? 1_000_000_000 : 1_000)
    let results = ConditionLock<[Ruling]?>(nil)
    let pool = try pool(lanes: 1)
    pool.solve([endless], isShort: isShort) { rulings in
      results.enter { $0 = rulings.map(\.ruling) }
    }
    let rulings = results.wait { $0 }
    #expect(rulings.map(\.isReproducible) == [false], "\(rulings)")
    #expect(!isShort || rulings[0].outcome == .rejected(.timedOut))
    #expect(try pool.rulings(on: [claim(1)])[0].isProved)
  }

  @Test(.urgent) func `a claim whose worker is frozen is checked by another`() async throws {
    let pool = try pool(lanes: 1)
    let asked = [try claim(1)]
    #expect(pool.rulings(on: asked)[0].isProved)
    for worker in pool.workers { kill(worker, SIGSTOP) }
    let rulings: [Ruling] = await withCheckedContinuation { results in
      pool.solve(asked) { results.resume(returning: $0.map(\.ruling)) }
    }
    withExtendedLifetime(pool) { #expect(rulings.map(\.outcome) == [.proved]) }
  }

  @Test(.urgent) func `claims are rejected if no worker can be started`() async throws {
    let pool = ProofPool(.processes(executable: "/nonexistent", arguments: []), lanes: 2)
    let ruling = try #require(try pool.rulings(on: [claim(1)]).first)
    #expect(ruling.outcome == .rejected(.unavailable("no worker process could be started")))
    let other = ProofPool(.processes(executable: "/bin/false", arguments: []), lanes: 2)
    #expect(try other.rulings(on: [claim(1)]).first?.outcome.word == "rejected")
    // Starting over takes many seconds, so this test doesn't block its thread.
    let silent = ProofPool(.processes(executable: "/bin/sleep", arguments: ["600"]), lanes: 1)
    let asked = [try claim(1)]
    let rulings: [Ruling] = await withCheckedContinuation { results in
      silent.solve(asked) { results.resume(returning: $0.map(\.ruling)) }
    }
    #expect(rulings.map(\.outcome) == [.rejected(.unavailable("the solver has stalled"))])
    // A released pool aborts its current claims.
    withExtendedLifetime(silent) {}
  }

  @Test(.urgent) func `a worker that gets little processor time is waited for`() async throws {
    let starved = """
      for second in $(seq 21); do sleep 1; done
      exec \(try #require(workerExecutable)) solver-worker
      """
    let pool = ProofPool(.processes(executable: "/bin/sh", arguments: ["-c", starved]), lanes: 1)
    let asked = [try Claim("small", script: Array("(assert false)".utf8), budget: 1_000)]
    let rulings: [Ruling] = await withCheckedContinuation { results in
      pool.solve(asked) { results.resume(returning: $0.map(\.ruling)) }
    }
    withExtendedLifetime(pool) { #expect(rulings.map(\.outcome) == [.proved]) }
  }

  @Test
  func
    `a crash is reported after a second attempt`()
    throws
  {
    func ruling(_ death: String) throws -> Ruling.Outcome? {
      let pool = ProofPool(
        .processes(executable: "/bin/sh", arguments: ["-c", death]), lanes: 1)
      return try pool.rulings(on: [claim(1)]).first?.outcome
    }
    let timedOut = try ruling("kill -XCPU $$")
    #expect(timedOut == .rejected(.timedOut))
    let starts = FileManager.default.temporaryDirectory.appending(path: "\(UUID())").path
    defer { unlink(starts) }
    let twice = """
      echo >>\(starts); [ $(wc -l <\(starts)) -gt 2 ] || kill -SEGV $$
      exec \(try #require(workerExecutable)) solver-worker
      """
    #expect(try ruling(twice) == .rejected(.crashed(signal: SIGSEGV)))
    #expect(try ruling("kill -SEGV $$")?.reason?.contains("may be damaged") == true)
    #expect(try ruling("kill -KILL $$") == .rejected(.crashed(signal: SIGKILL)))
  }

  /// The resident memory of a process in MiB.
  static func resident(_ process: String) -> Int {
    let fields = (try? String(contentsOfFile: "/proc/\(process)/statm", encoding: .utf8))?
      .split(separator: " ")
    return (fields.flatMap { Int($0[1]) } ?? 0) / 256
  }

  /// Whether the memory falls to a limit within ten seconds.
  static func fallsTo(_ process: String, to limit: Int) -> Bool {
    for _ in 0..<100 {
      if resident(process) <= limit { return true }
      usleep(100_000)
    }
    return false
  }

  @Test(.urgent) func `idle lanes release the solver's memory`() async throws {
    await #expect(processExitsWith: .success) {
      let claims = try (0..<64).map {
        try Claim("claim \($0)", script: Array("(assert (distinct \($0) \($0)))".utf8))
      }
      // Exclude memory that the first claim allocates permanently.
      _ = Z3Solver().rulings(on: Array(claims.prefix(1)))
      FreedMemory.giveBack()
      let before = Self.resident("self")
      let pool = ProofPool(.none, lanes: 4)
      let areProved = pool.rulings(on: claims).allSatisfy(\.isProved)
      #expect(areProved)
      #expect(Self.fallsTo("self", to: before + 8))
    }
    let pool = try pool(lanes: 1)
    _ = try pool.rulings(on: (0..<4).map { try claim($0) })
    let worker = try #require(pool.workers.first)
    let busy = Self.resident("\(worker)")
    #expect(Self.fallsTo("\(worker)", to: busy - 12))
    #expect(try pool.rulings(on: [claim(5)]).first?.isProved == true)
    #expect(pool.workers == [worker], "it goes on after its rest")
  }

  @Test func `a worker that dies while it is idle is replaced`() throws {
    let pool = try pool(lanes: 1)
    let first = try pool.rulings(on: [claim(1)])
    let worker = try #require(pool.workers.first)
    kill(worker, SIGKILL)
    #expect(try pool.rulings(on: [claim(1)]) == first)
    #expect(pool.workers != [worker])
  }
}

extension ProofPool.Isolation {
  /// Workers that run a shell command and then respond with fixed rulings.
  static func worker(
    saying rulings: [Ruling], after command: String = "true", wall: Micros = 0
  ) -> Self {
    var writer = ByteWriter()
    for ruling in rulings {
      writer.write(bytes: MeasuredRuling(ruling, wallTime: Duration(wall)).encoded)
    }
    let bytes = writer.bytes.map { byte in
      let digits = String(byte, radix: 8)
      return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
    }
    let answer = "printf '\(bytes.joined())' >&0; exec sleep 600"
    return .processes(executable: "/bin/sh", arguments: ["-c", "\(command); \(answer)"])
  }
}

/// Any program that links the workers can be one. On macOS, tests are no program of their own.
private let workerExecutable = try? FileManager.default.destinationOfSymbolicLink(
  atPath: "/proc/self/exe")

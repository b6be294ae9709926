import Testing
import WitanLedgerSimulation
import WitanText

@testable import Witan
@testable import WitanSimulation

struct CostTests {
  /// A run up to its last block or its limit. Semicolons separate statements.
  private static func run(_ text: String) throws -> Run {
    let scenario = try Scenario(parsing: text.replacing(";", with: "\n"))
    var run = try Run(scenario, keepsLog: false)
    run.run(until: scenario.limit)
    #expect(run.violations == [])
    return run
  }

  private static func prices(_ price: String) -> String {
    "costs sign:0s,verify:0s,hash:0s,execute:0s,sync:0s,\(price)"
  }

  @Test func `a scenario stores its prices`() throws {
    let text = "costs sign:27us,verify:77us,hash:1us,execute:6us,sync:4ms\n"
    #expect(try Scenario(parsing: "costs measured").description == text)
    #expect(try Scenario(parsing: "costs verify:2ms").costs.sign == Costs.measured.sign)
    #expect(try Scenario(parsing: "costs free") == Scenario())
    for invalid in ["costs cheap", "costs sign:2s", "costs sign", "cores 2"] {
      #expect(throws: WitanError.self) { try Scenario(parsing: invalid) }
    }
  }

  /// The first block takes six message delays. Replicas sign the proposal, the prepares and the
  /// commits. They verify these, the request, and the one by which the client learns the sequence
  /// number. They sync before each of the three, because the block is the first of its view.
  @Test(arguments: [("sign:1ms", 3), ("verify:1ms", 5), ("sync:1ms", 3)])
  func `work on the path of a block delays it`(price: String, milliseconds: UInt64) throws {
    let scenario = try Scenario(parsing: "delivery direct\n\(Self.prices(price))")
    var writes = Run.Load()
    writes.reads = 0
    var run = try Run(scenario.configuration, blocks: 1, load: writes)
    run.run(until: scenario.limit)
    #expect(run.lastDecision == .milliseconds(120 + milliseconds))
  }

  @Test(arguments: ["hash:100ms", "execute:10ms"]) func `other work delays later blocks`(
    price: String
  ) throws {
    let free = try #require(try Self.run("blocks 2").lastDecision)
    #expect(try Self.run("blocks 2;\(Self.prices(price))").lastDecision ?? 0 > free)
  }

  @Test func `an overloaded replica is faster with more cores`() throws {
    func time(cores: Int) throws -> Micros {
      try Self.run("blocks 6;clients 6;batch 1;costs verify:20ms;cores \(cores)").cluster.now
    }
    #expect(try time(cores: 1) > time(cores: 8) * 2)
  }

  /// The leader crashes. Replica 3 missed twelve blocks, and is needed for the next view. It has to
  /// verify their certificates in the view-changes.
  @Test func `the timeout covers the work of a view change`() throws {
    func viewChanges(verify: String) throws -> UInt64 {
      let scenario = try Scenario(
        parsing: """
          \(Self.prices("verify:\(verify)"))
          cores 1
          blocks 14
          view-timeout 500ms
          0us..3s cut 0-2 -> 3
          """)
      var run = try Run(scenario, keepsLog: false)
      while run.decidedFinally < 12 { run.step() }
      let before = run.cluster.replica(at: 2).view
      run.cluster.crash(machine: Int(run.cluster.replica(at: 2).currentLeader.rawValue))
      run.cluster.fabric.heal()
      run.run(until: .seconds(120))
      #expect(run.isDone && run.violations == [])
      return run.cluster.replica(at: 2).view.rawValue - before.rawValue
    }
    #expect(try viewChanges(verify: "77us") == 1)
    #expect(try viewChanges(verify: "50ms") == 1)
  }

  @Test func `a flood fills only its sender's queue`() throws {
    let run = try Self.run(
      """
      blocks 4;costs verify:5ms;cores 1;checkpoint 2;window 4
      adversary invent commit every 1ms on 3;adversary alter commit to other-content on 3
      """)
    #expect(run.isDone && run.suspicions.isEmpty)
    #expect(
      run.cluster.machines[1].processor.waiting.count <= run.cluster.machines[1].processor
        .queueLimit + 8)
  }

  @Test func `a crash frees the packets that waited`() throws {
    var run = try Self.run(
      "blocks 100;clients 4;batch 1;costs verify:20ms;cores 2;limit 300ms;250ms.. pause 2")
    #expect(!run.cluster.machines[1].processor.waiting.isEmpty)
    run.stopAsking()
    for replica in 0..<4 { run.cluster.crash(machine: replica) }
    for client in 0..<4 { run.cluster.fabric.cut(from: [4 + client], to: [0, 1, 2, 3]) }
    run.pass(until: .seconds(1))
    #expect(run.cluster.fabric.packets.count == 0)
  }
}

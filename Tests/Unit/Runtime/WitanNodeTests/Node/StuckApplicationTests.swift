import Foundation
import Synchronization
import Testing
import WitanTestSupport
import WitanText

@testable import Witan
@testable import WitanNode

/// Has commands that no budget stops.
private struct Lift: ReplicatedApplication {
  enum Command: Codable { case hold(floor: Int), crash(floor: Int) }
  static let settings = Settings(name: "lift")
  var hold: @Sendable () -> Void = {}

  func apply(_ command: Command, in tx: inout Transaction) -> Int {
    switch command {
    case .hold: hold()
    case .crash(let floor): return [0, 1][floor]
    }
    return 0
  }
}

struct StuckApplicationTests {
  private static func client(of network: NodeFixture) throws -> ApplicationClient<Lift> {
    try ApplicationClient(
      genesis: network.genesis, peers: network.addresses, key: network.administrator,
      timeout: .minutes(5))
  }

  @Test(.patience(seconds: 100))
  func `a command that hangs is named, and the node still answers and stops`() async throws {
    let isHeld = ConditionLock(true)
    defer { isHeld.enter { $0 = false } }
    let lift = Lift { isHeld.wait { $0 ? nil : () } }
    let network = try NodeFixture(1, running: lift)
    let lines = ConditionLock<[String]>([])
    var configuration = try network.configuration(of: 0)
    configuration.log = { _, line in lines.enter { $0.append(line) } }
    let node = try Node(lift, configuration)
    let running = Task { try await node.run() }
    let client = try Self.client(of: network)
    let call = Task { try await client.submit(.hold(floor: 3)) }
    defer { call.cancel() }

    while await client.statuses(within: .seconds(1))[0]?["stuckBlock"]?.unsigned != 1 {
      try await Task.sleep(for: .milliseconds(100))
    }
    #expect(!node.status.votes)
    let sender = network.administrator.publicKey.hex
    #expect(
      lines.enter { $0 }.contains(
        "the application is stuck in block 1, sender \(sender): hold(floor: 3)"))
    running.cancel()
    await #expect(throws: WitanError.self) { try await running.value }
  }

  @Test(.sweep) func `a command that traps is named`() async throws {
    let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
      let network = try NodeFixture(1, running: Lift())
      var configuration = try network.configuration(of: 0)
      configuration.log = { _, line in FileHandle.standardError.write(Data((line + "\n").utf8)) }
      let node = try Node(Lift(), configuration)
      async let _ = node.run()
      try await Self.client(of: network).submit(.crash(floor: 3))
    }
    let text = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
    #expect(text.contains(/has trapped in block 1, sender \w{64}: crash\(floor: 3\)/), "\(text)")
  }

  @Test func `a long block isn't stuck while its commands end`() {
    let lines = ConditionLock<[String]>([])
    let watch = ExecutionWatch { _, line in lines.enter { $0.append(line) } }
    for _ in 0..<20 {
      watch.observe(Activity(block: 1))
      #expect(watch.look() == nil)
    }
    #expect((0..<4).map { _ in watch.look() } == [nil, nil, nil, 1])
    watch.observe(nil)
    #expect(watch.look() == nil)
    #expect(lines.enter(\.self).last == "the application has continued in block 1")
  }
}

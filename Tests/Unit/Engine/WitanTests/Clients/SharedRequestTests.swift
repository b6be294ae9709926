import Testing
import WitanCrypto
import WitanPropertyKit
import WitanSimulation

@testable import Witan

struct SharedRequestTests {
  /// Each call returns the value of the one that ran before it.
  private func swap(_ tag: UInt64, size: Int = 1) throws -> ClientEngine.Event {
    .call(
      try .submit([
        KeyValueStore.Command.swap(key: [1], value: Array(repeating: UInt8(tag), count: size))
      ]), tag: tag)
  }

  /// A client with a shared request in flight, which has the calls 2 and 3.
  private func busyClient(size: Int, _ adjust: (inout Parameters) -> Void) throws
    -> ConnectedClient
  {
    var client = ConnectedClient(
      of: try ManualCluster(4, adjust),
      settings: ApplicationSettings(name: "store", keepsCommandOrder: true))
    for tag in UInt64(1)...3 { try client.handle(swap(tag, size: size)) }
    try client.wait(for: 1)
    client.cluster.elapse(.milliseconds(100))
    try client.handle(.timer)
    return client
  }

  @Test func `calls run once and in the declared order, although requests are lost or end early`() {
    property(cases: 60) { draw in
      // Three of the longer values fill a reply, and a small budget ends a request early.
      let size = draw.pick([1, 200, 20_000]) ?? 1
      let gathers = draw.chance(0.5)
      var client = try busyClient(size: size) { parameters in
        if gathers { parameters.batchDelay = .milliseconds(20) }
        if size == 200 { (parameters.requestBudget, parameters.blockBudget) = (6, 12) }
      }
      let last = draw.integer(in: UInt64(5)...30)
      for tag in 4...last {
        client.losesRequests = draw.chance(0.2)
        client.losesReplies = draw.chance(0.2)
        try client.handle(swap(tag, size: size))
        if draw.chance(0.2) { try client.run(for: 0, until: draw.integer(in: 2...tag)) }
      }
      client.losesRequests = false
      client.losesReplies = false
      for tag in 2...last { try expect(client.wait(for: tag).0.first == UInt8(tag - 1)) }
    }
  }
}

import Testing
import WitanTesting

/// Lets only r3 decide the first block, and then claims to know nothing of it.
struct Amnesiac: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    let view = message.signed?.statement.view
    switch message {
    case .prePrepare, .compactPrePrepare: context.pass(message, to: .allBut([1]))
    case .commit where view == 0: context.pass(message, to: .one(3))
    case .prepare where view == 1: break  // so that nobody locks the block again
    case .viewChange(let honest):
      guard let lie = context.reseal(honest, ViewChangeBody(stable: nil, locks: [])) else { return }
      context.pass(.viewChange(lie), to: audience)
    default: context.pass(message, to: audience)
    }
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    message.kind != .commit || message.signed?.statement.view != 0
  }
}

struct AmnesiacTests {
  @Test func `a decided block survives two view changes`() throws {
    let network = try MockNetwork(KeyValueStore(), adversaries: [0: Amnesiac()])
    let call = try network.send(.put(key: [1], value: [2]))
    try #require(network.run(for: .seconds(1)) { !network[3].blocks.isEmpty })
    network.partition([0, 1, 2], [3])
    try network.result(of: call)
    #expect(network[2].blocks.first == network[3].blocks.first)
  }
}

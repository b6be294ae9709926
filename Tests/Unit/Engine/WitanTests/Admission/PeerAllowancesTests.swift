import Testing

@testable import Witan

struct PeerAllowancesTests {
  @Test("Each peer has an allowance of its own")
  func spend() {
    var allowances = PeerAllowances(peers: 2)
    var spent = 0
    while allowances.takeTokens(1, by: Seat(0), at: 0) { spent += 1 }
    #expect(spent == 256)
    #expect(allowances.takeTokens(256, by: Seat(1), at: 0) == true)
  }

  @Test(
    "An allowance refills at a constant rate, however often it is used",
    arguments: [1, 5_500, 250_000])
  func refill(step: UInt64) {
    var allowances = PeerAllowances(peers: 1)
    #expect(allowances.takeTokens(256, by: Seat(0), at: 0) == true)
    var spent = 0
    var now: UInt64 = 0
    let end: UInt64 = step == 1 ? 100_000 : 4_000_000
    while now < end {
      now += step
      while allowances.takeTokens(1, by: Seat(0), at: Micros(now)) { spent += 1 }
    }
    let due = Int(now * PeerAllowances.refillPerSecond / 1_000_000)
    #expect((due - 1...due + 1).contains(spent))
  }

  @Test(
    "An allowance never exceeds its capacity, whatever the clock does",
    arguments: [3_600_000_000, UInt64.max])
  func capacity(clock: UInt64) {
    let now = Micros(clock)
    var allowances = PeerAllowances(peers: 1)
    #expect(allowances.takeTokens(257, by: Seat(0), at: now) == false)
    #expect(allowances.takeTokens(256, by: Seat(0), at: now) == true)
    #expect(
      allowances.takeTokens(1, by: Seat(0), at: 0) == false,
      "a clock that steps back doesn't refill")
  }

  @Test("Messages that prove a fault are expensive, and honest mistakes are free")
  func charges() {
    var allowances = PeerAllowances(peers: 1)
    allowances.charge(Seat(0), for: .staleView, at: 0)
    #expect(allowances.takeTokens(256, by: Seat(0), at: 0) == true)
    for _ in 0..<1_000 { allowances.charge(Seat(0), for: .equivocation, at: 0) }
    #expect(allowances.takeTokens(1, by: Seat(0), at: .milliseconds(900)) == false)
    #expect(allowances.takeTokens(1, by: Seat(0), at: .seconds(2)) == true, "the charge is limited")
    // A fault costs the same after a long silence.
    allowances = PeerAllowances(peers: 1)
    allowances.charge(Seat(0), for: .equivocation, at: .seconds(50))
    #expect(allowances.takeTokens(193, by: Seat(0), at: .seconds(50)) == false)
    #expect(allowances.takeTokens(192, by: Seat(0), at: .seconds(50)) == true)
  }

  @Test("A full allowance pays for the largest block")
  func largest() throws {
    let cluster = try ManualCluster()
    let request = Request(
      number: 1, expiry: 1, operations: [Array(repeating: 1, count: 64 << 20)],
      signer: cluster.client(), chain: .zero)
    var allowances = PeerAllowances(peers: 1)
    #expect(allowances.takeTokens(1, by: Seat(0), at: 0) == true)
    let cost = PeerAllowances.cost(of: cluster.block(1, [request]))
    #expect(allowances.takeTokens(cost, by: Seat(0), at: 0) == true)
  }
}

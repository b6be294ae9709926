import Testing
import Witan

@testable import WitanClient
@testable import WitanNode

struct GuestLimitsTests {
  @Test("A member's machine finishes its handshake, from however many machines strangers come")
  func reservedHandshakes() {
    var guests = GuestLimits(connections: 64)
    guests.reserved = [0]
    _ = guests.beginHandshake(0, from: 0)
    var (allowed, displaced) = (0, [UInt64]())
    for stranger in UInt64(1)...10_000 where guests.allowsHandshake(from: stranger, at: 0) {
      allowed += 1
      guard let number = guests.beginHandshake(stranger, from: stranger) else { continue }
      displaced.append(number)
      guests.endHandshake(number)
    }
    #expect(allowed == 1_024 && displaced.count == allowed + 1 - GuestLimits.handshakes)
    // The second time, the address is known already.
    let attempts = (0..<2).map { _ in guests.allowsHandshake(from: 0, at: 0) }
    #expect(attempts == [true, true] && !displaced.contains(0))
  }

  @Test(
    "A newcomer costs the machine with most connections one, and large answers slow only their reader"
  )
  func eviction() {
    var guests = GuestLimits(connections: 64)
    for origin in [1] + Array(UInt64(1)...63) { guests.add(origin) }
    #expect(guests.crowding == nil)
    guests.add(99)
    #expect(guests.crowding == 1)
    #expect(
      [(40 << 20, 1), (1 << 20, 2)].map { guests.charge(sent: $0, to: $1, at: 0) } == [
        .seconds(1), 0,
      ])
  }

  @Test func `addresses that have left are forgotten, and one with a debt isn't`() {
    var guests = GuestLimits(connections: 64)
    while guests.allowsHandshake(from: 0, at: 0) {}
    for origin in UInt64(1)...20_000 {
      let now = Micros.milliseconds(2 * origin)
      #expect(guests.allowsHandshake(from: origin, at: now) == true)
      // Address 0 uses up its allowance all the time.
      #expect((0..<3).count { _ in guests.allowsHandshake(from: 0, at: now) } <= 1)
    }
    #expect(guests.origins.count < 5_000)
  }

  @Test("A machine that sends too many bytes or frames has to wait, and others don't")
  func bytes() {
    var guests = GuestLimits(connections: 64)
    for origin in UInt64(1)...3 { guests.add(origin) }
    #expect(guests.charge(bytes: 68 << 20, pieces: 0, to: 1, at: 0) == .seconds(1))
    #expect(guests.charge(bytes: 0, pieces: 68 << 10, to: 2, at: 0) == .seconds(1))
    #expect(guests.charge(bytes: 1 << 20, pieces: 1, to: 3, at: 0) == 0)
  }

  @Test("A machine that is far beyond its allowance loses connections until it has waited")
  func debt() {
    var guests = GuestLimits(connections: 64)
    guests.add(1)
    let debts = (0..<100).map { _ in guests.charge(bytes: 0, pieces: 16_384, to: 1, at: 0) }
    #expect(debts.count { $0 != nil } == 9)
    #expect(guests.charge(bytes: 0, pieces: 1, to: 1, at: .seconds(3)) == 0)
  }

  @Test("Each machine has its own allowance of questions, and long answers use more of it")
  func questions() {
    var guests = GuestLimits(connections: 64)
    for origin in UInt64(1)...2 { guests.add(origin) }
    guests.charge(answer: Array(repeating: 0, count: 1 << 20), to: 2, at: 0)
    let allowed = [1, 2].map { origin in
      (0..<2_000).count { _ in guests.allowsQuestion(from: origin, at: 0) }
    }
    #expect(allowed == [512, 256])
  }
}

import Testing

@testable import WitanNode

@Suite("Limits for strangers")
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
    let isAllowed = guests.allowsHandshake(from: 0, at: 0)
    #expect(isAllowed && !displaced.contains(0))
  }

  @Test("A machine that sends too many bytes or frames has to wait, and others don't")
  func bytes() {
    var guests = GuestLimits(connections: 64)
    for origin in UInt64(1)...3 { _ = guests.add(origin) }
    #expect(guests.charge(bytes: 68 << 20, frames: 0, to: 1, at: 0) == .seconds(1))
    #expect(guests.charge(bytes: 0, frames: 68 << 10, to: 2, at: 0) == .seconds(1))
    #expect(guests.charge(bytes: 1 << 20, frames: 1, to: 3, at: 0) == 0)
  }

  @Test("A connection has a bounded number of keys, and none after its end")
  func keys() {
    let keys = (0..<100).map { SimulatedAuthority(seed: 1).signer($0).publicKey }
    var clients = ClientConnections()
    clients.open(1)
    for key in keys { clients.add(1, of: key) }
    #expect(keys.filter { clients.connections(of: $0) == [1] } == keys.suffix(64))
    clients.remove(1)
    clients.add(1, of: keys[0])
    #expect(keys.allSatisfy { clients.connections(of: $0).isEmpty })
  }
}

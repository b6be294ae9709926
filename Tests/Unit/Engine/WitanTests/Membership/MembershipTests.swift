import Testing
import WitanCrypto
import WitanDraw
import WitanPropertyKit

@testable import Witan

struct MembershipTests {
  @Test("Seats follow the order of the identities")
  func seats() throws {
    let network = try Network()
    let ids: [ReplicaID] = [70, 3, 1, 400, 0, ReplicaID(.max)]
    let members = try Membership(ids.map { network.member($0) })
    for (index, id) in ids.sorted().enumerated() {
      #expect(members.seat(of: id) == Seat(index))
      #expect(members[Seat(index)].id == id)
    }
    for stranger in [2, 4, 69, 71, 399, 401, ReplicaID(.max - 1)] as [ReplicaID] {
      #expect(members.seat(of: stranger) == nil)
    }
  }

  @Test("Members of equal weight lead in turn (OSDI §4.4)")
  func leaders() throws {
    for count in [1, 4, 7, 100] {
      let members = try Network(count).members
      let leaders = (UInt64(0)..<UInt64(2 * count)).map { members.leader(of: View($0)).index }
      #expect(leaders == Array(0..<count) + Array(0..<count))
    }
  }

  @Test(
    "Members lead in proportion to their weight, at even distances",
    arguments: [
      [1, 5, 1, 2, 2], [1, 1, 1, 1_000], [7, 7, 7, 8],
      Array(repeating: 1, count: 18) + [10, 10, 10, 10],
      [1 << 60, 1 << 60, 1], [100] + Array(repeating: 1, count: 12),
    ] as [[UInt64]])
  func proportion(powers: [UInt64]) throws {
    let members = try Network(powers: powers).members
    let cycle = 500
    let total = powers.reduce(0.0) { $0 + Double($1) }
    for (index, power) in powers.enumerated() {
      let views = (0..<2 * cycle).filter { members.leader(of: View(UInt64($0))).index == index }
      let share = Double(power) / total
      #expect(abs(Double(views.count) - share * Double(2 * cycle)) <= 2)
      // The distances between a member's views match its share.
      for (view, next) in zip(views, views.dropFirst()) where share > 0.1 {
        #expect(Double(next - view) <= 3 / share + 1)
      }
    }
  }

  @Test("F66: a stake leads as often when it is split among many members")
  func manyNames() throws {
    let members = try Network(powers: Array(repeating: 1, count: 90) + [70, 70, 70]).members
    let cycle = 300
    let turns = (0..<cycle).count { members.leader(of: View(UInt64($0))).index < 90 }
    #expect((89...91).contains(turns))
  }

  @Test(
    "F66: a stake below a third never leads twice in a row, however it is split",
    arguments: [4, 21], [1, 19, 100])
  func splitStake(others: Int, names: Int) throws {
    let share = (UInt64(others) * 5_000 - 1) / UInt64(names)
    let powers = Array(repeating: 10_000, count: others) + Array(repeating: share, count: names)
    let members = try Network(powers: powers).members
    let isOwn = (0..<UInt64(5_000)).map { members.leader(of: View($0)).index >= others }
    #expect(!zip(isOwn, isOwn.dropFirst()).contains { $0 && $1 })
  }

  @Test func `the stated run of faulty leaders is the longest that any tolerated set has`() {
    property { draw in
      let largest: UInt64 = draw.pick([1, 2, 10, 1_000]) ?? 1
      let powers = (0..<draw.integer(in: 1...10)).map { _ in draw.integer(in: 1...largest) }
      let members = try Network(powers: powers).members
      // That many views come close enough to each point of the circle.
      let leaders = (0..<3 * powers.reduce(40, +)).map { members.leader(of: View($0)).index }
      let runs = leaders.indices.map { first in
        var faulty: Set<Int> = []
        return leaders[first...].prefix { leader in
          faulty.insert(leader)
          return faulty.reduce(0) { $0 + powers[$1] } <= members.quorum.faultBound.rawValue
        }.count
      }
      #expect(members.longestFaultyRun >= runs.max() ?? 0)
      draw.cover(atLeast: 0.8, "the run occurred", when: members.longestFaultyRun == runs.max())
    }
  }

  @Test(
    "Members lead the first view of an epoch in proportion to their weight",
    arguments: [[1, 1, 1, 1], [1, 5, 1, 2, 2], [1_000, 1, 30, 300, 669], [7]] as [[UInt64]])
  func firstLeaders(powers: [UInt64]) throws {
    var members = try Network(powers: powers).members
    var counts = powers.map { _ in 0.0 }
    for _ in 0..<500 {
      let first = members.leader(of: 0).index
      #expect(members.credits[first] == Membership.creditLimit)
      counts[first] += 1
      members = try Membership(decoding: members.successor(members.members).encoded)
    }
    for (count, power) in zip(counts, powers) {
      #expect(abs(count - 500 * Double(power) / Double(powers.reduce(0, +))) <= 2)
    }
  }

  @Test("A member gains no turn by joining under another name")
  func newcomers() throws {
    let network = try Network(4)
    var members = network.members
    var turns = 0
    for name in UInt32(10)..<110 {
      let leader = members[members.leader(of: 0)]
      var next = members.members
      if leader.id >= 3 {
        turns += 1
        next[3] = Member(id: ReplicaID(name), key: leader.key)
      }
      members = try members.successor(next)
    }
    #expect((1...25).contains(turns))
  }

  @Test("The digest commits to identities, keys and weights")
  func digests() throws {
    let network = try Network()
    let all = try [
      Membership([network.member(0), network.member(1)]),
      Membership([network.member(0), network.member(1, power: 2)]),
      Membership([network.member(0), network.member(2)]),
      Membership([network.member(0)]),
      Membership([network.member(0), Member(id: 1, key: network.signer(9).publicKey)]),
    ]
    #expect(Set(all.map(\.digest)).count == all.count)
  }

  @Test("A seat set's power is the sum of its members'")
  func power() throws {
    let members = try Network(powers: [1, 2, 4, 8]).members
    for subset in 0..<16 {
      var seats = SeatSet()
      for seat in 0..<4 where subset >> seat & 1 == 1 { seats.insert(Seat(seat)) }
      #expect(members.power(of: seats) == VotingPower(UInt64(subset)))
    }
  }
}

struct SeatSetTests {
  @Test("A seat set behaves like a set of numbers")
  func model() {
    var draw = Draw(seed: 5)
    for limit in [1, 63, 64, 65, 128, 4_095] {
      var set = SeatSet()
      var model: Set<Int> = []
      for _ in 0..<300 {
        let index = draw.integer(in: 0...limit)
        if draw.chance(0.3) {
          set.remove(Seat(index))
          model.remove(index)
        } else {
          #expect(set.insert(Seat(index)) == model.insert(index).inserted)
        }
        #expect(set.contains(Seat(index)) == model.contains(index))
      }
      #expect(set.map(\.index) == model.sorted())
      #expect(set.count == model.count)
      #expect(set.last?.index == model.max())
      #expect(set.isEmpty == model.isEmpty)
      set.removeAll()
      #expect(set.isEmpty && set.count == 0 && set.last == nil && Array(set) == [])
    }
  }

  @Test("Capacity affects neither equality nor the seats beyond it")
  func equality() {
    var small = SeatSet()
    var large = SeatSet(capacity: 1_000)
    #expect(small == large && small.hashValue == large.hashValue)
    small.insert(Seat(3))
    #expect(small != large && large != small)
    large.insert(Seat(3))
    #expect(small == large && small.hashValue == large.hashValue)
    large.insert(Seat(900))
    #expect(small != large && large != small)
    large.remove(Seat(900))
    #expect(small == large)

    var set = SeatSet(capacity: 64)
    #expect(!set.contains(Seat(64)) && !set.contains(Seat(1 << 40)))
    set.remove(Seat(1 << 40))
    #expect(set == SeatSet())
  }
}

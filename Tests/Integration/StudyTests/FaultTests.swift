import Testing
import Witan
import WitanDraw
import WitanEvents
import WitanRollup
import WitanRollupEvents
import WitanTestSupport

@testable import WitanRollupSimulation

/// Faults beyond the core cases.
struct RollupFaultTests {
  @Test func `a proposer that equivocates gets no block through and is slashed`() throws {
    let done = try FinishedRun {
      $0.validators = 24
      $0.equivocating = 3
      $0.epochs = 8
    }
    let twice = done.events(.blockProposed).filter { $0.detail == 2 }
    #expect(!twice.isEmpty && twice.count.isMultiple(of: 2))
    #expect(done.run.metrics.equivocations == twice.count / 2)
    let seen = done.events(.equivocationSeen)
    let pending = Set(done.events(.pendingBlock).map(\.slot))
    for slot in Set(twice.map(\.slot)) {
      #expect(!pending.contains(slot))
      // All online validators see the second block, most of them before they would have attested.
      #expect(seen.count { $0.slot == slot } >= 20)
      let signed = done.events(.attestationCreated).filter { $0.slot == slot }
      #expect(signed.count < Committee.threshold(of: 9))
    }
    let culprits = Set(twice.map(\.actor))
    let slashed = done.events(.slashed)
    #expect(Set(slashed.map(\.subject)) == culprits)
    // A tenth of the stake each time.
    #expect(slashed.allSatisfy { $0.value > 13_000_000 && $0.value < 17_000_000 })
    #expect(done.run.result.slashed == slashed.reduce(0) { $0 + $1.value })
    // A slashed validator isn't drawn from the second epoch after on.
    for event in slashed {
      let epoch = event.time.rawValue / Micros.seconds(48).rawValue
      let later = done.events(.committeeMember).filter {
        $0.subject == event.subject && $0.time.rawValue / Micros.seconds(48).rawValue > epoch + 1
      }
      #expect(later.isEmpty)
    }
  }

  @Test func `correct validators are never slashed`() throws {
    for seed in (UInt64(1)...3).sweep(every: 3) {
      let done = try FinishedRun {
        $0.seed = seed
        $0.invalidBlocks = 2
        $0.withheldEffects = 2
        $0.offlineSequencers = 2
        $0.loss = 0.05
      }
      // Absent validators don't contribute to seeds.
      #expect(
        done.events(.slashed).allSatisfy { done.run.population.isAbsent[Int($0.subject.rawValue)] })
      #expect(done.events(.equivocationSeen).isEmpty)
    }
  }

  @Test func `blocks stop during a partition without a quorum and then resume`()
    throws
  {
    let span = Micros.seconds(12)
    let done = try FinishedRun {
      $0.validators = 24
      $0.epochs = 8
      $0.partitions = [.init(from: span * 8, until: span * 14, share: 0.5)]
    }
    let pending = done.events(.pendingBlock).map(\.slot)
    #expect(pending.count { (8..<14).contains($0) } == 0)
    #expect(pending.count { $0 < 8 } >= 7 && pending.count { $0 >= 14 } >= 14)
    let parts = done.events(.partitionChanged)
    #expect(parts.first?.time == span * 8 && (parts.first?.count ?? 0) >= 2)
    #expect(parts.last?.time == span * 14 && parts.last?.count == 1)
    // Messages come from the same side.
    let run = done.run
    let word = UInt64(share: 0.5)
    let dice = run.dice.dividing.narrowed(to: 0)
    for event in done.events(.blockReceived) where (8..<14).contains(event.slot) {
      let sides = [event.actor, event.subject].map { dice.word(UInt64($0.rawValue)) < word }
      #expect(sides[0] == sides[1])
    }
  }

  @Test func `the side of a partition with a quorum continues`() throws {
    let done = try FinishedRun {
      $0.validators = 40
      $0.committee = 12
      $0.epochs = 6
      $0.partitions = [.init(from: 0, until: Micros(.max), share: 0.08)]
    }
    #expect(done.run.result.tips.pending >= 12)
  }

  @Test func `a validator that returns catches up before it takes part`() throws {
    let done = try FinishedRun {
      $0.downtime = .init(0.05, 0.05, 0.05)
      $0.recovery = .init(0.3, 0.3, 0.3)
      $0.application = .milliseconds(15)
      $0.epochs = 8
    }
    let synced = done.events(.nodeSynced)
    #expect(synced.count > 5)
    let online = done.events(.nodeOnline)
    for event in synced {
      #expect(event.value >= 50_000 * UInt64(event.count) && event.count > 0)
      #expect(
        online.contains {
          $0.subject == event.subject && $0.time + Micros(event.value) == event.time
        })
      let early = done.log.filter {
        ($0.kind == .attestationCreated || $0.kind == .blockProposed) && $0.actor == event.subject
          && $0.slot == event.slot && $0.time < event.time
      }
      #expect(early.isEmpty)
    }
  }

  @Test func `only the next proposer can include a private transaction during a slot`() throws {
    let done = try FinishedRun { $0.privateShare = 1 }
    let sent = done.events(.transactionSubmitted)
    #expect(!sent.isEmpty && sent.allSatisfy { $0.detail == 1 })
    let proposers = Dictionary(
      uniqueKeysWithValues: done.events(.proposerAssigned).map { ($0.slot, $0.subject) })
    #expect(sent.allSatisfy { $0.slot >= 15 || proposers[$0.slot + 1] == $0.subject })
    // If the proposer fails, the user sends the transaction to all, and another proposer includes
    // it.
    let result = done.run.result
    #expect(Double(result.pendingTransactions) >= 0.8 * Double(sent.count))
    let open = try FinishedRun()
    #expect(open.events(.transactionSubmitted).allSatisfy { $0.detail == 0 })
  }

  @Test func `validators with more stake are in more committees`() throws {
    let done = try FinishedRun {
      $0.validators = 30
      $0.committee = 3
      $0.epochs = 200
      $0.slotsPerEpoch = 1
      $0.tps = 0
      $0.proving = false
      $0.stakes = .spread
    }
    let contracts = done.run.l1.contracts
    let stakes = done.run.keys.map { contracts.stake(of: $0)?.amount.units ?? 0 }
    let members = done.events(.committeeMember).map { Int($0.subject.rawValue) }
    let counts = (0..<30).map { node in members.count { $0 == node } }
    let order = stakes.indices.sorted { stakes[$0] < stakes[$1] }
    let (poor, rich) = (Array(order.prefix(10)), Array(order.suffix(10)))
    let drawn = { (nodes: [Int]) -> Double in Double(nodes.map { counts[$0] }.reduce(0, +)) }
    let staked = { (nodes: [Int]) -> Double in Double(nodes.map { stakes[$0] }.reduce(0, +)) }
    let ratio = drawn(rich) / max(1, drawn(poor))
    let expected = staked(rich) / staked(poor)
    #expect(ratio > 0.6 * expected && ratio < 1.6 * expected)
  }
}

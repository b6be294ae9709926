import Testing
import Witan
import WitanDraw
import WitanEvents
import WitanRollup
import WitanRollupEvents
import WitanTestSupport

@testable import WitanRollupSimulation
@testable import WitanSimulation

struct L1Tests {
  @Test func `a transaction is included no earlier than the inclusion time`() throws {
    let done = try FinishedRun {
      $0.l1Interval = .seconds(4)
      $0.l1Inclusion = .seconds(3)
      $0.epochs = 6
    }
    #expect(done.run.result.tips.pending >= 18)
    let finished = done.events(.proofFinished)
    for event in done.events(.provenBlock) {
      let last = finished.filter { $0.value <= event.value }.map(\.time).max() ?? 0
      #expect(event.time >= last + .seconds(3))
    }
  }

  @Test func `D10 after a reorganisation the new committee attests`() throws {
    for seed in (UInt64(1)...4).sweep(every: 2) {
      let done = try FinishedRun {
        $0.seed = seed
        $0.l1Reorganisation = 0.4
        $0.epochs = 8
        ($0.tps, $0.proving) = (0, false)
      }
      // Attestations from before the reorganisation are refused, later ones aren't.
      let branches = Set(done.events(.l1Reorganised).map(\.time))
      let refused = done.events(.callRefused).filter {
        $0.detail == ContractError.badSignature.rawValue
      }
      #expect(refused.allSatisfy { branches.contains($0.time) })
      // Blocks that return are measured once.
      #expect(done.run.metrics.submit.count <= done.run.metrics.submitted)
    }
  }

  @Test func `L1 transactions cost gas at a changing price`() throws {
    let done = try FinishedRun()
    let paid = done.events(.l1FeePaid)
    #expect(paid.count >= done.events(.pendingBlock).count)
    #expect(done.run.result.l1Fees == paid.reduce(0) { $0 + $1.value })
    // Equal calls cost the same within a block, but not in different ones.
    #expect(Set(paid.map(\.value)).count >= Set(paid.map(\.time)).count)
    var fees = L1Fees(Draw(seed: 3))
    var prices: Set<UInt64> = []
    for _ in 0..<400 {
      let before = fees.price
      fees.move(with: 0)
      #expect(fees.price >= 1_000 && fees.price <= before + before / 8 + 1)
      prices.insert(fees.price)
    }
    #expect(prices.count > 150)
    // Full blocks raise the price.
    let before = fees.price
    for _ in 0..<40 { fees.move(with: 60_000_000) }
    #expect(fees.price > 50 * before)
    // The price has a maximum, and the demand of others declines with it.
    for _ in 0..<400 { fees.move(with: 60_000_000) }
    #expect(fees.price == 100_000_000)
    for _ in 0..<400 { fees.move(with: 3_000_000) }
    #expect(fees.price < 1_000_000)
  }

  @Test func `L1 fees don't overflow in long runs`() throws {
    let scenario = RollupScenario()
    let table = try #require(
      Timetable(slotLength: scenario.slot, slotsPerEpoch: scenario.slotsPerEpoch))
    let people = RollupAccounts(scenario)
    var l1 = ModelledL1(
      try people.contracts(scenario, table, .zero), scenario, draw: Draw(seed: 1))
    // The transaction fails with its first call and is charged for all of them.
    let bytes = [UInt8](repeating: 0, count: 1 << 20)
    let calls = [ContractCall.pullRewards] + Array(repeating: .publish(bytes), count: 2_000)
    for _ in 0..<100 {
      l1.submit(
        L1Transaction(
          sender: nil, signer: people.owner, calls: calls, slot: 0, notBefore: 0, sentAt: 0))
      _ = try l1.advance()
    }
    #expect(l1.feesPaid > Int128(UInt64.max))
  }
}

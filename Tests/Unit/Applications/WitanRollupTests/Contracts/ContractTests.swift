import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanPropertyKit

@testable import WitanRollup

struct ContractTests {
  private static let keys =
    (0..<6).map(TestRollup.key) + TestRollup.owners + [
      TestRollup.user, TestRollup.slasher, RollupRules.rollup,
    ]

  private static func call(_ draw: inout Draw, _ rollup: TestRollup, nested: Bool = true)
    -> ContractCall
  {
    let key = draw.pick(keys) ?? TestRollup.user
    let amount = Amount.tokens(draw.pick([0, 1, 50, 100, 700, 1 << 60]) ?? 0)
    let slot = SlotNumber(draw.integer(in: UInt64(0)...12))
    switch draw.integer(in: 0...(nested ? 14 : 12)) {
    case 0: return .stake(key, amount)
    case 1: return .exitStake(key)
    case 2: return .withdraw(key)
    case 3: return .addValidator(key)
    case 4: return .removeValidator(key)
    case 5: return .attestTip(0, 0, archive: .zero)
    case 6: return .publish(Array(repeating: 1, count: draw.integer(in: 0...40)))
    case 7: return .allocateRewards(key, amount)
    case 8: return .pullRewards
    case 9: return .slash(Array(draw.shuffled(keys).prefix(draw.integer(in: 0...3))))
    case 10:
      var header = rollup.header(in: slot, fees: Amount(draw.integer(in: UInt64(0)...5)))
      if draw.chance(0.2) { header.valueAfter = amount }
      return .processPendingBlock(
        header, archive: header.archive,
        signatures: (try? rollup.signatures(on: header, by: 0..<5)) ?? [])
    case 11:
      let last = BlockNumber(draw.integer(in: UInt64(0)...4))
      return (try? rollup.proof(upTo: last)) ?? .pullRewards
    case 12: return .approve(draw.integer(in: UInt64(0)...3))
    case 13: return .execute(draw.integer(in: UInt64(0)...3))
    default:
      return .propose((0..<draw.integer(in: 0...2)).map { _ in call(&draw, rollup, nested: false) })
    }
  }

  @Test
  func `B13 random calls conserve value, and refused calls change nothing`() {
    property(cases: 25) { draw in
      var rollup = try TestRollup(validators: 6) { $0.committeeSize = 6 }
      let issued = rollup.contracts.treasury.issued
      var slot: UInt64 = 0
      for _ in 0..<40 {
        if draw.chance(0.2) {
          slot += 1
          try rollup.reach(SlotNumber(slot))
        }
        if draw.chance(0.15), slot > rollup.contracts.head.nextSlot.rawValue {
          // Most random calls are invalid, so add some valid blocks.
          _ = try? rollup.propose(in: SlotNumber(slot - 1), fees: 1)
        }
        let before = rollup.contracts
        let call = Self.call(&draw, rollup)
        let sender = draw.pick(Self.keys) ?? TestRollup.user
        do {
          try rollup.perform([call], from: sender)
        } catch {
          #expect(rollup.contracts.root == before.root)
        }
        #expect(rollup.contracts.treasury.issued == issued)
        let proven = rollup.contracts.block(rollup.contracts.head.proven)?.header.valueAfter
        #expect(rollup.contracts.treasury.deposits == proven ?? .tokens(1_000))
      }
      draw.cover(atLeast: 0.2, "blocks come", when: rollup.contracts.head.pending > 1)
    }
  }

  @Test func `calls can be encoded and decoded, and malformed bytes are rejected`() throws {
    let rollup = try TestRollup(validators: 6)
    property(cases: 200) { draw in
      let call = Self.call(&draw, rollup)
      let bytes = call.encoded
      try expect(try ContractCall(decoding: bytes) == call)
      var bent = bytes
      if !bent.isEmpty {
        bent[draw.integer(in: 0...bent.count - 1)] ^= UInt8(draw.integer(in: 1...255))
      }
      if draw.chance(0.3) { bent.removeLast(draw.integer(in: 0...bent.count)) }
      do throws(FormatError) {
        let other = try ContractCall(decoding: bent)
        #expect(other.encoded == bent)
      } catch {
        #expect(!error.description.isEmpty)
      }
    }
  }

  @Test func `a proposal can't contain a proposal`() {
    let inner = ContractCall.propose([.pullRewards]).encoded
    #expect(throws: FormatError.self) {
      try ContractCall(decoding: [1, 1, 0, 0, 0] + inner)
    }
  }

  @Test func `transactions are atomic`() throws {
    var rollup = try TestRollup()
    let root = rollup.contracts.root
    #expect(throws: ContractError.nothingToPull) {
      try rollup.perform(
        [.stake(TestRollup.user, .tokens(100)), .pullRewards], from: TestRollup.user)
    }
    #expect(rollup.contracts.root == root)
  }

  @Test func `every refusal has its own description and a stable number`() {
    let sentences = Set(ContractError.allCases.map(\.description))
    #expect(sentences.count == ContractError.allCases.count)
    #expect(ContractError.notNextNumber.rawValue == 1)
    #expect(ContractError.badProof.rawValue == 25)
    #expect(ContractError.notSlasher.rawValue == 61)
  }

  @Test func `invalid rules are rejected`() throws {
    let wrong: [(inout RollupRules) -> Void] = [
      { $0.committeeSize = 0 }, { $0.committeeSize = 1_001 }, { $0.approvals = 0 },
      { $0.approvals = 4 }, { $0.owners = [] }, { $0.minimumStake = 0 }, { $0.idleEpochs = 0 },
      { $0.slashShare = 10_001 },
      { $0.owners = [TestRollup.user, TestRollup.user] },
    ]
    for change in wrong {
      #expect(throws: ContractError.malformed) { try TestRollup(change) }
    }
    #expect(throws: ContractError.malformed) { try TestRollup(slotsPerEpoch: 10_001) }
  }
}

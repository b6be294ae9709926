import Witan
import WitanNode
import WitanRollup

/// The options for a new rollup on real machines.
struct RollupSettings: Hashable, Sendable {
  var slot: Micros = .seconds(2)
  var slotsPerEpoch: UInt64 = 4
  var committee = 48

  static let parameters: [Parameter<Self>] = [
    .option(
      "slot", \.slot, .duration(.milliseconds(500)...Micros.seconds(60)),
      "length of a new rollup's slots"),
    .option("slots-per-epoch", \.slotsPerEpoch, .integer(2...64), "slots in its epochs"),
    .option("committee", \.committee, .integer(1...64), "most members of its committees"),
  ]

  func founding(_ application: NodeApplication, owner: PublicKey?, validators: [PublicKey]) throws
    -> NodeApplication.Founding?
  {
    guard application == .rollup, let owner else {
      if validators.isEmpty, self == Self() {
        return owner.map { .ledger(owner: $0, start: SystemClock.timeOfDay) }
      }
      throw Diagnostic(
        "a \(application) has no validators and slots", remedy: "give --application rollup")
    }
    guard !validators.isEmpty else {
      throw Diagnostic("--validators is missing", remedy: "give keys from witan keygen")
    }
    var genesis = RollupGenesis(owner: owner, validators: validators)
    (genesis.start, genesis.slot) = (SystemClock.timeOfDay, slot)
    (genesis.slotsPerEpoch, genesis.committeeSize) = (slotsPerEpoch, committee)
    return .rollup(genesis)
  }
}

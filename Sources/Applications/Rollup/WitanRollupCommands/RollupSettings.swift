import Witan
import WitanNode
import WitanProgram
import WitanRollup

/// The options for a new rollup on real machines.
package struct RollupSettings: Hashable, Sendable {
  var slot: Micros = .seconds(2)
  var slotsPerEpoch: UInt64 = 4
  var committee = 48

  package static let parameters: [Parameter<Self>] = [
    .option(
      "slot", \.slot, .duration(.milliseconds(500)...Micros.seconds(60)),
      "length of a new rollup's slots"),
    .option(
      "slots-per-epoch", \.slotsPerEpoch, .integer(2...64),
      "number of slots in each epoch of a new rollup"),
    .option(
      "committee", \.committee, .integer(1...64), "maximum size of a new rollup's committees"),
  ]

  package init() {}

  package func genesis(
    from draft: GenesisDraft, owner: PublicKey, validators: [PublicKey]
  ) throws -> Genesis {
    guard !validators.isEmpty else {
      throw WitanError("--validators is missing", remedy: "give keys from witan keygen")
    }
    var genesis = RollupGenesis(owner: owner, validators: validators)
    genesis.start = Micros(SystemClock.timeOfDay)
    genesis.slot = slot
    genesis.slotsPerEpoch = slotsPerEpoch
    genesis.committeeSize = committee
    return try draft.genesis(of: RollupApplication.self, data: CBOR.encode(genesis)) { _ in
      try genesis.contracts().application
    }
  }
}

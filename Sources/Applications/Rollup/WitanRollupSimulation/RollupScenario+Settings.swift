import Witan
import WitanDraw
import WitanEvents
import WitanSimulation
import WitanText

extension RollupScenario {
  /// All settings in the order of help pages.
  package static let settings: [Setting<RollupScenario>] =
    .group("Network of validators", size) + .group("Validators", validatorSettings)
    + .group("Attestations", attestations) + .group("Links", links) + .group("L1", l1Settings)
    + .group("Load and proofs", load)
    + .group("Faults", faults)

  private static let size: [Setting<RollupScenario>] = [
    Setting("validators", \.validators, .integer(1...100_000), "number of validators"),
    Setting("provers", \.provers, .integer(0...1_000), "number of provers"),
    Setting("users", \.users, .integer(1...1_000_000), "number of users that send transactions"),
    Setting("epochs", \.epochs, .integer(1...1_000_000), "number of epochs to simulate"),
    Setting("slots-per-epoch", \.slotsPerEpoch, .integer(1...10_000), "slots in an epoch"),
    Setting(
      "slot", \.slot, .duration(.milliseconds(100)...Micros.seconds(3_600)), "length of a slot"),
    Setting(
      "committee", \.committee, .integer(1...1_000),
      "committee size; the default shrinks to the number of validators"),
    Setting(
      "stakes", \.stakes, .oneOf(),
      "equal: all stakes are the same; spread: 1 to 10 times the minimum, and committees are drawn by stake"
    ),
    Setting(
      "inactivity-rule", \.hasInactivityRule, .onOff,
      "once blocks have stopped, draw committees only from validators that attest on L1"),
    Setting("seed", \.seed, .seed, "seed of all random choices"),
  ]

  private static let validatorSettings: [Setting<RollupScenario>] = [
    Setting(
      "honest", \.shares.honest, .probability,
      "share of honest validators; if omitted, all that aren't lazy or Byzantine"),
    Setting("lazy", \.shares.lazy, .probability, "share of validators that often miss duties"),
    Setting("byzantine", \.shares.byzantine, .probability, "share of Byzantine validators"),
    Setting(
      "nat", \.nat, .byProfile,
      "probability that a validator is behind a NAT; H,L,B are the values for honest, lazy and Byzantine validators"
    ),
    Setting(
      "proposal-rate", \.proposing, .byProfile,
      "probability that a validator proposes in its turn"),
    Setting(
      "attestation-rate", \.attesting, .byProfile, "probability that a validator attests"),
    Setting("response", \.response, .byProfile, "time until a validator reacts to a block"),
    Setting("min-response", \.responseFloor, .duration(shortSpans), "lower limit of --response"),
    Setting(
      "downtime", \.downtime, .byProfile, "probability per slot that a validator goes offline"),
    Setting(
      "recovery", \.recovery, .byProfile, "probability per slot that an offline validator returns"),
  ]

  private static let shortSpans: ClosedRange<Micros> = 0...Micros.seconds(60)
  private static let slotSpans: ClosedRange<Micros> = .milliseconds(1)...Micros.seconds(3_600)

  private static let attestations: [Setting<RollupScenario>] = [
    Setting("attestation-time", \.attestation, .distribution, "time to create an attestation"),
    Setting(
      "min-attestation-time", \.attestationFloor, .duration(shortSpans),
      "shortest time to create an attestation"),
    Setting(
      "attestation-window", \.attestationWindow, .duration(slotSpans),
      "time into a slot until which members attest; default: half of the slot"),
    Setting(
      "submission-deadline", \.submissionDeadline, .duration(slotSpans),
      "latest time into a slot to send its block to L1; default: two thirds of the slot"),
  ]

  private static let links: [Setting<RollupScenario>] = [
    Setting(
      "mesh", \.mesh, .mesh,
      "GossipSub mesh: target, minimum and maximum number of peers, and number of gossip peers"),
    Setting("latency", \.latency, .distribution, "latency of a link, at least --min-latency"),
    Setting("min-latency", \.latencyFloor, .duration(shortSpans), "lowest latency of a link"),
    Setting("loss", \.loss, .probability, "probability that a message over a link is lost"),
    Setting(
      "p2p", \.p2p, .onOff, "on: messages spread by gossip; off: they are sent directly to all"),
  ]

  private static let l1Settings: [Setting<RollupScenario>] = [
    Setting(
      "l1-interval", \.l1Interval, .duration(.milliseconds(100)...Micros.seconds(3_600)),
      "time between L1 blocks"),
    Setting(
      "l1-inclusion", \.l1Inclusion, .duration(0...Micros.seconds(3_600)),
      "minimum time from sending a transaction to its inclusion in an L1 block"),
    Setting(
      "l1-finality", \.l1Finality, .integer(1...1_000),
      "number of L1 blocks after which an L1 block is final"),
    Setting(
      "l1-missed", \.l1Missed, .probability, "probability that a transaction misses an L1 block"),
    Setting(
      "l1-reorganisation", \.l1Reorganisation, .probability,
      "probability that an L1 block replaces earlier ones"),
  ]

  private static let load: [Setting<RollupScenario>] = [
    Setting(
      "tps", .load,
      "transactions per second, multiplied by BURST in every tenth second; 0: no users",
      get: { ($0.tps, $0.burst) }, set: { ($0.tps, $0.burst) = $1 }),
    Setting(
      "block-transactions", \.blockTransactions, .integer(0...10_000),
      "transactions in a block, with --tps 0"),
    Setting(
      "transaction-size", \.transactionSize, .size(0...(1 << 20)),
      "size of a transaction's data on L1, which costs one gas per byte"),
    Setting("proving", \.proving, .onOff, "whether provers prove finished epochs"),
    Setting("fees", \.fees, .onOff, "whether transactions pay fees"),
    Setting(
      "private", \.privateShare, .probability,
      "share of transactions that only the next proposer receives"),
    Setting(
      "execution", \.execution, .duration(1...Micros.seconds(10)), "time to execute a transaction"),
    Setting(
      "apply", \.application, .duration(1...Micros.seconds(10)),
      "time to apply the effects of a transaction"),
    Setting("proof", \.proof, .distribution, "time to prove a transaction"),
    Setting(
      "prover-capacity", \.proverCapacity, .integer(1...1_000_000),
      "number of transactions that a prover proves in parallel"),
  ]

  private static let faults: [Setting<RollupScenario>] = [
    Setting(
      "offline-sequencers", \.offlineSequencers, .integer(0...100_000),
      "number of honest validators that are always offline"),
    Setting(
      "offline-provers", \.offlineProvers, .integer(0...1_000),
      "number of provers that are always offline"),
    Setting(
      "invalid-blocks", \.invalidBlocks, .integer(0...100_000),
      "number of validators that propose only invalid blocks"),
    Setting(
      "withheld-effects", \.withheldEffects, .integer(0...100_000),
      "number of validators that withhold the effects of their blocks"),
    Setting(
      "equivocating", \.equivocating, .integer(0...100_000),
      "number of validators that propose two blocks in a slot"),
    Setting(
      "partition", adding: \.partitions, .partition,
      "cut off a share of the validators for a time, like 60s..180s:0.4"),
  ]
}

extension ValueKind where Value == (UInt64, UInt64) {
  /// Transactions per second, and an optional factor for bursts: `10` or `10:5`.
  fileprivate static var load: ValueKind {
    ValueKind(
      placeholder: "N[:BURST]",
      parse: { (text) throws(WitanError) in
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2 else {
          throw WitanError("has too many parts", remedy: "give it like 10 or 10:5")
        }
        let rate = try UInt64(parsing: parts[0], in: 0...100_000)
        return (rate, parts.count == 2 ? try UInt64(parsing: parts[1], in: 1...1_000) : 1)
      },
      format: { $0.1 == 1 ? "\($0.0)" : "\($0.0):\($0.1)" })
  }
}

extension ValueKind where Value == RollupScenario.ByProfile<Double> {
  /// A probability for each profile, or one for all.
  fileprivate static var byProfile: ValueKind {
    let kind = ValueKind<[Double]>.list(of: .probability, count: 1...3, example: "0.05,0.4,0.6")
    return ValueKind(
      placeholder: "H,L,B",
      parse: { (text) throws(WitanError) in try Value.spread(try kind.parse(text)) },
      format: { kind.format($0.all) })
  }
}

extension ValueKind where Value == RollupScenario.ByProfile<Distribution> {
  /// A distribution for each profile, or one for all.
  fileprivate static var byProfile: ValueKind {
    ValueKind(
      placeholder: "H,L,B",
      parse: { (text) throws(WitanError) in
        // Distributions contain commas. Each one starts with its name.
        var texts: [String] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
          if part.contains(":") || !text.contains(":") || texts.isEmpty {
            texts.append(String(part))
          } else {
            texts[texts.count - 1] += "," + part
          }
        }
        var values: [Distribution] = []
        for text in texts { values.append(try Distribution(parsing: text)) }
        return try Value.spread(values)
      },
      format: { $0.all.map(\.optionText).joined(separator: ",") })
  }
}

extension RollupScenario.ByProfile {
  fileprivate static func spread(_ values: [Value]) throws(WitanError) -> Self {
    switch values.count {
    case 1: return Self(values[0], values[0], values[0])
    case 3: return Self(values[0], values[1], values[2])
    default:
      throw WitanError(
        "has \(values.count) entries",
        remedy: "give one for all, or three: for honest, lazy and Byzantine")
    }
  }
}

extension ValueKind where Value == RollupScenario.Partition {
  /// A time span and a share: `60s..180s:0.4`.
  fileprivate static var partition: ValueKind {
    ValueKind(
      placeholder: "SPAN:P",
      parse: { (text) throws(WitanError) in
        guard let colon = text.lastIndex(of: ":") else {
          throw WitanError(
            "lacks the ':' between its time and its share", remedy: "give it like 60s..180s:0.4")
        }
        let span = try TimeSpan(lasting: String(text[..<colon]))
        let share = try ValueKind<Double>.probability.parse(
          String(text[text.index(after: colon)...]))
        return Value(from: span.begins, until: span.ends ?? Micros(.max), share: share)
      },
      format: { "\($0.from)..\($0.until):\($0.share.shortDescription)" })
  }
}

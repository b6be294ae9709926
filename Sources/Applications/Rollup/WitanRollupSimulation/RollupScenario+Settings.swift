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
      "members of a committee; by default no more than there are validators"),
    Setting(
      "stakes", \.stakes, .oneOf(),
      "equal stakes, or one to ten times the minimum with selection by stake"),
    Setting(
      "inactivity-rule", \.hasInactivityRule, .onOff,
      "once blocks have stopped, draw committees only from validators that attest on L1"),
    Setting("seed", \.seed, .seed, "seed of all random choices"),
  ]

  private static let validatorSettings: [Setting<RollupScenario>] = [
    Setting(
      "honest", \.shares.honest, .probability, "share of honest validators; by default the rest"),
    Setting("lazy", \.shares.lazy, .probability, "share of validators that often miss duties"),
    Setting("byzantine", \.shares.byzantine, .probability, "share of Byzantine validators"),
    Setting(
      "nat", \.nat, .byProfile, "probability that a validator of each kind can't be dialled"),
    Setting(
      "proposal-rate", \.proposing, .byProfile,
      "probability that one of each kind proposes in its turn"),
    Setting(
      "attestation-rate", \.attesting, .byProfile, "probability that one of each kind attests"),
    Setting("response", \.response, .byProfile, "response time of each kind"),
    Setting("min-response", \.responseFloor, .duration(shortSpans), "shortest response time"),
    Setting(
      "downtime", \.downtime, .byProfile, "probability that one of each kind fails in a slot"),
    Setting("recovery", \.recovery, .byProfile, "probability that it recovers in a slot"),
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
    Setting("mesh", \.mesh, .mesh, "mesh sizes: D, D_low, D_high and D_lazy"),
    Setting("latency", \.latency, .distribution, "latency of a link, at least --min-latency"),
    Setting("min-latency", \.latencyFloor, .duration(shortSpans), "lowest latency of a link"),
    Setting("loss", \.loss, .probability, "probability that a message over a link is lost"),
    Setting("p2p", \.p2p, .onOff, "gossip, or direct messages to all"),
  ]

  private static let l1Settings: [Setting<RollupScenario>] = [
    Setting(
      "l1-interval", \.l1Interval, .duration(.milliseconds(100)...Micros.seconds(3_600)),
      "time between L1 blocks"),
    Setting(
      "l1-inclusion", \.l1Inclusion, .duration(0...Micros.seconds(3_600)),
      "time before an L1 block at which its last transactions were sent"),
    Setting("l1-finality", \.l1Finality, .integer(1...1_000), "L1 blocks that make one final"),
    Setting(
      "l1-missed", \.l1Missed, .probability, "probability that a transaction misses an L1 block"),
    Setting(
      "l1-reorganisation", \.l1Reorganisation, .probability,
      "probability that an L1 block replaces earlier ones"),
  ]

  private static let load: [Setting<RollupScenario>] = [
    Setting(
      "tps", .load, "transactions per second, and the factor of bursts; 0: no users",
      get: { ($0.tps, $0.burst) }, set: { ($0.tps, $0.burst) = $1 }),
    Setting(
      "block-transactions", \.blockTransactions, .integer(0...10_000),
      "transactions in a block, with --tps 0"),
    Setting(
      "transaction-size", \.transactionSize, .size(0...(1 << 20)),
      "data of a transaction on L1, at one gas per byte"),
    Setting("proving", \.proving, .onOff, "finished epochs are proven"),
    Setting("fees", \.fees, .onOff, "transactions pay fees"),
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
      "transactions that a prover proves at once"),
  ]

  private static let faults: [Setting<RollupScenario>] = [
    Setting(
      "offline-sequencers", \.offlineSequencers, .integer(0...100_000),
      "honest sequencers that are always offline"),
    Setting(
      "offline-provers", \.offlineProvers, .integer(0...1_000), "provers that are always offline"),
    Setting(
      "invalid-blocks", \.invalidBlocks, .integer(0...100_000),
      "sequencers that propose only invalid blocks"),
    Setting(
      "withheld-effects", \.withheldEffects, .integer(0...100_000),
      "sequencers that withhold the effects of their blocks"),
    Setting(
      "equivocating", \.equivocating, .integer(0...100_000),
      "sequencers that propose two blocks in a slot"),
    Setting(
      "partition", adding: \.partitions, .partition,
      "separate a share of the validators for a while: 60s..180s:0.4"),
  ]
}

extension ValueKind where Value == (UInt64, UInt64) {
  /// Transactions per second, and an optional factor for bursts: `10` or `10:5`.
  fileprivate static var load: ValueKind {
    ValueKind(
      placeholder: "N[:BURST]",
      parse: { (text) throws(Diagnostic) in
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2 else {
          throw Diagnostic("has too many parts", remedy: "give it like 10 or 10:5")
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
      parse: { (text) throws(Diagnostic) in try Value.spread(try kind.parse(text)) },
      format: { kind.format($0.all) })
  }
}

extension ValueKind where Value == RollupScenario.ByProfile<Distribution> {
  /// A distribution for each profile, or one for all.
  fileprivate static var byProfile: ValueKind {
    ValueKind(
      placeholder: "H,L,B",
      parse: { (text) throws(Diagnostic) in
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
  fileprivate static func spread(_ values: [Value]) throws(Diagnostic) -> Self {
    switch values.count {
    case 1: return Self(values[0], values[0], values[0])
    case 3: return Self(values[0], values[1], values[2])
    default:
      throw Diagnostic(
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
      parse: { (text) throws(Diagnostic) in
        guard let colon = text.lastIndex(of: ":") else {
          throw Diagnostic(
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

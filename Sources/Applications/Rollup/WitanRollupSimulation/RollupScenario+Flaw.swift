import Witan
import WitanEvents
import WitanText

extension RollupScenario {
  /// The first invalid setting; nil for a valid scenario.
  package var flaw: WitanError? {
    let sum = shares.all.reduce(0, +)
    if !(0.999...1.001).contains(sum) {
      let parts = shares.all.map(\.shortDescription).joined(separator: " + ")
      return WitanError(
        ["honest", "lazy", "byzantine"],
        "\(parts) is \(sum.shortDescription), and shares must add up to 1",
        remedy: "give three shares that do")
    }
    if committee > validators {
      return WitanError(
        ["committee", "validators"],
        "a committee of \(committee) can't be drawn from \(validators) validators",
        remedy: "give a committee of \(validators) at most")
    }
    if mesh.low > mesh.degree || mesh.degree > mesh.high || mesh.low < 1 {
      return WitanError(
        ["mesh"], "D_low \(mesh.low), D \(mesh.degree) and D_high \(mesh.high) are out of order",
        remedy: "give D_low ≤ D ≤ D_high, and D_low at least 1")
    }
    return sizeFlaw ?? timeFlaw ?? faultFlaw
  }

  /// Each attestation reaches each validator, and the events of a slot are sorted in memory.
  private static let mostArrivals = 10_000_000

  private var sizeFlaw: WitanError? {
    guard validators * committee > Self.mostArrivals else { return nil }
    return WitanError(
      ["committee", "validators"],
      "\(Human.count(validators * committee)) attestations would arrive in each slot, and "
        + "\(Human.count(Self.mostArrivals)) are the limit",
      remedy: "give a committee of \(Self.mostArrivals / validators) at most")
  }

  private var timeFlaw: WitanError? {
    let times = [
      ("attestation-window", attestationWindow), ("submission-deadline", submissionDeadline),
    ]
    for case (let name, let time?) in times where time > slot {
      return WitanError(
        [name, "slot"], "\(time) is after the end of a slot of \(slot)",
        remedy: "give \(slot) at most")
    }
    return nil
  }

  private var faultFlaw: WitanError? {
    let faulty = offlineSequencers + invalidBlocks + withheldEffects + equivocating
    if faulty > validators {
      return WitanError(
        ["offline-sequencers", "invalid-blocks", "withheld-effects", "equivocating"],
        "\(faulty) faulty sequencers are more than the \(validators) there are",
        remedy: "give \(validators) together at most")
    }
    if offlineProvers > provers {
      return WitanError(
        ["offline-provers"], "\(offlineProvers) provers can't be offline of \(provers)",
        remedy: "give \(provers) at most")
    }
    if equivocating > 0, !p2p {
      return WitanError(
        ["equivocating", "p2p"], "equivocation needs gossip",
        remedy: "give --p2p on")
    }
    for partition in partitions where partition.from >= partition.until {
      return WitanError(
        ["partition"], "a partition from \(partition.from) to \(partition.until) is empty",
        remedy: "give an end that is later than the beginning")
    }
    return nil
  }
}

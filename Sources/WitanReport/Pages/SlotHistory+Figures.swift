import WitanEvents
import Witan

extension SlotHistory {
  /// Values with their frequency.
  package typealias Tally = [(value: Double, count: Double)]

  /// Slots without a block on L1.
  package var failures: Int { slots.count { !$0.isFilled } }

  /// The share of slots without a block on L1.
  package var failureRate: Double? { share(failures) }

  /// The share of slots without a proposal.
  package var emptyRate: Double? { share(slots.count { !$0.isProposed }) }

  private func share(_ count: Int) -> Double? {
    slots.isEmpty ? nil : Double(count) / Double(slots.count)
  }

  /// The lengths of runs of slots without a block on L1.
  package var failedRuns: Tally {
    var runs: [Int] = []
    var length = 0
    for slot in slots {
      if !slot.isFilled {
        length += 1
      } else if length > 0 {
        runs.append(length)
        length = 0
      }
    }
    if length > 0 { runs.append(length) }
    return Self.tally(runs)
  }

  /// The length of the longest run of slots without a block on L1.
  package var longestGap: Micros {
    (slots.first?.result.duration ?? 0) * UInt64(failedRuns.last?.value ?? 0)
  }

  /// Online members of the committee per slot.
  package var sessions: Tally { Self.tally(slots.map(\.record.session)) }

  package var meanAvailable: Double? { Self.mean(slots.map { Double($0.record.available) }) }

  package var meanSession: Double? { Self.mean(slots.map { Double($0.record.session) }) }

  package var meanAttestations: Double? {
    Self.mean(slots.filter(\.isProposed).map { Double($0.result.made) })
  }

  /// The mean time from the proposal to enough attestations, in milliseconds.
  package var meanCollecting: Double? {
    Self.mean(slots.compactMap { $0.record.collecting.map { Double($0.rawValue) / 1e3 } })
  }

  static func mean(_ values: [Double]) -> Double? {
    values.isEmpty ? nil : values.reduce(0, +) / Double(values.count)
  }

  static func tally(_ values: [Int]) -> Tally {
    var counts: [Int: Int] = [:]
    for value in values { counts[value, default: 0] += 1 }
    return counts.sorted { $0.key < $1.key }.map { (Double($0.key), Double($0.value)) }
  }
}

extension SlotHistory {
  /// The key figures that follow from events.
  package var figures: RunFigures {
    let runs = failedRuns
    let failures = runs.reduce(0) { $0 + $1.value * $1.count }
    let rows = runs.reduce(0) { $0 + $1.count }
    func distribution(_ key: String, _ title: String, _ unit: Figure.Unit, _ tally: Tally)
      -> RunFigures.Distribution
    {
      .init(
        Figure(key, title, unit),
        Dictionary(uniqueKeysWithValues: tally.map { ($0.value, $0.count) }))
    }
    return RunFigures(
      values: [
        .init(Figure("sequencersAvailable", "sequencers online", "validators"), meanAvailable),
        .init(
          Figure("sequencersPerSession", "committee members online", "validators"), meanSession),
        .init(Figure("failedBlocks", "slots without a block", .share), failureRate),
        .init(
          Figure("failedRunLength", "failed slots in a row", "slots"),
          rows > 0 ? failures / rows : nil),
        .init(Figure("emptySlots", "slots without a proposal", .share), emptyRate),
        .init(
          Figure("attestationsPerBlock", "attestations per block", "attestations"), meanAttestations
        ),
        .init(
          Figure("longestGapSeconds", "longest time without a block", .seconds),
          Double(longestGap.rawValue) / 1e6),
      ],
      distributions: [
        distribution(
          "sequencersPerSession", "committee members online per slot", "validators", sessions),
        distribution("failedRuns", "slots in a row without a block", "slots", runs),
      ])
  }
}

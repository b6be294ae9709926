import Witan
import WitanEvents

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

  /// The numbers of successive slots without a block on L1.
  private var gapLengths: [Double] {
    slots.split(whereSeparator: \.isFilled).map { Double($0.count) }
  }
  package var gaps: Tally { Self.tally(gapLengths) }

  /// The length of the longest time without a block on L1.
  package var longestGap: Micros {
    (slots.first?.result.duration ?? 0) * UInt64(gaps.last?.value ?? 0)
  }

  /// Online members of the committee per slot.
  private var online: [Double] { slots.map { Double($0.record.session) } }

  package var meanAvailable: Double? { slots.map { Double($0.record.available) }.mean }

  package var meanSession: Double? { online.mean }

  package var meanAttestations: Double? {
    slots.filter(\.isProposed).map { Double($0.result.made) }.mean
  }

  /// The mean time from the proposal to enough attestations, in milliseconds.
  package var meanCollecting: Double? { slots.compactMap { $0.record.collecting?.inMillis }.mean }

  private static func tally(_ values: [Double]) -> Tally {
    values.frequencies.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// The key figures that follow from events.
  package var figures: RunFigures {
    RunFigures(
      values: [
        .init("sequencersAvailable", "sequencers online", "validators", meanAvailable),
        .init("sequencersPerSession", "committee members online", "validators", meanSession),
        .init("failedBlocks", "slots without a block", .share, failureRate),
        .init("gapLength", "failed slots in a row", "slots", gapLengths.mean),
        .init("emptySlots", "slots without a proposal", .share, emptyRate),
        .init("attestationsPerBlock", "attestations per block", "attestations", meanAttestations),
        .init("longestGapSeconds", "longest time without a block", .seconds, longestGap.inSeconds),
      ],
      distributions: [
        .init(
          Figure("sequencersPerSession", "committee members online per slot", "validators"),
          online.frequencies),
        .init(Figure("gaps", "slots in a row without a block", "slots"), gapLengths.frequencies),
      ])
  }
}

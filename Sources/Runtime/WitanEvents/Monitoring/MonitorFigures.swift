import Witan

extension Monitor {
  /// Limits of memory, and thresholds of alerts.
  package struct Limits: Hashable, Sendable {
    package var rounds = 1_000
    package var rewards = 10_000
    /// The number of incidents kept, and of alerts.
    package var incidents = 1_000
    /// The number of verdicts over which accuracy is measured, up to 128.
    package var accuracyWindow = 100
    /// Accuracy below this value raises an alert, in thousandths.
    package var accuracyFloor: UInt64 = 950

    package init() {}
  }

  /// A decided block.
  package struct Round: Hashable, Sendable {
    package let sequence: SequenceNumber
    package let view: View
    package let proposer: ReplicaID
    /// The time of the first decision.
    package let decidedAt: Micros
    /// The time from the first accepted proposal to the first decision; nil if no proposal was
    /// recorded.
    package let duration: Micros?
    /// The number of commits in the first certificate.
    package internal(set) var participants = 0
    package internal(set) var requests = 0
    package internal(set) var claims = 0
    /// The total difficulty of its claims.
    package internal(set) var difficulty: UInt64 = 0
    /// The replica whose certificate is counted.
    let reporter: NodeID
    var isExecuted = false
  }

  package struct Reward: Hashable, Sendable {
    package let time: Micros
    package let replica: ReplicaID
    /// In the smallest units.
    package let units: UInt64
  }

  /// A validator whose accuracy fell below the floor.
  package struct Alert: Hashable, Sendable {
    package let time: Micros
    package let replica: ReplicaID
    /// The accuracy in thousandths.
    package let permille: UInt64
  }

  /// An offence with its evidence.
  package struct Incident: Hashable, Sendable {
    package let time: Micros
    /// The first replica that had the evidence.
    package let witness: NodeID
    package let conviction: Conviction
    package var culprit: ReplicaID { conviction.culprit }
    package var fault: EvidenceKind { conviction.fault }
    /// The encoded evidence, an `Evidence` unless the fault is a false vote; empty if it was too
    /// long to record.
    package let evidence: [UInt8]

    /// A description of the fault that follows the culprit's name.
    package var deed: String { (try? Evidence(decoding: evidence))?.words ?? conviction.words }
  }

  /// The share of correct verdicts in a sliding window.
  package struct Accuracy: Hashable, Sendable {
    private var right: UInt128 = 0

    package init() {}

    /// The number of verdicts in the window.
    package private(set) var count = 0

    /// The accuracy in thousandths; 1,000 without verdicts.
    package var permille: UInt64 {
      count == 0 ? 1_000 : UInt64(right.nonzeroBitCount) * 1_000 / UInt64(count)
    }

    mutating func record(_ isRight: Bool, window: Int) {
      let window = min(max(1, window), 128)
      count = min(count + 1, window)
      right = right << 1 | (isRight ? 1 : 0)
      if count < 128 { right &= 1 << UInt128(count) - 1 }
    }
  }

  package struct Mempool: Hashable, Sendable {
    package let requests: UInt64
    /// The share of its capacity that is in use, in thousandths.
    package let permille: Int
  }

  /// Amounts are in the smallest units.
  package struct Earnings: Hashable, Sendable {
    package internal(set) var earned: UInt64 = 0
    package internal(set) var slashed: UInt64 = 0

    package init() {}
  }
}

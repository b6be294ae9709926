import Witan

extension Monitor {
  /// Limits of memory, and thresholds of alerts.
  public struct Limits: Hashable, Sendable {
    public var rounds = 1_000
    public var rewards = 10_000
    /// The number of incidents kept, and of alerts.
    public var incidents = 1_000
    /// The number of verdicts over which accuracy is measured, up to 128.
    public var accuracyWindow = 100
    /// Accuracy below this value raises an alert, in thousandths.
    public var accuracyFloor: UInt64 = 950

    public init() {}
  }

  /// A decided block.
  public struct Round: Hashable, Sendable {
    public let sequence: SequenceNumber
    public let view: View
    public let proposer: ReplicaID
    /// The time of the first decision.
    public let decidedAt: Micros
    /// The time from the first accepted proposal to the first decision; nil if no proposal was
    /// recorded.
    public let duration: Micros?
    /// The number of commits in the first certificate.
    public internal(set) var participants = 0
    public internal(set) var requests = 0
    public internal(set) var claims = 0
    /// The total difficulty of its claims.
    public internal(set) var difficulty: UInt64 = 0
    /// The replica whose certificate is counted.
    let reporter: NodeID
    var isExecuted = false
  }

  public struct Reward: Hashable, Sendable {
    public let time: Micros
    public let replica: ReplicaID
    /// In the smallest units.
    public let units: UInt64
  }

  /// A validator whose accuracy fell below the floor.
  public struct Alert: Hashable, Sendable {
    public let time: Micros
    public let replica: ReplicaID
    /// The accuracy in thousandths.
    public let permille: UInt64
  }

  /// A proved fault.
  public struct Incident: Hashable, Sendable {
    public let time: Micros
    /// The first replica that had the proof.
    public let witness: NodeID
    public let conviction: Conviction
    public var culprit: ReplicaID { conviction.culprit }
    public var fault: ProvedFault { conviction.fault }
    /// The encoded proof, an `Evidence` unless the fault is a false vote; empty if it was too long
    /// to record.
    public internal(set) var proof: [UInt8] = []

    /// A description of the fault that follows the culprit's name.
    package var deed: String { (try? Evidence(decoding: proof))?.words ?? conviction.words }
  }

  /// The share of correct verdicts in a sliding window.
  public struct Accuracy: Hashable, Sendable {
    private var right: UInt128 = 0

    public init() {}

    /// The number of verdicts in the window.
    public private(set) var count = 0

    /// The accuracy in thousandths; 1,000 without verdicts.
    public var permille: UInt64 {
      count == 0 ? 1_000 : UInt64(right.nonzeroBitCount) * 1_000 / UInt64(count)
    }

    mutating func record(_ isRight: Bool, window: Int) {
      let window = min(max(1, window), 128)
      count = min(count + 1, window)
      right = right << 1 | (isRight ? 1 : 0)
      if count < 128 { right &= 1 << UInt128(count) - 1 }
    }
  }

  public struct Mempool: Hashable, Sendable {
    public let requests: UInt64
    /// The share of its capacity that is in use, in thousandths.
    public let permille: Int
  }

  /// Amounts are in the smallest units.
  public struct Earnings: Hashable, Sendable {
    public internal(set) var earned: UInt64 = 0
    public internal(set) var slashed: UInt64 = 0

    public init() {}
  }
}

import Witan
import WitanDraw
import WitanSimulation

/// The settings of a simulated network of validators.
public struct RollupScenario: Equatable, Sendable {
  /// A value for each validator profile.
  public struct ByProfile<Value: Equatable & Sendable>: Equatable, Sendable {
    public var honest: Value
    public var lazy: Value
    public var byzantine: Value

    public init(_ honest: Value, _ lazy: Value, _ byzantine: Value) {
      self.honest = honest
      self.lazy = lazy
      self.byzantine = byzantine
    }

    subscript(profile: ValidatorProfile) -> Value {
      switch profile {
      case .honest: honest
      case .lazy: lazy
      case .byzantine: byzantine
      }
    }

    public var all: [Value] { [honest, lazy, byzantine] }
  }

  /// The distribution of stakes.
  public enum Stakes: String, CaseIterable, Sendable {
    /// Equal stakes, and committees drawn without weights.
    case equal
    /// One to ten times the minimum, and committees drawn by stake.
    case spread
  }

  /// A time span in which two groups of validators don't receive each other's messages. Both
  /// follow L1.
  public struct Partition: Equatable, Sendable {
    /// The partition starts with the first slot at or after this time.
    public var from: Micros
    /// The partition ends with the first slot at or after this time.
    public var until: Micros
    /// The share of validators in the smaller group.
    public var share: Double

    public init(from: Micros, until: Micros, share: Double) {
      self.from = from
      self.until = until
      self.share = share
    }
  }

  public var seed: UInt64 = 1
  public var validators = 100
  public var provers = 1
  public var users = 4
  public var epochs: UInt64 = 10
  public var slotsPerEpoch: UInt64 = 4
  public var slot: Micros = .seconds(12)
  public var committee = 48
  public var stakes = Stakes.equal
  /// Whether committees are drawn only from present validators once blocks have stopped. It is off,
  /// because it takes away the duties of the validators that slashing models are meant to catch.
  public var hasInactivityRule = false

  /// The share of each profile.
  public var shares = ByProfile(0.85, 0.10, 0.05)
  /// Probability that a validator is behind a NAT.
  public var nat = ByProfile(0.05, 0.40, 0.60)
  /// Probability that a validator proposes when it is its turn.
  public var proposing = ByProfile(0.99, 0.30, 0.10)
  /// Probability that a validator attests.
  public var attesting = ByProfile(0.98, 0.20, 0.05)
  /// Probability of going offline, per slot.
  public var downtime = ByProfile(0.001, 0.15, 0.25)
  /// Probability of coming back, per slot.
  public var recovery = ByProfile(0.9, 0.3, 0.05)
  /// The time until a validator reacts to a block.
  public var response = ByProfile(
    Distribution.normal(mean: 500_000, deviation: 100_000),
    .normal(mean: 3_000_000, deviation: 1_500_000),
    .normal(mean: 15_000_000, deviation: 5_000_000))
  public var responseFloor: Micros = .milliseconds(50)
  /// The time to create an attestation.
  public var attestation = Distribution.normal(mean: 1_000_000, deviation: 500_000)
  public var attestationFloor: Micros = .milliseconds(100)
  /// The time into a slot until which members attest; nil for half of the slot.
  public var attestationWindow: Micros?
  /// The latest time into a slot at which its block is sent to L1; nil for two thirds of the slot.
  public var submissionDeadline: Micros?

  public var mesh = MeshSizes()
  /// The latency of a link.
  public var latency = Distribution.normal(mean: 50_000, deviation: 20_000)
  /// The least latency of any link.
  public var latencyFloor: Micros = .milliseconds(50)
  /// Probability that a message over a link is lost.
  public var loss = 0.001

  /// The interval of L1's blocks.
  public var l1Interval: Micros = .seconds(12)
  /// The least time from sending a transaction to its L1 block.
  public var l1Inclusion: Micros = .seconds(1)
  /// The number of L1 blocks after which a block is final.
  public var l1Finality = 64
  /// Probability that a transaction misses the next L1 block.
  public var l1Missed = 0.0
  /// Probability that an L1 block causes a reorganisation.
  public var l1Reorganisation = 0.0

  /// Whether messages spread by gossip, and aren't sent directly.
  public var p2p = true
  /// Whether finished epochs are proven. Only the time for a proof is simulated.
  public var proving = true
  public var fees = true
  /// Transactions per second; 0 for blocks of ``blockTransactions`` without users.
  public var tps: UInt64 = 10
  public var blockTransactions = 100
  /// The bytes that a transaction adds to the data on L1.
  public var transactionSize: UInt64 = 2_048
  /// The factor of the load in one of ten seconds.
  public var burst: UInt64 = 1
  /// The share of transactions sent only to the next proposer.
  public var privateShare = 0.0
  /// The time to execute a transaction.
  public var execution: Micros = .milliseconds(8)
  /// The time to apply the effects of a transaction.
  public var application: Micros = .milliseconds(1)
  /// The time to prove a transaction.
  public var proof = Distribution.normal(mean: 8_000_000, deviation: 1_000_000)
  /// The number of transactions that a prover proves in parallel.
  public var proverCapacity = 256

  /// The number of validators that are never online.
  public var offlineSequencers = 0
  public var offlineProvers = 0
  /// The number of validators whose blocks have a wrong state root.
  public var invalidBlocks = 0
  /// The number of validators that don't publish the effects of their blocks.
  public var withheldEffects = 0
  /// The number of validators that propose two blocks in a slot.
  public var equivocating = 0
  public var partitions: [Partition] = []

  public init() {}

  /// The time into a slot until which members attest.
  var window: Micros { attestationWindow ?? slot / 2 }

  /// The time into a slot until which attestations count.
  var deadline: Micros { min(window, submissionDeadline ?? slot * 2 / 3) }
}

/// The reliability of a validator.
public enum ValidatorProfile: UInt8, CaseIterable, Sendable {
  /// Fulfils its duties.
  case honest = 0
  /// Misses some of its duties.
  case lazy = 1
  /// Misses most of its duties, or worse.
  case byzantine = 2
}

/// A named set of defaults.
package enum RollupCluster: String, CaseIterable, Sendable {
  /// A few honest validators on one machine.
  case local
  /// A network of honest validators across a continent.
  case sprtn
  /// A package network with validators of all profiles.
  case devnet

  package var scenario: RollupScenario {
    var scenario = RollupScenario()
    switch self {
    case .local:
      scenario.validators = 4
      scenario.committee = 4
      scenario.users = 1
      scenario.shares = .init(1, 0, 0)
      scenario.latency = .fixed(1_000)
      scenario.latencyFloor = .milliseconds(1)
      scenario.loss = 0
    case .sprtn:
      scenario.validators = 48
      scenario.shares = .init(1, 0, 0)
      scenario.users = 2
    case .devnet:
      break
    }
    return scenario
  }
}

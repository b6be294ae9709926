import WitanDraw

/// The economic model of Fernet: sequencers and provers decide whether the next step of a block is
/// worth its gas. `Documentation/Studies/Rollup.md` describes it.
///
/// ```
///   staking ─▶ availability ─▶ proposal ─▶ bond ─▶ reveal ─▶ proof ─▶ settlement
///
///   expired    slashed      next phase
///   proposal                settlement without a block
///   bond       the leader   bond of the next uncle, or else race
///   reveal     the leader   bond of the next uncle, or else race
///   proof      the prover   bond of the next uncle, or else settlement without a block
///   race                    settlement without a block
/// ```
///
/// Every change of the state belongs to one phase, and ``step()`` runs one phase.
public struct FernetRun: Sendable {
  public enum Phase: String, CaseIterable, Sendable {
    case staking, availability, proposal, bond, reveal, proof, race, settlement
  }

  /// A phase that has ended.
  public struct Step: Sendable {
    /// Counted from one.
    public let round: Int
    public let phase: Phase
    /// The heights of L1 before and after the phase.
    public let start: Int
    public let end: Int
    /// False if the phase expired. For a settlement, whether the round made a block.
    public let isSuccess: Bool
    /// The leader in this phase, and the agent that posted the bond or the proof.
    public let leader: Int?
    public let prover: Int?
    public let transfers: [FernetLedger.Transfer]
  }

  /// The state of an agent's stake.
  enum Standing: Equatable, Sendable {
    case out
    /// The stake counts from this height on.
    case staked(from: Int)
    case leaving(until: Int)
  }

  /// An attempt to make a block.
  struct Round: Sendable {
    var start = 0
    var staked = 0
    /// The available sequencers, with the logarithm of their score and their chance to win.
    var available: [(agent: Int, score: Double, chance: Double)] = []
    /// The leader, followed by the uncles.
    var candidates: [Int] = []
    var prover: Int?
    var transactions = 0
    var hasUncleLed = false
    var isRaced = false
    var isProved = false
  }

  public let scenario: FernetScenario
  public private(set) var l1: FernetL1
  public internal(set) var ledger: FernetLedger
  /// The phase that ``step()`` runs next.
  public private(set) var phase = Phase.staking
  var standings: [Standing]
  var round = Round()
  var history = FernetHistory()
  private let dice: Dice

  /// Throws if the scenario is invalid.
  public init(_ scenario: FernetScenario) throws {
    if let flaw = scenario.flaw { throw flaw }
    let draw = Draw(seed: scenario.seed).split("fernet")
    self.scenario = scenario
    l1 = FernetL1(scenario, draw: draw)
    ledger = FernetLedger(scenario)
    dice = Dice(draw.split("agents"))
    standings = Array(
      repeating: scenario.stake >= scenario.minimumStake ? .staked(from: 0) : .out,
      count: scenario.sequencers + scenario.provers)
  }

  /// The number of blocks of the rollup.
  public var height: Int { history.blocks.count }

  /// The run ends with the first round that reaches the last timestep.
  public var isOver: Bool { phase == .staking && l1.height >= scenario.timesteps }

  public mutating func complete() { while step() != nil {} }

  /// Runs the next phase; nil if the run is over.
  public mutating func step() -> Step? {
    guard !isOver else { return nil }
    ledger.transfers = []
    let number = history.rounds + 1
    let start = l1.height
    let ended = phase
    if phase == .staking { round = Round(start: start) }
    let leader = round.candidates.first
    let isSuccess = perform()
    let prover = round.prover
    phase = isSuccess ? next : recover()
    return Step(
      round: number, phase: ended, start: start, end: l1.height, isSuccess: isSuccess,
      leader: leader ?? round.candidates.first, prover: prover, transfers: ledger.transfers)
  }

  private mutating func perform() -> Bool {
    switch phase {
    case .staking: reviewStakes()
    case .availability: declareAvailability()
    case .proposal: return collectProposals()
    case .bond: return wait(scenario.bondPhase) { $0.postBond() }
    case .reveal: return wait(scenario.revealPhase) { $0.reveal() }
    case .proof: return wait(scenario.proofPhase) { $0.prove() }
    case .race: return wait(scenario.racePhase) { $0.race() }
    case .settlement:
      if round.isProved {
        payRewards()
        l1.waiting -= round.transactions
      }
      history.add(round, length: l1.height - round.start)
      return round.isProved
    }
    return true
  }

  private var next: Phase {
    switch phase {
    case .staking: .availability
    case .availability: .proposal
    case .proposal: scenario.bonds ? .bond : .reveal
    case .bond: .reveal
    case .reveal: .proof
    case .proof, .race: .settlement
    case .settlement: .staking
    }
  }

  /// Slashes the agent that let a phase expire, and returns the next phase.
  private mutating func recover() -> Phase {
    guard [.bond, .reveal, .proof].contains(phase) else {
      return phase == .settlement ? .staking : .settlement
    }
    let leader = round.candidates.removeFirst()
    if phase == .proof {
      ledger.move(ledger[.bond], from: .bond, to: .burnt, .slash(.noProof))
    } else {
      let penalty = phase == .bond ? scenario.bondSlash : scenario.revealSlash
      ledger.move(
        penalty.units, from: .stake(leader), to: .burnt,
        .slash(phase == .bond ? .noBond : .noReveal))
      returnBond()
    }
    round.prover = nil
    guard round.candidates.isEmpty else {
      round.hasUncleLed = true
      return scenario.bonds ? .bond : .reveal
    }
    round.isRaced = scenario.race && phase != .proof
    return round.isRaced ? .race : .settlement
  }

  /// Lets L1 blocks pass until `attempt` has succeeded and the minimum is over; returns false if
  /// the phase expired.
  mutating func wait(_ length: FernetScenario.Length, for attempt: (inout Self) -> Bool) -> Bool {
    var isDone = false
    for passed in 1...length.maximum {
      l1.advance(scenario)
      if !isDone, !l1.isCensored, l1.gasPrice <= scenario.gasLimit { isDone = attempt(&self) }
      if isDone, passed >= length.minimum { break }
    }
    return isDone
  }

  /// The purposes of random numbers.
  enum Purpose: UInt64 {
    case staking, availability, score, acting, market, order
  }

  /// A random word that depends only on its purpose, the agent and the height of L1.
  func word(_ purpose: Purpose, _ agent: Int = 0) -> UInt64 {
    dice.narrowed(to: purpose.rawValue).narrowed(to: UInt64(l1.height)).word(UInt64(agent))
  }
}

import Witan
import WitanProofs

/// The ledger: accounts, stakes, claims, rewards and slashing. Replicas run its ``Rules``.
/// This type reads its state, and executes blocks in one process.
///
/// ```swift
/// var ledger = try Ledger(ledgerGenesis)
/// let receipts = try ledger.execute([request], in: header)
/// ledger.root                                       // commits to the whole state
/// try ledger.account(of: key).balance
/// let proof = try LedgerProof(of: .account(key), in: ledger.state)
/// ```
///
/// It is a value type with cheap copies. Its behaviour depends only on its state and the requests.
public struct Ledger: Sendable {
  /// The network to which signatures are bound.
  public struct Network: Sendable {
    public let genesis: Genesis
    public let scheme: SignatureScheme
    /// Checks claims, apart from what the solver decides.
    public let examiner: BlockExaminer

    public init(
      genesis: Genesis, scheme: SignatureScheme = .ed25519,
      blockBudget: UInt64 = ProofRules().blockBudget
    ) {
      self.genesis = genesis
      self.scheme = scheme
      examiner = BlockExaminer(
        rules: ProofRules(claimBudget: genesis.parameters.claimBudget, blockBudget: blockBudget),
        chain: genesis.digest,
        scheme: scheme,
        reading: LedgerOperation.claim(in:))
    }
  }

  /// An event that clients can follow.
  public enum Event: Hashable, Codable, Sendable {
    /// A validator's accuracy fell below the floor.
    case inaccurate(validator: ReplicaID, permille: UInt64)
    case slashed(validator: ReplicaID, offence: Offence.Kind, amount: Amount)
    /// A validator has stayed away, and loses its seat without a penalty.
    case suspended(validator: ReplicaID)
    /// A claim's reward was issued.
    case rewarded(amount: Amount, difficulty: UInt64)
    /// A validator's verdict contradicted the quorum's. That lowers its accuracy, but is no
    /// offence.
    case outvoted(validator: ReplicaID, claim: Digest)
    /// A validator's verdict matched the quorum's.
    case confirmed(validator: ReplicaID, claim: Digest)
    /// A validator received its share of a claim's reward.
    case earned(validator: ReplicaID, amount: Amount)
    /// An account used one nonce twice within a block; both operations were refused.
    case doubleSpent(account: PublicKey, nonce: UInt64)
  }

  /// The state after the last block.
  public var state: StateMap
  public let economy: Economy
  /// The network to which signatures are bound. Without it, operations with signatures are refused.
  public var network: Network?
  /// The events of the last block.
  public internal(set) var events: [Event] = []
  /// Whether each block records a verifiable ``StateTransition``.
  public var leavesTransitions = false
  /// The transition of the last block, if they are recorded.
  public internal(set) var transition: StateTransition?

  /// Opens an existing state.
  public init(state: StateMap, network: Network? = nil) throws(LedgerError) {
    self.state = state
    self.network = network
    guard case .economy(let economy)? = try Self.record(.economy, in: state), economy.problem == nil
    else {
      throw .unreadable
    }
    self.economy = economy
  }

  /// The ledger that a host runs, with the events of its last block; nil for another application.
  public init?(_ deployment: Deployment) {
    guard let rules = deployment.application as? Rules else { return nil }
    self.init(rules, deployment.state)
    events = deployment.output.events(of: Rules.self)
  }

  init(_ rules: Rules, _ state: StateMap) {
    self.state = state
    economy = rules.economy
    network = rules.network
  }

  /// The rules with this state, as a host runs them.
  public var deployment: Deployment { Deployment(application, state: state) }

  /// Commits to the whole state. Zero if the state is damaged.
  public var root: Digest { (try? state.root) ?? .zero }

  static func record(_ key: StateKey, in state: StateMap) throws(LedgerError) -> Record? {
    do {
      return try state.value(of: key.row.key).map { try CBOR.decode(from: $0) }
    } catch { throw .unreadable }
  }

  /// The record at a key, including changes of the current block.
  public func record(_ key: StateKey) throws(LedgerError) -> Record? {
    try Self.record(key, in: state)
  }

  /// The account of a key; empty if it doesn't exist.
  public func account(of key: PublicKey) throws(LedgerError) -> Account {
    try record(.account(key)).account
  }

  /// The validator of this name, if it exists.
  public func validator(_ id: ReplicaID) throws(LedgerError) -> Validator? {
    try record(.validator(id)).validator
  }

  /// The validators on the roster, by name: those that reached the minimum stake and haven't
  /// withdrawn below it.
  public func validators() throws(LedgerError) -> [Validator] {
    do { return try Self.validators(in: Snapshot(state)) } catch { throw .unreadable }
  }

  public static func validators(in state: Snapshot) throws -> [Validator] {
    try state[StateKey.roster.row].roster.compactMap {
      try state[StateKey.validator($0).row].validator
    }
  }

  public func supply() throws(LedgerError) -> Supply { try record(.supply).supply }

  /// The members of the current epoch.
  public func epochMembers() throws(LedgerError) -> EpochMembers? {
    try record(.epochMembers).epochMembers
  }
}

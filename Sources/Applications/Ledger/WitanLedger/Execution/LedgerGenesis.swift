import Witan

/// The initial state of a ledger.
public struct LedgerGenesis: Sendable {
  /// An initial validator.
  public struct Seat: Sendable {
    public var id: ReplicaID
    /// The key that signs its votes and verdicts.
    public var key: PublicKey
    /// The account that owns the stake.
    public var owner: PublicKey
    public var stake: Amount

    public init(id: ReplicaID, key: PublicKey, owner: PublicKey, stake: Amount) {
      self.id = id
      self.key = key
      self.owner = owner
      self.stake = stake
    }
  }

  public var economy = Economy()
  public var balances: [(key: PublicKey, amount: Amount)] = []
  public var seats: [Seat] = []

  public init() {}

  /// The first members, weighted by stake.
  public var members: [Member] {
    seats.map { Member(id: $0.id, key: $0.key, power: VotingPower($0.stake.units)) }
  }
}

extension Ledger {
  /// Creates the initial state; throws for duplicate names or keys, and if a limit is exceeded.
  public init(_ ledgerGenesis: LedgerGenesis, network: Network? = nil) throws(LedgerError) {
    let rules = Rules(ledgerGenesis, network: network)
    do { self.init(rules, try Deployment(rules).state) } catch { throw LedgerError(error) }
  }
}

extension LedgerGenesis {
  func write(_ draft: inout Draft) throws(LedgerError) {
    guard economy.problem == nil, seats.count <= EpochMembers.limit else {
      throw .malformed
    }
    var supply = Supply()
    try draft.set(.economy, .economy(economy))
    for (key, amount) in balances {
      try draft.pay(amount, to: key)
      supply.issued = try supply.issued.plus(amount)
    }
    for seat in seats {
      var validator = try draft.addValidator(seat.id, key: seat.key, owner: seat.owner)
      validator.stake = seat.stake
      // An owner needs an account to send requests.
      try draft.pay(0, to: seat.owner)
      supply.issued = try supply.issued.plus(seat.stake)
      try draft.set(.validator(seat.id), .validator(validator))
    }
    try draft.set(.roster, .roster(seats.map(\.id).sorted()))
    try draft.set(
      .epochMembers, .epochMembers(EpochMembers(epoch: 0, members: members)))
    try draft.set(.supply, .supply(supply))
  }
}

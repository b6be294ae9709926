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
  public init(_ ledgerGenesis: LedgerGenesis, network: Network? = nil) throws(LedgerRefusal) {
    guard ledgerGenesis.economy.fault == nil, ledgerGenesis.seats.count <= EpochMembers.limit else {
      throw .malformed
    }
    economy = ledgerGenesis.economy
    self.network = network
    state = StateMap()
    func write(_ draft: inout Draft) throws(LedgerRefusal) {
      var supply = Supply()
      try draft.set(.economy, .economy(ledgerGenesis.economy))
      for (key, amount) in ledgerGenesis.balances {
        try draft.pay(amount, to: key)
        supply.issued = try supply.issued.plus(amount)
      }
      for seat in ledgerGenesis.seats {
        var validator = try draft.addValidator(seat.id, key: seat.key, owner: seat.owner)
        validator.stake = seat.stake
        // An owner needs an account to send requests.
        try draft.pay(0, to: seat.owner)
        supply.issued = try supply.issued.plus(seat.stake)
        try draft.set(.validator(seat.id), .validator(validator))
      }
      try draft.set(.roster, .roster(ledgerGenesis.seats.map(\.id).sorted()))
      try draft.set(
        .epochMembers, .epochMembers(EpochMembers(epoch: 0, members: ledgerGenesis.members)))
      try draft.set(.supply, .supply(supply))
    }
    do { try start { try Draft.run(in: &$0, write) } } catch { throw LedgerRefusal(error) }
  }
}

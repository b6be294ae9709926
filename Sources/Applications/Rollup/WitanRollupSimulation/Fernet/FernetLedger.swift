/// The tokens of the economic model, in millionths. They change only by transfers, and no account
/// but that of the issuer becomes negative.
public struct FernetLedger: Sendable {
  /// Agents are numbered: sequencers first, then provers.
  public enum Account: Hashable, Sendable {
    case balance(Int)
    case stake(Int)
    case bond
    case relay
    /// Users, and the sellers of gas and computation.
    case outside
    case burnt
    case issuer
  }

  /// The part that an agent has in a block.
  public enum Role: String, CaseIterable, Sendable {
    case sequencer, uncle, prover, relay
    /// The winner of a race.
    case racer
  }

  public enum Offence: String, CaseIterable, Sendable {
    case noBond = "no bond"
    case noReveal = "no reveal"
    case noProof = "no proof"
  }

  public enum Reason: Hashable, Sendable {
    case stake, unstake, bond, refund, gas, work, feeBurn
    case reward(Role)
    case fees(Role)
    case slash(Offence)
  }

  public struct Transfer: Hashable, Sendable {
    public let from: Account
    public let to: Account
    public let units: Int64
    public let reason: Reason
  }

  /// Bonds count as staked. Circulating + staked + burnt − issued never changes.
  public struct Supply: Hashable, Sendable {
    public let circulating: Int64
    public let staked: Int64
    public let burnt: Int64
    public let issued: Int64
  }

  /// The five single accounts, then the balance and the stake of each agent.
  private var accounts: [Int64]
  /// The sum of all transfers by reason.
  public private(set) var totals: [Reason: Int64] = [:]
  /// The transfers of the present phase.
  var transfers: [Transfer] = []

  init(_ scenario: FernetScenario) {
    let agent = [scenario.balance.units, scenario.stake.units]
    accounts = [0, 0, scenario.outside.units, 0, 0]
    accounts += repeatElement(agent, count: scenario.sequencers + scenario.provers).joined()
  }

  private static func index(of account: Account) -> Int {
    switch account {
    case .bond: 0
    case .relay: 1
    case .outside: 2
    case .burnt: 3
    case .issuer: 4
    case .balance(let agent): 5 + 2 * agent
    case .stake(let agent): 6 + 2 * agent
    }
  }

  public subscript(account: Account) -> Int64 { accounts[Self.index(of: account)] }

  public var supply: Supply {
    var circulating = self[.relay] + self[.outside]
    var staked = self[.bond]
    for agent in 0..<(accounts.count - 5) / 2 {
      circulating += self[.balance(agent)]
      staked += self[.stake(agent)]
    }
    return Supply(
      circulating: circulating, staked: staked, burnt: self[.burnt], issued: -self[.issuer])
  }

  /// Moves an amount, or as much of it as there is.
  mutating func move(_ units: Int64, from: Account, to: Account, _ reason: Reason) {
    let units = from == .issuer ? units : min(units, self[from])
    guard units > 0 else { return }
    accounts[Self.index(of: from)] -= units
    accounts[Self.index(of: to)] += units
    totals[reason, default: 0] += units
    transfers.append(Transfer(from: from, to: to, units: units, reason: reason))
  }
}

extension Double {
  /// Tokens as millionths. The limit is more than any account can have.
  var units: Int64 { Int64(Swift.min(self * 1e6, 1e18).rounded()) }
}

extension Int64 {
  /// Millionths as tokens.
  package var tokens: Double { Double(self) / 1e6 }
}

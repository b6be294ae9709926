import Witan
import WitanDraw
import WitanRollup

/// A model of L1 with a fixed block interval, pending transactions and reorganisations.
struct ModelledL1: Sendable {
  private(set) var chain: L1Chain
  private var waiting: [L1Transaction] = []
  /// The last blocks, which a reorganisation can drop.
  private var recent: [(block: L1Block, transactions: [L1Transaction], fees: UInt64)] = []
  private let scenario: RollupScenario
  private var draw: Draw
  private var fees: L1Fees
  private(set) var nextTime: Micros
  private(set) var feesPaid: Int128 = 0

  init(_ contracts: Contracts, _ scenario: RollupScenario, draw: Draw) {
    self.scenario = scenario
    chain = L1Chain(contracts, finality: scenario.l1Finality)
    self.draw = draw.split("l1")
    fees = L1Fees(draw)
    nextTime = scenario.l1Interval
  }

  var contracts: Contracts { chain.contracts }

  var final: Contracts { chain.final }

  /// A block is known when it is made.
  var knownSince: Micros { chain.head.time }

  /// Submitted rollup blocks that may be processed by a time.
  func underway(by time: Micros) -> [RollupHeader] {
    waiting.filter { $0.notBefore <= time }.compactMap(\.header)
  }

  /// Adds a transaction to the pool.
  mutating func submit(_ transaction: L1Transaction) { waiting.append(transaction) }

  /// Makes the next block with all pending transactions. A reorganisation may drop earlier blocks
  /// first; their transactions are included again.
  mutating func advance() throws -> [L1Result] {
    var observations: [L1Result] = []
    var taken = 0
    if draw.chance(scenario.l1Reorganisation), !recent.isEmpty {
      // Half of all reorganisations drop one block, a quarter two, and so on.
      var depth = 1
      while depth < recent.count, draw.chance(0.5) { depth += 1 }
      taken = chain.reorganise(min(depth, chain.revocable))
      let lost = recent.suffix(taken)
      feesPaid -= lost.reduce(0) { $0 + Int128($1.fees) }
      recent.removeLast(taken)
      for old in lost {
        observations.append(try append(at: old.block.time, old.transactions, takenBack: taken))
        taken = 0
      }
    }
    var due: [L1Transaction] = []
    for transaction in exchange(&waiting, with: []) {
      let isMissed = draw.chance(scenario.l1Missed)
      let isLate =
        transaction.sentAt + scenario.l1Inclusion > nextTime || transaction.sentAt >= nextTime
      if transaction.notBefore > nextTime || isLate || isMissed {
        waiting.append(transaction)
      } else {
        due.append(transaction)
      }
    }
    due.sort { $0.slot < $1.slot }
    observations.append(try append(at: nextTime, due, takenBack: taken))
    nextTime = nextTime + scenario.l1Interval
    return observations
  }

  private mutating func append(
    at time: Micros, _ transactions: [L1Transaction], takenBack: Int
  ) throws -> L1Result {
    let height = chain.head.height.next
    let block = L1Block(height: height, time: time)
    var outcomes: [L1Outcome] = []
    var gas: UInt64 = 0
    let price = fees.price
    let size = scenario.transactionSize
    var events: [ContractEvent] = []
    try chain.append(block) { (contracts) throws(ContractError) in
      events = try contracts.begin(block)
      for transaction in transactions {
        let result: Result<[ContractEvent], ContractError>
        do throws(ContractError) {
          result = .success(
            try contracts.perform(transaction.calls, from: transaction.signer.publicKey))
        } catch { result = .failure(error) }
        // Refused transactions are charged as well.
        let used = L1Fees.gas(of: transaction, size: size)
        gas += used
        outcomes.append(L1Outcome(transaction: transaction, result: result, fee: used * price))
      }
    }
    fees.move(with: gas)
    feesPaid += Int128(gas * price)
    recent.append((block, transactions, gas * price))
    if recent.count > chain.revocable { recent.removeFirst(recent.count - chain.revocable) }
    // Blocks that replace dropped ones are known only after the reorganisation.
    return L1Result(
      block: block, time: nextTime, events: events, outcomes: outcomes, takenBack: takenBack)
  }
}

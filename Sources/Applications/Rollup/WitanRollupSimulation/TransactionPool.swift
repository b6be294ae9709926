import Witan
import WitanDraw

/// User transactions that aren't in a block yet.
struct TransactionPool: Sendable {
  struct Waiting: Sendable {
    let sentAt: Micros
    /// The node that received it from the user.
    let node: Int32
    /// The time until which only that node knows the transaction. Its user then sends it to all.
    var publicAt: Micros = 0
  }

  private var waiting: [Waiting] = []
  private let scenario: RollupScenario
  private var draw: Draw
  private var nextTime: Micros = 0
  private(set) var count: UInt64 = 0

  init(_ scenario: RollupScenario, draw: Draw) {
    self.scenario = scenario
    self.draw = draw.split("users")
    nextTime = scenario.tps == 0 ? Micros(.max) : 0
  }

  /// Whether there are users.
  var isFed: Bool { scenario.tps > 0 }

  /// Creates transactions up to a time, and calls `sent` for each. Users choose another node if
  /// theirs is offline, and send private transactions to the next proposer.
  mutating func send(
    until time: Micros, to isOnline: [Bool], next: Int?, publicAt: Micros,
    sent: (_ user: Int, _ number: UInt64, _ transaction: Waiting) -> Void
  ) {
    let isAnybodyThere = isOnline.contains(true)
    while nextTime < time {
      var node = draw.integer(in: 0...scenario.validators - 1)
      while isAnybodyThere, !isOnline[node] { node = (node + 1) % scenario.validators }
      var transaction = Waiting(sentAt: nextTime, node: Int32(node))
      if scenario.privateShare > 0, draw.chance(scenario.privateShare), let next {
        transaction = Waiting(sentAt: nextTime, node: Int32(next), publicAt: publicAt)
      }
      let user = draw.integer(in: 0...max(1, scenario.users) - 1)
      waiting.append(transaction)
      count += 1
      sent(user, count, transaction)
      // One second of ten may have a burst.
      let isBusy = (nextTime.rawValue / 1_000_000).isMultiple(of: 10)
      let perSecond: UInt64 = isBusy ? scenario.tps * max(1, scenario.burst) : scenario.tps
      let mean = 1_000_000 / perSecond
      nextTime = nextTime + Micros(max(1, draw.sample(.exponential(mean: max(1, mean)))))
    }
  }

  /// Removes the oldest transactions that a proposer knows at a time.
  mutating func take(
    _ limit: Int, knownTo proposer: Int, by time: Micros, distance: (Int32) -> UInt32
  ) -> [Waiting] {
    var taken: [Waiting] = []
    for transaction in exchange(&waiting, with: []) {
      let distance = distance(transaction.node)
      let isTold = transaction.publicAt <= time || Int(transaction.node) == proposer
      let isKnown =
        isTold && distance != Propagation.never
        && transaction.sentAt + Micros(UInt64(distance)) <= time
      if isKnown, taken.count < limit {
        taken.append(transaction)
      } else {
        waiting.append(transaction)
      }
    }
    return taken
  }

  /// Returns the transactions of a block that failed.
  mutating func giveBack(_ transactions: [Waiting]) {
    waiting = transactions + waiting
  }
}

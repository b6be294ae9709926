/// How the commands of one kind have fared in an attack.
struct CommandTally: CustomStringConvertible {
  private(set) var succeeded = 0
  private var refused = 0
  private var greatestCost = 0
  /// The successful commands, by the size of the state in which they ran.
  private var costs: [Int: (count: Int, sum: Int)] = [:]

  mutating func add(succeeded hasSucceeded: Bool, cost: Int, stateBytes: Int) {
    greatestCost = max(greatestCost, cost)
    guard hasSucceeded else { return refused += 1 }
    succeeded += 1
    costs[stateBytes, default: (0, 0)].count += 1
    costs[stateBytes, default: (0, 0)].sum += cost
  }

  /// Whether the mean cost in the larger half of the states is clearly above that in the smaller half.
  private var growsWithState: Bool {
    var smaller = (count: 0, sum: 0)
    var larger = smaller
    for (_, (count, sum)) in costs.sorted(by: { $0.key < $1.key }) {
      if 2 * smaller.count < succeeded {
        smaller = (smaller.count + count, smaller.sum + sum)
      } else {
        larger = (larger.count + count, larger.sum + sum)
      }
    }
    guard larger.count >= 10 else { return false }
    let means = [smaller, larger].map { Double($0.sum) / Double($0.count) }
    return means[1] > 1.5 * means[0] + 1
  }

  var description: String {
    "\(succeeded) succeeded, \(refused) refused, greatest cost \(greatestCost)"
      + (growsWithState ? "; it grows with the state, until the budget stops the command" : "")
  }
}

/// Counts the cost of a request, of a block's alarms, or of a query. All replicas count alike.
///
/// Swift can't interrupt a function. So once a call has exceeded its budget, its reads find
/// nothing, its loops over rows end, and its writes are ignored. Whatever it returns, it is then
/// rolled back.
final class Meter {
  /// The cost of a row, an event or an alarm, besides its bytes.
  static let rowCost = 128

  // These change several times for each row, and checks for overlapping accesses would take longer
  // than that. No access lasts beyond one statement.

  /// The first error of the present call.
  @exclusivity(unchecked) var fault: Aborted?
  /// The limit for each call. Earlier calls don't count, so that they can't hide rows from a cheap
  /// one.
  @exclusivity(unchecked) var budget = Int.max
  @exclusivity(unchecked) private(set) var cost = 0
  /// The part of the cost that stays in memory until the next checkpoint.
  @exclusivity(unchecked) private(set) var changedBytes = 0
  @exclusivity(unchecked) private var costBeforeCall = 0

  func beginCall() { costBeforeCall = cost }

  var hasBudget: Bool { cost - costBeforeCall <= budget }

  /// Adds work of the engine, which has its own bounds.
  func count(rows: Int, bytes: Int) { cost += rows * Self.rowCost + bytes }

  /// Adds work of the application. Returns false if the call must be aborted.
  @discardableResult
  func charge(rows: Int = 1, bytes: Int, changing changed: Int = 0) -> Bool {
    if hasBudget { count(rows: rows, bytes: bytes) }
    guard hasBudget else {
      fault = fault ?? .overBudget(cost: cost - costBeforeCall, budget: budget)
      return false
    }
    changedBytes += changed
    return true
  }
}

/// Divides the budget of a block among its requests.
///
/// Half of it is reserved in equal shares, so that expensive requests can't displace cheap ones.
/// The other half goes to those that come first.
struct BlockBudget {
  private let requestBudget: Int
  private let share: Int
  private var left: Int
  private var laterRequests: Int

  init(of block: BlockInput) {
    requestBudget = block.requestBudget
    left = block.blockBudget
    laterRequests = block.requests.count
    share = left / (2 * max(1, laterRequests))
  }

  /// The budget of the next request.
  mutating func next() -> Int {
    laterRequests -= 1
    return min(requestBudget, max(share, left - share * laterRequests))
  }

  mutating func spend(_ cost: Int) { left -= cost }
}

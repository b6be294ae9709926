import Witan

/// A number of actions per second, with some at once after a pause.
package struct Allowance: Sendable {
  let burst: Double
  let perSecond: Double
  private var left: Double
  private var since: Micros = 0

  package init(burst: Double, perSecond: Double) {
    self.burst = burst
    self.perSecond = perSecond
    left = burst
  }

  /// Whether another action is allowed now.
  package mutating func take(at now: Micros) -> Bool {
    refill(at: now)
    guard left >= 1 else { return false }
    left -= 1
    return true
  }

  /// Takes an amount even if less is left. Returns the time until the debt is paid.
  package mutating func charge(_ amount: Int, at now: Micros) -> Micros {
    refill(at: now)
    left -= Double(amount)
    return Micros(UInt64(max(0, -left) / perSecond * 1e6))
  }

  private mutating func refill(at now: Micros) {
    left = min(burst, left + Double((now - since).rawValue) / 1e6 * perSecond)
    since = now
  }

  /// Whether everything since the last action is allowed again.
  package func isWhole(at now: Micros) -> Bool {
    left + Double((now - since).rawValue) / 1e6 * perSecond >= burst
  }
}

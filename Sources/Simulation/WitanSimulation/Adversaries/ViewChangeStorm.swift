import Witan

/// Asks for view after view, near and far, and hides its locks.
struct ViewChangeStorm: Adversary {
  private static let period: Micros = .milliseconds(50)

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: Self.period) }

  mutating func wake(_ context: inout AdversaryContext) {
    let view: View =
      switch context.draw.integer(in: 0...7) {
      case 0: View(.max)
      case 1: context.view.advanced(by: context.draw.next() >> 1)
      case let step: context.view.advanced(by: UInt64(step - 1))
      }
    let stable = context.stableCheckpoint
    let body = ViewChangeBody(stable: stable, locks: [])
    if let viewChange = context.seal(
      .viewChange, body, view: view, sequence: stable?.sequence ?? 0)
    {
      context.pass(.viewChange(viewChange))
    }
    context.wake(after: Self.period)
  }
}

import Witan
import WitanSimulation

/// As the leader, proposes only the oldest request of its clients, about once a second.
struct TricklingLeader: Adversary {
  private static let pause = Micros.milliseconds(700)

  /// Whether it adds cheap requests of its own, so that each block looks full.
  let pads: Bool
  private var held: [Digest] = []
  private var padding: Set<Digest> = []
  private var number: UInt64 = 0
  private var nextBlock: Micros = 0

  init(pads: Bool) { self.pads = pads }

  mutating func begin(_ context: inout AdversaryContext) { if pads { context.wake(after: 0) } }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: .milliseconds(100))
    let value = [UInt8](repeating: 0, count: Int(context.parameters.blockByteLimit) * 3 / 10)
    while context.isLeader, padding.count < 2 {
      number += 1
      let write = KeyValueStore.Command.put(key: [0xFF], value: value)
      guard let request = context.request(number, [write.bytes]) else { return }
      padding.insert(request.digest)
      context.ask(request, of: .one(context.id))
    }
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    if case .execute(let execution) = question {
      let executed = execution.requests.map(\.digest)
      held.removeAll(where: executed.contains)
      padding.subtract(executed)
    }
    guard case .assembled(let digests)? = response else { return response }
    held += digests
    let own = held.filter(padding.contains)
    guard context.now >= nextBlock, own.count == (pads ? 2 : 0),
      let oldest = held.first(where: { !padding.contains($0) })
    else { return .assembled([]) }
    nextBlock = context.now + Self.pause
    held.removeAll { $0 == oldest || own.contains($0) }
    padding = []
    return .assembled([oldest] + own)
  }
}

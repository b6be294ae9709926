import Witan

/// Work that takes virtual time. Adversaries have unlimited processors.
///
/// ```
/// packet ──▶ its sender's queue ──▶ a core verifies ──▶ the replica's thread ──▶ departure
///                  └─▶ lost if full                     executes and signs
/// ```
extension Cluster {
  /// Queues a packet for verification.
  mutating func enqueue(_ position: UInt32, at index: Int) {
    let sender = fabric.packets[position].sender
    guard machines[index].processor.enqueue(position, from: sender, limit: queueLimit) else {
      return fabric.drop(position, at: index)
    }
    startVerifying(at: index)
  }

  /// Gives waiting packets to idle cores. One of several cores belongs to the replica's thread.
  private mutating func startVerifying(at index: Int) {
    let cores = configuration.cores
    while machines[index].processor.running.count < max(1, cores - 1),
      let position = machines[index].processor.dequeue()
    {
      machines[index].processor.running.append(position)
      let work = work(on: position, at: index)
      let thread = machines[index].processor.busyUntil
      let end = cores == 1 ? max(fabric.now, thread) + work : max(fabric.now + work, thread)
      fabric.queue.schedule(.verified, node: index, number: position, at: end)
    }
  }

  mutating func work(on position: UInt32, at index: Int) -> Micros {
    let content = fabric.packets.content(at: position)
    if case .message(let message) = content, let vote = message.signed,
      machines[index].host.engine.isRedundant(vote)
    {
      return 0
    }
    return machines[index].processor.work(on: content, at: costs)
  }

  /// A core has verified a packet, unless its machine crashed meanwhile.
  mutating func endVerifying(_ event: ScheduledEvent) {
    let index = event.node
    let offset = event.number
    guard let core = machines[index].processor.running.firstIndex(of: offset) else {
      return fabric.packets.settle(offset)
    }
    guard isAwake(index, for: event) else { return }
    machines[index].processor.running.remove(at: core)
    hand(offset, to: index)
    startVerifying(at: index)
  }

  /// Occupies the replica's thread; returns the time at which it is done.
  @discardableResult
  mutating func spend(_ work: Micros, at index: Int) -> Micros {
    guard machines[index].isHonest else { return fabric.now }
    let end = max(fabric.now, machines[index].processor.busyUntil) + work
    machines[index].processor.busyUntil = end
    return end
  }

  /// The time at which a replica has signed a message.
  mutating func departure(of message: Message, from index: Int) -> Micros {
    var signatures: UInt64 = message.signed?.signer == machines[index].id ? 1 : 0
    if case .newView(let newView) = message {
      signatures *= UInt64(1 + newView.body.proposals.count)
    }
    return spend(costs.sign * signatures, at: index)
  }

  /// Drops the work of a machine that crashed.
  mutating func resetProcessor(at index: Int) {
    for offset in machines[index].processor.waiting { fabric.packets.settle(offset) }
    machines[index].processor = Processor()
  }
}

/// Claims that wait for a worker of the solver. Senders get equal time, and the requests
/// of one sender have one claim each checked in rotation.
struct SolverQueue: Sendable {
  struct Item: Sendable {
    let claim: any Provable
    let digest: Digest
  }

  /// The claims of one request, and its places in the lanes of its senders.
  private struct Entry: Sendable {
    var items: ArraySlice<Item> = []
    var tickets: [FairQueue<Sender, Digest>.Ticket] = []
  }

  private var entries: [Digest: Entry] = [:]
  private var queue = FairQueue<Sender, Digest>()

  func hasSender(besides senders: [Sender]) -> Bool {
    queue.laneCount(where: { !senders.contains($0) }) > 0
  }

  /// Adds claims of the request `subject`.
  mutating func append(_ items: [Item], of subject: Digest, for senders: [Sender]) {
    guard !items.isEmpty else { return }
    entries[subject, default: Entry()].items += items
    for sender in senders { add(sender, to: subject) }
  }

  /// Lets the claims of `subject` wait in this sender's lane too.
  mutating func add(_ sender: Sender, to subject: Digest) {
    guard let entry = entries[subject] else { return }
    // Hold a place for the second claim as well. The lane would otherwise be empty while the first
    // one runs, and its sender would count as one without a backlog.
    let missing = min(2, entry.items.count) - entry.tickets.count { $0.key == sender }
    for _ in 0..<max(0, missing) {
      let ticket = queue.append(subject, of: sender)
      entries[subject]?.tickets.append(ticket)
    }
  }

  mutating func remove(_ sender: Sender, from subject: Digest) {
    for ticket in entries[subject]?.tickets ?? [] where ticket.key == sender {
      queue.remove(ticket)
    }
    entries[subject]?.tickets.removeAll { $0.key == sender }
  }

  mutating func remove(_ subject: Digest) {
    for ticket in entries.removeValue(forKey: subject)?.tickets ?? [] { queue.remove(ticket) }
  }

  /// Removes and returns the next claim. The other claims of its subject move to the end of their
  /// lanes.
  mutating func next() -> (item: Item, subject: Digest)? {
    guard let subject = queue.next(), var entry = entries.removeValue(forKey: subject),
      let item = entry.items.popFirst()
    else { return nil }
    let former = exchange(&entry.tickets, with: [])
    if !entry.items.isEmpty { entries[subject] = entry }
    for ticket in former { add(ticket.key, to: subject) }
    for ticket in former { queue.remove(ticket) }
    return (item, subject)
  }

  /// Senders are charged in time rather than in the solver's steps, because a solver that had to be
  /// stopped reports no steps.
  mutating func charge(_ time: Micros, to senders: [Sender]) {
    let milliseconds = Int(min(time, .minutes(1)).rawValue / 1_000)
    for sender in senders { queue.charge(milliseconds, to: sender) }
  }
}

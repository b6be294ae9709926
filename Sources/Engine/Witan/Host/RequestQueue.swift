/// The order in which requests are proposed.
///
/// Every request must be returned eventually, no matter how many are added after it: replicas
/// replace a leader that keeps a request waiting while nothing else happens.
public protocol RequestQueue: Sendable {
  /// Adds a new request, or one that was proposed and not decided. `sender` is the address or
  /// member from which it came. `rulings` are the solver's latest ones, for an order that depends
  /// on claims.
  mutating func append(_ request: Request, from sender: Sender, rulings: Rulings)

  mutating func remove(_ digests: [Digest])

  /// Removes and returns up to `count` requests whose ``Request/footprint``s fit in `bytes`.
  mutating func next(count: Int, bytes: Int) -> [Digest]

  /// Tells the cost of a sender's requests in an executed block, in the unit of budgets.
  mutating func charge(_ cost: Int, to sender: Sender)
}

/// The default order of proposals. Senders get equal service, by the size and cost of their
/// requests, and each sender's requests keep their order.
public struct FairRequestQueue: RequestQueue {
  private typealias Queue = FairQueue<Sender, (digest: Digest, size: Int)>

  private var queue = Queue()
  private var tickets: [Digest: Queue.Ticket] = [:]

  public init() {}

  /// Does nothing if the request is already waiting.
  public mutating func append(
    _ request: Request, from sender: Sender, rulings: Rulings = Rulings()
  ) {
    guard tickets[request.digest] == nil else { return }
    tickets[request.digest] = queue.append(
      (request.digest, request.footprint), of: sender, cost: request.footprint)
  }

  public mutating func remove(_ digests: [Digest]) {
    for digest in digests {
      if let ticket = tickets.removeValue(forKey: digest) { queue.remove(ticket) }
    }
  }

  public mutating func next(count: Int, bytes: Int) -> [Digest] {
    var room = bytes
    return next(count: count, room: &room)
  }

  /// Removes and returns up to `count` requests, and subtracts their sizes from `room`. Stops at
  /// the first one that doesn't fit.
  public mutating func next(count: Int, room: inout Int) -> [Digest] {
    var chosen: [Digest] = []
    while chosen.count < count, queue.first?.size ?? 0 <= room, let (digest, size) = queue.next() {
      tickets[digest] = nil
      chosen.append(digest)
      room -= size
    }
    return chosen
  }

  public mutating func charge(_ cost: Int, to sender: Sender) {
    queue.charge(cost * Meter.unitBytes, to: sender)
  }
}

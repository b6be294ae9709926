/// The default order of proposals, and that of the solver's work.
///
/// Keys cost nothing, so the senders of requests take turns first: the next request is from the
/// machine or member that has been served least. Within a sender's turns its clients take turns,
/// each with its oldest request. A flood under any number of keys delays another machine by one
/// request per turn.
public struct ClientTurns: RequestQueue {
  private struct Position {
    let handle: FairQueue<Digest>.Handle
    let size: Int
    let client: PublicKey
  }

  private struct Sender {
    let owner: WorkAccount.Owner
    /// The service that it has had, on the scale of `present`.
    var served: Int
    var queue = FairQueue<Digest>(quantum: ClientTurns.turn, least: ClientTurns.turn)
    var shares = FairShares<PublicKey>()
  }

  /// A request up to this size takes one turn, a larger one takes several.
  private static let turn = 1_024
  /// Beyond this number, senders without requests are forgotten, even if they were served more than
  /// others.
  private static let senderLimit = 2_048

  /// In order of arrival. There are few: one for each machine or member that has sent requests
  /// lately.
  private var senders: [Sender] = []
  /// The service with which a new sender begins: that of the last one before its turn.
  private var present = 0
  private var positions: [Digest: Position] = [:]
  /// The sender that has all waiting requests of a client. They can run only in the order of their
  /// numbers.
  private var owners: [PublicKey: WorkAccount.Owner] = [:]

  public init() {}

  /// Adds a request to its client's queue, unless it is already waiting.
  public mutating func append(_ request: Request, from sender: WorkAccount.Owner) {
    guard positions[request.digest] == nil else { return }
    let owner = owners[request.client] ?? sender
    owners[request.client] = owner
    let index = index(of: owner)
    let size = request.footprint
    let lane = senders[index].shares.add(size, of: request.client)
    let handle = senders[index].queue.append(request.digest, size: size, to: lane)
    positions[request.digest] = Position(handle: handle, size: size, client: request.client)
  }

  public mutating func append(
    _ request: Request, from sender: WorkAccount.Owner, rulings: Rulings
  ) {
    append(request, from: sender)
  }

  public mutating func remove(_ digests: [Digest]) {
    for digest in digests {
      guard let position = positions[digest], let owner = owners[position.client] else { continue }
      let index = index(of: owner)
      _ = senders[index].queue.remove(position.handle)
      forget(digest, ofSenderAt: index)
    }
    forgetIdleSenders()
  }

  public mutating func next(count: Int, bytes: Int) -> [Digest] {
    var room = bytes
    return next(count: count, room: &room)
  }

  /// Removes and returns up to `count` requests, and subtracts their sizes from `room`. Stops at
  /// the first one that doesn't fit.
  public mutating func next(count: Int, room: inout Int) -> [Digest] {
    var chosen: [Digest] = []
    while chosen.count < count, let index = leastServed,
      let (digest, size, _, _) = senders[index].queue.next(atMost: room)
    {
      forget(digest, ofSenderAt: index)
      present = max(present, senders[index].served)
      senders[index].served = present + max(size, Self.turn)
      chosen.append(digest)
      room -= size
    }
    forgetIdleSenders()
    return chosen
  }

  /// Charges a sender for further service, in the unit of sizes. It counts only while some request
  /// waits.
  mutating func charge(_ cost: Int, to sender: WorkAccount.Owner) {
    guard !positions.isEmpty else { return }
    senders[index(of: sender)].served += cost
  }

  private var leastServed: Int? {
    var least: Int?
    for index in senders.indices where !senders[index].queue.isEmpty {
      if least.map({ senders[index].served < senders[$0].served }) ?? true { least = index }
    }
    return least
  }

  /// Adds the sender if it is new.
  private mutating func index(of owner: WorkAccount.Owner) -> Int {
    if let index = senders.indices.first(where: { senders[$0].owner == owner }) { return index }
    senders.append(Sender(owner: owner, served: present))
    return senders.count - 1
  }

  private mutating func forget(_ digest: Digest, ofSenderAt index: Int) {
    guard let position = positions.removeValue(forKey: digest) else { return }
    senders[index].shares.remove(position.size, of: position.client)
    if senders[index].shares.count(of: position.client) == 0 { owners[position.client] = nil }
  }

  private mutating func forgetIdleSenders() {
    let forgetsAll = positions.isEmpty || senders.count > Self.senderLimit
    senders.removeAll { [present] in $0.queue.isEmpty && (forgetsAll || $0.served <= present) }
    if positions.isEmpty { present = 0 }
  }
}

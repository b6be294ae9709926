/// The default order of proposals: clients take turns, each with its oldest request. A flood delays
/// other clients by one request per turn.
public struct ClientTurns: RequestQueue {
  private struct Position {
    let handle: FairQueue<Digest>.Handle
    let size: Int
    let client: PublicKey
  }

  /// A request up to this size takes one turn, a larger one takes several.
  private static let turn = 1_024

  private var queue = FairQueue<Digest>(quantum: Self.turn, least: Self.turn)
  private var shares = FairShares<PublicKey>()
  private var positions: [Digest: Position] = [:]

  public init() {}

  /// Adds a request to its client's queue, unless it is already waiting.
  public mutating func append(_ request: Request) {
    guard positions[request.digest] == nil else { return }
    let size = request.footprint
    let lane = shares.add(size, of: request.client)
    let handle = queue.append(request.digest, size: size, to: lane)
    positions[request.digest] = Position(handle: handle, size: size, client: request.client)
  }

  public mutating func append(_ request: Request, rulings: Rulings) { append(request) }

  public mutating func remove(_ digests: [Digest]) {
    for digest in digests {
      guard let position = positions.removeValue(forKey: digest) else { continue }
      _ = queue.remove(position.handle)
      shares.remove(position.size, of: position.client)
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
    while chosen.count < count, let (digest, size, _, _) = queue.next(atMost: room) {
      if let position = positions.removeValue(forKey: digest) {
        shares.remove(size, of: position.client)
      }
      chosen.append(digest)
      room -= size
    }
    return chosen
  }
}

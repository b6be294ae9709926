/// The shares of several owners in a limited room.
///
/// An owner may use at most as much as is still free (dynamic thresholds, Choudhury & Hahne '98): a
/// single owner gets half of the room, and k greedy ones leave 1/(k+1) of it to newcomers. Each
/// owner has its own lane number for a ``FairQueue``. With a `factor`, it may use that many times
/// as much.
struct FairShares<Owner: Hashable & Sendable>: Sendable {
  enum Refusal {
    case full, tooMany, tooMuch
  }

  private struct Share: Sendable {
    let lane: Int
    var count = 0
    var bytes = 0
  }

  private let countLimit: Int
  var byteLimit: Int
  private let factor: Int
  private var shares: [Owner: Share] = [:]
  private var freeLanes: [Int] = []
  private(set) var count = 0
  private(set) var bytes = 0

  init(countLimit: Int = .max, byteLimit: Int = .max, factor: Int = 1) {
    self.countLimit = countLimit
    self.byteLimit = byteLimit
    self.factor = factor
  }

  func count(of owner: Owner) -> Int { shares[owner]?.count ?? 0 }

  func bytes(of owner: Owner) -> Int { shares[owner]?.bytes ?? 0 }

  /// The reason why an owner can't add something of this size, or nil if it can.
  func refusal(of size: Int, for owner: Owner) -> Refusal? {
    let freeCount = countLimit - count
    let freeBytes = byteLimit - bytes
    guard freeCount > 0, freeBytes >= size else { return .full }
    guard let share = shares[owner] else { return nil }
    guard share.count / factor < freeCount else { return .tooMany }
    return (share.bytes + size) / factor <= freeBytes ? nil : .tooMuch
  }

  /// Adds something to an owner's share, and returns the owner's lane.
  @discardableResult
  mutating func add(_ size: Int, of owner: Owner) -> Int {
    count += 1
    bytes += size
    if let index = shares.index(forKey: owner) {
      shares.values[index].count += 1
      shares.values[index].bytes += size
      return shares.values[index].lane
    }
    let lane = freeLanes.popLast() ?? shares.count
    shares[owner] = Share(lane: lane, count: 1, bytes: size)
    return lane
  }

  mutating func remove(_ size: Int, of owner: Owner) {
    guard let index = shares.index(forKey: owner) else { return }
    count -= 1
    bytes -= size
    shares.values[index].count -= 1
    shares.values[index].bytes -= size
    guard shares.values[index].count == 0 else { return }
    freeLanes.append(shares.values[index].lane)
    shares.remove(at: index)
  }
}

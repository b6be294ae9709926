/// A buffer for pre-prepares and votes that belong to a view that hasn't opened yet, or to
/// sequences just above the window. They are kept until they can be handled, up to a quota for each
/// peer.
///
/// The quota allows two votes and one proposal for each slot of a window. That is enough for a
/// correct peer, which doesn't stay more than one view and one window ahead for long. Duplicates
/// and messages beyond the quota are dropped, and retransmission recovers them later.
struct EarlyMessages: Sendable {
  private struct Position: Hashable, Sendable {
    let kind: StatementKind
    let epoch: Epoch
    let view: View
    let sequence: SequenceNumber
  }

  private let messageQuota: Int
  private let byteQuota: Int
  private var kept: [[Verified<Message>]]
  private var positions: [Set<Position>]
  private var bytes: [Int]
  private(set) var isEmpty = true

  init(peers: Int, parameters: Parameters) {
    messageQuota = 3 * Int(parameters.window)
    // Each peer may store two full blocks, or a whole window of small ones.
    byteQuota = 2 * parameters.largestBlockBytes(among: peers) + 256 * Int(parameters.window)
    kept = Array(repeating: [], count: peers)
    positions = Array(repeating: [], count: peers)
    bytes = Array(repeating: 0, count: peers)
  }

  var count: Int { kept.reduce(0) { $0 + $1.count } }
  /// The largest number of bytes of proposals that is stored for any one peer. It never exceeds
  /// `byteBound`.
  var byteCount: Int { bytes.max() ?? 0 }
  var byteBound: Int { byteQuota }

  /// Stores a message. Returns false if its sender's quota is used up, or if a message of the same
  /// kind, view and sequence from that sender is already stored.
  mutating func store(_ message: Verified<Message>, from seat: Seat) -> Bool {
    guard let statement = message.value.signed?.statement else { return false }
    let size = Self.proposedBlockBytes(in: message.value)
    guard kept[seat.index].count < messageQuota, bytes[seat.index] + size <= byteQuota,
      positions[seat.index].insert(
        Position(
          kind: statement.kind, epoch: statement.epoch, view: statement.view,
          sequence: statement.sequence)
      ).inserted
    else { return false }
    kept[seat.index].append(message)
    bytes[seat.index] += size
    isEmpty = false
    return true
  }

  /// Removes and returns all messages, by peer and in order of arrival.
  mutating func drain() -> [Verified<Message>] {
    guard !isEmpty else { return [] }
    var all: [Verified<Message>] = []
    for index in kept.indices {
      all.append(contentsOf: kept[index])
      kept[index].removeAll(keepingCapacity: true)
      positions[index].removeAll(keepingCapacity: true)
      bytes[index] = 0
    }
    isEmpty = true
    return all
  }

  private static func proposedBlockBytes(in message: Message) -> Int {
    guard case .prePrepare(let proposal) = message else { return 0 }
    return proposal.body.footprint
  }
}

/// The signed replies of the latest blocks.
///
/// Under load, a block often overtakes the client's own copy of a request. A new reply to that copy
/// would cost the replica a signature, and the client a check.
struct RecentReplies: Sendable {
  static let byteLimit = 4 << 20
  private static let blockLimit = 64

  private var blocks: [(statement: Statement, replies: [Reply], bytes: Int)] = []
  private(set) var bytes = 0

  /// Adds replies that share a signature.
  mutating func add(_ replies: [Reply]) {
    guard replies.count > 1 else { return }
    var size =
      replies.count * (MemoryLayout<Reply>.stride + Digest.byteCount * replies[0].path.count)
    for case .result(let result) in replies.lazy.map(\.body.outcome) { size += result.count }
    blocks.append((replies[0].statement, replies, size))
    bytes += size
    while blocks.count > Self.blockLimit || bytes > Self.byteLimit {
      bytes -= blocks.removeFirst().bytes
    }
  }

  /// A reply that says the same as a new one would. Clients ignore those of earlier epochs.
  func reply(with body: ReplyBody, at sequence: SequenceNumber, in epoch: Epoch) -> Reply? {
    blocks.last { $0.statement.sequence == sequence && $0.statement.epoch == epoch }?
      .replies.first { $0.body == body }
  }
}

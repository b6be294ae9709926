import Witan

/// A message on its way to one or several nodes, stored once.
enum Packet {
  /// The content. Messages of clients are rarer, and indirect.
  enum Content: Sendable {
    case message(Message)
    /// Bytes in which a bit flipped.
    case frame([UInt8])
    case request(Request)
    indirect case query(Query)
    indirect case reply(Reply)
    indirect case answer(Answer)
  }

  /// The result of its verification, except for valid messages between replicas, which are stored
  /// separately. It is the same for all receivers that know the same members.
  enum Verification: Sendable {
    case request(Verified<Request>)
    indirect case query(Verified<Query>)
    indirect case refused(Rejection)
  }

  /// The metadata. It is read with every delivery, and so has no references.
  struct Label: Sendable {
    let sender: Int
    let size: Int
    /// The number of pending arrivals.
    var pending = 0
    /// The address from which an adversary sends as a client, unless it is its machine's.
    var address: UInt32?

    /// The number of a client's connection: that of its node, or one beyond all nodes.
    var connection: UInt64 { address.map { 1 << 24 + UInt64($0) } ?? UInt64(sender) }
  }
}

/// The packets on their way. Their parts are stored in separate arrays, so that an access copies
/// only what it needs.
struct PacketStore: Sendable {
  private var labels: [Packet.Label] = []
  private var contents: [Packet.Content] = []
  /// The verifier's horizon for each stored result.
  private var horizons: [Verifier.Horizon?] = []
  /// The valid messages between replicas: nearly all packets.
  private var messages: [Verified<Message>?] = []
  private var verifications: [Packet.Verification?] = []
  /// The bytes of each packet, once an inbox has needed them.
  private var frames: [[UInt8]?] = []
  private var free: [UInt32] = []

  /// The number of packets on their way.
  var count: Int { labels.count - free.count }

  mutating func add(_ content: consuming Packet.Content, from sender: Int, size: Int) -> UInt32 {
    let label = Packet.Label(sender: sender, size: size)
    if let index = free.popLast() {
      labels[Int(index)] = label
      contents[Int(index)] = content
      horizons[Int(index)] = nil
      return index
    }
    labels.append(label)
    contents.append(content)
    horizons.append(nil)
    messages.append(nil)
    frames.append(nil)
    verifications.append(nil)
    return UInt32(labels.count - 1)
  }

  /// The label of a packet.
  subscript(position: UInt32) -> Packet.Label {
    @inline(__always)
    get { labels[Int(position)] }
    @inline(__always)
    _modify { yield &labels[Int(position)] }
  }

  /// The content of a packet.
  @inline(__always)
  func content(at index: UInt32) -> Packet.Content { contents[Int(index)] }

  /// The bytes of a packet, as they would travel.
  mutating func frame(at index: UInt32) -> [UInt8] {
    if let frame = frames[Int(index)] { return frame }
    let frame: [UInt8] =
      switch contents[Int(index)] {
      case .message(let message): message.encoded
      case .frame(let bytes): bytes
      case .request(let request): Call.request(request).encoded
      case .query(let query): Call.query(query).encoded
      case .reply(let reply): reply.encoded
      case .answer(let answer): answer.encoded
      }
    frames[Int(index)] = frame
    return frame
  }

  /// Whether the result of a verifier with this horizon is stored.
  @inline(__always)
  func isJudged(_ index: UInt32, by horizon: Verifier.Horizon) -> Bool {
    horizons[Int(index)] == horizon
  }

  /// The valid message in a packet. The last arrival moves it out.
  @inline(__always)
  mutating func message(at index: UInt32) -> Verified<Message>? {
    labels[Int(index)].pending == 1 ? messages[Int(index)].take() : messages[Int(index)]
  }

  /// The result for a packet without a valid message.
  @inline(__always)
  func verification(at index: UInt32) -> Packet.Verification? { verifications[Int(index)] }

  /// Stores the result of a verification.
  mutating func keep(
    _ message: Verified<Message>?, _ verification: Packet.Verification?,
    by horizon: Verifier.Horizon,
    at index: UInt32
  ) {
    horizons[Int(index)] = horizon
    messages[Int(index)] = message
    verifications[Int(index)] = verification
  }

  /// Counts an arrival; the last one removes the packet.
  @inline(__always)
  mutating func settle(_ index: UInt32) {
    labels[Int(index)].pending -= 1
    if labels[Int(index)].pending <= 0 { remove(index) }
  }

  mutating func remove(_ index: UInt32) {
    contents[Int(index)] = .frame([])
    // Usually the last receiver has moved them out; a check is cheaper than a write.
    if messages[Int(index)] != nil { messages[Int(index)] = nil }
    if verifications[Int(index)] != nil { verifications[Int(index)] = nil }
    if frames[Int(index)] != nil { frames[Int(index)] = nil }
    free.append(index)
  }
}

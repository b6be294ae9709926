import Witan

/// A message on its way to one or several nodes, stored once.
enum Packet {
  /// What a packet carries. Queries, replies and answers are rarer than messages between replicas,
  /// and are `indirect` to keep the enum small.
  enum Content: Sendable {
    case message(Message)
    /// An encoded message that hasn't been decoded, typically because the network flipped one of
    /// its bits.
    case frame([UInt8])
    case request(Request)
    indirect case query(Query)
    indirect case reply(Reply)
    indirect case answer(Answer)
    /// A call or a response on its way through a member.
    indirect case tunnelled(TunnelFrame)
  }

  /// The result of verifying a packet, unless it is a valid message between replicas, which
  /// `PacketStore` keeps separately. All receivers that know the same members get the same result,
  /// so they can share it.
  enum Verification: Sendable {
    case request(Verified<Request>)
    indirect case query(Verified<Query>)
    indirect case refused(MessageError)
  }

  /// A packet's metadata. It is read for every delivery, so it contains no references, which would
  /// have to be counted.
  struct Label: Sendable {
    let sender: Int
    let size: Int
    /// The number of pending arrivals.
    var pending = 0
    /// The network address that an adversary uses when it poses as a client. If nil, the packet
    /// comes from the sender's own address.
    var address: UInt32?
    /// The connection of the member's lane in which a call was forwarded.
    var lane: UInt64?
    var isTunnelled = false

    /// The number of the client connection on which the packet arrives: the sender's node number,
    /// or, if `address` is set, a number beyond those of all nodes.
    var connection: UInt64 { lane ?? address.map(Self.connection(from:)) ?? UInt64(sender) }

    static func connection(from address: UInt32) -> UInt64 { 1 << 24 + UInt64(address) }
  }
}

/// The packets on their way. Their parts are stored in separate arrays, so that an access copies
/// only what it needs.
struct PacketStore: Sendable {
  private var labels: [Packet.Label] = []
  private var contents: [Packet.Content] = []
  /// For each packet, the epochs known to the verifier that checked it (its horizon); nil if the
  /// packet is unchecked. A receiver with the same horizon reuses the stored result.
  private var horizons: [Verifier.Horizon?] = []
  /// For each packet, the verified message, if it is a valid one between replicas, as nearly all
  /// are.
  private var messages: [Verified<Message>?] = []
  private var verifications: [Packet.Verification?] = []
  /// The encoded bytes of each packet, cached when a host's inbox first needs them.
  private var frames: [[UInt8]?] = []
  private var free: [UInt32] = []

  /// The number of packets on their way.
  var count: Int { labels.count - free.count }

  mutating func add(_ content: consuming Packet.Content, from sender: Int, size: Int) -> UInt32 {
    var label = Packet.Label(sender: sender, size: size)
    if case .tunnelled = content { label.isTunnelled = true }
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
      case .tunnelled(let frame): frame.encoded
      }
    frames[Int(index)] = frame
    return frame
  }

  /// Whether the stored result for a packet came from a verifier that knows the same epochs (has
  /// this horizon), so that the packet needn't be verified again.
  @inline(__always)
  func isJudged(_ index: UInt32, by horizon: Verifier.Horizon) -> Bool {
    horizons[Int(index)] == horizon
  }

  /// The verified message in a packet, if there is one. The packet's last receiver takes the
  /// message out of the store, which saves a copy.
  @inline(__always)
  mutating func message(at index: UInt32) -> Verified<Message>? {
    labels[Int(index)].pending == 1 ? messages[Int(index)].take() : messages[Int(index)]
  }

  /// The stored result of verifying a packet that isn't a valid message between replicas.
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

  /// Notes that one pending arrival of a packet is done with, and removes the packet after the
  /// last.
  @inline(__always)
  mutating func settle(_ index: UInt32) {
    labels[Int(index)].pending -= 1
    if labels[Int(index)].pending <= 0 { remove(index) }
  }

  mutating func remove(_ index: UInt32) {
    contents[Int(index)] = .frame([])
    // These entries are usually nil already, and checking them is cheaper than writing them.
    if messages[Int(index)] != nil { messages[Int(index)] = nil }
    if verifications[Int(index)] != nil { verifications[Int(index)] = nil }
    if frames[Int(index)] != nil { frames[Int(index)] = nil }
    free.append(index)
  }
}

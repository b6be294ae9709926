import CWitanTLS
import Witan
import WitanCrypto
import WitanDraw
import WitanNode

extension FuzzTarget {
  static let channel = FuzzTarget(
    "Channel", "Connections to a node, from a hostile peer or over a hostile network.",
    drawing: ChannelCase.self)
}

/// A client or a member that connects to a node. OpenSSL draws random numbers, but the results of
/// the checks don't depend on them.
struct ChannelCase: DrawnCase {
  private let purpose: ConnectionPurpose
  private let key: Key
  private let steps: [Step]

  private enum Key: Int, Sendable {
    case none, member, stranger
  }

  private enum Step: Sendable {
    /// Queues a frame.
    case frame(Int)
    /// Sends bytes that aren't a frame, but protected by TLS.
    case protected([UInt8])
    /// Sends bytes that aren't TLS.
    case plain([UInt8])
    /// Requires the node to change its TLS key, a number of times.
    case newKeys(Int)
    /// Changes the next byte at this distance.
    case damage(distance: Int, bits: UInt8)
    /// Lets all bytes arrive, in pieces of at most this size.
    case exchange(Int)
  }

  init?(drawing draw: inout Draw) {
    purpose = [.votes, .bulk, .client][draw.integer(in: 0...2)]
    key = Key(rawValue: draw.integer(in: 0...2)) ?? .none
    steps = draw.steps(about: 15, atMost: 24, Self.step)
  }

  private static func step(_ draw: inout Draw) -> Step {
    func bytes() -> [UInt8] {
      (0..<draw.integer(in: 1...40)).map { _ in UInt8(draw.integer(in: 0...255)) }
    }
    switch draw.integer(in: 0...11) {
    case 0...3:
      return .frame(draw.integer(in: 0...(draw.choice(upTo: 3) == 0 ? frameLimit + 1 : 99)))
    case 4: return .protected(bytes())
    case 5: return .plain(bytes())
    case 6: return .newKeys(draw.integer(in: 1...1_000))
    case 7:
      return .damage(distance: draw.integer(in: 0...2_000), bits: UInt8(draw.integer(in: 1...255)))
    default: return .exchange(draw.integer(in: 1...20_000))
    }
  }

  var description: String {
    "\(purpose), key: \(key)\n" + steps.map { "\($0)" }.joined(separator: "\n")
  }

  // MARK: The connection

  private static let frameLimit = 70_000
  private static let secrets = (1...3).compactMap {
    Ed25519.SecretKey(seed: [UInt8](repeating: UInt8($0), count: 32))
  }
  /// The node, and its peers by their keys.
  private static let node = try? TLSContext(chain: .zero, secret: secrets[0])
  private static let peers = [nil, secrets[1], secrets[2]].map {
    try? TLSContext(chain: .zero, secret: $0)
  }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    let member = Self.secrets[1].publicKey
    guard let node = Self.node, let context = Self.peers[key.rawValue],
      let server = try? Channel(
        node, .server { $0 == member }, queueLimit: 1 << 20,
        frameLimit: { _ in Self.frameLimit }),
      let peer = try? Channel(
        context, .client(purpose, server: Self.secrets[0].publicKey), queueLimit: 1 << 22,
        frameLimit: { _ in Self.frameLimit })
    else { throw FindingError("setup", "OpenSSL refuses the keys") }
    var connection = Connection(peer: peer, server: server)
    for step in steps + [.exchange(1 << 14)] {
      guard connection.perform(step) else { break }
      try expect(
        !server.isOpen || purpose == .client || key == .member, "identity",
        "the node accepted a stranger as a member")
      try expect(
        server.unsentBytes <= 1 << 20, "memory",
        "\(server.unsentBytes) bytes wait for a peer that doesn't read")
      try expect(
        connection.hasSentOther || connection.sent.starts(with: connection.received), "integrity",
        "frames arrived that were never sent")
      trace.record(UInt64(server.isOpen ? 1 : 0) << 8 | UInt64(min(255, connection.received.count)))
    }
  }

  private struct Connection {
    let peer: Channel
    let server: Channel
    /// The sizes of frames.
    var sent: [Int] = []
    var received: [Int] = []
    /// Whether something else than frames was sent.
    var hasSentOther = false
    /// Bytes on their way to the node.
    var wire: [UInt8] = []
    var damage: (distance: Int, bits: UInt8)?

    /// Returns false when the connection has ended.
    mutating func perform(_ step: Step) -> Bool {
      switch step {
      case .frame(let size):
        sent.append(size)
        _ = peer.send([UInt8](repeating: 1, count: size))
      case .protected(let bytes):
        guard peer.isOpen else { return true }
        hasSentOther = true
        SSL_write(peer.session, bytes, Int32(bytes.count))
      case .plain(let bytes): wire += bytes
      case .newKeys(let count):
        guard peer.isOpen else { return true }
        for _ in 0..<count {
          SSL_key_update(peer.session, SSL_KEY_UPDATE_REQUESTED)
          SSL_do_handshake(peer.session)
        }
      case .damage(let distance, let bits): damage = (distance, bits)
      case .exchange(let size): return exchange(size)
      }
      return true
    }

    private mutating func exchange(_ size: Int) -> Bool {
      while true {
        wire += Self.output(of: peer)
        if let (distance, bits) = damage, distance < wire.count {
          wire[distance] ^= bits
          damage = nil
        }
        let back = Self.output(of: server)
        guard !wire.isEmpty || !back.isEmpty else { return true }
        while !wire.isEmpty {
          guard let frames = Self.deliver(wire.prefix(size), to: server) else { return false }
          received += frames.map(\.count)
          wire.removeFirst(min(size, wire.count))
        }
        guard Self.deliver(back[...], to: peer) != nil else { return false }
      }
    }

    private static func output(of channel: Channel) -> [UInt8] {
      [UInt8](unsafeUninitializedCapacity: 80 << 10) { buffer, count in
        count = channel.output(into: UnsafeMutableRawBufferPointer(buffer))
      }
    }

    private static func deliver(_ bytes: ArraySlice<UInt8>, to channel: Channel) -> [[UInt8]]? {
      try? bytes.withUnsafeBytes { try channel.receive($0) }
    }
  }
}

import CWitanTLS
import Testing
import Witan
import WitanCrypto
import WitanDraw

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

struct ChannelTests {
  /// Two ends of a connection, whose bytes are passed on by hand.
  private struct Pair {
    let client: Channel
    let server: Channel
    var received: [[UInt8]] = []

    init(
      _ purpose: ConnectionPurpose = .votes, clientKey: Ed25519.SecretKey? = Keys.member,
      serverKey: Ed25519.SecretKey = Keys.server, expecting: PublicKey = Keys.server.publicKey,
      chains: (Digest, Digest) = (.zero, .zero), frameLimit: Int = 1 << 20
    ) throws {
      client = try Channel(
        TLSContext(chain: chains.0, secret: clientKey), .client(purpose, server: expecting),
        queueLimit: 1 << 24
      ) { _ in frameLimit }
      server = try Channel(
        TLSContext(chain: chains.1, secret: serverKey),
        .server { $0 == Keys.member.publicKey }, queueLimit: 1 << 24
      ) { _ in frameLimit }
    }

    /// Passes all bytes on, in pieces of random sizes.
    mutating func exchange(_ draw: inout Draw) throws {
      while true {
        let (out, back) = (Self.output(of: client), Self.output(of: server))
        guard !out.isEmpty || !back.isEmpty else { return }
        for piece in draw.pieces(of: out) {
          received += try piece.withUnsafeBytes { bytes in try server.receive(bytes) }
        }
        for piece in draw.pieces(of: back) {
          received += try piece.withUnsafeBytes { bytes in try client.receive(bytes) }
        }
      }
    }

    static func output(of channel: Channel) -> [UInt8] {
      var buffer = [UInt8](repeating: 0, count: 80 << 10)
      let count = buffer.withUnsafeMutableBytes { channel.output(into: $0) }
      return Array(buffer[..<count])
    }
  }

  private enum Keys {
    static let member = key(1)
    static let server = key(2)
    static let stranger = key(3)

    private static func key(_ seed: UInt8) -> Ed25519.SecretKey {
      guard let key = Ed25519.SecretKey(seed: Array(repeating: seed, count: 32)) else {
        fatalError("32 bytes are a seed")
      }
      return key
    }
  }

  @Test func `frames that arrive together with the end are delivered first`() throws {
    var draw = Draw(seed: 1)
    var pair = try Pair()
    try pair.exchange(&draw)
    _ = pair.client.send([1, 2])
    var bytes = Pair.output(of: pair.client)
    pair.client.close()
    bytes += Pair.output(of: pair.client)
    #expect(try bytes.withUnsafeBytes { try pair.server.receive($0) } == [[1, 2]])
    #expect(throws: ConnectionError.self) { try [UInt8(0)].withUnsafeBytes(pair.server.receive) }
  }

  @Test func `frames that a member has no use for are skipped, and take no memory`() throws {
    var draw = Draw(seed: 2)
    var pair = try Pair()
    pair.server.keptFrameBytes = 1_000
    let frames = [5, 1_001, 300_000, 1_000, 70_000, 0].map { [UInt8](repeating: 7, count: $0) }
    for frame in frames { _ = pair.client.send(frame) }
    try pair.exchange(&draw)
    #expect(pair.received.map(\.count) == [5, 1_000, 0])

    _ = pair.client.send(frames[2])
    _ = try Pair.output(of: pair.client).withUnsafeBytes { try pair.server.receive($0) }
    #expect(pair.server.bufferedBytes == 0)
  }

  @Test("Members identify each other by their keys, and frames arrive whole and in order")
  func frames() throws {
    var draw = Draw(seed: 1)
    var pair = try Pair()
    let frames = [1, 0, 4_096, 300_000, 2].map { [UInt8](repeating: 7, count: $0) }
    // Queued before the handshake is over.
    for frame in frames { #expect(pair.client.send(frame) == 0) }
    try pair.exchange(&draw)
    #expect(pair.received == frames)
    #expect(pair.server.peer == Keys.member.publicKey && pair.server.purpose == .votes)
    #expect(pair.client.peer == Keys.server.publicKey)
  }

  @Test(
    "F101: only a single certificate with an Ed25519 key reaches OpenSSL's parser",
    arguments: [true, false])
  func f101FurtherCertificates(ofServer: Bool) throws {
    var draw = Draw(seed: 7)
    var pair = try Pair()
    let session = (ofServer ? pair.server : pair.client).session
    #expect(SSL_ctrl(session, SSL_CTRL_CHAIN_CERT, 1, .init(SSL_get_certificate(session))) == 1)
    #expect(throws: ConnectionError.self) { try pair.exchange(&draw) }
    #expect((ofServer ? pair.client : pair.server).peer == nil)
  }

  @Test func `a certificate's key is found by its place, and not by its bytes`() {
    func value(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
      [tag, UInt8(content.count)] + content
    }
    func key(_ algorithm: UInt8) -> [UInt8] {
      value(
        0x30,
        value(0x30, value(6, [0x2B, 0x65, algorithm])) + value(3, .init(repeating: 0, count: 33)))
    }
    func isHarmless(subject: [UInt8], key: [UInt8]) -> Bool {
      let fields = [2, 1, 1, 0x30, 0, 0x30, 0, 0x30, 0] + value(0x30, subject) + key
      let certificate = value(0x30, value(0x30, fields))
      let size = UInt8(certificate.count)
      let header: [UInt8] = [11, 0, 0, size + 9, 0, 0, 0, size + 5, 0, 0, size]
      return CertificateMessage.isHarmless(header + certificate + [0, 0])
    }
    #expect(isHarmless(subject: [], key: key(0x70)))
    #expect(!isHarmless(subject: [], key: key(0x71)))
    #expect(!isHarmless(subject: key(0x70), key: key(0x71)))
  }

  @Test("Clients need no certificate")
  func client() throws {
    var draw = Draw(seed: 2)
    var pair = try Pair(.client, clientKey: nil)
    try pair.exchange(&draw)
    #expect(pair.server.isOpen && pair.server.peer == nil && pair.server.purpose == .client)
  }

  // Red if the server accepts every certificate, or none at all.
  @Test("A stranger can't connect as a member", arguments: [true, false])
  func stranger(hasCertificate: Bool) throws {
    var draw = Draw(seed: 3)
    var pair = try Pair(clientKey: hasCertificate ? Keys.stranger : nil)
    #expect(throws: ConnectionError.self) { try pair.exchange(&draw) }
    #expect(!pair.server.isOpen)
  }

  @Test("A replica with another key than expected isn't trusted")
  func impostor() throws {
    var draw = Draw(seed: 4)
    var pair = try Pair(serverKey: Keys.stranger)
    #expect(throws: ConnectionError.self) { try pair.exchange(&draw) }
    #expect(!pair.client.isOpen)
  }

  @Test("Nodes of different networks can't connect")
  func otherNetwork() throws {
    var draw = Draw(seed: 5)
    var pair = try Pair(chains: (.zero, SHA256.hash([1])))
    #expect(throws: ConnectionError.self) { try pair.exchange(&draw) }
  }

  @Test("A frame above the limit ends the connection")
  func tooLong() throws {
    var draw = Draw(seed: 6)
    var pair = try Pair(frameLimit: 1_000)
    _ = pair.client.send([UInt8](repeating: 0, count: 1_001))
    #expect(throws: ConnectionError.self) { try pair.exchange(&draw) }
  }

  @Test("A long handshake in tiny records is ended early")
  func fragmentedHandshake() throws {
    let pair = try Pair()
    let hello: [UInt8] = [1, 1, 0, 0] + Array(repeating: 0, count: 2_000)
    let records: [UInt8] = hello.flatMap { [22, 3, 1, 0, 1] + [$0] }
    #expect(throws: ConnectionError("its handshake is too long")) {
      try records.withUnsafeBytes { try pair.server.receive($0) }
    }
  }

  @Test("A few key updates are accepted, and a flood of them ends the connection")
  func keyUpdates() throws {
    var draw = Draw(seed: 8)
    var pair = try Pair(.client, clientKey: nil)
    func update(times: Int) {
      for _ in 0..<times {
        SSL_key_update(pair.client.session, SSL_KEY_UPDATE_NOT_REQUESTED)
        SSL_do_handshake(pair.client.session)
      }
    }
    try pair.exchange(&draw)
    update(times: 2)
    _ = pair.client.send([1])
    try pair.exchange(&draw)
    #expect(pair.received == [[1]])
    update(times: 1_000)
    let flood = Pair.output(of: pair.client)
    #expect(throws: ConnectionError.self) {
      try flood.withUnsafeBytes { try pair.server.receive($0) }
    }
    #expect(pair.server.records == 3, "the others aren't handled")
  }

  @Test("Damaged bytes end the connection, and never trap")
  func damaged() throws {
    var draw = Draw(seed: 7)
    for _ in 0..<200 {
      var pair = try Pair()
      if draw.chance(0.5) { try pair.exchange(&draw) }
      _ = pair.client.send([1, 2, 3])
      var bytes = Pair.output(of: pair.client)
      bytes[draw.integer(in: 0...bytes.count - 1)] ^= 1 << UInt8(draw.integer(in: 0...7))
      // A flipped bit may leave a valid ClientHello, but never a valid frame.
      let frames = try? bytes.withUnsafeBytes { try pair.server.receive($0) }
      #expect(frames ?? [] == [])
    }
  }

  @Test("A full queue drops its oldest frames, but not the one that is being sent")
  func fullQueue() {
    var queue = FrameQueue(limit: 100)
    var bytes: [UInt8] = []
    #expect(queue.append([UInt8](repeating: 1, count: 50)) == 0)
    queue.take(10, into: &bytes)
    #expect(queue.append([UInt8](repeating: 2, count: 30)) == 0)
    #expect(queue.append([UInt8](repeating: 3, count: 30)) == 1)
    queue.take(1_000, into: &bytes)
    let (sent, last) = ([UInt8](repeating: 1, count: 50), [UInt8](repeating: 3, count: 30))
    #expect(bytes == [50, 0, 0, 0] + sent + [30, 0, 0, 0] + last)
    #expect(queue.isEmpty)
  }
}

extension Draw {
  fileprivate mutating func pieces(of bytes: [UInt8]) -> [ArraySlice<UInt8>] {
    var pieces: [ArraySlice<UInt8>] = []
    var index = 0
    while index < bytes.count {
      let end = min(bytes.count, index + integer(in: 1...(chance(0.5) ? 50 : 100_000)))
      pieces.append(bytes[index..<end])
      index = end
    }
    return pieces
  }
}

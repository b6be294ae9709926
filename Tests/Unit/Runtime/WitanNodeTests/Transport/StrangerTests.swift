import CWitanSystem
import CWitanTLS
import Foundation
import Testing
import Witan
import WitanTestSupport

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// A connection to a node whose bytes are written by hand.
private final class Stranger {
  private let socket: Int32
  private let channel: Channel
  private var buffer = [UInt8](repeating: 0, count: 80 << 10)

  init(to network: NodeFixture) throws {
    socket = try witan_connect(#require(network.addresses[0]).resolved().raw, 0)
    channel = try Channel(
      TLSContext(chain: network.genesis.digest, secret: nil),
      .client(.client, server: network.keys[0].publicKey), queueLimit: 1 << 24
    ) { _ in 1 << 20 }
  }

  deinit { witan_close(socket) }

  /// Takes what the node has sent. Returns false if it has closed the connection.
  func read() throws -> Bool {
    let count = witan_read(socket, &buffer, buffer.count)
    guard count > 0 else { return count < 0 && errno == EAGAIN }
    _ = try buffer[..<count].withUnsafeBytes { try channel.receive($0) }
    return true
  }

  private func takeOutput() -> [UInt8] {
    var output: [UInt8] = []
    while case let count = buffer.withUnsafeMutableBytes({ channel.output(into: $0) }), count > 0 {
      output += buffer[..<count]
    }
    return output
  }

  private func write(_ bytes: ArraySlice<UInt8>) async throws {
    var rest = bytes
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes {
        witan_send(socket, $0.baseAddress, $0.count)
      }
      guard count > 0 || errno == EAGAIN else { return }
      rest = rest.dropFirst(max(0, count))
      if count < 0 { try await Task.sleep(for: .milliseconds(1)) }
    }
  }

  var isClosed: Bool { (try? read()) != true }

  func shakeHands() async throws {
    while !channel.isOpen, try read() {
      try await write(takeOutput()[...])
      try await Task.sleep(for: .milliseconds(1))
    }
    try await write(takeOutput()[...])
  }

  /// Makes a handshake in which it offers no protocol. Returns whether that has succeeded.
  func shakeHandsWithoutProtocol() async throws -> Bool {
    _ = takeOutput()
    SSL_clear(channel.session)
    SSL_set_alpn_protos(channel.session, nil, 0)
    SSL_set_connect_state(channel.session)
    SSL_do_handshake(channel.session)
    try await shakeHands()
    return channel.isOpen
  }

  /// Finishes the handshake, and sends a frame without its last byte.
  func sendIncompleteFrame(bytes: Int) async throws {
    try await shakeHands()
    _ = channel.send(Array(repeating: 1, count: bytes))
    try await write(takeOutput().dropLast())
  }
}

/// `GuestLimits` has its own tests. These show that a node's connections obey it.
@Suite(.patience(seconds: 120)) struct StrangerTests {
  @Test func `incomplete frames are evicted, and a client is still served`() async throws {
    let network = try NodeFixture(1)
    let bytes = FrameLimits(members: 1, parameters: network.genesis.parameters).clientFrameBytes
    try await network.run { client, nodes in
      try await client.submit([1])
      var strangers: [Stranger] = []
      for _ in 0..<2 * GuestLimits.bufferedBytes(forFramesOf: bytes) / bytes {
        let stranger = try Stranger(to: network)
        try await stranger.sendIncompleteFrame(bytes: bytes)
        strangers.append(stranger)
      }
      while nodes[0].status.metrics.evictedConnections == 0 {
        try await Task.sleep(for: .milliseconds(20))
      }
      #expect(try await client.submit([2]).reply == [1, 2])
      withExtendedLifetime(strangers) {}
    }
  }

  enum Misuse: CaseIterable { case silence, noProtocol }

  /// Each attempt that the test's own slowness has spoiled is repeated.
  @Test(arguments: Misuse.allCases)
  func `a connection is closed for its misuse, and a client is still served`(misuse: Misuse)
    async throws
  {
    let network = try NodeFixture(1)
    try await network.run { client, _ in
      try await client.submit([1])
      while try await !isClosed(for: misuse, by: network) {}
      #expect(try await client.submit([2]).reply == [1, 2])
    }
  }

  private func isClosed(for misuse: Misuse, by network: NodeFixture) async throws -> Bool {
    let began = SystemClock.uptime
    var strangers = [try Stranger(to: network)]
    switch misuse {
    case .silence:
      // An address may begin only so many handshakes at once, and then a few more each second.
      for count in [GuestLimits.handshakes + 16, 16] {
        strangers += try (0..<count).map { _ in try Stranger(to: network) }
        try await Task.sleep(for: .milliseconds(500))
      }
    case .noProtocol: guard try await strangers[0].shakeHandsWithoutProtocol() else { return false }
    }
    // The timeout of handshakes must not be the reason.
    repeat {
      if strangers[0].isClosed {
        return misuse != .silence || SystemClock.uptime - began < Connections.handshakeTime
      }
      try await Task.sleep(for: .milliseconds(20))
    } while SystemClock.uptime - began < .seconds(10)
    return false
  }
}

import Foundation
import Harness
import Witan
import WitanSystem

/// One way to load nodes.
struct Attack {
  let name: String
  var purpose = ConnectionPurpose.client
  /// The number of connections to each node, and of the addresses that they come from.
  var connections = 4
  var machines = 1
  /// Whether each connection is closed as soon as it is open.
  var reconnects = false
  /// Whether the attacker reads what the nodes send.
  var reads = true
  /// If set, each connection sends one frame, and stops after this many bytes.
  var stopsAfter: Int?
  /// If set, each connection sends one frame in each such period.
  var pause: Micros?
  /// Receives the messages that the nodes send to a member.
  var hears: ((Message) -> Void)?
  /// The frame with a number.
  let frame: (UInt64) -> [UInt8]
}

/// Sends an attack's frames to the nodes as fast as they take them, on a thread of its own.
final class Attacker: @unchecked Sendable {
  // Unchecked: used only on the loop's thread while that runs.

  private let attack: Attack
  private let loop: EventLoop
  private let connections: Connections
  private let context: TLSContext
  private var open: [Connection] = []
  private var number: UInt64 = 0
  private var thread: SystemThread?
  private(set) var sentBytes = 0

  /// The bytes that wait for a connection, from which it gets no further frame.
  private static let backlog = 128 << 10

  /// A member has a `key`, and attacks the others.
  init(
    _ attack: Attack, on network: ProcessCluster, as key: Ed25519.SecretKey?
  )
    throws
  {
    self.attack = attack
    loop = try EventLoop()
    connections = Connections(on: loop)
    context = try TLSContext(chain: network.folder.genesis.digest, secret: key)
    for member in network.folder.genesis.members.members where member.key != key?.publicKey {
      let port = network.address(of: Int(member.id.rawValue)).port
      for index in 0..<attack.connections {
        connect(to: member, at: port, from: index % attack.machines, for: attack.purpose)
      }
      // A member gets answers on both of its connections.
      guard key != nil else { continue }
      connect(to: member, at: port, from: 0, for: attack.purpose == .bulk ? .votes : .bulk)
    }
    loop.iterationEnded = connections.flush
    if attack.stopsAfter == nil { sendFrames() }
    thread = try SystemThread { [self] in
      loop.run()
      connections.closeAll()
    }
  }

  func stop() {
    loop.stop()
    thread?.join()
  }

  private func connect(
    to member: Member, at port: UInt16, from machine: Int, for purpose: ConnectionPurpose
  ) {
    let role = Channel.Role.client(purpose, server: member.key)
    guard let socket = Self.socket(to: port, from: machine),
      let channel = try? Channel(context, role, queueLimit: .max, frameLimit: { _ in .max })
    else { return }
    connections.add(socket, channel, origin: 0) { [unowned self] connection, event in
      switch event {
      case .opened where attack.reconnects:
        connections.close(connection, ConnectionError("it connects again"))
      case .opened where purpose == attack.purpose: begin(connection, on: socket)
      case .frame(let frame):
        if let hears = attack.hears, let message = try? Message(decoding: frame) { hears(message) }
      case .closed:
        open.removeAll { $0 === connection }
        loop.after(.milliseconds(attack.reconnects ? 1 : 100)) { [weak self] in
          self?.connect(to: member, at: port, from: machine, for: purpose)
        }
      default: break
      }
    }
  }

  private func begin(_ connection: Connection, on socket: Int32) {
    if !attack.reads { connections.pause(connection, for: .seconds(3_600)) }
    guard let count = attack.stopsAfter else { return open.append(connection) }
    // The bytes bypass `connections`, which would send the rest, too.
    loop.after(.milliseconds(1)) { [self] in
      _ = connection.channel.send(attack.frame(0))
      var buffer = [UInt8](repeating: 0, count: 80 << 10)
      var left = count
      while left > 0, !connection.isClosed {
        let size = min(left, buffer.withUnsafeMutableBytes { connection.channel.output(into: $0) })
        guard size > 0, send(socket, buffer, size, Int32(MSG_NOSIGNAL)) == size else { break }
        left -= size
        sentBytes += size
      }
    }
  }

  /// Each frame goes to one connection of each node that has room for it.
  private func sendFrames() {
    let end = SystemClock.uptime + .milliseconds(5)
    while SystemClock.uptime < end {
      var reached: Set<PublicKey?> = []
      let ready = open.shuffled().filter {
        $0.channel.bufferedBytes < Self.backlog && reached.insert($0.channel.peer).inserted
      }
      guard !ready.isEmpty else { break }
      number += 1
      let frame = attack.frame(number)
      for connection in ready { connections.send(frame, over: connection) }
      sentBytes += frame.count * ready.count
      if attack.pause != nil { break }
    }
    loop.after(attack.pause ?? .milliseconds(1)) { [weak self] in self?.sendFrames() }
  }

  /// A socket that connects from an address in 127.1.0.0/16. Honest clients have 127.0.0.1.
  private static func socket(to port: UInt16, from machine: Int) -> Int32? {
    let socket = Glibc.socket(
      AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard socket >= 0 else { return nil }
    func call(
      _ function: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32, _ host: UInt32,
      _ port: UInt16
    ) {
      var address = sockaddr_in()
      address.sin_family = sa_family_t(AF_INET)
      address.sin_addr.s_addr = host.bigEndian
      address.sin_port = port.bigEndian
      // A failure shows when the connection closes.
      _ = withUnsafePointer(to: address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          function(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
        }
      }
    }
    call({ bind($0, $1, $2) }, 0x7F01_0001 + UInt32(machine), 0)
    call({ Glibc.connect($0, $1, $2) }, 0x7F00_0001, port)
    return socket
  }
}

import CWitanSystem
import Foundation
import Synchronization
import Testing
import Witan
import WitanNode
import WitanPropertyKit
import WitanSystem

/// The arguments for one replica's transport.
struct TransportSetup: Sendable {
  let genesis: Genesis
  let identity: ReplicaID
  let key: Ed25519.SecretKey
  /// A free port of this machine.
  let address: Address
  /// The addresses of the other replicas.
  let peers: [ReplicaID: Address]
}

/// Tests a `Transport` between three replicas with random frames, restarts and impostors, and
/// records an issue for the first failure. Connections of clients aren't tested.
///
/// - Parameter timeout: The time within which a repeated frame must arrive, and `send` must return.
func checkTransport(
  timeLimit: Duration = .seconds(20), sourceLocation: SourceLocation = #_sourceLocation,
  _ make: @escaping @Sendable (TransportSetup) throws -> any Transport
) async {
  let options = PropertyOptions.current {
    ($0.cases, $0.failures, $0.threads) = (20, 1, 1)
  }
  let report = await examine(options, name: "transport", sourceLocation: sourceLocation) {
    draw async throws in
    let steps = try draw("steps", .arrays(of: TransportStep.all, count: 0...5))
    var check = try TransportCheck(timeLimit: timeLimit, make: make)
    try check.run(steps)
  }
  report.record(at: sourceLocation)
}

private enum TransportStep {
  case send(from: Int, to: Int, sizes: [Int], isBulk: Bool)
  /// Stops a replica, sends it frames, and starts it again.
  case restart(Int)
  /// Replaces a replica for a while by one with another key.
  case impersonate(Int)

  static let all = Generator<Self> { draw in
    let kind = draw.integer(in: 0...4)
    let replica = draw.integer(in: 0...2)
    guard kind < 3 else { return kind == 3 ? .restart(replica) : .impersonate(replica) }
    return .send(
      from: replica, to: (replica + draw.integer(in: 1...2)) % 3,
      sizes: try draw(.arrays(of: .elements(of: [8, 200, 20_000, 70_000]), count: 1...4)),
      isBulk: try draw(.booleans()))
  }
}

private struct TransportCheck {
  private struct Delivery: Hashable {
    let bytes: [UInt8]
    let sender: ReplicaID
    let receiver: ReplicaID

    func hash(into hasher: inout Hasher) { hasher.combine(bytes.prefix(8)) }
  }

  private final class Log: Sendable {
    let deliveries = Mutex<Set<Delivery>>([])
  }

  private let timeLimit: Duration
  private let make: (TransportSetup) throws -> any Transport
  private let genesis: Genesis
  /// The last key is the impostor's. The fourth member never runs.
  private let keys = (1...5).compactMap { Ed25519.SecretKey(seed: Array(repeating: $0, count: 32)) }
  private let ids: [ReplicaID] = [0, 1, 2, 3]
  private let addresses: [Address]
  private let log = Log()
  private var transports: [Int: any Transport] = [:]
  /// The frames that were sent, and the failure if one must not arrive.
  private var sent: [Delivery: PropertyError?] = [:]

  init(timeLimit: Duration, make: @escaping (TransportSetup) throws -> any Transport) throws {
    (self.timeLimit, self.make) = (timeLimit, make)
    genesis = try Genesis(
      name: "transport", members: zip(ids, keys).map { Member(id: $0, key: $1.publicKey) },
      parameters: Parameters(), applicationRoot: .zero)
    addresses = try Self.freeAddresses(ids.count)
  }

  mutating func run(_ steps: [TransportStep]) throws {
    defer { for transport in transports.values { transport.stop() } }
    for replica in 0..<3 { try start(replica, key: keys[replica]) }
    for step in steps {
      switch step {
      case .send(let from, let to, let sizes, let isBulk):
        try deliver(sizes, from: from, to: to, isBulk: isBulk)
      case .restart(let replica):
        transports.removeValue(forKey: replica)?.stop()
        let other = (replica + 1) % 3
        let frames = frames([8, 70_000], from: other, to: replica)
        try send(frames)
        usleep(20_000)
        guard log.deliveries.withLock({ $0.isDisjoint(with: frames) }) else {
          throw PropertyError(
            check: "stop", "late frame: a frame was delivered after `stop` had returned")
        }
        try rejoin(replica)
      case .impersonate(let replica): try impersonate(replica)
      }
    }
    try checkDeliveries()
  }

  private mutating func start(_ replica: Int, key: Ed25519.SecretKey) throws {
    let (id, log) = (ids[replica], log)
    let peers = Dictionary(uniqueKeysWithValues: zip(ids, addresses).filter { $0.0 != id })
    let transport = try make(
      TransportSetup(
        genesis: genesis, identity: id, key: key, address: addresses[replica], peers: peers))
    _ = try transport.start { events in
      for case .frame(let bytes, .replica(let sender)) in events {
        log.deliveries.withLock {
          _ = $0.insert(Delivery(bytes: bytes, sender: sender, receiver: id))
        }
      }
    }
    transport.admit(genesis.members.members)
    transports[replica] = transport
  }

  private mutating func rejoin(_ replica: Int) throws {
    try start(replica, key: keys[replica])
    try deliver([8], from: replica, to: (replica + 1) % 3)
    try deliver([8], from: (replica + 2) % 3, to: replica)
  }

  private mutating func impersonate(_ replica: Int) throws {
    transports.removeValue(forKey: replica)?.stop()
    // A transport may refuse to start with the wrong key.
    try? start(replica, key: keys[4])
    let failure = PropertyError(
      check: "impostor", "impostor: a frame was attributed to a member whose key the sender lacks")
    for round in 0..<10 {
      try send(frames([8], from: replica, to: (replica + 1 + round % 2) % 3, forbidden: failure))
      usleep(10_000)
    }
    transports.removeValue(forKey: replica)?.stop()
    try rejoin(replica)
  }

  /// New frames. Their bytes differ from those of all others, and along each frame.
  private mutating func frames(_ sizes: [Int], from: Int, to: Int, forbidden: PropertyError? = nil)
    -> [Delivery]
  {
    sizes.map { size in
      var bytes = SHA256.hash(Array("\(sent.count)".utf8)).bytes
      while bytes.count < size { bytes += SHA256.hash(bytes).bytes + bytes }
      let frame = Delivery(bytes: Array(bytes.prefix(size)), sender: ids[from], receiver: ids[to])
      sent[frame] = .some(forbidden)
      return frame
    }
  }

  private func send(_ frames: [Delivery], isBulk: Bool = false) throws {
    let time = ContinuousClock().measure {
      transports[Int(frames[0].sender.rawValue)]?
        .send(frames.map { OutgoingFrame($0.bytes, to: .replica($0.receiver), isBulk: isBulk) })
    }
    if time > timeLimit {
      throw PropertyError(check: "wait", "blocked sender: `send` waited for \(time)")
    }
  }

  /// Frames may be lost, so they are repeated until they arrive.
  private mutating func deliver(_ sizes: [Int], from: Int, to: Int, isBulk: Bool = false) throws {
    var missing = frames(sizes, from: from, to: to)
    let end = ContinuousClock.now + timeLimit
    for round in 0... {
      if round.isMultiple(of: 20) { try send(missing, isBulk: isBulk) }
      usleep(5_000)
      try checkDeliveries()
      missing.removeAll(where: log.deliveries.withLock { $0 }.contains)
      guard let first = missing.first else { return }
      guard .now > end else { continue }
      throw PropertyError(
        check: "loss",
        "lost frame: \(first.bytes.count) bytes from \(first.sender) to \(first.receiver) were "
          + "repeated for \(timeLimit) and never arrived")
    }
  }

  private func checkDeliveries() throws {
    for frame in log.deliveries.withLock({ $0 }) {
      if let failure = sent[frame] ?? nil { throw failure }
      guard sent[frame] == nil else { continue }
      let cause = sent.keys.contains { $0.bytes == frame.bytes } ? "wrong address" : "changed frame"
      throw PropertyError(
        check: cause,
        "\(cause): \(frame.receiver) received \(frame.bytes.count) bytes that \(frame.sender) didn't send to it"
      )
    }
  }

  private static func freeAddresses(_ count: Int) throws -> [Address] {
    let listeners = try (0..<count).map { _ in
      try Address(host: "127.0.0.1", port: 0).resolved().listen()
    }
    return listeners.map { socket, port in
      witan_shutdown(socket)
      witan_close(socket)
      return Address(host: "127.0.0.1", port: port)
    }
  }
}

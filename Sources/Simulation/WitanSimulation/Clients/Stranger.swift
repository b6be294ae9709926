import Witan

/// An outside client that floods all running, honest machines. It uses several connections, and
/// signs each frame with a new key, unless the flood repeats a single request.
///
/// Its frames go straight into the hosts' queues, as on a real node, and cost processing time only
/// when a host has them checked. So only the hosts' queueing decides how much they delay other
/// clients.
struct Stranger: Sendable {
  /// The stranger's network address, which is also the number of its first connection. Ordinary
  /// clients have lower addresses and connection numbers.
  static let address: UInt64 = 1 << 32
  /// If a scenario gives a flood no end, it stops after this time, so that the cluster can become
  /// idle.
  static let longestFlood = Micros.seconds(2)
  private static let connectionsOfFlood: UInt64 = 4
  /// Each connection sends one frame in this time.
  private static let period = Micros.milliseconds(4)
  /// The approximate size limit of a flood's frames. Larger ones would be slow to simulate.
  private static let frameBytes = 2_048

  /// The number of frames that the stranger has sent.
  private var sent = 0

  /// Sends one frame on each connection of a flood, and schedules the next round. `number` is the
  /// flood's index in the plan of faults. With a `member`, the flood comes from inside its
  /// organisation, and that member forwards it.
  mutating func send(
    _ flood: Flood, through member: Int?, number: UInt32, to machines: inout Machines,
    in environment: inout Environment
  ) {
    for connection in Self.connections(ofFlood: number) {
      let frame = nextFrame(of: flood, to: machines, in: &environment)
      if let member {
        guard machines[member].state == .running else { break }
        machines[member].forward(
          frame, to: environment.fabric.names, in: .organisation, of: Self.address,
          in: &environment)
        continue
      }
      for index in machines.indices
      where machines[index].state == .running && machines[index].isHonest {
        machines[index].queue(
          .clientJoined(connection, address: Self.address), on: &environment.fabric)
        machines[index].queue(.frame(frame, from: .client(connection)), on: &environment.fabric)
      }
    }
    environment.fabric.queue.schedule(
      .flood, node: 0, number: number, at: environment.fabric.now + Self.period)
  }

  func endFlood(_ number: UInt32, at machines: inout Machines, on fabric: inout Fabric) {
    for index in machines.indices where machines[index].isUp {
      for connection in Self.connections(ofFlood: number) {
        machines[index].queue(.clientLeft(connection), on: &fabric)
      }
    }
  }

  private static func connections(ofFlood number: UInt32) -> Range<UInt64> {
    let first = address + UInt64(number) * connectionsOfFlood
    return first..<first + connectionsOfFlood
  }

  private mutating func nextFrame(
    of flood: Flood, to machines: Machines, in environment: inout Environment
  ) -> [UInt8] {
    sent += 1
    let key = 1 << 25 + (flood == .repetitions ? 0 : sent)
    guard let signer = environment.configuration.signers(key..<key + 1).first else { return [] }
    let replica = machines[machines.mostAdvanced(of: machines.indices) ?? 0].host.engine.replica
    let setting = Flood.Setting(
      chain: environment.genesis.digest, epoch: replica.epoch,
      executed: flood == .repetitions ? environment.genesis.firstHeight : replica.executed,
      parameters: replica.parameters, limit: Self.frameBytes)
    let frame = flood.frame(UInt64(sent), by: signer, in: setting)
    if flood.hasRequests, case .request(let request)? = try? Call(decoding: frame) {
      environment.fabric.emit(.clients, environment.fabric.clients.upperBound, .asked(request))
    }
    return frame
  }

  /// The processing time needed to verify and hash the stranger's frames among `frames`. Frames of
  /// other senders add nothing, because their cost was charged when their packets arrived.
  static func timeToCheck(_ frames: [Unchecked], at costs: Costs) -> Micros {
    frames.reduce(0) { time, unchecked in
      guard case .client(address...) = unchecked.source else { return time }
      return time + costs.verify + costs.hash * UInt64(unchecked.frame.count) / 1_024
    }
  }
}

import Witan

/// A stranger that floods all machines, over several connections and with a new key for each frame.
///
/// Its frames go to the hosts as they would on a node, and cost time only when a host has them
/// checked. So the hosts' queues alone decide how much they delay others.
extension Cluster {
  /// The number of the stranger's machine, and of its first connection. Those of clients are lower.
  static let stranger: UInt64 = 1 << 32
  private static let strangerConnections: UInt64 = 4
  /// Each connection sends one frame in this time.
  private static let floodPeriod = Micros.milliseconds(4)
  /// Larger frames would be slow to simulate.
  private static let floodBytes = 2_048
  /// A flood without an end stops after this time, so that the run can come to rest.
  private static let longestFlood = Micros.seconds(2)

  /// Sends the next frames of the planned flood with the event's number, or ends it.
  mutating func continueFlood(_ event: ScheduledEvent) {
    let fault = faultPlan.parts[Int(event.number)]
    guard case .flood(let flood) = fault.effect else { return }
    let first = Self.stranger + UInt64(event.number) * Self.strangerConnections
    let connections = first..<first + Self.strangerConnections
    guard !faultPlan.isFrozen, fabric.now < fault.ends ?? fault.begins + Self.longestFlood else {
      for index in machines.indices where machines[index].isUp {
        for connection in connections { handStranger(.clientLeft(connection), to: index) }
      }
      return
    }
    for connection in connections {
      let frame = nextFrame(of: flood)
      for index in machines.indices where isAwake(index) && machines[index].isHonest {
        handStranger(.clientJoined(connection, machine: Self.stranger), to: index)
        handStranger(.frame(frame, from: .client(connection)), to: index)
      }
    }
    fabric.queue.schedule(.flood, node: 0, number: event.number, at: fabric.now + Self.floodPeriod)
  }

  private mutating func handStranger(_ event: HostEvent, to index: Int) {
    machines[index].host.handle(event, at: machines[index].clock.moment(at: fabric.now))
    scheduleTurn(of: index)
  }

  private mutating func nextFrame(of flood: Flood) -> [UInt8] {
    faultPlan.floodFrames += 1
    let key = 1 << 25 + (flood == .repetitions ? 0 : faultPlan.floodFrames)
    let authority = SimulatedAuthority(seed: configuration.seed)
    guard let signer = Self.signers(key..<key + 1, configuration, authority: authority).first else {
      return []
    }
    let latest = machines.indices.max {
      self.replica(at: $0).executed < self.replica(at: $1).executed
    }
    let replica = self.replica(at: latest ?? 0)
    let setting = Flood.Setting(
      chain: genesis.digest, epoch: replica.epoch,
      executed: flood == .repetitions ? genesis.firstHeight : replica.executed,
      parameters: replica.parameters, limit: Self.floodBytes)
    let frame = flood.frame(UInt64(faultPlan.floodFrames), by: signer, in: setting)
    if flood.hasRequests, case .request(let request)? = try? Call(decoding: frame) {
      fabric.emit(.clients, machines.count + clients.count, .asked(request))
    }
    return frame
  }

  /// The time to check those of some frames that are the stranger's. The packets of others have
  /// paid before.
  func timeToCheck(_ frames: [Unchecked]) -> Micros {
    frames.reduce(0) { time, unchecked in
      guard case .client(Self.stranger...) = unchecked.source else { return time }
      return time + costs.verify + costs.hash * UInt64(unchecked.frame.count) / 1_024
    }
  }
}

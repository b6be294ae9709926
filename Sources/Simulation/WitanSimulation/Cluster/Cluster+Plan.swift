import Witan
import WitanDraw

/// Planned faults.
extension Cluster {
  /// Schedules faults; past ones begin at once.
  package mutating func plan(_ faults: [Fault]) {
    for fault in faults { faultPlan.add(fault, on: &fabric) }
  }

  /// A planned fault begins or ends.
  mutating func changeFault(_ event: ScheduledEvent) {
    guard !faultPlan.isFrozen else { return }
    let fault = faultPlan.parts[Int(event.number)]
    let begins = event.node == 1
    fabric.emit(.reports, 0, .planned(fault.origin, begins: begins))
    if begins {
      begin(fault, cause: Int(event.number))
    } else {
      end(fault, cause: Int(event.number))
    }
  }

  private mutating func begin(_ fault: PlannedFault, cause: Int) {
    switch fault.effect {
    case .partition(let groups): partition(groups, cause: cause)
    case .cut(let from, let to): cut(from: from, to: to, cause: cause)
    case .clog(let from, let to): clog(from: from, to: to, cause: cause)
    case .swizzle: break
    case .link(let from, let to, let change):
      var quality = conditions.quality
      if let latency = change.latency { quality.latency = latency }
      if let loss = change.loss { quality.loss = loss }
      fabric.network.set(quality, from: from, to: to, cause: cause)
    case .crash(let nodes, let count):
      for node in nodes {
        if let count, machines[node].isUp {
          machines[node].actionsLeft = count
        } else {
          die(node)
        }
      }
    case .pause(let nodes): for node in nodes { pause(node) }
    case .drift(let nodes, let millionths):
      for node in nodes { setClock(node, drift: millionths) }
    case .step(let nodes, let micros): for node in nodes { setClock(node, step: micros) }
    case .fullDisk(let nodes): for node in nodes { setDisk(node, isFull: true) }
    case .slowDisk(let nodes, let span): for node in nodes { setDisk(node, syncTime: span) }
    case .flip(let nodes): for node in nodes { flipBit(node) }
    case .damage(let nodes): for node in nodes { damageState(node) }
    case .cutClients(let nodes):
      let all = NodeSet(machines.count..<machines.count + clients.count)
      fabric.network.cut([
        Cut(cause: cause, senders: all, receivers: nodes),
        Cut(cause: cause, senders: nodes, receivers: all),
      ])
    case .restartClients:
      clients.restart(
        from: configuration.start == .checkpoint ? recentCheckpoint : nil, on: &fabric)
      for index in machines.indices {
        for client in clients.indices where isAwake(index) {
          handle(.clientLeft(UInt64(machines.count + client)), at: index)
        }
      }
    case .flood: fabric.queue.schedule(.flood, node: 0, number: UInt32(cause), at: fabric.now)
    case .reconfigure(let seats): reconfigure(seats)
    case .set(let name, let value): approve(.set([name: value]))
    case .cancel: approve(.cancel)
    case .ballots(let count): castBallots(count)
    case .lose(let kinds, let nodes): faultPlan.losses.append((kinds, nodes, cause))
    case .restrict(let count):
      approve(.permit(clients.prefix(count).map(\.signer.publicKey)), by: .administrators)
      approve(.restrict(true), by: .administrators)
    case .operate(let operation, let nodes):
      for node in nodes { begin(operation, at: node, cause: cause) }
    }
  }

  private mutating func end(_ fault: PlannedFault, cause: Int) {
    switch fault.effect {
    case .partition, .cut, .clog, .link, .lose, .cutClients: mend(cause)
    case .crash(let nodes, _): for node in nodes { _ = restart(node) }
    case .pause(let nodes): for node in nodes { resume(node) }
    case .drift(let nodes, _): for node in nodes { setClock(node, drift: 0) }
    case .fullDisk(let nodes): for node in nodes { setDisk(node, isFull: false) }
    case .slowDisk(let nodes, _):
      for node in nodes { setDisk(node, syncTime: configuration.usualSyncTime) }
    case .step(let nodes, let micros): for node in nodes { setClock(node, step: 0 &- micros) }
    case .operate(let operation, let nodes):
      for node in nodes { end(operation, at: node, cause: cause) }
    case .restrict: approve(.restrict(false), by: .administrators)
    case .cancel, .ballots, .swizzle, .flip, .damage, .restartClients, .flood, .reconfigure, .set:
      break
    }
  }

  private mutating func reconfigure(_ seats: [Fault.Effect.Seat]) {
    let members = seats.filter { machines.indices.contains($0.machine) }.map { seat in
      if seat.hasNewKey { replaceKey(of: seat.machine) }
      let signer = machines[seat.machine].laterSigners.last ?? machines[seat.machine].signer
      return Member(
        id: machines[seat.machine].id, key: signer.publicKey, power: VotingPower(seat.weight))
    }
    if parameters.epochLength == 0 {
      approve(.members(members))
    } else {
      submit(.reconfigure(members))
    }
  }
}

import Witan
import WitanDraw

/// Planned faults.
extension Cluster {
  /// A part of a planned fault.
  struct PlannedFault: Sendable {
    let effect: Fault.Effect
    let begins: Micros
    let ends: Micros?
    /// The index of the fault in the plan.
    let origin: Int
  }

  /// Schedules faults; past ones begin at once.
  public mutating func plan(_ faults: [Fault]) {
    for fault in faults {
      let origin = self.faults.count
      self.faults.append(fault)
      statistics.recorder?.add(fault)
      for part in parts(of: fault, origin: origin) {
        let number = UInt32(planned.count)
        planned.append(part)
        queue.schedule(.planned, node: 1, number: number, at: part.begins)
        if let end = part.ends, part.effect.mayLast {
          queue.schedule(.planned, node: 0, number: number, at: end)
        }
      }
    }
  }

  private func parts(of fault: Fault, origin: Int) -> [PlannedFault] {
    guard case .swizzle(let nodes) = fault.effect else {
      return [
        PlannedFault(
          effect: fault.effect, begins: fault.begins, ends: fault.ends, origin: origin)
      ]
    }
    var draw = draw.split("swizzle", UInt64(origin))
    let (first, last) = (draw.shuffled(nodes), draw.shuffled(nodes))
    let end = fault.ends ?? fault.begins + .seconds(UInt64(2 * nodes.count))
    let step = (end - fault.begins) / UInt64(2 * first.count + 1)
    return first.enumerated().map { index, node in
      let release = last.firstIndex(of: node) ?? index
      let others = NodeSet(machines.indices.filter { $0 != node })
      return PlannedFault(
        effect: .clog(from: [node], to: others),
        begins: fault.begins + step * UInt64(index),
        ends: fault.begins + step * UInt64(first.count + 1 + release), origin: origin)
    }
  }

  /// A planned fault begins or ends.
  mutating func changeFault(_ event: ScheduledEvent) {
    let fault = planned[Int(event.number)]
    let begins = event.node == 1
    emit(.reports, 0, .planned(fault.origin, begins: begins))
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
      network.set(quality, from: from, to: to, cause: cause)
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
      network.cut([
        Cut(cause: cause, senders: all, receivers: nodes),
        Cut(cause: cause, senders: nodes, receivers: all),
      ])
    case .restartClients: for client in clients.indices { restart(client: client) }
    case .reconfigure(let seats): reconfigure(seats)
    case .set(let name, let value): approve(.set([name: value]))
    case .operate(let operation, let nodes):
      for node in nodes { begin(operation, at: node, cause: cause) }
    }
  }

  private mutating func end(_ fault: PlannedFault, cause: Int) {
    switch fault.effect {
    case .partition, .cut, .clog, .link, .cutClients: mend(cause)
    case .crash(let nodes, _): for node in nodes { _ = restart(node) }
    case .pause(let nodes): for node in nodes { resume(node) }
    case .drift(let nodes, _): for node in nodes { setClock(node, drift: 0) }
    case .fullDisk(let nodes): for node in nodes { setDisk(node, isFull: false) }
    case .slowDisk(let nodes, _):
      for node in nodes { setDisk(node, syncTime: configuration.usualSyncTime) }
    case .step(let nodes, let micros): for node in nodes { setClock(node, step: 0 &- micros) }
    case .operate(let operation, let nodes):
      for node in nodes { end(operation, at: node, cause: cause) }
    case .swizzle, .flip, .damage, .restartClients, .reconfigure, .set: break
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

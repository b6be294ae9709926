import Witan
import WitanDraw
import WitanSimulation

/// Candidates for simpler scenarios, the boldest first. None is more complex than the original, so
/// that shrinking terminates.
extension ScenarioShrinker {
  static var simplifications: [(Scenario) -> [Scenario]] {
    [
      defaults, withoutMachine, mergedRoles, plainRoles, plainTactics, smallerSets, roundTimes,
      shorterSpans, plainLatency, smallerNumbers,
    ]
  }

  /// Settings reset to their defaults: dependent ones together, then each one alone.
  private static func defaults(_ scenario: Scenario) -> [Scenario] {
    let together: [[String]] = [
      ["checkpoint", "window", "epoch"], ["gst", "bound"], ["epoch", "reserve"],
      ["costs", "cores"],
      ["checkpoint", "window", "epoch", "horizon"],
    ]
    let single = Scenario.plainSettings.map { [$0.name] }
    var plain = Scenario()
    if !scenario.application.isBuiltIn { plain.application = scenario.application }
    return (together + single).map { names in
      var candidate = scenario
      for setting in Scenario.plainSettings where names.contains(setting.name) {
        setting.copy(plain, &candidate)
      }
      if names.contains("replicas") { candidate.weights = [] }
      return candidate
    }
  }

  /// Without one of the machines, the last first.
  private static func withoutMachine(_ scenario: Scenario) -> [Scenario] {
    guard scenario.twins.isEmpty else {
      // The second machines of twins have the highest indices, which would shift.
      return []
    }
    return (0..<scenario.names).reversed().map(scenario.without)
  }

  /// Two adversary statements merged into one.
  private static func mergedRoles(_ scenario: Scenario) -> [Scenario] {
    var candidates: [Scenario] = []
    for first in scenario.adversaries.indices {
      for second in scenario.adversaries.indices where first != second {
        var candidate = scenario
        let other = candidate.adversaries[second]
        for machine in other.machines { candidate.adversaries[first].machines.insert(machine) }
        candidate.adversaries.remove(at: second)
        candidates.append(candidate)
      }
    }
    return candidates
  }

  /// Adversaries without a trigger, victims or coalition.
  private static func plainRoles(_ scenario: Scenario) -> [Scenario] {
    scenario.adversaries.indices.flatMap { index -> [Scenario] in
      var candidates: [Scenario] = []
      func add(_ change: (inout AdversaryRole) -> Void) {
        var candidate = scenario
        change(&candidate.adversaries[index])
        candidates.append(candidate)
      }
      add {
        $0.trigger = .always
        $0.victims = nil
        $0.target = nil
        $0.coalition = 0
      }
      add { $0.trigger = .always }
      add { $0.trigger.views = nil }
      add { $0.trigger.sequences = nil }
      add { $0.trigger.until = nil }
      add { $0.trigger.from = 0 }
      add { $0.trigger.chance = 1 }
      add { $0.trigger.phase = nil }
      add {
        $0.victims = nil
        $0.target = nil
      }
      add { $0.coalition = 0 }
      return candidates
    }
  }

  /// Rules for fewer kinds of message, and at longer intervals.
  private static func plainTactics(_ scenario: Scenario) -> [Scenario] {
    scenario.adversaries.indices.flatMap { index -> [Scenario] in
      guard let tactic = scenario.adversaries[index].tactic else { return [] }
      var plain: [Tactic] = []
      if let period = tactic.period, period < .seconds(1) {
        plain += [.seconds(1), min(.seconds(1), period * 5)].map { tactic.with(period: $0) }
      }
      if let kinds = tactic.kinds?.members, kinds.count > 1 {
        // A long list reads worse than "all".
        let fewer = kinds.count > 8 ? [] : kinds.map { kind in kinds.filter { $0 != kind } }
        let all = kinds.count > 8 ? [MessageKinds.each] : []
        plain += (kinds.map { [$0] } + fewer + all).map { tactic.with(kinds: MessageKinds($0)) }
      }
      return plain.map { scenario.with(\.adversaries[index].tactic, $0) }
    }
  }

  /// Statements with fewer machines.
  private static func smallerSets(_ scenario: Scenario) -> [Scenario] {
    var candidates: [Scenario] = []
    for (index, fault) in scenario.faults.enumerated() {
      candidates += fault.effect.smaller.map { scenario.with(\.faults[index].effect, $0) }
    }
    for (index, role) in scenario.adversaries.enumerated() {
      candidates += role.machines.smaller.map { scenario.with(\.adversaries[index].machines, $0) }
      for victims in role.victims?.smaller ?? [] {
        candidates.append(scenario.with(\.adversaries[index].victims, victims))
      }
    }
    return candidates
  }

  /// Faults that begin earlier, at a rounder time.
  private static func roundTimes(_ scenario: Scenario) -> [Scenario] {
    scenario.faults.indices.flatMap { index -> [Scenario] in
      let fault = scenario.faults[index]
      return fault.begins.rounder.map { begins in
        var candidate = scenario
        candidate.faults[index].begins = begins
        if let ends = fault.ends { candidate.faults[index].ends = ends - (fault.begins - begins) }
        return candidate
      }
    }
  }

  /// Faults that end earlier, at a rounder time.
  private static func shorterSpans(_ scenario: Scenario) -> [Scenario] {
    scenario.faults.indices.flatMap { index -> [Scenario] in
      let fault = scenario.faults[index]
      guard let ends = fault.ends else { return [] }
      return ends.rounder.filter { $0 > fault.begins }.map {
        scenario.with(\.faults[index].ends, $0)
      }
    }
  }

  /// A fixed latency near the median.
  private static func plainLatency(_ scenario: Scenario) -> [Scenario] {
    guard scenario.quality.latency != Scenario().quality.latency else { return [] }
    let typical = Micros(scenario.quality.latency.sample(1 << 63))
    let latencies = ([typical] + typical.rounder).filter { $0 > 0 }
    return latencies.map { scenario.with(\.quality.latency, Distribution.fixed($0.rawValue)) }
  }

  /// Smaller and rounder numbers, except those that would add a statement.
  private static func smallerNumbers(_ scenario: Scenario) -> [Scenario] {
    let plain = Scenario()
    var candidates: [Scenario] = []
    func lower(_ path: WritableKeyPath<Scenario, UInt64>, from least: UInt64) {
      let value = scenario[keyPath: path]
      guard value != plain[keyPath: path] else { return }
      for smaller in [least, value / 2, value - 1] where smaller >= least && smaller < value {
        candidates.append(scenario.with(path, smaller))
      }
    }
    lower(\.seed, from: 2)
    lower(\.seed, from: 3)
    lower(\.checkpoint, from: 1)
    lower(\.window, from: 2)
    lower(\.epoch, from: 1)
    lower(\.blocks, from: 1)
    for index in scenario.weights.indices {
      for smaller in [1, scenario.weights[index] / 2]
      where smaller >= 1 && smaller < scenario.weights[index] {
        candidates.append(scenario.with(\.weights[index], smaller))
      }
    }
    if !scenario.through.isEmpty { candidates.append(scenario.with(\.through, [])) }
    for smaller in [2, scenario.clients / 2] where smaller >= 1 && smaller < scenario.clients {
      candidates.append(scenario.with(\.clients, smaller))
    }
    for path in [\Scenario.quality.loss, \.quality.duplicate, \.quality.reorder, \.quality.corrupt]
    {
      let tenths = (scenario[keyPath: path] * 10).rounded(.down) / 10
      guard tenths > 0, tenths < scenario[keyPath: path] else { continue }
      candidates.append(scenario.with(path, tenths))
    }
    return candidates
  }
}

extension Scenario {
  /// A copy with one other value.
  fileprivate func with<Value>(
    _ path: WritableKeyPath<Scenario, Value>, _ value: Value
  ) -> Scenario {
    var scenario = self
    scenario[keyPath: path] = value
    return scenario
  }

  /// The same without a machine; later machines move down by one.
  fileprivate func without(_ machine: Int) -> Scenario {
    var scenario = self
    if machine < replicas {
      scenario.replicas -= 1
      if weights.indices.contains(machine) { scenario.weights.remove(at: machine) }
    } else if machine < replicas + reserve {
      scenario.reserve -= 1
    } else {
      scenario.followers -= 1
    }
    scenario.adversaries = adversaries.compactMap { role in
      var role = role
      role.machines = role.machines.without(machine)
      role.victims = role.victims?.without(machine)
      return role.machines.isEmpty || role.victims?.isEmpty == true ? nil : role
    }
    scenario.faults = faults.compactMap { fault in
      guard let effect = fault.effect.without(machine) else { return nil }
      return Fault(effect, from: fault.begins, until: fault.ends)
    }
    return scenario
  }
}

extension NodeSet {
  fileprivate func without(_ node: Int) -> NodeSet {
    NodeSet(filter { $0 != node }.map { $0 > node ? $0 - 1 : $0 })
  }

  /// The first half, the second half, and all but one node; never empty.
  fileprivate var smaller: [NodeSet] {
    let nodes = Array(self)
    guard nodes.count > 1 else { return [] }
    let halves =
      nodes.count > 3
      ? [nodes.prefix(nodes.count / 2), nodes.suffix(nodes.count / 2)].map { NodeSet($0) } : []
    return halves + nodes.map { node in NodeSet(nodes.filter { $0 != node }) }
  }
}

extension Fault.Effect {
  /// The effect on other sets of machines; nil if a required set is empty.
  private func mapped(_ change: (NodeSet) -> NodeSet) -> Fault.Effect? {
    func changed(_ nodes: NodeSet) -> NodeSet? { change(nodes).isEmpty ? nil : change(nodes) }
    switch self {
    case .partition(let groups):
      let groups = groups.map(change).filter { !$0.isEmpty }
      return groups.isEmpty ? nil : .partition(groups)
    case .cut(let from, let to):
      guard let from = changed(from), let to = changed(to) else { return nil }
      return .cut(from: from, to: to)
    case .clog(let from, let to):
      guard let from = changed(from), let to = changed(to) else { return nil }
      return .clog(from: from, to: to)
    case .link(let from, let to, let quality):
      guard let from = changed(from), let to = changed(to) else { return nil }
      return .link(from: from, to: to, quality)
    case .swizzle(let nodes): return changed(nodes).map { .swizzle($0) }
    case .crash(let nodes, let count): return changed(nodes).map { .crash($0, afterActions: count) }
    case .pause(let nodes): return changed(nodes).map { .pause($0) }
    case .drift(let nodes, let millionths):
      return changed(nodes).map { .drift($0, millionths: millionths) }
    case .step(let nodes, let micros): return changed(nodes).map { .step($0, micros: micros) }
    case .fullDisk(let nodes): return changed(nodes).map { .fullDisk($0) }
    case .slowDisk(let nodes, let span): return changed(nodes).map { .slowDisk($0, span) }
    case .damage(let nodes): return changed(nodes).map { .damage($0) }
    case .flip(let nodes): return changed(nodes).map { .flip($0) }
    case .cutClients(let nodes): return changed(nodes).map { .cutClients($0) }
    case .operate(let operation, let nodes): return changed(nodes).map { .operate(operation, $0) }
    case .lose(let kinds, let nodes, let senders, let view):
      guard let nodes = changed(nodes) else { return nil }
      guard let senders else { return .lose(kinds, at: nodes, view: view) }
      return changed(senders).map { .lose(kinds, at: nodes, from: $0, view: view) }
    case .flood(let flood, let member?):
      return changed([member]).map { .flood(flood, through: Array($0).first) }
    case .restartClients, .flood, .reconfigure, .set, .cancel, .ballots, .restrict: return self
    }
  }

  /// The effect without a machine; later machines move down by one.
  fileprivate func without(_ machine: Int) -> Fault.Effect? {
    guard case .reconfigure(let seats) = self else { return mapped { $0.without(machine) } }
    let left = seats.filter { $0.machine != machine }
    guard !left.isEmpty else { return nil }
    return .reconfigure(
      left.map {
        Seat(
          $0.machine > machine ? $0.machine - 1 : $0.machine, weight: $0.weight,
          hasNewKey: $0.hasNewKey)
      })
  }

  /// The effect on one machine less, or with fewer actions.
  fileprivate var smaller: [Fault.Effect] {
    switch self {
    case .reconfigure(let seats):
      return seats.indices.map { index in
        .reconfigure(seats.enumerated().filter { $0.offset != index }.map(\.element))
      }.filter { $0 != .reconfigure([]) }
    case .crash(let nodes, let count?):
      return [.crash(nodes)]
        + [0, count / 2].filter { $0 < count }.map {
          .crash(nodes, afterActions: $0)
        } + others
    default: return others
    }
  }

  private var others: [Fault.Effect] {
    machines.compactMap { machine in
      mapped { NodeSet($0.filter { $0 != machine }) }
    }
  }
}

extension Micros {
  /// Earlier and rounder times, the earliest first: zero, and multiples of 1s, 100ms, 10ms and 1ms.
  fileprivate var rounder: [Micros] {
    var times: [Micros] = self > 0 ? [0] : []
    for unit in [Micros.seconds(1), .milliseconds(100), .milliseconds(10), .milliseconds(1)] {
      let whole = Micros(rawValue / unit.rawValue * unit.rawValue)
      if whole < self, whole > 0, !times.contains(whole) { times.append(whole) }
      if whole == self, whole > unit, !times.contains(whole - unit) { times.append(whole - unit) }
    }
    return times
  }
}

import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Draws the faults, ordered by time.
  mutating func drawFaults(_ draw: inout Draw) {
    draw.beginSpan("faults")
    defer { draw.endSpan() }
    for feature in Feature.allCases where has(feature) {
      draw.span("fault") { draw in drawFault(feature, &draw) }
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }

  private mutating func drawFault(_ feature: Feature, _ draw: inout Draw) {
    switch feature {
    case .death:
      for machine in dying { add(.crash([machine]), from: moment(&draw), until: nil) }
    case .flip:
      // The damage shows when the machine restarts, which doesn't vote for a while then.
      for machine in damaged {
        let time = moment(&draw)
        add(.flip([machine]), from: time, until: nil)
        add(.crash([machine]), from: time + .milliseconds(1), until: end(of: time, &draw))
      }
    case .reconfiguration: drawMembers(&draw)
    case .clockStep where draw.chance(0.5):
      // From a second to eight years, on any subset.
      let step = Int64(1_000_000) << draw.integer(in: 0...28)
      let clocks = NodeSet(draw.shuffled(everywhere).prefix(draw.integer(in: 1...everywhere.count)))
      let begins = moment(&draw)
      add(
        .step(clocks, micros: draw.chance(0.25) ? -step : step), from: begins,
        until: end(of: begins, &draw))
    case .clockStep:
      // Twice this and a drift stay within the tolerated clock difference.
      let step: Int64 = draw.integer(in: 1...1_500) * 1_000
      add(
        .step(machines(&draw), micros: draw.chance(0.5) ? -step : step), from: moment(&draw),
        until: nil)
    case .partition, .cut, .clog, .swizzle, .slowLink, .crash, .crashBetweenActions, .pause, .drift,
      .fullDisk, .slowDisk:
      for _ in 0..<draw.integer(in: 1...3) {
        let begins = moment(&draw)
        let ends = end(of: begins, &draw)
        if let effect = effect(feature, &draw) { add(effect, from: begins, until: ends) }
      }
    default: break
    }
  }

  private func effect(_ feature: Feature, _ draw: inout Draw) -> Fault.Effect? {
    switch feature {
    case .partition: return .partition(groups(&draw))
    case .cut:
      let (from, to) = link(&draw)
      return .cut(from: from, to: to)
    case .clog:
      let (from, to) = link(&draw)
      return .clog(from: from, to: to)
    case .swizzle: return .swizzle(machines(&draw))
    case .slowLink:
      let (from, to) = link(&draw)
      var change = Fault.LinkChange()
      if draw.chance(0.5) {
        change.loss = Double(draw.integer(in: 1...9)) / 10
      } else {
        change.latency = .fixed(draw.integer(in: 1...20) * 50_000)
      }
      return .link(from: from, to: to, change)
    case .crash: return .crash(machines(&draw))
    case .crashBetweenActions:
      return .crash(machines(&draw), afterActions: draw.integer(in: 0...40))
    case .pause: return .pause(machines(&draw))
    case .drift:
      let drift: Int64 = draw.integer(in: 1...500) * 100
      return .drift(machines(&draw), millionths: draw.chance(0.5) ? -drift : drift)
    case .fullDisk: return .fullDisk(machines(&draw))
    case .slowDisk: return .slowDisk(machines(&draw), .milliseconds(draw.integer(in: 1...100)))
    default: return nil
    }
  }

  mutating func add(_ effect: Fault.Effect, from begins: Micros, until ends: Micros?) {
    scenario.faults.append(Fault(effect, from: begins, until: ends))
  }

  // MARK: When

  /// The approximate time to decide all blocks, within limits. Faults begin during it.
  private var horizon: UInt64 {
    let delay = scenario.quality.latency.sample(1 << 63) + scenario.sync.rawValue
    return min(5_000, max(200, scenario.blocks * delay * 5 / 1_000))
  }

  func moment(_ draw: inout Draw) -> Micros {
    .milliseconds(draw.integer(in: 0...horizon))
  }

  /// Short and long spans are equally likely.
  func end(of begins: Micros, _ draw: inout Draw) -> Micros {
    let most: UInt64 = [1_000, 10, 100, 4_000][draw.integer(in: 0...3)]
    return begins + .milliseconds(2 + draw.integer(in: 0...most))
  }

  // MARK: Where

  private var everywhere: [Int] { Array(0..<scenario.machines) }

  /// Some machines: often one, and the first leaders if leaders are to fail.
  private func machines(_ draw: inout Draw) -> NodeSet {
    if profile == .viewchange { return [draw.integer(in: 0...3)] }
    guard draw.chance(0.5) else { return [draw.integer(in: 0...scenario.machines - 1)] }
    return some(of: everywhere, &draw)
  }

  private func link(_ draw: inout Draw) -> (from: NodeSet, to: NodeSet) {
    let from = machines(&draw)
    let rest = everywhere.filter { !from.contains($0) }
    return (from, rest.isEmpty ? [0] : some(of: rest, &draw))
  }

  private func groups(_ draw: inout Draw) -> [NodeSet] {
    let count = draw.chance(0.2) ? 3 : 2
    var groups = [NodeSet](repeating: [], count: count)
    for machine in everywhere { groups[draw.integer(in: 0...count - 1)].insert(machine) }
    return groups.filter { !$0.isEmpty }
  }

  // MARK: Members

  /// New memberships: some members leave, some of the reserve join, and the unreliable ones stay
  /// within each fault bound. Either some get new keys, or the weights change in many epochs.
  private mutating func drawMembers(_ draw: inout Draw) {
    // Former members must stay out.
    guard !hasFormerMembers else { return }
    let changesWeights = draw.chance(0.3)
    for _ in 0..<draw.integer(in: 1...(changesWeights ? 8 : 2)) {
      let weights = everywhere.map {
        weight(of: $0) * (changesWeights ? draw.integer(in: 1...3) : 1)
      }
      var members = Array(0..<scenario.replicas)
      for _ in 0..<draw.integer(in: 0...max(1, scenario.replicas / 4)) {
        members.remove(at: draw.integer(in: 0...members.count - 1))
      }
      members += (scenario.replicas..<scenario.replicas + scenario.reserve)
      func power(_ members: [Int]) -> VotingPower {
        VotingPower(members.reduce(0) { $0 + weights[$1] })
      }
      while let last = members.last(where: unreliable.contains),
        power(members.filter(unreliable.contains)) > Quorum(total: power(members)).faultBound
      {
        members.removeAll { $0 == last }
      }
      guard !members.isEmpty else { continue }
      let share = changesWeights ? 0 : draw.pick([0, 0, 0.5, 1]) ?? 0
      let seats = members.map {
        Fault.Effect.Seat($0, weight: weights[$0], hasNewKey: draw.chance(share))
      }
      add(.reconfigure(seats), from: moment(&draw), until: nil)
    }
  }
}

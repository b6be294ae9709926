import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Keeps some correct members away for more epochs than a verifier remembers, or than one message
  /// can list. Their keys or seats may change meanwhile, or a newcomer may join. Other faults would
  /// keep the epochs from passing, so they are replaced by episodes after the return, and the
  /// adversaries wait until then.
  mutating func drawAbsence(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .longAbsence)), allowsOperations, scenario.replicas <= 7,
      scenario.application.isStore, scenario.weights.isEmpty, dying.isEmpty, damaged.isEmpty,
      !scenario.has(adversary: Adversaries.epochChurner), latency <= .milliseconds(25)
    else { return }
    let all = Array(0..<scenario.replicas)
    let correct = draw.shuffled(all.filter { !unreliable.contains($0) })
    let absent = NodeSet(correct.prefix((all.count - 1) / 3))
    guard let victim = draw.pick(Array(absent)) else { return }
    scenario.faults = []
    scenario.saveTime = nil
    scenario.validationTime = nil
    // A change takes a window of blocks, and a view change if an absent member leads.
    scenario.epoch = 0
    scenario.checkpoint = draw.integer(in: 1...2)
    scenario.window = 2 * scenario.checkpoint
    scenario.viewTimeout = .milliseconds(100) + latency * 8
    let pace = .milliseconds(400) + latency * 40

    let leaves = (scenario.stabilisation ?? 0) + moment(&draw)
    var time = leaves
    let replacesKeys = draw.chance(0.4)
    let removes = !replacesKeys && unreliable.isEmpty && draw.chance(0.5)
    if replacesKeys || removes {
      let seats = all.filter { !removes || !absent.contains($0) }
      add(
        .reconfigure(seats.map { .init($0, hasNewKey: absent.contains($0)) }), from: time,
        until: nil)
    } else if scenario.twins.isEmpty, draw.chance(0.5) {
      scenario.reserve = max(1, scenario.reserve)
      add(.reconfigure((0...all.count).map { .init($0) }), from: time, until: nil)
    }
    addEpochs(Bounds.lineage + draw.integer(in: 1...8), from: &time, every: pace)
    add(
      draw.chance(0.5)
        ? .crash(absent) : .cut(from: NodeSet(all.filter { !absent.contains($0) }), to: absent),
      from: leaves, until: time)

    for index in scenario.adversaries.indices {
      let trigger = scenario.adversaries[index].trigger
      scenario.adversaries[index].trigger.from = time + trigger.from
      scenario.adversaries[index].trigger.until = trigger.until.map { time + $0 }
    }
    if removes { add(.reconfigure(all.map { .init($0) }), from: time, until: nil) }
    if draw.chance(0.7) { add(.lose([.chunk], at: absent), from: time, until: time + pace * 4) }
    if draw.chance(0.7) { addEpisodes(for: victim, from: time, mayWipe: false, &draw) }
    addEpochs(draw.integer(in: 0...3), from: &time, every: pace)
    scenario.faults.sort { $0.begins < $1.begins }
  }

  /// Adds harmless changes, each of which ends an epoch.
  private mutating func addEpochs(_ count: Int, from time: inout Micros, every pace: Micros) {
    for _ in 0..<count {
      time = time + pace
      add(
        .set("session-limit", UInt64(scenario.sessions) + UInt64(scenario.faults.count)),
        from: time,
        until: nil)
    }
  }
}

import WitanDraw

/// The validators with their profiles, faults and presence.
struct Population: Sendable {
  let profiles: [ValidatorProfile]
  let isPrivate: [Bool]
  /// Validators that are never online.
  let isAbsent: [Bool]
  /// Validators whose blocks have a wrong state root.
  let isWrong: [Bool]
  /// Validators that don't publish the effects of their blocks.
  let isSecretive: [Bool]
  /// Validators that propose two blocks in a slot.
  let isEquivocal: [Bool]
  private(set) var isOnline: [Bool]
  private let down: [UInt64]
  private let up: [UInt64]
  private let dice: Dice

  init(_ scenario: RollupScenario, draw: Draw) {
    let count = scenario.validators
    let honest = Int(Double(count) * scenario.shares.honest + 1e-9)
    let lazy = min(count - honest, Int(Double(count) * scenario.shares.lazy + 1e-9))
    profiles = (0..<count).map { $0 < honest ? .honest : $0 < honest + lazy ? .lazy : .byzantine }
    var nat = draw.split("nat")
    isPrivate = profiles.map { nat.chance(scenario.nat[$0]) }
    // Faults are given to honest validators, since only their absence changes the result. One of
    // them stays correct.
    var faults = draw.split("faults")
    var order = faults.shuffled(0..<honest)
    let last = order.popLast()
    order += Array(honest..<count)
    if let last { order.append(last) }
    func chosen(_ range: Range<Int>) -> [Bool] {
      var flags = [Bool](repeating: false, count: count)
      for node in order[range] { flags[node] = true }
      return flags
    }
    let absent = scenario.offlineSequencers
    let wrong = scenario.invalidBlocks
    isAbsent = chosen(0..<absent)
    isWrong = chosen(absent..<absent + wrong)
    let secretive = absent + wrong + scenario.withheldEffects
    isSecretive = chosen(absent + wrong..<secretive)
    isEquivocal = chosen(secretive..<secretive + scenario.equivocating)
    isOnline = isAbsent.map { !$0 }
    down = ValidatorProfile.allCases.map { UInt64(share: scenario.downtime[$0]) }
    up = ValidatorProfile.allCases.map { UInt64(share: scenario.recovery[$0]) }
    dice = Dice(draw.split("churn"))
  }

  /// Lets validators go offline and return at the start of a slot; `changed` is called for each.
  mutating func churn(in slot: UInt64, changed: (_ node: Int, _ isOnline: Bool) -> Void) {
    let dice = dice.narrowed(to: slot)
    for node in isOnline.indices where !isAbsent[node] {
      let profile = Int(profiles[node].rawValue)
      let bound = isOnline[node] ? down[profile] : up[profile]
      guard dice.word(UInt64(node)) < bound else { continue }
      isOnline[node].toggle()
      changed(node, isOnline[node])
    }
  }
}

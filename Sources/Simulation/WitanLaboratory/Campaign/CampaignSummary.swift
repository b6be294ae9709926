import Witan
import WitanCampaigns
import WitanEvents
import WitanSimulation
import WitanText

/// The results of a campaign: counts, coverage and failures.
struct CampaignSummary: Hashable, Sendable {
  /// The smallest scenario found that fails like a drawn one.
  struct Shrunk: Hashable, Sendable {
    /// The seed of the drawn scenario.
    let seed: UInt64
    let scenario: String
    /// Its violation, whose replica and time differ from those of the drawn scenario.
    let violation: Violation
    /// The number of scenarios that were run to find it.
    let attempts: UInt64

    var kind: Violation.Kind { violation.kind }
  }

  /// Further failures are only counted.
  private static let failureLimit = 1_000

  let plan: CampaignPlan
  private(set) var scenarios: UInt64 = 0
  private(set) var safe: UInt64 = 0
  private(set) var live: UInt64 = 0
  private(set) var bounded: UInt64 = 0
  /// The scenarios that went on after a deviation.
  private(set) var deviated: UInt64 = 0
  private(set) var longestWait: Micros = 0
  private(set) var decided: UInt64 = 0
  private(set) var events: UInt64 = 0
  /// Scenarios by number of replicas, by drawn feature or adversary, and by reached state.
  private(set) var sizes: [Int: UInt64] = [:]
  private(set) var drawn: [String: UInt64] = [:]
  private(set) var reached: [String: UInt64] = [:]
  /// Scenarios with a fork, by drawn feature or adversary.
  private(set) var forked: [String: UInt64] = [:]
  /// In the order of their seeds.
  private(set) var failures: [CampaignFailure] = []
  /// The first failure of each kind, and its smallest form.
  private(set) var firsts: [Violation.Kind: CampaignFailure] = [:]
  private(set) var shrunk: [Violation.Kind: Shrunk] = [:]

  init(_ plan: CampaignPlan) { self.plan = plan }

  /// The number of scenarios with a fork and Byzantine replicas.
  var forks: UInt64 { forked[Feature.adversary.rawValue] ?? 0 }

  var isSafe: Bool { safe == scenarios }
  var isLive: Bool { live == scenarios }
  var isBounded: Bool { bounded == scenarios }
  /// The number of scenarios in which no quorum existed.
  var excused: UInt64 { reached[Milestone.excused.rawValue] ?? 0 }

  mutating func add(_ record: CampaignRecord) {
    scenarios += 1
    if record.isSafe { safe += 1 }
    if record.isLive { live += 1 }
    if record.isBounded { bounded += 1 }
    if record.hasIgnoredDeviation { deviated += 1 }
    longestWait = max(longestWait, record.longestWait)
    // Wraps: the numbers may come from a file.
    decided &+= record.decided
    events &+= record.events
    sizes[record.replicas, default: 0] += 1
    for name in record.drawn { drawn[name, default: 0] += 1 }
    for name in record.reached { reached[name, default: 0] += 1 }
    guard let failure = record.failure else { return }
    if failure.kind == .fork { for name in record.drawn { forked[name, default: 0] += 1 } }
    add(failure)
  }

  private mutating func add(_ failure: CampaignFailure) {
    let index = failures.firstIndex { isBefore(failure.seed, $0.seed) } ?? failures.count
    failures.insert(failure, at: index)
    if failures.count > Self.failureLimit { failures.removeLast() }
    if firsts[failure.kind].map({ isBefore(failure.seed, $0.seed) }) ?? true {
      firsts[failure.kind] = failure
    }
  }

  /// Adds the results of another part of the same campaign.
  mutating func merge(_ other: CampaignSummary) {
    scenarios += other.scenarios
    safe += other.safe
    live += other.live
    bounded += other.bounded
    deviated += other.deviated
    longestWait = max(longestWait, other.longestWait)
    decided &+= other.decided
    events &+= other.events
    sizes.merge(other.sizes, uniquingKeysWith: +)
    drawn.merge(other.drawn, uniquingKeysWith: +)
    reached.merge(other.reached, uniquingKeysWith: +)
    forked.merge(other.forked, uniquingKeysWith: +)
    let known = Array(shrunk.values) + Array(other.shrunk.values)
    for failure in other.failures + Array(other.firsts.values) where !failures.contains(failure) {
      add(failure)
    }
    shrunk = [:]
    for one in known { add(one) }
  }

  /// Keeps the smallest form of the first failure of a kind.
  mutating func add(_ shrunk: Shrunk) {
    if firsts[shrunk.kind]?.seed == shrunk.seed { self.shrunk[shrunk.kind] = shrunk }
  }

  /// Seeds wrap around after the largest.
  private func isBefore(_ seed: UInt64, _ other: UInt64) -> Bool {
    seed &- plan.seed < other &- plan.seed
  }

  /// The first failures that weren't shrunk yet, in the order of their kinds.
  var unshrunk: [CampaignFailure] {
    Violation.Kind.allCases.compactMap { kind in
      firsts[kind].flatMap { shrunk[kind]?.seed == $0.seed ? nil : $0 }
    }
  }
}

extension CampaignSummary: JournalledResults {
  static var command: String { "campaign" }
  var shard: Shard { plan.shard }
  var subject: JSON {
    let subject: JSON = [
      "campaign": .unsigned(plan.seed), "profile": .string(plan.profile.rawValue),
    ]
    var members =
      subject.members + plan.constraints.map { .init(key: $0.name, value: .string($0.value)) }
    if plan.isFree { members.append(.init(key: "free", value: .bool(true))) }
    return .object(members)
  }

  init?(subject: JSON, shard: Shard) {
    guard let seed = subject["campaign"]?.unsigned,
      let profile = subject["profile"]?.string.flatMap(Profile.init(rawValue:)),
      let space = try? ScenarioSpace(
        profile, replicas: subject["replicas"]?.string.flatMap { Int($0) },
        faulty: subject["faulty"]?.string.flatMap { Int($0) },
        loss: subject["loss"]?.string.map(ValueKind.probabilities.parse))
    else { return nil }
    self.init(
      CampaignPlan(
        seed: seed, space: space, shard: shard, isFree: subject["free"]?.bool ?? false,
        kind: subject["kind"]?.string.flatMap(Violation.Kind.init(rawValue:))))
  }

  mutating func add(entry: JSON) -> Bool {
    if let shrunk = Shrunk(entry) {
      add(shrunk)
      return true
    }
    guard let record = CampaignRecord(entry), record.seed == plan.seed(at: scenarios) else {
      return false
    }
    add(record)
    return true
  }
}

extension CampaignSummary.Shrunk {
  /// The scenario as a line of a journal.
  var json: JSON {
    [
      "shrunk": .unsigned(seed), "scenario": .string(scenario), "violation": violation.json,
      "attempts": .unsigned(attempts),
    ]
  }

  fileprivate init?(_ json: JSON) {
    guard let seed = json["shrunk"]?.unsigned,
      let scenario = json["scenario"]?.string,
      let violation = json["violation"].flatMap({ Violation($0) }),
      let attempts = json["attempts"]?.unsigned
    else { return nil }
    self.init(seed: seed, scenario: scenario, violation: violation, attempts: attempts)
  }
}

extension CampaignSummary {
  func json(wallSeconds: Double?) -> JSON {
    let failures = failures.map { failure -> JSON in
      let shrunk = shrunk[failure.kind].flatMap { $0.seed == failure.seed ? $0 : nil }
      return [
        "seed": .unsigned(failure.seed),
        "scenario": .string(shrunk?.scenario ?? failure.scenario),
        "kind": .string(failure.kind.rawValue),
        "detail": .string(shrunk?.violation.description ?? failure.detail),
        "story": .optional(shrunk?.violation.story, \.json), "shrunk": .bool(shrunk != nil),
      ]
    }
    /// The share of the scenarios, to six digits.
    func share(_ count: UInt64?) -> JSON {
      .number((Double(count ?? 0) / Double(max(1, scenarios)) * 1e6).rounded() / 1e6)
    }
    func shares(_ names: [String], of counts: [String: UInt64]) -> JSON {
      .object(names.map { .init(key: $0, value: share(counts[$0])) })
    }
    let sizes = sizes.sorted { $0.key < $1.key }
    return [
      "scenarios": .unsigned(scenarios), "safe": .unsigned(safe), "live": .unsigned(live),
      "bounded": .unsigned(bounded), "excused": .unsigned(excused), "deviated": .unsigned(deviated),
      "longestWaitMillis": .millis(longestWait),
      "forks": .unsigned(forks), "violations": .array(failures),
      "reached": shares(Milestone.allCases.map(\.rawValue), of: reached),
      "drawn": shares(Feature.allCases.map(\.rawValue) + Adversaries.all.map(\.name), of: drawn),
      "replicas": .object(sizes.map { .init(key: "\($0.key)", value: share($0.value)) }),
      "decided": .unsigned(decided), "events": .unsigned(events),
      "scenariosPerSecond": .optional(wallSeconds) {
        .number((Double(scenarios) / max($0, 1e-9)).rounded())
      },
      "wallSeconds": .optional(wallSeconds, JSON.number),
    ]
  }
}

import Witan
import WitanEvents

/// A comparison of slashing models on one run: the validators that each would have slashed, and
/// whether they were at fault.
///
/// ```swift
/// var trial = SlashingTrial(["streak": StreakModel()], trusting: NodeID(0))
/// trial.add(contentsOf: log)
/// trial.outcomes[0].wronglySlashed
/// ```
///
/// Models see events in order, so none knows more than a node did at the time. They are also run
/// on the views of other nodes: a validator is disputed if that changes the verdict.
public struct SlashingTrial: EventView {
  fileprivate struct Case: Sendable {
    let name: String
    var model: any SlashingModel
    /// The model as run on the other nodes' views, and the validators that each would have
    /// slashed.
    var copies: [any SlashingModel]
    var losses = Tally()
    var slashedAt: [NodeID: Micros] = [:]
    var accused: [Set<NodeID>]
  }

  /// The trusted node.
  public let node: NodeID
  /// Nodes whose views are compared with that of the trusted one.
  public let others: [NodeID]
  private var book = DutyBook()
  private var cases: [Case]
  private var truth = GroundTruth()
  private var heard = 0
  /// The number of slots that have ended, and the time of the last end.
  public private(set) var slots = 0
  public private(set) var end: Micros = 0
  private var firstNarrowedEpoch: UInt64?

  /// Nil unless the inactivity rule has acted, which makes every model seem to miss offenders.
  public var caveat: String? {
    firstNarrowedEpoch.map {
      "The inactivity rule has acted: from epoch \($0) on, unreliable validators were left out of "
        + "committees. No model can catch a validator that has no duties."
    }
  }

  public init(
    _ models: KeyValuePairs<String, any SlashingModel>, trusting node: NodeID,
    comparedWith others: [NodeID] = []
  ) {
    self.init(models.map { ($0.key, $0.value) }, trusting: node, comparedWith: others)
  }

  public init(
    _ models: [(name: String, model: any SlashingModel)], trusting node: NodeID,
    comparedWith others: [NodeID] = []
  ) {
    self.node = node
    self.others = others.filter { $0 != node }
    let count = self.others.count
    cases = models.map {
      Case(
        name: $0.name, model: $0.model, copies: Array(repeating: $0.model, count: count),
        accused: Array(repeating: [], count: count))
    }
  }

  public mutating func add(_ event: Event) {
    book.add(event)
    switch event.kind {
    case .epochStart:
      while book.isCrowded(by: PayloadModel.lookBack) { book.forgetEpoch() }
    case .slotEnd:
      slots += 1
      end = event.time
      applySlashes(at: event.time)
      vote(in: event.slot, at: event.time)
    // The recording goes on until L1 is final, long after the last epoch.
    case .simulationEnd: applySlashes(at: end)
    case .committeeNarrowed: firstNarrowedEpoch = firstNarrowedEpoch ?? event.value
    default: break
    }
  }

  /// Assesses the epochs that have finished since the last call.
  private mutating func applySlashes(at time: Micros) {
    let new = book.heardCount - heard
    heard = book.heardCount
    for back in (0..<new).reversed() {
      guard let real = book.view(back: back, seenBy: nil) else { continue }
      truth.record(book.epochs[book.overCount - 1 - back], real, book.validators)
      if let view = book.view(back: back, seenBy: node) {
        for index in cases.indices {
          cases[index].execute(cases[index].model.slashes(for: view), at: time)
        }
      }
      for (position, other) in others.enumerated() {
        guard let view = book.view(back: back, seenBy: other) else { continue }
        for index in cases.indices {
          let slashes = cases[index].copies[position].slashes(for: view)
          cases[index].accused[position].formUnion(slashes.map(\.validator))
        }
      }
    }
  }

  private mutating func vote(in slot: UInt32, at time: Micros) {
    guard let voter = book.leader(of: slot) else { return }
    for index in cases.indices {
      cases[index].execute(cases[index].model.vote(voter, in: slot, knowing: book), at: time)
    }
  }

  public var outcomes: [SlashingOutcome] {
    cases.map { trial in
      let slashed = trial.slashedAt.sorted { $0.key < $1.key }.map { validator, time in
        SlashingOutcome.SlashedValidator(
          validator: validator, fault: truth.faults[validator]?.rawValue, slashedAt: time,
          detection: truth.span(of: validator, until: time), loss: trial.losses[validator])
      }
      let missed = truth.faults.keys.filter { trial.slashedAt[$0] == nil }.sorted()
      let disputed = trial.accused.reduce(into: Set<NodeID>()) { all, accused in
        all.formUnion(accused.symmetricDifference(trial.slashedAt.keys))
      }
      let isVoted = !trial.model.rounds.isEmpty
      return SlashingOutcome(
        model: trial.name, slashed: slashed, missed: missed,
        disputed: isVoted || others.isEmpty ? nil : disputed.sorted(), rounds: trial.model.rounds)
    }
  }
}

extension SlashingTrial.Case {
  fileprivate mutating func execute(_ slashes: [Slash], at time: Micros) {
    for slash in slashes {
      let left = 1_000_000 - losses[slash.validator]
      losses[slash.validator] += left * Int(slash.millionths) / 1_000_000
      if slashedAt[slash.validator] == nil { slashedAt[slash.validator] = time }
    }
  }
}

public struct SlashingOutcome: Sendable {
  /// A slashed validator.
  public struct SlashedValidator: Hashable, Sendable {
    public let validator: NodeID
    /// The validator's real fault: `lazy`, `byzantine`, `absent` or `offender`; nil if it has
    /// none.
    public let fault: String?
    /// The time of the first penalty.
    public let slashedAt: Micros
    /// The time from the validator's first miss or offence to the first penalty.
    public let detection: Micros
    /// The total loss, in millionths of the stake.
    public let loss: Int
  }

  public let model: String
  public let slashed: [SlashedValidator]
  /// Validators at fault that weren't slashed.
  public let missed: [NodeID]
  /// Validators whose verdict depends on the node; nil for models with votes, and without other
  /// nodes.
  public let disputed: [NodeID]?
  public let rounds: [VotingRound]

  /// Slashed validators that were at fault.
  public var rightlySlashed: [SlashedValidator] { slashed.filter { $0.fault != nil } }
  /// Slashed validators that weren't at fault.
  public var wronglySlashed: [SlashedValidator] { slashed.filter { $0.fault == nil } }
  /// The total loss, in millionths of one stake.
  public var loss: Int { slashed.reduce(0) { $0 + $1.loss } }

  /// The median time to detect a fault; nil if none was detected.
  public var detection: Micros? {
    let spans = rightlySlashed.map(\.detection).sorted()
    return spans.isEmpty ? nil : spans[(spans.count - 1) / 2]
  }
}

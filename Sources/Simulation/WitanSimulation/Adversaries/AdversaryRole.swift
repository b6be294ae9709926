import Witan

/// A scenario's statement about adversaries: which one, on which machines, when, and towards whom.
///
/// All statements about a machine together are its strategy: see `Documentation/Test/Fuzzing.md`.
public struct AdversaryRole: Hashable, Sendable {
  /// Victims that change with the state of the protocol.
  public enum Target: String, CaseIterable, Sendable {
    /// The leader of the message's view.
    case leader
    /// All but that leader.
    case backups
    /// The replicas whose last status showed that they are behind.
    case laggards
  }

  /// The name of one of ``Adversaries/all`` or of ``custom``, or the verb of `tactic`.
  public var adversary: String
  /// The tactic, if the statement is a rule and names no adversary.
  package var tactic: Tactic?
  /// The adversary of that name, if it isn't in the library.
  public var custom: Adversaries.Behaviour?
  /// The machines that it controls.
  public var machines: NodeSet
  /// When it misbehaves. At other times it follows the protocol.
  package var trigger: Trigger
  /// The replicas that it attacks; nil is the adversary's default. Others get correct messages.
  public var victims: NodeSet?
  /// The replicas that it attacks if it has no ``victims``.
  public var target: Target?
  /// Adversaries with the same number share their keys and messages.
  public var coalition: Int
  /// Until this time the machines are correct in every respect, and no adversary knows their keys.
  public var corruptedAt: Micros = 0

  package init(
    _ adversary: String, machines: NodeSet, trigger: Trigger = .always, victims: NodeSet? = nil,
    coalition: Int = 0
  ) {
    self.adversary = adversary
    self.machines = machines
    self.trigger = trigger
    self.victims = victims
    self.coalition = coalition
  }

  /// A rule of a strategy.
  package init(
    _ tactic: Tactic, machines: NodeSet, trigger: Trigger = .always, victims: NodeSet? = nil,
    coalition: Int = 0
  ) {
    self.init(
      tactic.verb, machines: machines, trigger: trigger, victims: victims, coalition: coalition)
    self.tactic = tactic
  }

  var behaviour: Adversaries.Behaviour? {
    tactic.map { .init(adversary, tactic: $0) } ?? custom ?? Adversaries.named(adversary)
  }

  /// Whether its machines are correct while they are members.
  package var isOfFormerMembers: Bool {
    adversary == Adversaries.formerMember || trigger.phase == .retired
  }
}

/// When an adversary misbehaves: while all of these conditions hold.
package struct Trigger: Hashable, Sendable {
  /// A state of the adversary's replica.
  package enum Phase: String, CaseIterable, Sendable {
    /// It leads its view.
    case leading
    /// It is a backup in an open view.
    case following
    /// It waits for a view to open.
    case changingView = "changing-view"
    /// A checkpoint follows the next block, or follows the last one and isn't stable yet.
    case checkpointDue = "checkpoint-due"
    /// It was a member, and has left. It counts as correct until then, and attacks only replicas
    /// that have voted in a later epoch.
    case retired
  }

  /// The state of its replica; nil is any.
  package var phase: Phase?
  /// The view of the message, or of the replica if the message has none; nil is any.
  package var views: ClosedRange<View>?
  /// The sequence number of the message, or the next one to execute; nil is any.
  package var sequences: ClosedRange<SequenceNumber>?
  package var from: Micros
  /// The end, exclusive; nil is never.
  package var until: Micros?
  /// The probability that it misbehaves at each opportunity.
  package var chance: Double

  package init(
    views: ClosedRange<View>? = nil, sequences: ClosedRange<SequenceNumber>? = nil,
    from: Micros = 0, until: Micros? = nil, chance: Double = 1
  ) {
    self.views = views
    self.sequences = sequences
    self.from = from
    self.until = until
    self.chance = chance
  }

  func includes(_ time: Micros) -> Bool { time >= from && (until.map { time < $0 } ?? true) }

  package static let always = Trigger()

  package static func at(view: View) -> Trigger { Trigger(views: view...view) }

  package static func at(sequence: SequenceNumber) -> Trigger {
    Trigger(sequences: sequence...sequence)
  }
}

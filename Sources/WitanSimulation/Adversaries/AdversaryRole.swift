import Witan

/// A scenario's statement about adversaries: which one, on which machines, when, and towards whom.
public struct AdversaryRole: Hashable, Sendable {
  /// The name of one of ``Adversaries/all``, or of ``custom``.
  public var adversary: String
  /// The adversary of that name, if it isn't in the library.
  public var custom: Adversaries.Behaviour?
  /// The machines that it controls.
  public var machines: NodeSet
  /// When it misbehaves. At other times it follows the protocol.
  public var trigger: Trigger
  /// The replicas that it attacks; nil is the adversary's default. Others get correct messages.
  public var victims: NodeSet?
  /// Adversaries with the same number share their keys and messages.
  public var coalition: Int

  public init(
    _ adversary: String, machines: NodeSet, trigger: Trigger = .always, victims: NodeSet? = nil,
    coalition: Int = 0
  ) {
    self.adversary = adversary
    self.machines = machines
    self.trigger = trigger
    self.victims = victims
    self.coalition = coalition
  }

  var behaviour: Adversaries.Behaviour? { custom ?? Adversaries.named(adversary) }
}

/// When an adversary misbehaves: while all of these conditions hold.
public struct Trigger: Hashable, Sendable {
  /// The view of the message, or of the replica if the message has none; nil is any.
  public var views: ClosedRange<View>?
  /// The sequence number of the message, or the next one to execute; nil is any.
  public var sequences: ClosedRange<SequenceNumber>?
  public var from: Micros
  /// The end, exclusive; nil is never.
  public var until: Micros?
  /// The probability that it misbehaves at each opportunity.
  public var chance: Double

  public init(
    views: ClosedRange<View>? = nil, sequences: ClosedRange<SequenceNumber>? = nil,
    from: Micros = 0, until: Micros? = nil, chance: Double = 1
  ) {
    self.views = views
    self.sequences = sequences
    self.from = from
    self.until = until
    self.chance = chance
  }

  public static let always = Trigger()

  public static func at(view: View) -> Trigger { Trigger(views: view...view) }

  public static func at(sequence: SequenceNumber) -> Trigger {
    Trigger(sequences: sequence...sequence)
  }
}

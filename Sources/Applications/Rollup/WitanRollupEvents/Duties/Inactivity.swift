import Witan
import WitanEvents

/// Validators that missed duties since they were last active, as one node saw it, with the
/// reasons.
///
/// Each validator with at least one miss is listed, and so is one that attests but keeps missing
/// its proposals. The slasher decides which of them to slash.
public struct Inactivity: Hashable, Sendable {
  /// A duty that a validator missed, and the reason why it was due.
  public struct Miss: Hashable, Sendable {
    public enum Duty: String, Sendable { case proposal, attestation }

    public let duty: Duty
    /// The assignment of the proposer, or the proposal or arrival of the block to attest to.
    public let cause: Event

    public var slot: UInt32 { cause.slot }
  }

  /// A validator that missed duties since it was last active.
  public struct Entry: Hashable, Sendable {
    public let validator: NodeID
    /// The validator's address; unknown if the log has no keys.
    public let key: Fingerprint
    /// The start of the slot; nil if the validator never proposed.
    public let lastBlockProposedAt: Micros?
    /// The start of the slot; nil if the validator never attested.
    public let lastBlockAttestedAt: Micros?
    /// Attestations missed since the validator was last active.
    public let missedAttestationsStreak: Int
    /// Proposals missed since the validator was last active. If it has attested after each of three
    /// or more successive misses, these count too.
    public let missedProposalsStreak: Int
    /// The share of proposals missed in the window; 0 if none were due.
    public let missedProposalsRate: Double
    /// The share of attestations missed in the window; 0 if none were due.
    public let missedAttestationsRate: Double
    public let joinedAt: Micros
    /// The misses of both streaks, oldest first.
    public let why: [Miss]

    public var streak: Int { missedAttestationsStreak + missedProposalsStreak }
  }

  /// The last blocks that the node knows.
  public let synchedTo: SyncPoint
  /// Sorted by streak, longest first, and then by number.
  public var validators: [Entry]
}

/// A node's running account of inactive validators.
///
/// ```swift
/// var watch = InactivityWatch(trusting: NodeID(0))
/// watch.add(contentsOf: log)
/// watch.report(window: 50).validators
/// ```
///
/// The report changes once per epoch, when the first slot of the next epoch has ended: by then L1
/// has the attestations. Slots are kept for a thousand epochs; of older ones only the streaks and
/// the last miss of each validator.
public struct InactivityWatch: EventView {
  /// The default number of epochs for rates.
  public static let usualWindow = 50

  /// The trusted node.
  public let node: NodeID
  /// The number of epochs whose slots are kept, and the largest window.
  public let memory: Int
  private var book: DutyBook
  /// Totals of forgotten epochs.
  private var past = ValidatorSet()

  public init(trusting node: NodeID, memory: Int = 1_000) {
    self.node = node
    self.memory = max(1, memory)
    book = DutyBook(observer: node)
  }

  public mutating func add(_ event: Event) {
    book.add(event)
    guard event.kind == .epochStart else { return }
    while book.isCrowded(by: memory) {
      if let view = book.view(book.epochs[0], seenBy: node) {
        past.record(view, book.epochs[0], isInWindow: false)
        past.forgetMisses()
      }
      book.forgetEpoch()
    }
  }

  /// Finishes the present epoch now, because all of its attestations have been taken.
  public mutating func finishEpoch() { book.add(Event(.simulationEnd, at: 0)) }

  /// The inactive validators after the last finished epoch. `window` is the number of epochs for
  /// rates.
  public func report(window: Int = usualWindow) -> Inactivity {
    var roll = past
    for index in 0..<book.overCount {
      guard let view = book.view(book.epochs[index], seenBy: node) else { continue }
      roll.record(view, book.epochs[index], isInWindow: index >= book.overCount - window)
    }
    return Inactivity(synchedTo: book.syncPoint, validators: roll.entries(book.validators))
  }
}

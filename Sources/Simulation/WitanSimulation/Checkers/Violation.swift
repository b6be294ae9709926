import Witan
import WitanEvents
import WitanText

/// A violation of a property.
public struct Violation: Hashable, Sendable {
  /// The violated property.
  public enum Kind: String, CaseIterable, Sendable {
    /// Two blocks were executed at one sequence number.
    case fork
    /// A sequence number was skipped or repeated.
    case order
    /// A block doesn't extend the previous one.
    case chain
    /// An executed block or request is invalid, unsigned, or wasn't sent by a client.
    case invalid
    /// Too few correct members validated a block that was executed.
    case unvouched
    /// A request ran twice, or against the session rules.
    case sessions
    /// A certificate is invalid.
    case certificate
    /// A state doesn't follow from the agreed order.
    case state
    /// A step of a replica breaks a rule of the specification.
    case conformance
    /// A replica's journal or stored state contradicts what the replica holds in memory.
    case contradiction
    /// A replica accepts a message whose signatures or parts are false.
    case forgery
    /// A client ends a call without enough replies, or a replica gives a reply or an answer that it
    /// must not.
    case completion
    /// A change of the network's members or parameters doesn't follow from the approvals given.
    case governance
    /// A replica sends blocks or states to a node that is no longer a member.
    case disclosure
    /// A view timeout is longer than the message delays of the run justify.
    case timeout
    /// A queue, share or counter stays in use in an idle network.
    case leak
    /// A replica sends more messages for one request than the protocol needs.
    case storm
    /// There is evidence against a correct replica.
    case falseEvidence = "false-evidence"
    /// An audit after a fork convicts too few replicas.
    case unaccountable
    /// No single order of all calls explains the results that the clients got.
    case linearisability
    /// A replica exceeds its memory limits.
    case memory
    /// A replica's state violates its invariants.
    case invariant
    /// Requests weren't executed in time.
    case liveness
    /// The run has crashed, for example at a failed assertion.
    case trap
    /// The run didn't end within its processor time.
    case hang

    /// Whether this kind violates safety, as opposed to liveness or the bounds on resources.
    public var isSafety: Bool { guarantee == .safety }

    /// Whether this kind says that a replica departs from the design, and not yet that harm is done.
    package var isDeviation: Bool {
      [.conformance, .contradiction, .forgery, .timeout].contains(self)
    }

    /// The word with which a description begins.
    var noun: String { self == .liveness ? "stall" : rawValue }

    /// A first comment for a scenario, with which a replay seeks this kind.
    package var commentOfSearch: String { "\(noun): sought despite deviations" }

    package var guarantee: Guarantee {
      switch self {
      case .liveness, .timeout, .hang: .liveness
      case .memory, .leak, .storm: .resources
      default: .safety
      }
    }
  }

  public let kind: Kind
  /// The machine or client at which the violation was found. Clients are numbered after all
  /// machines. Negative if the violation concerns no particular node.
  public let node: Int
  /// The sequence number of the block concerned, or 0 if there is none.
  public let sequence: SequenceNumber
  /// What went wrong, in words.
  public let detail: String
  public let time: Micros
  /// The name of `node`: `r1` for a replica, `r1′` for its twin, `c0` for a client.
  package var nodeName: String
  /// What led to the violation. A run tells it for the first violation of a kind, if the steps of
  /// agreement can explain that kind.
  public package(set) var story: FailureStory?

  public init(kind: Kind, node: Int, sequence: SequenceNumber, detail: String, time: Micros) {
    self.kind = kind
    self.node = node
    self.sequence = sequence
    self.detail = detail
    self.time = time
    nodeName = "r\(node)"
  }
}

extension Violation: CustomStringConvertible {
  /// For example `fork at #7 on r2, 120 ms: …`.
  public var description: String {
    let place = (sequence == 0 ? "" : " at #\(sequence)") + (node < 0 ? "" : " on \(nodeName)")
    return "\(kind.noun)\(place)\(node < 0 && time == 0 ? "" : ", \(Human.time(time))"): \(detail)"
  }

  /// The description, followed by the story if there is one.
  public var report: String { description + (story.map { "\n\($0)" } ?? "") }

  /// For a deviation, a sentence on how to learn whether it does harm. `option` spells the choice of
  /// a kind of violation.
  package func advice(option: (Kind) -> String) -> String? {
    guard kind.isDeviation else { return nil }
    return "This is a deviation from the design. To run on and see whether it does harm, "
      + "use \(option(.fork)) or \(option(.liveness))."
  }
}

/// The first violations of a checker, and their total number.
public struct Findings: Sendable {
  /// The first violations, in the order in which they were found.
  public private(set) var violations: [Violation] = []
  /// The total number of violations, including those that weren't kept.
  public private(set) var count = 0

  /// The most violations that are kept. One fault usually causes many, and the first ones show its
  /// cause.
  static let limit = 64

  public init() {}

  public mutating func add(
    _ kind: Violation.Kind, at observation: Observation, _ sequence: SequenceNumber = 0,
    detail: @autoclosure () -> String
  ) {
    add(kind, node: observation.node, time: observation.time, sequence, detail: detail())
  }

  mutating func add(
    _ kind: Violation.Kind, node: Int, time: Micros, _ sequence: SequenceNumber = 0,
    detail: @autoclosure () -> String, story: FailureStory? = nil
  ) {
    count += 1
    guard violations.count < Self.limit else { return }
    var violation = Violation(
      kind: kind, node: node, sequence: sequence, detail: detail(), time: time)
    violation.story = story
    violations.append(violation)
  }
}

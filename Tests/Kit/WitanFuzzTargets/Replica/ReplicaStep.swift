import Witan
import WitanDraw

/// A step of the adversary, relative to the replica's current view, height and blocks.
///
/// Seats are 1 to 3, or 0 for all peers. The smallest numbers make steps that a correct peer might
/// take.
enum ReplicaStep: Sendable {
  case request(client: Int, number: Int, operation: Int)
  case query(client: Int, isCertified: Bool)
  case propose(Proposal)
  case vote(Vote)
  case checkpoint(by: Int, state: Int, skew: Int)
  case viewChange(by: Int, view: Int, locks: Int, showsStable: Bool)
  case newView(view: Int, isByLeader: Bool, dropped: Int, defect: Int)
  case status(by: Int, view: Int, sequence: Int, held: UInt64)
  /// Fetches a block, a view-change or a state.
  case fetch(by: Int, what: Int, index: Int)
  case decision(block: Int, view: Int)
  case manifest(state: Int, height: Int)
  case chunk(by: Int, index: Int, isCorrect: Bool)
  /// Delivers an earlier message again; with a flipped bit unless that is 0.
  case again(message: Int, bit: Int)
  /// Fires the next timer, or pretends to when none is due.
  case timer(isEarly: Bool)
  /// Answers questions to the application. It may refuse blocks and postpone requests.
  case answers(count: Int, from: Int, refuses: Bool)
  /// Completes the writes in progress.
  case sync
  /// Restarts the replica in the middle of a write.
  case crash(kept: Int)
  case wait(Micros)

  struct Proposal: Sendable {
    let view: Int
    let parent: Int
    let height: Int
    let requests: Int
    let time: Int
    let isByLeader: Bool
    /// Whether the block is sent as the answer to a fetch instead of a pre-prepare.
    let isAnswer: Bool
  }

  struct Vote: Sendable {
    let isCommit: Bool
    let by: Int
    let block: Int
    let view: Int
    let height: Int
  }

  init(drawing draw: inout Draw) {
    func small(_ bound: UInt64) -> Int { Int(draw.choice(upTo: bound)) }
    switch draw.choice(upTo: 31) {
    case 0, 1: self = .request(client: small(2), number: small(3), operation: small(7))
    case 2, 3, 4:
      self = .propose(
        Proposal(
          view: Self.delta(&draw), parent: small(3), height: Self.delta(&draw), requests: small(3),
          time: small(7), isByLeader: small(7) < 7, isAnswer: small(7) == 7))
    case 5, 6, 7, 8, 9, 10:
      self = .vote(
        Vote(
          isCommit: draw.chance(0.5), by: small(3), block: small(3), view: Self.delta(&draw),
          height: Self.delta(&draw)))
    case 11, 12: self = .checkpoint(by: small(3), state: small(3), skew: Self.delta(&draw))
    case 13, 14:
      self = .viewChange(
        by: small(3), view: small(3), locks: small(3), showsStable: draw.chance(0.5))
    case 15, 16:
      self = .newView(
        view: small(2), isByLeader: small(7) < 7, dropped: small(3), defect: small(7))
    case 17:
      self = .status(by: small(3), view: Self.delta(&draw), sequence: small(7), held: draw.next())
    case 18: self = .fetch(by: small(3), what: small(3), index: small(3))
    case 19: self = .decision(block: small(3), view: Self.delta(&draw))
    case 20: self = .manifest(state: small(3), height: small(7))
    case 21: self = .chunk(by: small(3), index: small(2), isCorrect: draw.chance(0.7))
    case 22: self = .again(message: small(31), bit: small(1_023))
    case 23: self = .query(client: small(2), isCertified: draw.chance(0.5))
    case 24, 25: self = .timer(isEarly: small(7) == 7)
    case 26, 27, 28: self = .answers(count: small(7), from: small(3), refuses: small(15) == 15)
    case 29: self = .sync
    case 30: self = .crash(kept: small(7))
    default: self = .wait(Micros(draw.choice(upTo: 4_000_000)))
    }
  }

  /// Mostly 0, sometimes a step to either side, and rarely the largest number.
  private static func delta(_ draw: inout Draw) -> Int {
    switch draw.choice(upTo: 15) {
    case 12: 1
    case 13: -1
    case 14: 2
    case 15: .max
    default: 0
    }
  }
}

extension Counter {
  /// This number moved by a delta; `Int.max` stands for the largest number.
  func stepped(_ delta: Int) -> Self {
    if delta == .max { return Self(rawValue: .max) }
    return delta < 0
      ? Self(rawValue: rawValue - min(rawValue, UInt64(-delta))) : advanced(by: UInt64(delta))
  }
}

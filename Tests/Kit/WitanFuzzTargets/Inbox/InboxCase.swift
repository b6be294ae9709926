import Witan
import WitanDraw

extension FuzzTarget {
  static let inbox = FuzzTarget(
    "Inbox", "The queue of received frames, while replicas and clients flood it.",
    drawing: InboxCase.self)
}

/// Frames are added and removed while members join and leave.
struct InboxCase: DrawnCase {
  private let steps: [Step]

  private enum Step: Sendable {
    /// Adds a number of frames of equal size.
    case send(FrameSource, bytes: Int, times: Int)
    /// Removes frames.
    case take(Int)
    /// Charges a replica for a rejected frame.
    case charge(ReplicaID, Rejection, isFault: Bool)
    /// Changes the members, given as a bit mask.
    case beginEpoch(UInt32)
  }

  init?(drawing draw: inout Draw) {
    steps = draw.steps(about: 31, atMost: 64, Self.step)
    guard !steps.isEmpty else { return nil }
  }

  private static func step(_ draw: inout Draw) -> Step {
    switch draw.integer(in: 0...15) {
    case 0...4:
      return .send(.replica(replica(&draw)), bytes: size(&draw), times: times(&draw))
    case 5...8:
      return .send(
        .client(draw.integer(in: 0...5)), bytes: size(&draw), times: times(&draw))
    case 9...13: return .take(times(&draw))
    case 14:
      let (rejection, isFault): (Rejection, Bool) =
        [
          (.malformed(.truncated), true), (.badSignature, true), (.equivocation, true),
          (.duplicate, false), (.staleView, false),
        ][draw.integer(in: 0...4)]
      return .charge(replica(&draw), rejection, isFault: isFault)
    default: return .beginEpoch(draw.integer(in: 1...63))
    }
  }

  /// Four initial members and two other replicas.
  private static func replica(_ draw: inout Draw) -> ReplicaID {
    ReplicaID(draw.integer(in: 0...5))
  }

  /// Votes, blocks, frames that need shared space, and frames that are too long.
  private static func size(_ draw: inout Draw) -> Int {
    switch draw.integer(in: 0...15) {
    case 0...4: 128
    case 5...7: draw.integer(in: 0...5_000)
    case 8...10: draw.integer(in: 0...1 << 19)
    case 11...13: draw.integer(in: 0...2 << 20)
    case 14: 2 << 20
    default: [-1, (2 << 20) + 1, .max, .min][draw.integer(in: 0...3)]
    }
  }

  private static func times(_ draw: inout Draw) -> Int {
    switch draw.integer(in: 0...7) {
    case 0...3: draw.integer(in: 1...4)
    case 4...6: draw.integer(in: 1...100)
    default: draw.integer(in: 1...4_200)
    }
  }

  var description: String { steps.map { "\($0)" }.joined(separator: "\n") }

  func check(_ trace: inout StateTrace) throws(Finding) {
    var parameters = Parameters()
    parameters.checkpointInterval = 2
    parameters.window = 4
    guard let network = TestNetwork(weights: [1, 1, 1, 1, 1, 1], parameters: parameters) else {
      return
    }
    func members(_ mask: UInt32) throws(Finding) -> Membership {
      do {
        return try Membership(network.members.members.filter { mask >> $0.id.rawValue & 1 == 1 })
      } catch {
        throw Finding("members", "\(error)")
      }
    }
    var model = InboxModel(members: try members(0b1111), parameters: parameters)
    for step in steps {
      switch step {
      case .send(let source, let bytes, let times):
        for _ in 0..<times { try model.send(bytes, from: source) }
      case .take(let times):
        for _ in 0..<times where try !model.take() { break }
      case .charge(let replica, let rejection, let isFault):
        model.charge(rejection, to: replica, isFault: isFault)
      case .beginEpoch(let mask): try model.beginEpoch(members(mask))
      }
      trace.record(model.posture)
    }
    while try model.take() {}
  }
}

import Synchronization
import Witan
import WitanNode

/// A way in which a real node misbehaves, for tests of the others. The names are those of the
/// simulator's adversaries.
package enum NodeAdversary: String, CaseIterable, Sendable {
  /// It receives everything and sends nothing.
  case silent
  /// It sends everything 150 ms late: just within the shortest timeout.
  case slow = "slow-leader"
  /// It ignores half of the replicas.
  case partial = "selective-sends"
  /// It sends random bytes instead of each second frame.
  case garbage = "liar"
  /// It sends each frame ten times.
  case repeating = "repeater"
  /// It votes for two blocks at each sequence. Some replicas receive both votes, and so have
  /// evidence against it.
  case doubleVoting = "double-voter"
  /// It solves no claim, and says that it has proved each one.
  case alwaysEndorses = "always-endorses"

  func corrupt(_ configuration: inout NodeConfiguration) throws {
    if self == .alwaysEndorses { configuration.solver = AgreeingSolver() }
    configuration.transport = ByzantineTransport(
      try configuration.makeTransport(), self, configuration)
  }
}

private struct AgreeingSolver: NodeSolver {
  let width = 1

  func begin(_ job: SolverJob, report: @escaping @Sendable (HostEvent) -> Void) {
    report(job.finished(with: Ruling(.proved, resources: 1)))
  }
}

/// Carries the frames of a Byzantine node.
final class ByzantineTransport: Transport {
  private let honest: any Transport
  private let adversary: NodeAdversary
  private let configuration: NodeConfiguration
  private let sent = Atomic(0)

  init(_ honest: any Transport, _ adversary: NodeAdversary, _ configuration: NodeConfiguration) {
    self.honest = honest
    self.adversary = adversary
    self.configuration = configuration
  }

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address {
    try honest.start(deliver)
  }

  func admit(_ members: [Member]) { honest.admit(members) }

  func admit(followers: [Member]) { honest.admit(followers: followers) }

  func dismissFormerMembers() { honest.dismissFormerMembers() }

  func stop() { honest.stop() }

  func send(_ frames: [OutgoingFrame]) {
    let honest = honest
    switch adversary {
    case .silent: break
    case .alwaysEndorses: honest.send(frames)
    case .slow:
      Task {
        try await Task.sleep(for: .milliseconds(150))
        honest.send(frames)
      }
    case .partial:
      honest.send(
        frames.filter {
          if case .replica(let id) = $0.receiver { id.rawValue % 2 == 0 } else { true }
        })
    case .garbage:
      honest.send(
        frames.map { frame in
          guard sent.add(1, ordering: .relaxed).newValue % 2 == 0 else { return frame }
          return frame.replacing(frame.bytes.map { _ in .random(in: 0...255) })
        })
    case .repeating: for _ in 0..<10 { honest.send(frames) }
    case .doubleVoting: honest.send(frames.flatMap { [$0, equivocation($0)] })
    }
  }

  /// Replicas with odd numbers receive a vote for a block that doesn't exist.
  private func equivocation(_ frame: OutgoingFrame) -> OutgoingFrame {
    guard case .replica(let receiver) = frame.receiver, receiver.rawValue % 2 == 1,
      let message = try? Message(decoding: frame.bytes), let signed = message.signed
    else { return frame }
    let old = signed.statement
    let statement = Statement(
      old.kind, epoch: old.epoch, view: old.view, sequence: old.sequence,
      digest: SHA256.hash(old.digest.bytes))
    let vote = statement.signed(
      by: signed.signer, with: Signer(configuration.key), chain: configuration.genesis.digest)
    switch message {
    case .prepare: return frame.replacing(Message.prepare(vote).encoded)
    case .commit: return frame.replacing(Message.commit(vote).encoded)
    default: return frame
    }
  }
}

extension OutgoingFrame {
  fileprivate func replacing(_ bytes: [UInt8]) -> OutgoingFrame {
    OutgoingFrame(bytes, to: receiver, isBulk: isBulk)
  }
}

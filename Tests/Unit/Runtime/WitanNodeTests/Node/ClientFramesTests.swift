import Testing
import WitanCrypto
import WitanSystem

@testable import Witan
@testable import WitanClient
@testable import WitanNode

struct ClientFramesTests {
  /// Each full 4 KiB of an answer count as a further question.
  @Test(arguments: [(100, 512), (12 << 10, 128)])
  func `a lane gets half of the questions at most, and long answers count as more`(
    answerBytes: Int, allowed: Int
  ) throws {
    let network = try NodeFixture(4)
    let host = try Host(
      genesis: network.genesis, identity: 0, signer: Signer(network.keys[0]), at: SystemClock.now,
      application: Deployment(Guestbook()))
    var answers = 0
    var frames = ClientFrames(for: host.replica, local: LocalConnections()) { _ in
      answers += 1
      return .string(String(repeating: "a", count: answerBytes))
    }
    let question = NodeQuestion(method: "status", argument: []).frame(id: 1)
    let counts = [1, 2, 3].map { (member: ReplicaID) in
      answers = 0
      for _ in 0..<1_000 {
        frames.answerQuestion(question, over: Tunnel.connection(of: member, .gateway), at: 0)
      }
      return answers
    }
    #expect(counts == [allowed, allowed, 0])
  }
}

import Testing
import Witan
import WitanDraw
import WitanLedgerSimulation
import WitanNode
import WitanSimulation
import WitanSystem

/// The simulator over the nodes' connections.
struct SimulatedTLSTests {
  /// A pair of ``Channel``s for each two machines, until one restarts or a bit flips.
  private final class Channels: SimulatedConnections, @unchecked Sendable {
    // Unchecked: a cluster runs on one thread.
    private var pairs: [[Int]: (sender: Channel, receiver: Channel)] = [:]
    private var buffer = [UInt8](repeating: 0, count: 1_500)
    private var draw = Draw(seed: 1)
    private(set) var counts = (frames: 0, damaged: 0, failures: 0)

    func recordRestart(of machine: Int) { pairs = pairs.filter { !$0.key.contains(machine) } }

    func carry(_ frame: [UInt8], from sender: Int, to receiver: Int, isDamaged: Bool) -> [[UInt8]] {
      let route = [sender, receiver]
      counts.frames += 1
      if isDamaged { counts.damaged += 1 }
      do {
        let pair = try pairs.removeValue(forKey: route) ?? connect(sender, receiver)
        _ = pair.sender.send(frame)
        let frames = try move(from: pair.sender, to: pair.receiver, flipsBit: isDamaged)
        pairs[route] = pair
        return frames
      } catch {
        counts.failures += 1
        return []
      }
    }

    private func connect(_ sender: Int, _ receiver: Int) throws -> (
      sender: Channel, receiver: Channel
    ) {
      let keys = [sender, receiver].compactMap {
        Ed25519.SecretKey(seed: Array(repeating: UInt8($0), count: 32))
      }
      let roles: [Channel.Role] = [
        .client(.votes, server: keys[1].publicKey), .server { $0 == keys[0].publicKey },
      ]
      let ends = try zip(keys, roles).map { key, role in
        try Channel(TLSContext(chain: .zero, secret: key), role, queueLimit: 0) { _ in
          Bounds.frameBytes
        }
      }
      for side in [0, 1, 0] { _ = try move(from: ends[side], to: ends[1 - side]) }
      return (ends[0], ends[1])
    }

    /// Moves all bytes, in pieces of random sizes.
    private func move(from sender: Channel, to receiver: Channel, flipsBit: Bool = false) throws
      -> [[UInt8]]
    {
      var frames: [[UInt8]] = []
      while true {
        let size = draw.integer(in: 1...(draw.chance(0.5) ? 8 : buffer.count))
        let count = buffer[..<size].withUnsafeMutableBytes { sender.output(into: $0) }
        guard count > 0 else { return frames }
        if flipsBit, sender.unsentBytes == 0 { buffer[count - 1] ^= 1 }
        frames += try buffer[..<count].withUnsafeBytes { try receiver.receive($0) }
      }
    }
  }

  private func run(_ faults: String, over channels: Channels?) throws -> Run {
    let scenario = try Scenario(parsing: "application store\nsolver none\n\(faults)")
    var run = try Run(scenario)
    run.cluster.connect(over: channels)
    run.run(until: scenario.limit)
    #expect(run.isSafe && run.isDone)
    return run
  }

  @Test(
    "A run with faults is the same with and without TLS",
    arguments: [
      "loss 0.1\nduplicate 0.1", "200ms..3s crash 0", "adversary equivocating-leader on 0",
    ])
  func sameRun(faults: String) throws {
    let channels = Channels()
    #expect(try run(faults, over: channels).finalities == run(faults, over: nil).finalities)
    #expect(channels.counts.frames > 100 && channels.counts.failures == 0)
  }

  @Test("Each flipped bit ends a connection, and the replicas continue")
  func flippedBits() throws {
    let channels = Channels()
    _ = try run("corrupt 0.05", over: channels)
    #expect(channels.counts.damaged > 0 && channels.counts.failures == channels.counts.damaged)
  }
}

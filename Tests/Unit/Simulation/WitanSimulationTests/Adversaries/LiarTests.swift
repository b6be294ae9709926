import Testing
import Witan
import WitanDraw

@testable import WitanSimulation

struct LiarTests {
  /// A message that no adversary knows.
  private struct Novelty: Canonical {
    var view = View(5)
    var digests = [Digest.zero, UInt64(1).encodedDigest]
    var epoch: Epoch? = 3

    init() {}

    func encode(to writer: inout ByteWriter) {
      writer.write(view)
      writer.write(digests)
      writer.write(epoch)
    }

    init(from reader: inout ByteReader) throws(FormatError) {
      view = try reader.read()
      digests = try reader.readArray("digests", limit: 9, minimumSize: 32)
      epoch = try reader.readOptional("epoch")
    }
  }

  @Test func `edits reach each field of an unknown message`() throws {
    var draw = Draw(seed: 1)
    var hearsay = Hearsay()
    hearsay.add(View(777), of: nil, &draw)
    let lies = try (0..<UInt64(2_000)).map { seed in
      var part = WirePart(Novelty())
      Edit(seed: seed).apply(to: &part, from: hearsay)
      return try Novelty(decoding: part.encoded)
    }
    #expect(Set(lies.map(\.view)).isSuperset(of: [0, 4, 6, 777, View(.max)]))
    #expect(Set(lies.map(\.digests.count)) == [0, 1, 2, 3])
    #expect(lies.contains { $0.digests == Novelty().digests.reversed() })
    #expect(Set(lies.map(\.epoch)).isSuperset(of: [nil, 2, 4]))
  }

  @Test func `a liar changes each field of the tunnel's frames`() throws {
    let scenario = try Scenario(parsing: "adversary liar on 0", in: Catalogue())
    var run = try Run(scenario)
    run.run(until: .milliseconds(100))
    var context = AdversaryContext(
      machine: 0, replica: run.cluster.machines[0].host.engine.replica, draw: Draw(seed: 1),
      homes: (0..<4).map { [$0] }, now: 0, genesis: run.cluster.genesis, coalition: Coalition())
    let content = [UInt8](0...199)
    let response = CallResponse(content, toQuestion: [4])
    let frames: [TunnelFrame] = [
      .call(content, .organisation), .response(response, .organisation),
      .forwarded(content, from: 2),
    ]
    for frame in frames {
      let truth = WirePart(frame)
      var changed: Set<Int> = []
      for _ in 0..<40 {
        var liar: any Adversary = Strategy([Liar()])
        for lie in liar.frames(insteadOf: frame, &context) {
          let fields = zip(WirePart(lie).fields, truth.fields).enumerated()
          changed.formUnion(fields.filter { $1.0 != $1.1 }.map(\.offset))
        }
      }
      // The first two are the version and the tag.
      #expect(changed.isSuperset(of: truth.fields.indices.dropFirst(2)))
    }
  }

  @Test(arguments: [0, 3])
  func `calls through members end correctly beside a liar`(liar: Int) throws {
    var scenario = Scenario()
    scenario.clients = 4
    scenario.gateways = [2, 2]
    scenario.through = [0, 1]
    scenario.adversaries = [AdversaryRole(Adversaries.liar, machines: [liar])]
    let trial = try Trial(of: scenario)
    #expect(trial.violations.map(\.description) == [])
  }

  @Test func `a liar's messages pass verification, and the rules object to its forgeries`() throws {
    let scenario = try Scenario(
      parsing: "checkpoint 2\nwindow 4\nadversary liar on 0\n200ms..1s crash 3", in: Catalogue())
    var run = try Run(scenario)
    var sent: [Message] = []
    _ = run.complete(
      scenario,
      onObservations: {
        for case .sent(let message, _) in $0.filter({ $0.node == 0 }).map(\.event) {
          sent.append(message)
        }
      })
    #expect(run.violations == [] && run.reportedEvidence.contains { $0.culprit == 0 })
    let host = run.cluster.machines[1].host
    var objections = 0
    for message in sent {
      #expect(WirePart(message).encoded == message.encoded)
      guard
        MessageRules(
          message, from: 0, to: host, in: run.cluster.genesis, scheme: run.cluster.scheme
        ).broken != nil
      else { continue }
      objections += 1
      #expect(throws: MessageError.self) { try host.verifier.verify(message, from: 0) }
    }
    #expect(objections > 0)
  }
}

extension WirePart {
  fileprivate var fields: [[UInt8]] { children.isEmpty ? [bytes] : children.flatMap(\.fields) }
}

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

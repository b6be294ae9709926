import Testing
import WitanCrypto
import WitanPropertyKit

@testable import Witan
@testable import WitanSimulation

/// Lies that are true in all but one part, told directly to a verifier. In a cluster, most would do
/// harm only together with a second coincidence.
struct LieTests {
  /// The verifier has just accepted the truth, so that its caches know nearly all of the lie.
  @Test func `a verifier accepts no message with a part that wasn't signed`() {
    property { draw in
      let (network, messages) = try GoldenVector.messages(
        realScheme: draw.chance(0.3) ? .remembered(VerificationCache()) : nil)
      let host = try network.host
      let truth = try draw("truth", .elements(of: messages))
      let signer = truth.signed?.signer ?? 0
      let liar = draw.chance(0.7) ? signer : try draw("liar", .elements(of: network.ids))
      _ = try host.verifier.verify(truth, from: signer)

      for lie in Lies(by: liar, in: network, hearing: messages).about(truth, seed: draw.next()) {
        // A refusal must not leave the lie in a cache, so each is told twice.
        for _ in 1...2 where (try? host.verifier.verify(lie, from: liar)) != nil {
          let rules = MessageRules(
            lie, from: liar, to: host, in: network.genesis,
            scheme: network.realScheme == nil ? network.scheme : .ed25519)
          #expect(rules.broken == nil, "\(lie)")
          draw.label("a member has signed another valid message")
        }
      }
    }
  }

  /// Messages from later views and epochs leave room for other plausible values in each field. The
  /// receiver's caches, of signatures and of votes, have seen the true message and those before it.
  @Test func `nor one that resembles a message of a real run`() throws {
    let (run, deliveries) = try Self.eventfulRun()
    let kinds = Set(deliveries.map(\.message.kind))
    #expect(
      kinds.isSuperset(of: [.newView, .viewChange, .manifest, .chunk, .feed, .decision]))
    property(cases: 2) { draw in
      for kind in kinds.sorted(by: { "\($0 as Any)" < "\($1 as Any)" }) {
        // The longest messages have the most parts, such as locks and changes of members.
        let candidates = deliveries.filter { $0.message.kind == kind }
        let drawn = (0..<8).compactMap { _ in draw.pick(candidates) }
        guard let truth = drawn.max(by: { $0.message.encoded.count < $1.message.encoded.count })
        else { continue }
        let liar = draw.chance(0.7) ? truth.sender : draw.integer(in: 0...3)
        let machine = run.cluster.machines[liar]
        let lies = Lies(
          by: machine.host.replica, with: machine.signers, hearing: drawn.map(\.message))
        let hosts = [
          truth.receiver, run.cluster.machines[Int(truth.receiver.replica.id.rawValue)].host,
        ]
        let host = hosts[draw.integer(in: 0...1)]
        for lie in lies.about(truth.message, seed: draw.next())
          + lies.neighbours(of: truth.message, seed: draw.next())
        where (try? host.verifier.verify(lie, from: machine.id)) != nil {
          let rules = MessageRules(
            lie, from: machine.id, to: host, in: run.cluster.genesis, scheme: .ed25519)
          #expect(rules.broken == nil, "\(lie)")
        }
      }
    }
  }

  private struct Delivery {
    let message: Message
    let sender: Int
    /// The host just after the message has arrived.
    let receiver: Host
  }

  /// A run with several views in each of several epochs, new keys, a transfer and a follower.
  /// Returns the messages after its first epoch.
  private static func eventfulRun() throws -> (Run, [Delivery]) {
    let scenario = try Scenario(
      parsing: """
        signatures real
        followers 1
        checkpoint 2
        window 4
        operations 1
        blocks 1000
        view-timeout 200ms
        5s..5100ms lose commit at 3
        0s reconfigure 0 1* 2 3
        1s..1500ms lose commit at 0-3
        1500ms..3s crash 2
        2s reconfigure 0* 1 2 3
        3500ms..4500ms lose commit at 0-3
        """, in: Catalogue())
    var run = try Run(scenario, keepsLog: false)
    run.cluster.watch.insert(.deliveries)
    var deliveries: [Delivery] = []
    while run.cluster.now < .seconds(6) {
      var observed: [Observation] = []
      run.pass(until: run.cluster.now + .milliseconds(20), onObservations: { observed += $0 })
      for observation in observed {
        guard case .delivered(let message, let sender) = observation.event, sender < 5,
          message.signed?.statement.epoch ?? 1 > 0 || message.kind == .feed
        else { continue }
        let receiver = run.cluster.machines[observation.node].host
        deliveries.append(Delivery(message: message, sender: sender, receiver: receiver))
      }
    }
    return (run, deliveries)
  }

  @Test
  func
    `a message counts only with its signer's key of its epoch, on a connection that may carry it`()
    throws
  {
    let (network, messages) = try GoldenVector.messages(realScheme: nil)
    var verifier = network.verifier
    verifier.addNextEpoch(from: try network.renewal(in: 1, at: 64))
    let relayable: Set<StatementKind> = [
      .prePrepare, .prepare, .commit, .checkpoint, .viewChange, .newView, .evidence, .endorsement,
    ]
    // A feed has its signer's key within it, which the receiver compares with its followers'.
    // The golden manifest shows another change of members.
    let truths = messages.filter { $0.kind != .feed && $0.kind != .manifest }
    for truth in truths + [network.manifest(nil)] {
      guard let signed = truth.signed else { continue }
      let old = signed.statement
      var accepted = 0
      for (epoch, keyEpoch) in pairs(of: [0, 1, 2] as [Epoch]) {
        for (owner, connection) in pairs(of: network.ids) {
          let statement = Statement(
            old.kind, epoch: epoch, view: old.view, sequence: old.sequence, digest: old.digest)
          let key = network.withKeys(of: keyEpoch).signer(owner)
          var part = WirePart(truth)
          part.replace(
            WirePart(signed),
            by: WirePart(statement.signed(by: signed.signer, with: key, chain: network.chain)))
          guard let message = try? Message(decoding: part.encoded),
            (try? verifier.verify(message, from: connection)) != nil
          else { continue }
          accepted += 1
          // A member that asks for help may not know the epoch of its present key yet.
          let asksForHelp =
            [.status, .fetchState].contains(old.kind) && keyEpoch == 1 && epoch == 0
          let isCompact = if case .compactPrePrepare = truth { true } else { false }
          #expect(
            owner == signed.signer && epoch < 2 && (keyEpoch == epoch || asksForHelp), "\(message)")
          #expect(connection == owner || relayable.contains(old.kind) && !isCompact, "\(message)")
        }
      }
      #expect(accepted > 0, "\(truth)")
    }
  }

  private func pairs<Element>(of elements: [Element]) -> [(Element, Element)] {
    elements.flatMap { first in elements.map { (first, $0) } }
  }
}

extension Network {
  fileprivate var host: Host {
    get throws {
      try Host(
        genesis: genesis, identity: 0, signer: signer(0), scheme: scheme,
        at: Moment(0, timeOfDay: 0),
        application: Deployment(KeyValueStore()))
    }
  }
}

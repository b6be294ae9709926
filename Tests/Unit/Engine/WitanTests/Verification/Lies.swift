import WitanCrypto
import WitanDraw

@testable import Witan
@testable import WitanSimulation

/// Makes lies that are true in all but one part. It finds the parts in a value's encoding, and has
/// the simulator's liar repair the digests and sign with one member's key.
struct Lies {
  private let context: AdversaryContext
  private var hearsay = Hearsay()

  /// `heard` are true values, whose parts may replace others of the same type.
  init(by liar: ReplicaID, in network: some MessageForger, hearing heard: [any Canonical]) {
    let signer = network.signer(liar)
    let replica = Replica(
      genesis: network.genesis, identity: liar, signer: signer, scheme: network.scheme)
    self.init(by: replica, with: [signer], hearing: heard)
  }

  /// `keys` are all that the liar has had in any epoch.
  init(by liar: Replica, with keys: [Signer], hearing heard: [any Canonical]) {
    var coalition = Coalition()
    coalition.signers[liar.id] = keys
    context = AdversaryContext(
      machine: Int(liar.id.rawValue), replica: liar, draw: Draw(seed: 1),
      homes: (0..<liar.members.count).map { [$0] }, now: 0, genesis: liar.genesis,
      coalition: coalition)
    var draw = Draw(seed: 1)
    for value in heard { hearsay.add(value, of: nil, &draw) }
  }

  /// Each part in turn is wrong: once with the digests and signatures of the truth, and once with
  /// all that the liar can make anew.
  func about<Value: Canonical & Equatable>(_ truth: Value, seed: UInt64) -> [Value] {
    let outline = WirePart(truth)
    var draw = Draw(seed: seed)
    return outline.paths.flatMap { path in
      var edited = outline
      Edit(seed: draw.next()).apply(to: &edited, at: path, from: hearsay)
      var completed = edited
      var forger = Forger(context: context, receiversEpoch: nil, draw: Draw(seed: draw.next()))
      forger.complete(&completed, from: outline)
      return [edited, completed].compactMap { try? Value(decoding: $0.encoded) }
    }.filter { $0 != truth }
  }
}

extension Lies {
  /// Each number in turn is one less or one more, and the liar repairs what it can. Such a value is
  /// often plausible, so that only one check stands in its way.
  func neighbours<Value: Canonical & Equatable>(of truth: Value, seed: UInt64) -> [Value] {
    let outline = WirePart(truth)
    var draw = Draw(seed: seed)
    return outline.paths.flatMap { path in
      [1, UInt64.max].compactMap { (step) -> Value? in
        var edited = outline
        guard edited.add(step, toNumberAt: path[...]) else { return nil }
        var forger = Forger(context: context, receiversEpoch: nil, draw: Draw(seed: draw.next()))
        forger.complete(&edited, from: outline)
        return try? Value(decoding: edited.encoded)
      }
    }
  }
}

extension WirePart {
  /// Returns false if the part at the path is no number.
  fileprivate mutating func add(_ step: UInt64, toNumberAt path: ArraySlice<Int>) -> Bool {
    if let index = path.first { return children[index].add(step, toNumberAt: path.dropFirst()) }
    guard shape == .number else { return false }
    let number = bytes.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    bytes = Array((number &+ step).encoded.prefix(bytes.count))
    return true
  }

  /// The way to each part within this one.
  fileprivate var paths: [[Int]] {
    children.enumerated().flatMap { index, child in [[index]] + child.paths.map { [index] + $0 } }
  }
}

import Witan
import WitanCrypto
import WitanDraw
import WitanSimulation

/// A member's view-change.
struct ViewChangePlan: CustomStringConvertible, Sendable {
  private let seat: Int
  private let view: View
  private let defect: Defect
  private let stable: Stable?
  private let locks: [LockPlan]

  private struct Stable: Sendable {
    let height: UInt64
    let root: UInt8
    let signers: SignerPlan
  }

  init(drawing draw: inout Draw, seat: Int, of count: Int, view: View) {
    self.seat = seat
    let skew: UInt64 = draw.integer(in: 0...9)
    self.view = skew == 9 ? view.next : skew == 8 ? view.previous : view
    defect = Defect(drawing: &draw)
    stable =
      draw.chance(0.4)
      ? Stable(
        height: 2 * draw.integer(in: 1...2), root: draw.integer(in: 0...1),
        signers: SignerPlan(drawing: &draw, of: count)) : nil
    var next = (stable?.height ?? 0) + 1
    var locks: [LockPlan] = []
    for _ in 0..<draw.integer(in: 0...5) {
      locks.append(
        draw.span("lock") { LockPlan(drawing: &$0, height: next, of: count, below: view) })
      next += 1
    }
    self.locks = locks
  }

  var description: String {
    let base =
      stable.map { "checkpoint \($0.height) (root \($0.root)) by \($0.signers)" } ?? "genesis"
    return "view-change of \(seat) to \(view)\(defect.suffix): \(base), locks \(locks)"
  }

  func viewChange(in tree: BlockTree) -> ViewChange {
    let network = tree.network
    let certificate = stable.map { stable in
      let summary = tree.summary(stable.height, stable.root)
      let statement = Statement(
        .checkpoint, epoch: 0, sequence: summary.sequence, digest: summary.digest)
      return CheckpointCertificate(
        summary: summary, epoch: 0, signatures: stable.signers.signatures(statement, in: network))
    }
    var locks = locks.map { $0.lock(in: tree) }
    if defect == .missing, !locks.isEmpty { locks.removeFirst() }
    if defect == .extra, let last = locks.last { locks.append(last) }
    let body = ViewChangeBody(stable: certificate, locks: locks)
    let height = certificate?.sequence ?? 0
    let sealed = network.seal(
      .viewChange, body, view: view, sequence: defect == .sequence ? height.next : height,
      by: defect == .signer ? (seat + 1) % network.signers.count : seat)
    let signed = SignedStatement(
      statement: sealed.statement, signer: ReplicaID(UInt32(seat)),
      signature: defect == .signature ? sealed.signed.signature.flipped : sealed.signed.signature)
    // Messages with wrong signatures can only be decoded.
    return (try? ViewChange(decoding: signed.encoded + body.encoded)) ?? sealed
  }
}

/// The signers of a certificate.
struct SignerPlan: CustomStringConvertible, Sendable {
  private let seats: [Int]
  private let defect: Defect

  init(drawing draw: inout Draw, of count: Int) {
    seats = (0..<count).filter { _ in draw.integer(in: 0...3) < 3 }
    defect = Defect(drawing: &draw)
  }

  var description: String { "\(seats)\(defect.suffix)" }

  /// - Parameter leader: A seat that doesn't sign, unless as a defect.
  func signatures(
    _ statement: Statement, in network: TestNetwork, without leader: Int? = nil
  ) -> SignatureSet {
    let signed = Statement(
      statement.kind, epoch: statement.epoch,
      view: defect == .view ? statement.view.next : statement.view,
      sequence: defect == .sequence ? statement.sequence.next : statement.sequence,
      digest: statement.digest)
    let set = network.signatures(signed, by: seats.filter { $0 != leader || defect == .extra })
    var signatures = set.signatures
    switch defect {
    case .signature:
      if let last = signatures.indices.last { signatures[last] = signatures[last].flipped }
    case .signer: if signatures.count > 1 { signatures[1] = signatures[0] }
    case .missing: if !signatures.isEmpty { signatures.removeLast() }
    default: break
    }
    return SignatureSet(seats: set.seats, signatures: signatures)
  }
}

/// A lock in a view-change.
struct LockPlan: CustomStringConvertible, Sendable {
  private let height: UInt64
  private let variant: Int
  private let isDecided: Bool
  private let view: View
  private let signers: SignerPlan
  private let defect: Defect

  init(drawing draw: inout Draw, height: UInt64, of count: Int, below view: View) {
    let skew: UInt64 = draw.integer(in: 0...15)
    self.height = skew == 15 ? height + 1 : height
    variant = draw.integer(in: 0...2)
    isDecided = draw.chance(0.3)
    // The view itself is one too many.
    self.view = View(draw.integer(in: 0...view.rawValue))
    signers = SignerPlan(drawing: &draw, of: count)
    defect = Defect(drawing: &draw)
  }

  var description: String {
    "#\(height)\(["", "'", "''"][variant]) \(isDecided ? "decided" : "prepared") in \(view) by "
      + "\(signers)\(defect.suffix)"
  }

  func lock(in tree: BlockTree) -> Lock {
    let network = tree.network
    let header = tree.header(height, variant)
    if isDecided {
      let certificate = CommitCertificate(
        epoch: 0, view: view, sequence: defect == .sequence ? header.height.next : header.height,
        digest: header.digest,
        commits: signers.signatures(header.statement(.commit, view: view), in: network))
      return .committed(
        certificate, defect == .extra ? tree.header(height, variant + 1) : header)
    }
    let leader = network.members.leader(of: view).index
    let proposer = defect == .signer ? (leader + 1) % network.signers.count : leader
    let proposal = network.proposals(of: [header], view: view, by: proposer)[0]
    return .prepared(
      PreparedCertificate(
        header: header, epoch: 0, view: view,
        proposal: defect == .signature ? proposal.flipped : proposal,
        prepares: signers.signatures(
          header.statement(.prepare, view: view), in: network, without: leader)))
  }
}

/// The new-view message.
struct NewViewPlan: CustomStringConvertible, Sendable {
  private let seats: [Int]
  private let defect: Defect
  private let leaderSkew: Int

  init(drawing draw: inout Draw, of count: Int) {
    seats = (0..<count).filter { _ in draw.integer(in: 0...3) < 3 }
    defect = Defect(drawing: &draw)
    leaderSkew = draw.integer(in: 0...7) == 7 ? 1 : 0
  }

  var description: String {
    "new-view with \(seats), by the leader + \(leaderSkew)\(defect.suffix)"
  }

  func named(of viewChanges: [ViewChange]) -> [ViewChange] { seats.map { viewChanges[$0] } }

  func newView(
    naming named: [ViewChange], view: View, selected: Selection, in tree: BlockTree
  ) -> NewView {
    let network = tree.network
    let leader = (network.members.leader(of: view).index + leaderSkew) % network.signers.count
    var names = named.map(\.signed)
    if defect == .extra, let first = names.first { names.append(first) }
    if defect == .missing, !names.isEmpty { names.removeLast() }
    var proposals = network.proposals(
      of: selected.headers.dropLast(defect == .sequence ? 1 : 0),
      view: defect == .view ? view.next : view, by: leader)
    if defect == .signature, let last = proposals.indices.last {
      proposals[last] = proposals[last].flipped
    }
    return network.seal(
      .newView, NewViewBody(viewChanges: names, proposals: proposals), view: view,
      sequence: defect == .signer ? selected.base.next : selected.base, by: leader)
  }
}

extension Signature {
  /// This signature with one bit flipped.
  var flipped: Signature {
    var bytes = bytes
    bytes[0] ^= 1
    return Signature(bytes: bytes) ?? self
  }
}

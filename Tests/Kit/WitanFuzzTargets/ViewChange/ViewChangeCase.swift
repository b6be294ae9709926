import Witan
import WitanCrypto
import WitanDraw
import WitanSimulation

extension FuzzTarget {
  static let viewChange = FuzzTarget(
    "ViewChange", "View-change and new-view messages that are valid or have one defect.",
    drawing: ViewChangeCase.self)
}

/// Members send view-changes and one of them a new-view, each correct or with a single defect. The
/// verifier must accept exactly what the ``ReferenceVerifier`` accepts.
struct ViewChangeCase: DrawnCase {
  private let weights: [UInt64]
  private let view: View
  private let viewChanges: [ViewChangePlan]
  private let newView: NewViewPlan

  init?(drawing draw: inout Draw) {
    let count = draw.integer(in: 4...7)
    let isWeighted = draw.chance(0.3)
    weights = (0..<count).map { _ in isWeighted ? draw.integer(in: 1...3) : 1 }
    view = View(draw.integer(in: 1...6))
    let view = view
    viewChanges = (0..<count).map { seat in
      draw.span("view-change") { ViewChangePlan(drawing: &$0, seat: seat, of: count, view: view) }
    }
    newView = draw.span("new-view") { NewViewPlan(drawing: &$0, of: count) }
  }

  var description: String {
    (["weights \(weights), view \(view)"] + viewChanges.map(\.description)
      + [newView.description])
      .joined(separator: "\n")
  }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    var parameters = Parameters.withoutDelays
    parameters.checkpointInterval = 2
    parameters.window = 4
    guard let network = TestNetwork(weights: weights, parameters: parameters) else { return }
    let reference = ReferenceVerifier(network)
    let tree = BlockTree(network)
    let viewChanges = viewChanges.map { $0.viewChange(in: tree) }
    var accepted: [ViewChange] = []
    for (seat, viewChange) in viewChanges.enumerated() {
      let isAccepted = try Self.accepts(
        .viewChange(viewChange), network, "view-change", "the view-change of \(seat)",
        reference.objection(to: viewChange))
      if isAccepted { accepted.append(viewChange) }
    }
    let selected = Selection(of: accepted, chain: network.chain)
    let named = newView.named(of: viewChanges)
    let newView = newView.newView(
      naming: named, view: view, selected: Selection(of: named, chain: network.chain), in: tree)
    let isAccepted = try Self.accepts(
      .newView(newView), network, "new-view", "the new-view", reference.objection(to: newView))
    if isAccepted, named.allSatisfy({ reference.objection(to: $0) == nil }) {
      let fault = network.verifier.validationError(of: newView, restingOn: named)
      let objection = reference.objection(to: newView, restingOn: named)
      try expect(
        (fault == nil) == (objection == nil), "opening",
        "the verifier finds \(fault.map { "\($0)" } ?? "no fault"), the reference "
          + (objection ?? "no fault"))
      trace.record(UInt64(selected.headers.count) << 8 | (fault == nil ? 1 : 2))
    }
    trace.record(1 << 32 | UInt64(accepted.count) << 8 | selected.base.rawValue)
  }

  /// Whether the verifier accepts a message. Throws unless the reference agrees.
  private static func accepts(
    _ message: Message, _ network: TestNetwork, _ kind: String, _ name: String, _ objection: String?
  ) throws(FindingError) -> Bool {
    let isAccepted = (try? network.verifier.verify(message)) != nil
    try expect(
      isAccepted == (objection == nil), kind,
      "\(name) is \(isAccepted ? "accepted" : "rejected"); the reference finds "
        + (objection ?? "no fault"))
    return isAccepted
  }
}

/// Three blocks at each height from 1 to 8: a chain, and two forks.
struct BlockTree: Sendable {
  let network: TestNetwork
  private let headers: [[BlockHeader]]

  init(_ network: TestNetwork) {
    self.network = network
    var headers: [[BlockHeader]] = []
    for height in UInt64(1)...8 {
      let before = headers.last ?? []
      headers.append(
        (0..<3).map { variant in
          // Only the last variant follows a fork.
          let parent = variant == 2 ? 1 : 0
          return Block(
            height: SequenceNumber(height),
            previous: parent < before.count ? before[parent].digest : network.chain,
            proposer: ReplicaID(UInt32(variant)), timestamp: Timestamp(height), epoch: 0,
            requests: []
          ).header
        })
    }
    self.headers = headers
  }

  func header(_ height: UInt64, _ variant: Int) -> BlockHeader {
    headers[Int(min(max(height, 1), 8)) - 1][variant % 3]
  }

  /// A checkpoint after a block of the chain.
  func summary(_ height: UInt64, _ root: UInt8, epoch: Epoch = 0) -> CheckpointSummary {
    network.summary(
      at: SequenceNumber(height), after: header(height, 0).digest,
      applicationRoot: TestNetwork.leaf(root)?.digest ?? .zero, epoch: epoch)
  }
}

extension ReferenceVerifier {
  init(_ network: TestNetwork) { self.init(network.genesis, scheme: network.scheme) }
}

/// The single defect of a message or certificate, if it has one.
enum Defect: UInt64, CaseIterable, Sendable {
  case none, none2, none3, none4
  case signature, signer, view, sequence, extra, missing

  init(drawing draw: inout Draw) {
    self = Self.allCases[Int(draw.choice(upTo: UInt64(Self.allCases.count - 1)))]
  }

  /// A suffix for descriptions.
  var suffix: String { rawValue < 4 ? "" : ", wrong \(self)" }
}

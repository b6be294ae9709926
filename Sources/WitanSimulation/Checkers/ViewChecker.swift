import Witan

/// Views: a correct replica enters a view after the first only with a new-view that rests on valid
/// view-changes of a quorum and proposes the blocks that follow from them. A ``ReferenceVerifier``
/// checks the new-views that the replica itself received.
public struct ViewChecker: Checker {
  private struct Position: Hashable {
    let epoch: Epoch
    let view: View
  }

  /// The identity of a view-change.
  private struct Name: Hashable {
    let signer: ReplicaID
    let position: Position
    let sequence: SequenceNumber
    let digest: Digest

    init(_ signed: SignedStatement) {
      signer = signed.signer
      position = Position(epoch: signed.statement.epoch, view: signed.statement.view)
      sequence = signed.statement.sequence
      digest = signed.statement.digest
    }
  }

  /// A new-view that was sent.
  private struct Opening {
    let newView: NewView
    /// Its receivers; nil is all replicas.
    var receivers: Set<ReplicaID>? = []
    /// The result of its verification; nil until a replica enters the view.
    var opinion: Opinion?
  }

  private enum Opinion: Equatable { case sound, wrong(String) }

  public var context: CheckerContext
  public private(set) var findings = Findings()
  private var memberships: [Epoch: Membership]
  /// The new-views for each view, latest last.
  private var openings: [Position: [Opening]] = [:]
  /// The views with a valid new-view that was sent to all.
  private var open: Set<Position> = []
  /// The view-changes that were sent.
  private var asked: [Name: ViewChange] = [:]
  private let memory: Int

  /// The number of new-views kept for each view; a correct leader sends one.
  private static let openingsLimit = 64

  public init(_ context: CheckerContext) {
    self.context = context
    memberships = [0: context.genesis.members]
    memory = max(1_024, 8 * context.names.count)
  }

  public mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .sent(.viewChange(let viewChange), _): record(viewChange)
    case .sent(.newView(let newView), let receiver): record(newView, to: receiver)
    case .report(.enteredEpoch(let epoch, let members)):
      if context.isCorrect(observation.node), memberships[epoch] == nil {
        memberships[epoch] = members
      }
    // A leader enters its view before it sends the new-view.
    case .report(.enteredView(let epoch, let view, let leader))
    where view > 0 && context.isCorrect(observation.node)
      && leader != context.names[observation.node]:
      checkEntry(Position(epoch: epoch, view: view), observation)
    default: break
    }
  }

  private mutating func record(_ viewChange: ViewChange) {
    // Floods of view-changes must not exhaust memory. New-views with missing ones aren't judged.
    if asked.count >= memory { asked.removeAll(keepingCapacity: true) }
    asked[Name(viewChange.signed)] = viewChange
  }

  private mutating func record(_ newView: NewView, to receiver: ReplicaID?) {
    let statement = newView.statement
    let position = Position(epoch: statement.epoch, view: statement.view)
    guard !open.contains(position), let members = memberships[statement.epoch],
      newView.signer == members[members.leader(of: statement.view)].id
    else { return }
    var known = openings[position] ?? []
    // The leader or others may send it again to replicas that missed it.
    let index = known.firstIndex { $0.newView == newView } ?? known.count
    if index == known.count { known.append(Opening(newView: newView)) }
    if let receiver {
      known[index].receivers?.insert(receiver)
    } else {
      known[index].receivers = nil
    }
    if known.count > Self.openingsLimit,
      let old = known.firstIndex(where: { $0.opinion != .sound })
    {
      known.remove(at: old)
    }
    openings[position] = known
  }

  private mutating func checkEntry(_ position: Position, _ observation: Observation) {
    guard !open.contains(position), let members = memberships[position.epoch] else { return }
    let verifier = ReferenceVerifier(
      context.genesis, scheme: context.scheme, epoch: position.epoch, members: members)
    let name = context.names[observation.node]
    var objection = "it received no new-view"
    for (index, opening) in (openings[position] ?? []).enumerated()
    where opening.receivers?.contains(name) ?? true {
      let opinion =
        opening.opinion ?? self.objection(to: opening.newView, verifier).map { .wrong($0) }
        ?? .sound
      openings[position]?[index].opinion = opinion
      guard case .wrong(let other) = opinion else {
        if opening.receivers == nil {
          open.insert(position)
          openings[position] = nil
        }
        return
      }
      objection = other
    }
    findings.add(
      .certificate, at: observation, 0,
      detail: "it enters view \(position.view.rawValue): \(objection)")
  }

  private func objection(to newView: NewView, _ verifier: ReferenceVerifier) -> String? {
    if let objection = verifier.objection(to: newView) { return objection }
    let viewChanges = newView.body.viewChanges.compactMap { asked[Name($0)] }
    for viewChange in viewChanges {
      if let objection = verifier.objection(to: viewChange) {
        return "the view-change of \(viewChange.signer): \(objection)"
      }
    }
    guard viewChanges.count == newView.body.viewChanges.count else { return nil }
    return verifier.objection(to: newView, restingOn: viewChanges)
  }
}

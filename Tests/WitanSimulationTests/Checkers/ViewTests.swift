import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// The checker for views.
struct ViewTests {
  private let recording: RecordedRun

  init() throws { recording = try #require(RecordedRun.usual) }

  private var chain: Digest { recording.context.genesis.digest }

  private func asked(for view: View, by node: Int, locks: [Lock] = []) -> ViewChange {
    ViewChange(
      .viewChange, ViewChangeBody(stable: nil, locks: locks), epoch: 0, view: view,
      by: ReplicaID(UInt32(node)), with: recording.members[node], chain: chain)
  }

  private func block(_ time: Micros) -> BlockHeader {
    Block(height: 1, previous: chain, proposer: 0, timestamp: time, epoch: 0, requests: []).header
  }

  /// A lock with this number of prepares.
  private func lock(on header: BlockHeader, in view: View, prepares: Int = 3) -> Lock {
    let leader = Int(view.rawValue)
    func signature(_ kind: StatementKind, by node: Int) -> Signature {
      recording.sign(
        Statement(kind, epoch: 0, view: view, sequence: 1, digest: header.digest), by: node
      ).signature
    }
    let others = (0..<4).filter { $0 != leader }.prefix(prepares)
    var seats = SeatSet()
    for node in others { seats.insert(Seat(node)) }
    return .prepared(
      PreparedCertificate(
        header: header, epoch: 0, view: view, proposal: signature(.prePrepare, by: leader),
        prepares: SignatureSet(
          seats: seats, signatures: others.map { signature(.prepare, by: $0) })))
  }

  /// The violations if replica 0 enters a view with this new-view.
  private func found(
    entering view: View, with viewChanges: [ViewChange], proposing headers: [BlockHeader] = []
  ) -> [Violation.Kind] {
    let leader = Int(view.rawValue)
    let newView = opened(view, with: viewChanges, proposing: headers)
    return found(
      after: viewChanges.map { (Int($0.signer.rawValue), .sent(.viewChange($0), to: nil)) } + [
        (leader, .sent(.newView(newView), to: nil)), (0, entered(view)),
      ]
    ).map(\.kind)
  }

  private func entered(_ view: View) -> Observation.Event {
    .report(.enteredView(0, view, leader: ReplicaID(UInt32(view.rawValue))))
  }

  private func found(after events: [(Int, Observation.Event)]) -> [Violation] {
    var checker = ViewChecker(recording.context)
    for (node, event) in events { checker.observe(Observation(time: 1, node: node, event: event)) }
    return checker.violations
  }

  /// A new-view of the view's leader.
  private func opened(
    _ view: View, with viewChanges: [ViewChange], proposing headers: [BlockHeader] = []
  ) -> NewView {
    let leader = Int(view.rawValue)
    let proposals = headers.map { header in
      recording.sign(
        Statement(
          .prePrepare, epoch: 0, view: view, sequence: header.height, digest: header.digest),
        by: leader
      ).signature
    }
    return NewView(
      .newView, NewViewBody(viewChanges: viewChanges.map(\.signed), proposals: proposals),
      epoch: 0, view: view, by: ReplicaID(UInt32(leader)), with: recording.members[leader],
      chain: chain)
  }

  @Test("A view is entered only with view-changes of a quorum")
  func quorum() {
    let three = (0..<3).map { asked(for: 1, by: $0) }
    #expect(found(entering: 1, with: three) == [])
    #expect(found(entering: 1, with: Array(three.dropLast())) == [.certificate])
    #expect(found(entering: 1, with: three.dropLast() + [three[0]]) == [.certificate])
    #expect(found(entering: 1, with: three.dropLast() + [asked(for: 2, by: 2)]) == [.certificate])
  }

  @Test("A view can't be entered without a new-view")
  func unopened() {
    var checker = ViewChecker(recording.context)
    let event = Observation.Event.report(.enteredView(0, 3, leader: 3))
    checker.observe(Observation(time: 1, node: 3, event: event))
    #expect(checker.violations == [], "its leader enters it before others are sent")
    checker.observe(Observation(time: 1, node: 2, event: event))
    #expect(checker.violations.map(\.kind) == [.certificate])
  }

  @Test("A replica with an invalid new-view may not enter, even if others received a valid one")
  func victims() {
    let three = (0..<3).map { asked(for: 1, by: $0) }
    let right = Message.newView(opened(1, with: three))
    let wrong = Message.newView(opened(1, with: Array(three.dropLast())))
    let lie: [(Int, Observation.Event)] = [
      (1, .sent(right, to: 2)), (1, .sent(wrong, to: 0)), (2, entered(1)), (0, entered(1)),
    ]
    let found = found(after: lie)
    #expect(found.map(\.kind) == [.certificate] && found.first?.node == 0)
    // A valid new-view counts from any sender, and for repeated entries after restarts.
    #expect(self.found(after: [(2, .sent(right, to: 0))] + lie + [(0, entered(1))]) == [])
    #expect(self.found(after: [(1, .sent(right, to: nil))] + lie + [(3, entered(1))]) == [])
  }

  @Test("A view begins with the blocks of the latest locks")
  func selection() {
    let (old, new) = (block(1), block(2))
    let viewChanges = [
      asked(for: 2, by: 0, locks: [lock(on: old, in: 0)]),
      asked(for: 2, by: 1, locks: [lock(on: new, in: 1)]), asked(for: 2, by: 2),
    ]
    #expect(found(entering: 2, with: viewChanges, proposing: [new]) == [])
    #expect(found(entering: 2, with: viewChanges, proposing: [old]) == [.certificate])
    #expect(found(entering: 2, with: viewChanges) == [.certificate])
  }

  @Test("A new-view with an invalid lock is rejected")
  func falseLock() {
    let lie = asked(for: 1, by: 0, locks: [lock(on: block(1), in: 0, prepares: 1)])
    let viewChanges = [lie, asked(for: 1, by: 1), asked(for: 1, by: 2)]
    #expect(found(entering: 1, with: viewChanges, proposing: [block(1)]) == [.certificate])
  }
}

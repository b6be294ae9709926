import Testing
import WitanCrypto

@testable import Witan

/// New-views, and the proposals that follow from their view-changes (OSDI '99 §4.4, TOCS '02 §4.5;
/// F16, F17, F30).
struct NewViewVerificationTests {
  let network: Network
  let blocks: [Block]
  /// View-changes to view 1, which r1 leads. r0 has locks on two blocks, and r2 on the first.
  let changes: [ViewChange]

  init() throws {
    let network = try Network()
    let blocks = network.blocks(3)
    self.network = network
    self.blocks = blocks
    changes = [
      network.viewChange(to: 1, by: 0, locks: [network.lock(blocks[0]), network.lock(blocks[1])]),
      network.viewChange(to: 1, by: 1),
      network.viewChange(to: 1, by: 2, locks: [network.lock(blocks[0])]),
    ]
  }

  private func rejection(of newView: NewView) -> MessageError? {
    network.verifier.rejection(of: .newView(newView))
  }

  private func rejection(_ viewChanges: [ViewChange]) -> MessageError? {
    rejection(of: network.newView(1, from: viewChanges))
  }

  /// Why a new-view is refused, on its own or with its view-changes.
  private func rejection(of newView: NewView, restingOn viewChanges: [ViewChange]) -> MessageError?
  {
    rejection(of: newView) ?? network.verifier.validationError(of: newView, restingOn: viewChanges)
  }

  /// Why r1's new-view with these proposals is refused. By default r1 signs them.
  private func rejection(
    proposing blocks: [Block], view: View = 1, signed id: ReplicaID = 1,
    kind: StatementKind = .prePrepare
  ) -> MessageError? {
    let proposals = blocks.map {
      network.vote(kind, for: $0.digest, at: $0.header.height, view: view, by: id).signature
    }
    return rejection(
      of: network.newView(1, changes, proposals: proposals, sequence: 0, by: 1),
      restingOn: changes)
  }

  // MARK: The view-changes

  @Test("A quorum's view-changes open a view in any order, and fewer don't (F17)")
  func right() {
    #expect(rejection(changes) == nil)
    #expect(rejection(changes.reversed()) == nil)
    #expect(rejection(changes + [network.viewChange(to: 1, by: 3)]) == nil)

    #expect(rejection([]) == .badNewView("too few view-changes"))
    #expect(rejection(Array(changes.dropLast())) == .badNewView("too few view-changes"))
  }

  @Test("View-changes count by weight")
  func weights() throws {
    let network = try Network(powers: [1, 1, 1, 7])
    let verifier = network.verifier
    let light = [0, 1, 2].map { network.viewChange(to: 1, by: $0) }
    #expect(throws: MessageError.badNewView("too few view-changes")) {
      try verifier.verify(.newView(network.newView(1, from: light)))
    }
    _ = try verifier.verify(
      .newView(network.newView(1, from: light + [network.viewChange(to: 1, by: 3)])))
  }

  @Test(
    "Repeated and forged view-changes, and those of strangers or other views, are refused (F2, F3, F17)"
  )
  func invalidViewChanges() {
    let twice = MessageError.badNewView("a view-change counted twice")
    #expect(rejection([changes[0], changes[1], changes[1]]) == twice)
    #expect(rejection([changes[0], changes[2], network.viewChange(to: 1, by: 2)]) == twice)
    #expect(rejection(changes + [changes[0]]) == twice)

    let other = MessageError.badNewView("a view-change for another view")
    for view in [0, 2, View(.max)] {
      #expect(rejection([changes[0], changes[1], network.viewChange(to: view, by: 3)]) == other)
    }
    let later = network.viewChange(to: 1, by: 3, epoch: 1)
    #expect(rejection([changes[0], changes[1], later]) == other)
    let status = network.seal(.status, changes[2].body, view: 1, by: 2)
    #expect(rejection([changes[0], changes[1], status]) == other)

    #expect(
      rejection([changes[0], changes[1], network.viewChange(to: 1, by: 9)])
        == .badNewView("a view-change by a non-member"))
    let signed = network.viewChange(to: 1, by: 9).signed
    let forged = ViewChange(
      signed: SignedStatement(
        statement: signed.statement, signer: 3, signature: signed.signature),
      body: ViewChangeBody(stable: nil, locks: []))
    #expect(
      rejection([changes[0], changes[1], forged])
        == .badNewView("a view-change with an invalid signature"))
  }

  @Test("The view-changes' content is verified separately")
  func bodies() {
    let weak = Lock.prepared(network.prepared(blocks[0].header, by: [3]))
    let unproved = network.viewChange(to: 1, by: 3, locks: [weak])
    #expect(rejection([changes[0], changes[1], unproved]) == nil)
    #expect(throws: MessageError.badCertificate(.noQuorum(2, needed: 3))) {
      try network.verifier.verify(.viewChange(unproved))
    }
  }

  @Test("More proposals than a window holds are refused")
  func tooManyProposals() {
    let limit = Int(network.genesis.parameters.window)
    for (count, expected) in [(limit, nil), (limit + 1, MessageError.overLimit("proposals"))] {
      let newView = network.newView(
        1, changes, proposals: Array(repeating: Signature(), count: count), sequence: 0, by: 1)
      #expect(rejection(of: newView) == expected)
    }
  }

  @Test("The number of view-changes in a query is limited")
  func queries() throws {
    let name = ViewChangeQuery.Name(signer: 1, digest: changes[1].statement.digest)
    func query(_ count: Int) -> Message {
      .fetchViewChanges(
        network.seal(
          .fetchViewChanges, ViewChangeQuery(wanted: Array(repeating: name, count: count)), view: 1,
          by: 2))
    }
    _ = try network.verifier.verify(query(Bounds.wantedViewChanges))
    #expect(throws: MessageError.overLimit("wanted view-changes")) {
      try network.verifier.verify(query(Bounds.wantedViewChanges + 1))
    }
    #expect(throws: FormatError.self) {
      try Message(decoding: query(Bounds.wantedViewChanges + 1).encoded)
    }
  }

  @Test("Only the view's leader opens it, and view 0 needs no new-view (F17)")
  func leaders() {
    for id in [0, 2, 3] as [ReplicaID] {
      let usurped = network.newView(1, changes, proposals: [], sequence: 0, by: id)
      #expect(rejection(of: usurped) == .notLeader(id))
    }
    let first = network.newView(0, from: [0, 1, 2].map { network.viewChange(to: 0, by: $0) })
    #expect(rejection(of: first) == .badNewView("the first view needs none"))
  }

  @Test("The last view can be opened")
  func lastView() {
    let view = View(.max)
    let changes = [0, 1, 2].map {
      network.viewChange(to: view, by: $0, locks: [network.lock(blocks[0], view: view.previous)])
    }
    #expect(rejection(of: network.newView(view, from: changes), restingOn: changes) == nil)
  }

  // MARK: Proposals

  @Test("The new leader must sign exactly the selected blocks, in order, for its view (F16, F30)")
  func proposals() {
    #expect(rejection(proposing: [blocks[0], blocks[1]]) == nil)

    let miscounted = MessageError.badNewView("the number of proposals")
    #expect(rejection(proposing: []) == miscounted)
    #expect(rejection(proposing: [blocks[0]]) == miscounted)
    #expect(rejection(proposing: blocks) == miscounted)

    let wrong = MessageError.badNewView("a proposal of another block than the one selected")
    let fork = network.blocks(2, fork: 1)
    #expect(rejection(proposing: [fork[0], blocks[1]]) == wrong)
    #expect(rejection(proposing: [blocks[0], fork[1]]) == wrong)
    #expect(rejection(proposing: [blocks[1], blocks[0]]) == wrong)
    #expect(rejection(proposing: [blocks[0], network.block(2, requests: [])]) == wrong)

    #expect(rejection(proposing: [blocks[0], blocks[1]], signed: 0) == wrong)
    #expect(rejection(proposing: [blocks[0], blocks[1]], view: 0) == wrong)
    #expect(rejection(proposing: [blocks[0], blocks[1]], kind: .prepare) == wrong)
  }

  @Test("The lock from the highest view is selected (F16, OSDI §4.4)")
  func highestView() {
    let fork = network.blocks(1, fork: 1)
    let changes = [
      network.viewChange(to: 3, by: 0, locks: [network.lock(blocks[0], view: 0)]),
      network.viewChange(to: 3, by: 1, locks: [network.lock(fork[0], view: 2)]),
      network.viewChange(to: 3, by: 2, locks: [network.lock(blocks[0], view: 1)]),
    ]
    func rejection(_ block: Block) -> MessageError? {
      let proposal = network.vote(.prePrepare, for: block.digest, view: 3, by: 3).signature
      return self.rejection(
        of: network.newView(3, changes, proposals: [proposal], sequence: 0, by: 3),
        restingOn: changes)
    }
    #expect(rejection(fork[0]) == nil)
    #expect(
      rejection(blocks[0])
        == .badNewView("a proposal of another block than the one selected"))
  }

  @Test("The view begins at the highest stable checkpoint (F20, OSDI §4.4)")
  func highestCheckpoint() {
    let stable = network.certificate(network.summary(after: blocks[1].header))
    let change = network.viewChange(to: 1, by: 3, stable: stable, locks: [network.lock(blocks[2])])
    let all = [changes[0], changes[1], change]
    #expect(rejection(of: network.newView(1, from: all), restingOn: all) == nil)
    let selection = Selection(of: all, chain: network.chain)
    #expect(selection.base == 2 && selection.headers == [blocks[2].header])
    let proposal = network.vote(.prePrepare, for: blocks[2].digest, at: 3, view: 1, by: 1)
    for sequence in [0, 1, 3] as [SequenceNumber] {
      #expect(
        rejection(
          of: network.newView(
            1, all, proposals: [proposal.signature], sequence: sequence, by: 1))
          == .badNewView("the checkpoint"))
    }
  }
}

import Testing

@testable import Witan

/// A revision can't lose a hook by omission.
struct HookTests {
  /// Passes each optional hook on to its former.
  private struct Full<Former: ReplicatedApplication>: ReplicatedApplication
  where Former.Event == Never {
    static var settings: Settings { Settings(name: "", revision: Former.settings.revision + 1) }
    let former: Former

    func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
    func migrate(in tx: inout Transaction) {}
    func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
    func claims(for command: Done) -> [ModelClaim] { [] }
    func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement? {
      former.requirement(for: request, under: parameters)
    }
    func isPaid(_ request: Request, in state: Snapshot) throws -> Bool {
      try former.isPaid(request, in: state)
    }
    func admits(_ request: Request, in state: Snapshot) throws -> Bool {
      try former.admits(request, in: state)
    }
    func validate(_ block: Block, in state: Snapshot) throws -> Verdict {
      try former.validate(block, in: state)
    }
    func makeQueue() -> any RequestQueue { former.makeQueue() }
    func begin(_ block: BlockInput, in tx: inout Transaction) {}
    func charge(_ request: Request, in tx: inout Transaction) throws { _ = try tx[Row<Int>("fee")] }
    func deadline(in state: Snapshot) throws -> Timestamp? { try former.deadline(in: state) }
    func nextMembers(in state: Snapshot) throws -> [Member]? { try former.nextMembers(in: state) }
  }

  private struct Bare<Former: ReplicatedApplication>: ReplicatedApplication {
    static var settings: Settings { Settings(name: "", revision: Former.settings.revision + 1) }
    let former: Former

    func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
    func migrate(in tx: inout Transaction) {}
    func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
  }

  private struct ModelClaim: Provable {
    let digest: Digest
    let title: String
    let budget: UInt32
    func solveInThisProcess() -> Ruling { Ruling(.proved) }
  }

  @Test func `a revision may add, keep and pass on each hook`() throws {
    let first = Bare(former: NoApplication())
    _ = try Deployment(Full(former: Full(former: Bare(former: first))), state: StateMap())
  }

  @Test func `a revision without the hooks of its former is refused with their names`() {
    let error = #expect(throws: Deployment.RevisionError.self) {
      try Deployment(Bare(former: Full(former: NoApplication())), state: StateMap())
    }
    let names = """
      claims(for:), requirement(for:under:), isPaid(_:in:), admits(_:in:), validate(_:in:), \
      makeQueue(), begin(_:in:), charge(_:in:), deadline(in:), nextMembers(in:)
      """
    #expect(error?.description.contains("lacks \(names), which") == true)
  }
}

import Testing
import WitanCrypto
import WitanStore

@testable import Witan

/// Keys 0 to 3 are members, 10 to 12 administrators, and 20 a permitted client.
private struct GovernanceTests {
  private static let authority = SimulatedAuthority(seed: 1)
  private static func key(_ index: UInt64) -> PublicKey { authority.signer(index).publicKey }
  private static func member(_ index: UInt32) -> Member {
    Member(id: ReplicaID(index), key: key(UInt64(index)))
  }

  private let header = BlockHeader(
    height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, payload: .zero)
  private let genesis: Genesis
  private var governance: Governance

  init() throws {
    genesis = try Genesis(
      name: "a", members: (0..<4).map(Self.member), administrators: [10, 11, 12].map(Self.key),
      clients: [Self.key(20)])
    governance = Governance(of: genesis)
  }

  private mutating func approve(_ change: NetworkChange, by keys: [UInt64] = [10, 11]) -> Approval?
  {
    keys.map { governance.approve(change, by: Self.key($0), at: 0) }.last
  }

  @Test mutating func `a replacement keeps the other members, and takes no follower's place`() {
    let replacement = Member(id: 1, key: Self.key(30), power: 2)
    #expect(approve(.replace(replacement)) == .adopted)
    #expect(
      governance.nextMembers == [Self.member(0), replacement, Self.member(2), Self.member(3)])
    #expect(approve(.addFollower(7, key: Self.key(7))) == .adopted)
    let refused: [NetworkChange] = [
      .replace(Self.member(9)), .add(Member(id: 7, key: Self.key(8))),
      .add(Member(id: 8, key: Self.key(7))),
      .administrators([Self.key(10), Self.key(10)]),
    ]
    for change in refused { #expect(governance.objection(to: change) != nil, "\(change)") }
    #expect(governance.objection(to: .add(Self.member(7))) == nil)
  }

  /// The voting powers after an epoch in which these members were ready.
  private mutating func powers(afterReady keys: UInt64...) throws -> [VotingPower] {
    for key in keys {
      governance.recordReady(Self.key(key), for: governance.readinessDigest ?? .zero)
    }
    governance.advancePendingChange(at: 64)
    return governance.members.members.map(\.power)
  }

  @Test(
    arguments: [
      ([10, 11], true), ([0, 1, 2], true), ([10, 10], false), ([0, 1, 10], false),
      ([20, 21, 22], false),
    ] as [([UInt64], Bool)])
  mutating func `a change needs most administrators or a quorum`(keys: [UInt64], isAdopted: Bool) {
    let approval = approve(.remove(3), by: keys)
    #expect((approval == .adopted) == isAdopted && (governance.pending != nil) == isAdopted)
  }

  @Test mutating func `ever new choices of the application hold up no removal and no upgrade`()
    throws
  {
    var stake: UInt64 = 100
    func choose() throws {
      stake += 1
      governance.hasChanged = false
      let named = (0..<3).map(Self.member).map {
        Member(id: $0.id, key: $0.key, power: VotingPower(stake))
      }
      try governance.considerChosenMembers(named, at: 1)
    }
    try choose()
    #expect(approve(.upgrade(toRevision: 2)) == .adopted)
    for _ in ["members", "revision"] {
      for key in UInt64(0)..<3 {
        let report = governance.readinessDigest ?? .zero
        try choose()
        governance.recordReady(Self.key(key), for: report)
      }
      try choose()
      governance.advancePendingChange(at: governance.plannedEnd)
      #expect(governance.members.count == 3)
    }
    #expect(governance.parameters.revision == 2)
  }

  @Test(arguments: [
    NetworkChange.remove(9), .add(member(0)), .members([]), .set(["window": 1]),
    .set(["colour": 1]), .set(["window": 8_192]),
    .set(["session-horizon": 1_000]), .set(["request-byte-limit": 400]),
    .set(["revision": 1 << 40]), .cancel, .restrict(true), .addFollower(0, key: key(5)),
    .addFollower(5, key: key(0)),
  ])
  mutating func `an impossible change is refused`(change: NetworkChange) {
    let approval = approve(change)
    #expect(approval != .adopted && governance == Governance(of: genesis))
  }

  @Test mutating func `an approval expires, and a larger window shortens no request's life`() {
    let change = NetworkChange.set(["window": 256])
    let results = [
      (10, 0), (11, Timestamp(since1970: .days(8))), (12, Timestamp(since1970: .days(9))),
    ].map {
      governance.approve(change, by: Self.key($0), at: $1)
    }
    #expect(results == [.counted, .counted, .adopted])
    #expect(governance.pending?.parameters.requestLifetime == genesis.parameters.requestLifetime)
  }

  @Test mutating func `a second change can't take back the horizon that a larger window needs`() {
    #expect(approve(.set(["window": 256])) == .adopted)
    #expect(approve(.set(["session-horizon": genesis.parameters.sessionHorizon])) != .adopted)
  }

  /// Clients accept equal answers from different states.
  @Test func `a change and its reversal give another answer than before`() {
    var table = SessionTable(of: genesis, reading: PageReader(MemoryPages()))
    var answers: Set = [table.governance]
    for isRestricted in [false, true] {
      for key: UInt64 in [10, 11] {
        let request = Request(
          number: 1, expiry: 9, operations: [NetworkChange.restrict(isRestricted).operation],
          signer: Self.authority.signer(key), chain: .zero)
        _ = table.executeDirective(request, in: header)
      }
      answers.insert(table.governance)
    }
    #expect(table.governance.isRestricted && answers.count == 3)
  }

  @Test func `a request beyond a lowered limit leaves the queue`() throws {
    var cluster = try ManualCluster { $0.requestByteLimit = Governance.leastByteLimit }
    let large = cluster.request(1, .put(key: [1], value: Array(repeating: 0, count: 5_000)))
    cluster.fill(0, with: [large, cluster.request(1, by: 1)])
    cluster.nodes[0].host.engine.rebuildMempool()
    #expect(cluster.nodes[0].host.waitingRequests == 1)
  }

  // Otherwise voters would skip claims for which they can be denounced.
  @Test func `a directive hides no other operation`() {
    #expect(
      !Request(
        client: PublicKey(), number: 1, expiry: 1, operations: [Directive.prefix, [1]],
        signature: Signature()
      ).isDirective)
  }

  @Test mutating func `a new member counts once it and a quorum are ready`() throws {
    _ = approve(.add(Self.member(4)))
    let steps = try [
      powers(), powers(afterReady: 0, 1, 2, 3), powers(afterReady: 4, 0, 1), powers(afterReady: 2),
    ]
    #expect(steps.map(\.last) == [0, 0, 0, 1] && governance.pending == nil)
  }

  @Test func `only listed keys are served, and only officers send directives`() {
    var table = SessionTable(of: genesis, reading: PageReader(MemoryPages()))
    func request(_ operation: [UInt8], by key: UInt64) -> Request {
      Request(
        number: 1, expiry: 9, operations: [operation], signer: Self.authority.signer(key),
        chain: .zero)
    }
    func served(_ operation: [UInt8]) -> [UInt64] {
      [0, 10, 20, 21].filter { table.treatment(of: request(operation, by: $0), at: 1) == .run }
    }
    #expect(served([1]) == [0, 10, 20] && served(NetworkChange.cancel.operation) == [0, 10])
    for change in [NetworkChange.permit([Self.key(21)]), .revoke([Self.key(20)])] {
      for key: UInt64 in [10, 11] {
        _ = table.executeDirective(request(change.operation, by: key), in: header)
      }
    }
    #expect(served([1]) == [0, 10, 21])
  }

  @Test func `a quota counts earlier rows, and deleting makes room`() throws {
    var (store, parameters) = (try Deployment(KeyValueStore()), Parameters())
    func put(_ key: UInt8, _ size: Int?) throws -> Bool {
      let command = KeyValueStore.Command.put(
        key: [key], value: size.map { Array(repeating: 7, count: $0) })
      let request = Request(
        client: PublicKey(), number: 1, expiry: 1, operations: [try CBOR.encode(command)],
        signature: Signature())
      return try CallResult.all(
        in: store.execute(BlockInput(header, requests: [request])).replies[0]) != [
          .aborted(.overQuota)
        ]
    }
    _ = try put(5, 600)
    parameters.storageQuota = 1_280
    store.limitStorage(to: parameters.storageQuota)
    #expect(try [put(6, 600), put(6, 300), put(5, nil), put(7, 600)] == [false, true, true, true])
  }

  @Test mutating func `an open change is listed until it is adopted`() {
    let change = NetworkChange.addFollower(5, key: Self.key(5))
    _ = approve(change, by: [10])
    #expect(governance.openChanges.map(\.change) == [change] && governance.followers.isEmpty)
    #expect(governance.openChanges.first?.approvers == [Self.key(10)])
    _ = approve(change, by: [11])
    #expect(governance.openChanges.isEmpty && governance.followers.map(\.id) == [5])
  }

  @Test mutating func `the application can't give a follower's ID to another key`() throws {
    _ = approve(.addFollower(4, key: Self.key(9)))
    try governance.considerChosenMembers((0..<6).map(Self.member), at: 1)
    #expect(governance.awaited.map(\.id) == [4] && governance.plannedEnd == 0)
    _ = approve(.remove(4))
    try governance.considerChosenMembers((0..<6).map(Self.member), at: 2)
    #expect(governance.nextMembers.count == 6 && governance.plannedEnd > 0)
  }
}

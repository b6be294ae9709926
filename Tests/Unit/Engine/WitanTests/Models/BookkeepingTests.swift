import Testing
import WitanCrypto
import WitanPropertyKit

@testable import Witan

/// The small parts that keep books, each against a plain model under random operations. Their
/// mistakes show only if one thing happens twice, or in an unusual order, which a cluster rarely
/// brings about.
struct BookkeepingTests {
  private let network: Network

  init() throws { network = try Network() }

  @Test func `the evidence against a member is that of the latest epoch, and is new only once`() {
    property { draw in
      var keeper = EvidenceKeeper()
      var latest: [ReplicaID: Epoch] = [:]
      for _ in 0..<12 {
        let culprit = ReplicaID(draw.integer(in: 0...1))
        let epoch = Epoch(draw.integer(in: 0...3))
        let votes = [Digest.zero, SHA256.hash([1])].map {
          network.sign(Statement(.commit, epoch: epoch, sequence: 1, digest: $0), by: culprit)
        }
        let isNew = keeper.store(
          .conflict(votes[0], votes[1]), against: network.signer(culprit).publicKey)
        #expect(isNew == latest[culprit].map { epoch > $0 } ?? true)
        latest[culprit] = max(epoch, latest[culprit] ?? 0)
      }
      #expect(keeper.evidence.count == latest.count)
      #expect(keeper.evidence.allSatisfy { $0.epoch == latest[$0.culprit] })
    }
  }

  @Test func `a keyring has the eight latest keys`() {
    var keyring = Keyring(network.signer(0), others: [])
    for count in 1...20 {
      keyring.add(network.signer(count))
      let expected = (0...count).suffix(8).map { network.signer($0).publicKey }
      #expect(keyring.all.map(\.publicKey) == expected)
    }
  }

  @Test func `a queue of calls ends them in the order in which they were added`() {
    property { draw in
      var queue = CallQueue()
      var open: [UInt64] = []
      for tag in UInt64(0)..<40 {
        _ = queue.nextRequest(byteLimit: draw.integer(in: 400...1_000), at: .seconds(tag))
        switch draw.integer(in: 0...6) {
        case 0: _ = queue.requeueIfShared()
        case 1 where !open.isEmpty:
          _ = queue.cancel(open.remove(at: draw.integer(in: 0...open.count - 1)))
        case 2:
          let ended = queue.finish(reply: nil, at: .seconds(tag)).map(\.tag)
          try expect(open.starts(with: ended))
          open.removeFirst(ended.count)
        default:
          queue.add(.init([[1]], tag: tag, isAlone: draw.chance(0.2)))
          open.append(tag)
        }
        #expect(queue.oldest == open.first && queue.count == open.count)
      }
    }
  }

  @Test func `requests that are given up shrink, however short the timeout is`() {
    property { draw in
      let timeout = Micros.milliseconds(draw.integer(in: 1...60_000))
      var queue = CallQueue(firstLimit: 16)
      var sizes: [Int] = []
      for round in UInt64(0)..<6 {
        for tag in 100 * round..<100 * round + 100 {
          queue.add(.init([[1]], tag: tag, timeout: timeout))
        }
        _ = queue.nextRequest(byteLimit: 1 << 20, at: (timeout + .seconds(1)) * round)
        sizes.append(queue.sentTags.count)
        _ = queue.finish(reply: nil, at: (timeout + .seconds(1)) * round + timeout)
      }
      #expect(sizes == [16, 8, 4, 2, 2, 2])
    }
  }

  @Test func `a state is kept until each of its readers has released it`() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    property { [first = cluster.nodes[0].host] draw in
      var host = first
      var held: [Digest] = []
      for _ in 0..<8 {
        if draw.chance(0.6) {
          held += [host.retainState(isCertified: draw.chance(0.5))?.root].compactMap(\.self)
        } else if let root = held.popLast() {
          host.release(root, isDamaged: false)
        }
        #expect(Set(host.engine.queries.roots) == Set(held))
      }
    }
  }

  @Test func `each member has as many reads in progress as a transfer asks for`() throws {
    let cluster = try ManualCluster()
    property { [first = cluster.nodes[0].host, now = cluster.moment] draw in
      var host = first
      var reading: [PageRequest] = []
      for _ in 0..<60 {
        if draw.chance(0.2), !reading.isEmpty {
          host.handle(reading.removeFirst().read(), at: now)
          continue
        }
        let member = ReplicaID(draw.integer(in: 1...2))
        func count() -> Int { reading.count { $0.ticket.replica == member } }
        let expected = min(count() + 1, StateTransfer.breadth)
        let query = StateQuery(pages: [.zero], knownEpoch: 0)
        host.engine.readPagesForPeer(ChunkTicket(sequence: 0, query: query, replica: member))
        while let action = host.next() {
          if case .read(let request) = action { reading.append(request) }
        }
        #expect(count() == expected)
      }
    }
  }

  @Test func `queries are served by their addresses, whatever their connections' numbers`() {
    property { draw in
      let costs = (0..<20).map { _ in draw.integer(in: 1...1_000) }
      let addresses = costs.map { _ in draw.integer(in: UInt64(0)...2) }
      func order(connectionOffset: UInt64) -> [UInt64] {
        var queries = Queries()
        for (number, address) in addresses.enumerated() {
          _ = queries.add(
            Queries.Entry(
              query: network.query([1], number: UInt64(number)),
              connection: address + connectionOffset, address: address, arrival: 0))
        }
        return costs.compactMap { cost in
          guard let entry = queries.next() else { return nil }
          return queries.markAnswered(queries.markInProgress(entry, on: .executed), cost: cost)?
            .entry.address
        }
      }
      #expect(order(connectionOffset: 0) == order(connectionOffset: 1))
    }
  }

  @Test func `a request is in doubt if a locked block has it or a later one of its client`() {
    property { draw in
      let numbers = (0..<draw.integer(in: 1...4)).map { _ in draw.integer(in: UInt64(1)...5) }
      let records = numbers.enumerated().flatMap { index, number -> [Journal.Record] in
        let block = Block(
          height: SequenceNumber(UInt64(index + 1)), previous: .zero, proposer: 0, timestamp: 0,
          epoch: 0, requests: [network.request(number)])
        return [.block(block), .locked(network.lock(block))]
      }
      let history = ExecutionHistory(in: Journal.Recovery(records))
      for number in UInt64(1)...6 {
        let found = history.numberPossiblyExecuted(covering: network.request(number), after: 0)
        #expect(found == numbers.filter { $0 >= number }.max())
      }
    }
  }

  @Test func `the listed clients are those that were permitted and not revoked since`() throws {
    let keys = (UInt64(1)...3).map { network.client($0).publicKey }
    let genesis = try Genesis(
      name: "a", members: network.members.members, administrators: [network.client().publicKey],
      clients: [])
    property { draw in
      var table = SessionTable(of: genesis, reading: PageReader(MemoryPages()))
      var listed: Set<PublicKey> = []
      for _ in 0..<6 {
        let named = Array(draw.shuffled(keys).prefix(draw.integer(in: 1...3)))
        let change: NetworkChange = draw.chance(0.5) ? .permit(named) : .revoke(named)
        if case .permit = change { listed.formUnion(named) } else { listed.subtract(named) }
        let request = Request(
          number: 1, expiry: 9, operations: [change.operation], signer: network.client(),
          chain: .zero)
        _ = table.executeDirective(request, in: network.header(after: nil))
        let found = try keys.filter {
          try table.state.value(of: SystemKey.client.bytes + $0.bytes) != nil
        }
        #expect(Set(found) == listed)
      }
    }
  }

  @Test func `a request's claims count as little as the worst of them, in any order`() {
    struct Ruled: Provable {
      let digest: Digest
      let title = ""
      let budget: UInt32 = 1
      func solveInThisProcess() -> Ruling { Ruling(.proved) }
    }
    let fromBestToWorst: [Ruling.Outcome] = [
      .proved, .undecided(.overBudget), .rejected(.unavailable("")), .refuted(""),
    ]
    property { draw in
      let ranks = (0..<draw.integer(in: 1...3)).map { _ in draw.integer(in: 0...3) }
      let claims = ranks.indices.map { Ruled(digest: SHA256.hash([UInt8($0)])) }
      var rulings = Rulings()
      for (claim, rank) in zip(claims, ranks) {
        rulings.add(Ruling(fromBestToWorst[rank]), for: claim.digest)
      }
      let rank =
        switch ProofRequirement(claims).finding(under: rulings) {
        case .proved: 0
        case .inconclusive: 1
        case .unsolved: 2
        case .refused: 3
        }
      #expect(rank == ranks.max())
    }
  }

  @Test func `the salt changes exactly if some call has kept a private change`() {
    struct Diary: ReplicatedApplication {
      struct Command: Codable { let writes, fails: Bool }
      struct Failure: Codable, Error {}
      static let settings = Settings(name: "diary")

      func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
        if command.writes { try tx.set(Row<Int>("secret"), to: 1) }
        if command.fails { throw Failure() }
        return Done()
      }
    }
    property { draw in
      let commands = (0..<3).map { _ in
        Diary.Command(writes: draw.chance(0.5), fails: draw.chance(0.5))
      }
      let request = Request(
        client: PublicKey(), number: 1, expiry: 1,
        operations: try [Request.separateCalls] + commands.map { try CBOR.encode($0) },
        signature: Signature())
      var diary = try Deployment(Diary())
      let salt = diary.state.totals.salt
      _ = diary.execute(BlockInput(network.header(after: nil), requests: [request]))
      #expect((diary.state.totals.salt != salt) == commands.contains { $0.writes && !$0.fails })
    }
  }

  @Test func `a wait for the leader grows by its overlap with the journal's rewrite`() throws {
    var cluster = try ManualCluster(faulty: [0])
    cluster.send(cluster.propose(cluster.blocks(1...1)[0], by: 0), to: 3)
    property { [waiting = cluster[3]] draw in
      var replica = waiting
      replica.pacemaker.rewrite = (0, 0)
      guard let start = replica.runningTimeout()?.since else {
        throw FormatError.invalid("no wait")
      }
      let began = draw.integer(in: 0...2 * start.rawValue)
      let ended = draw.integer(in: began...2 * start.rawValue)
      replica.pacemaker.rewrite = (Micros(began), Micros(ended))
      let overlap = (began..<ended).clamped(to: start.rawValue..<UInt64.max).count
      #expect(replica.runningTimeout()?.since == start + Micros(UInt64(overlap)))
    }
  }

  @Test func `an audit convicts the same members wherever its records carry a certificate`() {
    /// A state and a lock, each alone and within a view-change.
    func carriers(salt: UInt8, by signers: [ReplicaID]) -> [[Journal.Record]] {
      let summary = network.summary(at: 4, root: SHA256.hash([salt]))
      let state = network.certificate(summary, by: signers)
      let lock = network.lock(network.header(after: nil, salt: salt), view: 0, by: signers)
      let sender = signers[2]
      return [
        [.stable(state), .viewChange(network.viewChange(to: 1, by: sender, stable: state))],
        [.locked(lock), .viewChange(network.viewChange(to: 1, by: sender, locks: [lock]))],
      ]
    }
    for (ones, others) in zip(carriers(salt: 1, by: [0, 1, 2]), carriers(salt: 2, by: [0, 1, 3])) {
      for records in ones.flatMap({ one in others.map { [one, $0] } }) {
        var audit = Audit(network.verifier)
        for record in records { audit.add(record) }
        #expect(audit.findings().culprits == [0, 1])
      }
    }
  }
}

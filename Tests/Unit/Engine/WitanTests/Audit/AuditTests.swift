import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

struct AuditTests {
  /// Networks with more faulty members than they tolerate, up to twice as many.
  static let coalitions: [(count: Int, faulty: Int)] = [
    (4, 2), (6, 4), (7, 3), (7, 4), (8, 4), (10, 4), (10, 6),
  ]

  /// The faulty members and two groups of correct ones. Each group forms a quorum with the faulty.
  struct Coalition {
    let network: Network
    let faulty: [ReplicaID]
    let first: [ReplicaID]
    let second: [ReplicaID]

    init(_ count: Int, _ faulty: Int) throws {
      network = try Network(count)
      let ids = network.ids
      self.faulty = Array(ids.prefix(faulty))
      let honest = Array(ids.dropFirst(faulty))
      let needed = Int(network.members.quorum.threshold.rawValue) - faulty
      try #require(honest.count >= 2 * max(1, needed), "the coalition is too small")
      first = Array(honest.prefix(max(1, needed)))
      second = Array(honest.suffix(max(1, needed)))
    }

    func check(_ verdict: Audit.Findings) {
      #expect(!verdict.violations.isEmpty)
      #expect(network.members.quorum.includesCorrect(verdict.power(among: network.members)))
      #expect(verdict.culprits == faulty)
      for proof in verdict.evidence {
        #expect(throws: Never.self) { try proof.verify(network.genesis, scheme: network.scheme) }
      }
    }
  }

  @Test("Two decisions in one view convict all who committed to both", arguments: coalitions)
  func sameView(count: Int, faulty: Int) throws {
    let coalition = try Coalition(count, faulty)
    let network = coalition.network
    var audit = Audit(network.verifier)
    for (salt, group) in [(UInt8(1), coalition.first), (2, coalition.second)] {
      let header = network.header(after: nil, salt: salt)
      audit.add(network.committed(header, view: 0, by: coalition.faulty + group))
    }
    coalition.check(audit.findings())
  }

  @Test("A view-change that hides locks convicts its signer", arguments: coalitions)
  func hidden(count: Int, faulty: Int) throws {
    let coalition = try Coalition(count, faulty)
    let network = coalition.network
    let decided = network.chain(of: 4, salt: 1)
    let fork = network.chain(of: 4, salt: 2)
    let signers = coalition.faulty + coalition.first
    for shown in 0..<4 {
      var audit = Audit(network.verifier)
      for header in decided { audit.add(network.committed(header, view: 0, by: signers)) }
      // The faulty members show some of their locks, or none.
      let locks = decided.prefix(shown).map { network.lock($0, view: 0, by: signers) }
      let changes = (coalition.faulty + coalition.second).map {
        network.viewChange(to: 1, by: $0, locks: coalition.faulty.contains($0) ? locks : [])
      }
      network.addOpening(of: 1, from: changes, to: &audit)
      let other =
        shown == 0 ? fork : network.chain(of: 4 - shown, after: decided[shown - 1], salt: 2)
      let last = try #require(other.last)
      audit.add(network.committed(last, view: 1, by: coalition.faulty + coalition.second))
      coalition.check(audit.findings())
    }
  }

  @Test("A view-change that shows outdated locks convicts its signer", arguments: coalitions)
  func outdated(count: Int, faulty: Int) throws {
    let coalition = try Coalition(count, faulty)
    let network = coalition.network
    let old = network.chain(of: 2, salt: 1)
    let new = network.chain(of: 2, salt: 2)
    let signers = coalition.faulty + coalition.first
    var audit = Audit(network.verifier)
    // `old` was prepared in view 0 and not decided. `new` was decided in view 1.
    for header in new { audit.add(network.committed(header, view: 1, by: signers)) }
    let laterSigners = coalition.faulty + coalition.second
    let changes = laterSigners.map {
      network.viewChange(
        to: 2, by: $0, locks: old.map { network.lock($0, view: 0, by: laterSigners) })
    }
    network.addOpening(of: 2, from: changes, to: &audit)
    audit.add(network.committed(old[1], view: 2, by: laterSigners))
    coalition.check(audit.findings())
  }

  @Test("Honest views in between don't hide the first false one", arguments: coalitions)
  func laterView(count: Int, faulty: Int) throws {
    let coalition = try Coalition(count, faulty)
    let network = coalition.network
    let decided = network.header(after: nil, salt: 1)
    let fork = network.header(after: nil, salt: 2)
    let signers = coalition.faulty + coalition.first
    let honest = network.lock(decided, view: 0, by: signers)
    var audit = Audit(network.verifier)
    audit.add(network.committed(decided, view: 0, by: signers))
    for view in (UInt64(1)...3).map({ View($0) }) {
      let changes = signers.map { network.viewChange(to: view, by: $0, locks: [honest]) }
      network.addOpening(of: view, from: changes, to: &audit)
    }
    let laterSigners = coalition.faulty + coalition.second
    let changes = laterSigners.map { network.viewChange(to: 4, by: $0, locks: []) }
    network.addOpening(of: 4, from: changes, to: &audit)
    audit.add(network.committed(fork, view: 4, by: laterSigners))
    coalition.check(audit.findings())
  }

  @Test("A new-view's proposals are evidence in any order of discovery")
  func proposals() throws {
    let network = try Network(4)
    let block = network.header(after: nil, salt: 1)
    let changes = network.ids.prefix(3).map {
      network.viewChange(to: 1, by: $0, locks: [network.lock(block, view: 0, by: [0, 1, 2])])
    }
    let newView = network.newView(1, from: changes)
    let other = network.vote(.prePrepare, for: SHA256.hash([1]), at: 1, view: 1, by: 1)
    for isFirst in [true, false] {
      var audit = Audit(network.verifier)
      audit.add(other)
      if isFirst { audit.add(newView) }
      for change in changes.dropLast() { audit.add(change) }
      #expect(audit.findings().culprits.isEmpty)
      audit.add(changes[2])
      if !isFirst { audit.add(newView) }
      #expect(audit.findings().culprits == [1])
    }
  }

  @Test("A view-change is evidence by its statement in a new-view")
  func namedViewChanges() throws {
    let network = try Network(4)
    let changes = network.ids.prefix(3).map { network.viewChange(to: 1, by: $0, locks: []) }
    let lock = network.lock(network.header(after: nil, salt: 1), view: 0, by: [0, 1, 2])
    var audit = Audit(network.verifier)
    audit.add(network.newView(1, from: changes))
    #expect(audit.findings().culprits.isEmpty)
    audit.add(network.viewChange(to: 1, by: 2, locks: [lock]))
    #expect(audit.findings().culprits == [2])
  }

  @Test("Two certified states after one sequence convict all who signed both")
  func states() throws {
    let network = try Network(7)
    var audit = Audit(network.verifier)
    audit.add(network.certificate(network.summary(at: 64), by: [0, 1, 2, 3, 4]))
    audit.add(
      network.certificate(network.summary(at: 64, root: SHA256.hash([1])), by: [0, 1, 2, 5, 6]))
    #expect(audit.findings().culprits == [0, 1, 2])
  }

  @Test("Forged statements convict no replica and hide no evidence")
  func forgeries() throws {
    let network = try Network(4)
    let header = network.header(after: nil, salt: 1)
    let fork = network.header(after: nil, salt: 2)
    func forged(_ header: BlockHeader) -> SignedStatement {
      let real = network.vote(.commit, for: header.digest, at: 1, by: 3)
      return SignedStatement(statement: real.statement, signer: 0, signature: real.signature)
    }
    var audit = Audit(network.verifier)
    audit.add(forged(header))
    audit.add(forged(fork))
    #expect(audit.findings().evidence.isEmpty)
    audit.add(network.vote(.commit, for: header.digest, at: 1, by: 0))
    audit.add(forged(fork))
    #expect(audit.findings().evidence.isEmpty)
    audit.add(network.vote(.commit, for: fork.digest, at: 1, by: 0))
    #expect(audit.findings().culprits == [0])
  }

  @Test("A forged copy of a view-change doesn't hide the genuine one")
  func forgedViewChange() throws {
    let coalition = try Coalition(4, 2)
    let network = coalition.network
    var audit = Audit(network.verifier)
    let decided = network.header(after: nil, salt: 1)
    audit.add(network.committed(decided, view: 0, by: coalition.faulty + coalition.first))
    let laterSigners = coalition.faulty + coalition.second
    let changes = laterSigners.map { network.viewChange(to: 1, by: $0, locks: []) }
    audit.add(network.newView(1, from: changes))
    for change in changes {
      let forged = SignedStatement(
        statement: change.statement, signer: change.signer, signature: Signature())
      audit.add(ViewChange(signed: forged, body: change.body))
      audit.add(change)
    }
    audit.add(network.committed(network.header(after: nil, salt: 2), view: 1, by: laterSigners))
    coalition.check(audit.findings())
  }

  @Test("A commit binds its signer to the block's ancestors", arguments: coalitions)
  func ancestors(count: Int, faulty: Int) throws {
    let coalition = try Coalition(count, faulty)
    let network = coalition.network
    let old = network.header(after: nil, salt: 1)
    let decided = network.chain(of: 3, salt: 2)
    let signers = coalition.faulty + coalition.first
    let laterSigners = coalition.faulty + coalition.second
    // `old` was prepared in view 0. In view 1 the last of three other blocks was decided, and the
    // faulty members' commits to the two below it are unknown. In view 2 they show all locks but
    // the lowest, and `old` in its place.
    var audit = Audit(network.verifier)
    audit.add(network.committed(decided[2], view: 1, by: signers))
    let shown =
      [network.lock(old, view: 0, by: laterSigners)]
      + decided.dropFirst().map { network.lock($0, view: 1, by: signers) }
    let changes = laterSigners.map {
      network.viewChange(
        to: 2, by: $0, locks: coalition.faulty.contains($0) ? shown : Array(shown.prefix(1)))
    }
    let newView = network.newView(2, from: changes)
    #expect(throws: Never.self) { try network.verifier.verify(.newView(newView)) }
    network.addOpening(of: 2, from: changes, to: &audit)
    let fork = network.chain(of: 2, after: old, salt: 3)
    audit.add(network.committed(fork[1], view: 2, by: laterSigners))
    coalition.check(audit.findings())
  }

  /// An audit of r6. It committed to three blocks in view 0 and locked another branch in view 1.
  /// Then the first branch was decided.
  private func superseded(
    _ show: (Network, _ first: [BlockHeader], _ other: [Lock]) -> ViewChange
  ) throws -> Audit.Findings {
    let network = try Network(7)
    let first = network.chain(of: 3, salt: 1)
    let other = network.chain(of: 3, salt: 2).map {
      network.lock($0, view: 1, by: [0, 1, 2, 5, 6])
    }
    var audit = Audit(network.verifier)
    for header in first {
      audit.add(network.vote(.commit, for: header.digest, at: header.height, by: 6))
    }
    let viewChange = show(network, first, other)
    #expect(throws: Never.self) { try network.verifier.verify(.viewChange(viewChange)) }
    audit.add(viewChange)
    return audit.findings()
  }

  @Test("Locks of a superseded branch convict no replica")
  func supersededLocks() throws {
    // Its locks still belong to the other branch, although a state of the first is certified.
    let overtaken = try superseded { network, first, other in
      let stable = network.certificate(
        network.summary(at: 1, lastBlock: first[0].digest), by: [0, 1, 2, 3, 5])
      return network.viewChange(to: 3, by: 6, stable: stable, locks: Array(other.dropFirst()))
    }
    #expect(overtaken.culprits.isEmpty)
    // It locked the first block again in view 2. Its locks above belong to the other branch.
    let preparedAgain = try superseded { network, first, other in
      let lock = network.lock(first[0], view: 2, by: [0, 1, 2, 3, 5])
      return network.viewChange(to: 3, by: 6, locks: [lock] + other.dropFirst())
    }
    #expect(preparedAgain.culprits.isEmpty)
  }

  @Test("Random runs convict no replica, unless it omits a lock that it committed to")
  func randomRuns() throws {
    var tampered = 0
    for run in try auditedRuns(4).prefix(8) { tampered += expectTamperingConvicts(in: run) }
    #expect(tampered > 100, "\(tampered)")
  }

  @Test("Random runs of a larger network convict no replica", .sweep)
  func largerRuns() throws { _ = try auditedRuns(7) }

  /// Random runs, each checked to convict no replica.
  private func auditedRuns(_ count: Int) throws -> [RandomRun] {
    let runs = try (UInt64(0)..<10).map { try RandomRun(count, seed: $0, steps: 100) }
    var (decisions, viewChanges) = (0, 0)
    for run in runs {
      var audit = Audit(run.cluster[0].verifier)
      for message in run.sent.joined() { audit.add(message) }
      let verdict = audit.findings()
      #expect(verdict.violations.isEmpty && verdict.culprits.isEmpty)
      decisions += run.decisions
      viewChanges += run.viewChanges.count
    }
    #expect(decisions > 100 && viewChanges > 100, "\(decisions), \(viewChanges)")
    return runs
  }

  /// Omits or outdates locks in a run's view-changes, and returns the number of ways to do so.
  private func expectTamperingConvicts(in run: RandomRun) -> Int {
    let viewChanges = run.viewChanges
    let allLocks = viewChanges.flatMap(\.body.locks)
    let allCommits = run.sent.joined().compactMap { message -> SignedStatement? in
      if case .commit(let vote) = message { vote } else { nil }
    }
    var cases: [(honest: ViewChange, commits: [SignedStatement], shown: [Lock])] = []
    for honest in viewChanges {
      let base = honest.body.stable?.sequence ?? 0
      let commits = allCommits.filter { vote in
        vote.signer == honest.signer && vote.statement.view < honest.statement.view
          && vote.statement.sequence > base
      }
      guard let height = commits.map(\.statement.sequence).max() else { continue }
      let locks = honest.body.locks
      for (index, lock) in locks.enumerated() where lock.header.height <= height {
        // An older lock can replace it only if it is older than a commit that binds the signer.
        let needed =
          commits.filter { $0.statement.sequence >= lock.header.height }
          .map(\.statement.view).max() ?? 0
        let older = allLocks.first {
          $0.header.height == lock.header.height && !$0.isDecided && $0.view < needed
        }
        var versions = [Array(locks.prefix(index)), locks.filter { $0 != lock }]
        if let older { versions.append(locks[..<index] + [older] + locks[(index + 1)...]) }
        for shown in versions { cases.append((honest, commits, shown)) }
      }
    }
    for (honest, commits, shown) in cases.sweep(every: 5) {
      var audit = Audit(run.cluster[0].verifier)
      for commit in commits { audit.add(commit) }
      audit.add(
        run.cluster.viewChange(
          to: honest.statement.view, by: honest.signer, stable: honest.body.stable, locks: shown))
      #expect(audit.findings().culprits == [honest.signer])
    }
    return cases.count
  }
}

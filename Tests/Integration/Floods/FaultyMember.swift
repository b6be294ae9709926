import Harness
import Synchronization
import Witan
import WitanSimulation
import WitanSystem

/// The last member of a network. It runs no node, and builds the most expensive message of each kind from what
/// the others tell it.
struct FaultyMember {
  let key: Ed25519.SecretKey
  private let id: ReplicaID
  private let signer: Signer
  private let genesis: Genesis
  /// The network's first decisions.
  private var decisions: [Decision] = []
  private var stable: CheckpointCertificate?
  /// More requests than a node remembers signatures.
  private let requests: [Request]

  /// The network has decided this many blocks, at most a window.
  init(of network: ProcessCluster, after count: UInt64) throws {
    genesis = network.folder.genesis
    id = ReplicaID(UInt32(genesis.members.count - 1))
    key = try KeyFile.read(from: "\(network.folder.path)/\(id)/key")
    signer = Signer(key)
    requests = (0..<UInt64(1 << 17)).map { [signer, genesis] in
      Request(number: $0, expiry: 1, operations: [[1]], signer: signer, chain: genesis.digest)
    }
    try fetch(count, from: network)
  }

  private mutating func fetch(_ count: UInt64, from network: ProcessCluster) throws {
    let questions =
      stride(from: 0, to: count, by: 4).map { status(executed: SequenceNumber($0)) }
      + [.fetchState(seal(.fetchState, StateQuery(knownEpoch: 0)))]
    let heard = Mutex<[Message]>([])
    var asking = Attack(name: "", purpose: .votes, connections: 1) { number in
      // Slower than a peer's allowance is refilled.
      SystemClock.sleep(for: .milliseconds(60))
      return questions[Int(number) % questions.count].encoded
    }
    asking.hears = { message in heard.withLock { $0.append(message) } }
    let attacker = try Attacker(asking, on: network, as: key)
    defer { attacker.stop() }
    var known: [SequenceNumber: Decision] = [:]
    let end = SystemClock.uptime + .seconds(30)
    while known.count < count || stable == nil {
      try require(SystemClock.uptime < end, "the nodes sent only \(known.count) decisions")
      SystemClock.sleep(for: .milliseconds(100))
      for message in heard.withLock({ exchange(&$0, with: []) }) {
        if case .manifest(let manifest) = message { stable = manifest.body.certificate }
        if case .decision(let decision) = message, decision.body.sequence.rawValue <= count {
          known[decision.body.sequence] = decision.body
        }
      }
    }
    decisions = known.values.sorted { $0.sequence < $1.sequence }
  }

  // MARK: Attacks

  func attacks(in setting: Flood.Setting) -> [Attack] {
    let messages = StatementKind.allCases.compactMap(attack)
    let forwarded = Attack.ofClient(with: nil, in: setting, of: genesis)
      .filter { Flood(rawValue: $0.name)?.hasRequests == true || $0.name == "addresses" }
      .map { Attack(name: $0.name, purpose: .votes, connections: 1, frame: $0.frame) }
    let longest = [UInt8](repeating: 1, count: Bounds.frameBytes)
    let tiny = tinyOperations()
    return messages + forwarded + [
      Attack(name: "longest-frames", purpose: .bulk, connections: 1) { _ in longest },
      Attack(name: "tiny-operations", purpose: .bulk, connections: 1) { _ in tiny },
      Attack(name: "compact-pre-prepare", purpose: .bulk, connections: 1) { number in
        compactProposal(number, at: SequenceNumber(1 << 40)).encoded
      },
    ]
  }

  /// Nil for the kinds that only clients receive.
  private func attack(_ kind: StatementKind) -> Attack? {
    var latest = (view: View(0), header: decisions[0].block.header)
    var member = self
    guard let first = message(kind, 0, after: latest.header, in: 0) else { return nil }
    let isLarge = first.encoded.count > 4_096
    // Building these anew would only slow the attacker down.
    let repeated = [.newView, .decision, .chunk].contains(kind) ? first.encoded : nil
    var attack = Attack(name: kind.name, purpose: isLarge ? .bulk : .votes, connections: 1) {
      repeated ?? member.message(kind, $0, after: latest.header, in: latest.view)?.encoded ?? []
    }
    attack.hears = { message in
      if case .prePrepare(let new) = message { latest = (new.statement.view, new.body.header) }
      if case .manifest(let manifest) = message { member.stable = manifest.body.certificate }
    }
    return attack
  }

  /// `latest` is the last block that was proposed.
  private func message(
    _ kind: StatementKind, _ number: UInt64, after latest: BlockHeader, in view: View
  ) -> Message? {
    let executed = latest.height
    let later = ownView(after: view.advanced(by: 16 + number))
    let sequence = executed.advanced(by: 1 + number % genesis.parameters.window)
    let vote = sign(kind, view: later, sequence: sequence, digest: number.encodedDigest)
    switch kind {
    case .reply, .answer: return nil
    case .prePrepare:
      return .prePrepare(seal(kind, block(number, at: sequence), view: later, sequence: sequence))
    case .block:
      return .block(seal(kind, block(number, at: sequence), view: view, sequence: sequence))
    case .prepare: return .prepare(vote)
    case .commit: return .commit(vote)
    case .endorsement: return .endorsement(sign(kind, digest: number.encodedDigest))
    case .checkpoint:
      return .checkpoint(sign(kind, sequence: sequence, digest: vote.statement.digest))
    case .viewChange: return .viewChange(viewChange(for: later))
    case .newView:
      let body = NewViewBody(
        viewChanges: [viewChange(for: later).signed],
        proposals: Array(repeating: vote.signature, count: 30_000))
      return .newView(seal(kind, body, view: later))
    case .status: return status(executed: SequenceNumber(executed.distance(after: 8)))
    case .fetchBlock:
      return .fetchBlock(sign(kind, sequence: executed, digest: latest.digest))
    case .fetchRequests:
      let all = MissingRequests(indices: Array(0..<genesis.parameters.blockRequestLimit))
      return .fetchRequests(seal(kind, all, view: view, sequence: executed))
    case .fetchViewChanges:
      let name = ViewChangeQuery.Name(signer: 0, digest: vote.statement.digest)
      let query = ViewChangeQuery(wanted: Array(repeating: name, count: Bounds.wantedViewChanges))
      return .fetchViewChanges(seal(kind, query, view: view))
    case .decision:
      let largest = decisions.max { $0.block.footprint < $1.block.footprint } ?? decisions[0]
      return .decision(seal(kind, largest, sequence: largest.sequence))
    case .feed:
      var everything = Feed.Subscription(received: 0, limit: executed)
      everything.isRepeated = true
      return .feed(
        seal(kind, Feed(.subscribe(everything), by: key.publicKey), view: later, sequence: 0))
    case .fetchState:
      let pages = Array(
        repeating: stable?.summary.applicationRoot ?? .zero, count: Bounds.chunkPages)
      let query = StateQuery(pages: pages, knownEpoch: 0)
      return .fetchState(seal(kind, query, view: later, sequence: stable?.sequence ?? 0))
    case .manifest:
      let manifest = Manifest(lineage: [], certificate: stable)
      return .manifest(seal(kind, manifest, view: later, sequence: stable?.sequence ?? 0))
    case .chunk:
      let pages = Page([UInt8](repeating: 0xFF, count: StateMap.valueLimit)).map { [$0] } ?? []
      return .chunk(seal(kind, StateChunk(query: vote.statement.digest, pages: pages)))
    case .evidence:
      let commit = sign(.commit, sequence: 1, digest: decisions[0].block.digest)
      return .evidence(
        seal(kind, Evidence.omission(commit: commit, viewChange: viewChange(for: later))))
    }
  }

  // MARK: Parts

  /// A block with as many valid signatures as fit.
  private func block(_ number: UInt64, at sequence: SequenceNumber) -> Block {
    let count = Int(genesis.parameters.blockRequestLimit)
    let first = Int(number) * count % requests.count
    return block(with: Array(requests[first..<first + count]), at: sequence)
  }

  private func block(with requests: [Request], at sequence: SequenceNumber) -> Block {
    Block(
      height: sequence, previous: .zero, proposer: id, timestamp: genesis.timestamp, epoch: 0,
      requests: requests)
  }

  /// A proposal with many signatures to check, and one request to ask for.
  private func compactProposal(_ number: UInt64, at sequence: SequenceNumber) -> Message {
    let whole = block(number, at: sequence)
    let compact = CompactBlock(whole, including: Array(whole.requests.dropFirst()))
    return .compactPrePrepare(
      seal(.prePrepare, compact, view: ownView(after: 1_000), sequence: sequence))
  }

  /// A proposal that takes many times its size in memory.
  private func tinyOperations() -> [UInt8] {
    let request = Request(
      number: 1, expiry: 1, operations: Array(repeating: [1], count: Bounds.operations),
      signer: signer, chain: genesis.digest)
    let block = block(with: Array(repeating: request, count: 96), at: 1)
    return Message.prePrepare(seal(.prePrepare, block, view: ownView(after: 1_000), sequence: 1))
      .encoded
  }

  /// A valid view-change with nearly a window of locks.
  private func viewChange(for view: View) -> ViewChange {
    let locks = decisions.map { Lock.committed($0.certificate, $0.block.header) }
    return seal(.viewChange, ViewChangeBody(stable: nil, locks: locks), view: view)
  }

  private func status(executed: SequenceNumber) -> Message {
    .status(
      seal(.status, StatusBody(isChangingView: false, stable: 0, held: 0), sequence: executed))
  }

  private func ownView(after view: View) -> View {
    let members = genesis.members
    return sequence(first: view.next, next: \.next).first {
      members[members.leader(of: $0)].id == id
    } ?? view
  }

  private func sign(
    _ kind: StatementKind, view: View = 0, sequence: SequenceNumber = 0, digest: Digest
  ) -> SignedStatement {
    Statement(kind, epoch: 0, view: view, sequence: sequence, digest: digest)
      .signed(by: id, with: signer, chain: genesis.digest)
  }

  private func seal<Body>(
    _ kind: StatementKind, _ body: Body, view: View = 0, sequence: SequenceNumber = 0
  ) -> Sealed<Body> {
    Sealed(
      kind, body, epoch: 0, view: view, sequence: sequence, by: id, with: signer,
      chain: genesis.digest)
  }
}

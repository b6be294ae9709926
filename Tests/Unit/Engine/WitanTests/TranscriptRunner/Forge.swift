import WitanCrypto

@testable import Witan

/// Signs the messages that a faulty member can make of its own key and everything that was sent.
///
/// | after `forge r3 -> r1,r2` | message |
/// | --- | --- |
/// | `pre-prepare v0 B1'` | a proposal |
/// | `prepare v0 n1 B1`, `commit v0 n1 B1` | a vote; unknown words are invented digests |
/// | `checkpoint n4 S4` | a vote for a state |
/// | `view-change v1 stable=S4 locks=B1@v0,B2@v0` | damaged by `:weak`, `:forged`, `:as=B1'` |
/// | `new-view v1 of=r1@v1,r2@v1 proposes=B1 from=n4` | valid without `proposes`, `from` |
/// | `status v0 n3 stable=0 changing` | a status |
/// | `decision B1:weak`, `manifest S4:forged` | a decision or a certified state |
/// | `block B1`, `fetch-block n1 B1` | a block, or a request for one |
/// | `fetch-view-changes v1 r1@v1,r2@v1` | a request for view-changes |
/// | `fetch-state latest`, `fetch-state n4 S4` | a request for a state, or for its root pages |
/// | `chunk n4 S4 "junk"` | a false answer to the request for these pages |
///
/// `as=r2` names another signer, `epoch=1` another epoch, and `key=1` signs with a later key.
struct Forge {
  /// The known names, and those of invented digests.
  private(set) var names: Nomenclature
  let chain: Digest
  let signer: Signer
  /// The replica that the message names as its signer.
  let claimed: ReplicaID
  let epoch: Epoch

  private func seal<Body>(
    _ kind: StatementKind, _ body: Body, view: View = 0, sequence: SequenceNumber = 0
  ) -> Sealed<Body> {
    Sealed(
      kind, body, epoch: epoch, view: view, sequence: sequence, by: claimed, with: signer,
      chain: chain)
  }

  private func sign(
    _ kind: StatementKind, view: View = 0, sequence: SequenceNumber, digest: Digest
  ) -> SignedStatement {
    Statement(kind, epoch: epoch, view: view, sequence: sequence, digest: digest)
      .signed(by: claimed, with: signer, chain: chain)
  }

  private func view(_ words: inout Words) throws -> View { View(try words.number("v", "a view")) }

  private func sequence(_ words: inout Words) throws -> SequenceNumber {
    SequenceNumber(try words.number("n", "a sequence"))
  }

  /// The digest of a name, or an invented one for an unknown name.
  private mutating func digest(_ words: inout Words) throws -> Digest {
    let name = try words.take("a block or state")
    if let digest = names.digests[name] { return digest }
    let digest = SHA256.hash(Array(name.utf8))
    names.add(madeUp: digest, name)
    return digest
  }

  private func block(_ name: String) throws -> Block {
    guard let block = names.blocks[name] else {
      throw CommandError("expected a block that was seen, found \(name)")
    }
    return block
  }

  mutating func message(_ words: inout Words) throws -> Message {
    switch try words.take("a kind of message") {
    case "pre-prepare":
      let view = try view(&words)
      let block = try block(try words.take("a block"))
      let height = try words.option("at").map(Words.count).map { SequenceNumber($0) }
      return .prePrepare(
        seal(.prePrepare, block, view: view, sequence: height ?? block.header.height))
    case "prepare": return .prepare(try vote(.prepare, &words))
    case "commit": return .commit(try vote(.commit, &words))
    case "checkpoint":
      let sequence = try sequence(&words)
      return .checkpoint(sign(.checkpoint, sequence: sequence, digest: try digest(&words)))
    case "view-change": return .viewChange(try viewChange(&words))
    case "new-view": return .newView(try newView(&words))
    case "status":
      let view = try view(&words)
      let sequence = try sequence(&words)
      let stable = try words.option("stable").map(Words.count) ?? 0
      let body = StatusBody(
        isChangingView: words.flag("changing"), stable: SequenceNumber(stable), held: 0)
      return .status(seal(.status, body, view: view, sequence: sequence))
    case let kind: return try stateMessage(kind, &words)
    }
  }

  private mutating func stateMessage(_ kind: String, _ words: inout Words) throws -> Message {
    switch kind {
    case "decision":
      let decision = try decision(try words.take("a decided block"))
      return .decision(seal(.decision, decision, sequence: decision.sequence))
    case "manifest":
      let certificate = try checkpoint(try words.take("a certified state"))
      let manifest = Manifest(lineage: [], certificate: certificate)
      return .manifest(seal(.manifest, manifest, sequence: certificate.sequence))
    case "block":
      let block = try block(try words.take("a block"))
      return .block(seal(.block, block, sequence: block.header.height))
    case "fetch-view-changes":
      let view = try view(&words)
      let wanted = try viewChanges(try words.take("view-changes")).map {
        ViewChangeQuery.Name(signer: $0.signer, digest: $0.statement.digest)
      }
      return .fetchViewChanges(
        seal(.fetchViewChanges, ViewChangeQuery(wanted: wanted), view: view))
    case "fetch-block":
      let sequence = try sequence(&words)
      return .fetchBlock(sign(.fetchBlock, sequence: sequence, digest: try digest(&words)))
    case "fetch-state":
      if words.takes("latest") {
        return .fetchState(seal(.fetchState, StateQuery(knownEpoch: 0)))
      }
      let sequence = try sequence(&words)
      return .fetchState(seal(.fetchState, try query(&words), sequence: sequence))
    case "chunk":
      let sequence = try sequence(&words)
      let query = try query(&words)
      let page = Page([0xFF] + (try words.take("bytes")).utf8)
      let chunk = StateChunk(query: query.statementDigest, pages: page.map { [$0] } ?? [])
      return .chunk(seal(.chunk, chunk, sequence: sequence))
    default: throw CommandError("expected a kind of message, found \(kind)")
    }
  }

  /// The first query of a transfer of a certified state. Any other word is an invented page.
  private func query(_ words: inout Words) throws -> StateQuery {
    let name = try words.take("a state")
    let roots = names.checkpoints[name]?.summary.roots ?? [SHA256.hash(Array(name.utf8))]
    return StateQuery(pages: roots.reversed(), knownEpoch: 0)
  }

  private mutating func vote(_ kind: StatementKind, _ words: inout Words) throws -> SignedStatement
  {
    let view = try view(&words)
    let sequence = try sequence(&words)
    return sign(kind, view: view, sequence: sequence, digest: try digest(&words))
  }

  // MARK: Certificates

  private func spoiled(_ set: SignatureSet, _ how: String?) throws -> SignatureSet {
    switch how {
    case nil: return set
    case "weak":
      var seats = set.seats
      if let last = seats.last { seats.remove(last) }
      return SignatureSet(seats: seats, signatures: Array(set.signatures.dropLast()))
    case "forged":
      return SignatureSet(
        seats: set.seats, signatures: [Signature()] + set.signatures.dropFirst())
    case let how?: throw CommandError("expected weak or forged, found \(how)")
    }
  }

  private func split(_ name: String) -> (String, String?) {
    let parts = name.split(separator: ":", maxSplits: 1).map(String.init)
    return (parts[0], parts.count > 1 ? parts[1] : nil)
  }

  private func checkpoint(_ name: String) throws -> CheckpointCertificate {
    let (name, how) = split(name)
    guard let certificate = names.checkpoints[name] else {
      throw CommandError("expected a state that was certified, found \(name)")
    }
    return CheckpointCertificate(
      summary: certificate.summary, epoch: certificate.epoch,
      signatures: try spoiled(certificate.signatures, how))
  }

  private func decision(_ name: String) throws -> Decision {
    let (name, how) = split(name)
    guard let decision = names.decisions[name] else {
      throw CommandError("expected a block that was decided, found \(name)")
    }
    let certificate = decision.certificate
    if let how, how.hasPrefix("as=") {
      let block = try block(String(how.dropFirst(3)))
      return Decision(
        certificate: CommitCertificate(
          epoch: certificate.epoch, view: certificate.view, sequence: block.header.height,
          digest: block.digest, commits: certificate.commits), block: block)
    }
    return Decision(
      certificate: CommitCertificate(
        epoch: certificate.epoch, view: certificate.view, sequence: certificate.sequence,
        digest: certificate.digest, commits: try spoiled(certificate.commits, how)),
      block: decision.block)
  }

  private func lock(_ name: String) throws -> Lock {
    let (name, how) = split(name)
    guard case .prepared(let certificate)? = names.locks[name] else {
      throw CommandError("expected a prepared block such as B1@v0, found \(name)")
    }
    var header = certificate.header
    var prepares = certificate.prepares
    var view = certificate.view
    if let how, how.hasPrefix("as=") {
      header = try block(String(how.dropFirst(3))).header
    } else if let how, how.hasPrefix("view=") {
      view = View(try Words.count(String(how.dropFirst(5))))
    } else {
      prepares = try spoiled(prepares, how)
    }
    return .prepared(
      PreparedCertificate(
        header: header, epoch: certificate.epoch, view: view, proposal: certificate.proposal,
        prepares: prepares))
  }

  private func viewChange(_ words: inout Words) throws -> ViewChange {
    let view = try view(&words)
    let stable = try words.option("stable").map { try checkpoint($0) }
    let locks = try words.option("locks")?.split(separator: ",").map { try lock(String($0)) }
    return seal(
      .viewChange, ViewChangeBody(stable: stable, locks: locks ?? []), view: view,
      sequence: stable?.sequence ?? 0)
  }

  private func newView(_ words: inout Words) throws -> NewView {
    let view = try view(&words)
    let changes = try viewChanges(words.option("of") ?? "")
    let selection = Selection(of: changes, chain: chain)
    let named = try words.option("proposes")?.split(separator: ",")
      .filter { $0 != "nothing" }.map { try block(String($0)).header }
    let base = try words.option("from").map { text in
      SequenceNumber(try Words.count(String(text.dropFirst())))
    }
    let proposals = (named ?? selection.headers).map { header in
      selection.proposal(of: header, epoch: epoch, view: view)
        .signed(by: claimed, with: signer, chain: chain).signature
    }
    return seal(
      .newView, NewViewBody(viewChanges: changes.map(\.signed), proposals: proposals), view: view,
      sequence: base ?? selection.base)
  }

  private func viewChanges(_ list: String) throws -> [ViewChange] {
    try list.split(separator: ",").map { name in
      guard let change = names.viewChanges[String(name)] else {
        throw CommandError("expected a view-change such as r1@v1, found \(name)")
      }
      return change
    }
  }
}

extension ScriptedNetwork {
  /// `forge r3 -> r1,r2 <message>`: a message made with a member's key arrives at once.
  mutating func forge(_ words: inout Words) throws {
    let sender = try words.replica()
    try words.expect("->")
    let targets =
      words.takes("all")
      ? cluster.nodes.map(\.id).filter { $0 != sender } : try words.replicas()
    let version = try words.option("key").map(Words.count) ?? 0
    let epoch = try words.option("epoch").map(Words.count) ?? 0
    let claimed = try words.option("as").map { text in
      var words = try Words(text)
      return try words.replica()
    }
    var forge = Forge(
      names: names, chain: cluster.chain, signer: signer(of: sender, version: version),
      claimed: claimed ?? sender, epoch: Epoch(epoch))
    let message = try forge.message(&words)
    names = forge.names
    for target in targets {
      let envelope = ManualCluster.Envelope(
        message: message, from: Int(sender.rawValue), to: try index(of: target))
      history.append(envelope)
      deliver(envelope)
    }
  }
}

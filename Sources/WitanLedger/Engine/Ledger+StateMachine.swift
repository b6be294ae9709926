import Witan
import WitanProofs

/// The ledger as a replicated application.
extension Ledger: StateMachine {
  /// Whether all operations of a request are valid ledger operations. A request may contain one
  /// attribution, because verifying a ring of 100 keys takes as long as hundreds of signatures.
  /// Claims must be proved, and denounced votes must have been for invalid blocks; both are judged
  /// here, on arrival and before a vote. The voter's signature is verified on execution, because
  /// validators' keys are part of a state that a lagging replica may not have yet.
  public func admits(_ request: Request) -> Bool {
    guard let operations = try? Self.operations(of: request),
      operations.count(where: \.isAttribution) <= 1
    else { return false }
    let claims = operations.compactMap(\.claim)
    let votes = operations.compactMap(\.denounced)
    guard !claims.isEmpty || !votes.isEmpty else { return true }
    guard let examiner = network?.examiner, examiner.jointFault(in: [request]) == nil else {
      return false
    }
    return examiner.examine(claims).verdict == .valid
      && votes.allSatisfy { (try? $0.verifyBlock(examiner)) != nil }
  }

  /// Checks the rules for a block as a whole: no conflicting claims, and no more than the block's
  /// budget. Each request was checked by ``admits(_:)``.
  public func validate(_ block: Block) -> Verdict {
    let fault = network?.examiner?.jointFault(in: block.requests)
    return fault.map { .invalid($0.reason) } ?? .valid
  }

  /// Requests with claims are proposed by descending difficulty.
  public var queue: ClaimQueue {
    ClaimQueue(blockBudget: network?.examiner?.rules.blockBudget ?? .max)
  }

  /// The difficulty of a request's claims, and the budget needed to judge it.
  public func weigh(_ request: Request) -> ClaimQueue.Weight {
    guard let examiner = network?.examiner, let claims = try? examiner.claims(of: [request]) else {
      return ClaimQueue.Weight()
    }
    let rulings = claims.isEmpty ? [] : examiner.adjudicator.rulings(on: claims.map(\.claim))
    var weight = ClaimQueue.Weight(claims, rulings)
    let budget = examiner.budget(ofDenounced: [request])
    // A denunciation proves no claim, but uses the block's budget too.
    if budget > 0 { weight.difficulty = max(1, weight.difficulty) }
    weight.budget += budget
    return weight
  }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    prepare(for: requests, in: header)
  }

  /// Runs a request and returns its ``LedgerReceipt``.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    perform(request, in: header).bytes
  }

  /// Commits the block's changes to the tree. If the state can't be read, nothing changes; a host
  /// that reads the state from disk must watch its ``NodeSource`` for errors and must not sign the
  /// resulting state.
  public mutating func end(_ header: BlockHeader) { try? finish(header) }

  public var image: LedgerImage { LedgerImage(tree) }

  public var snapshot: [UInt8] { (try? tree.flattened()) ?? [] }

  public mutating func restore(_ snapshot: [UInt8]) throws {
    self = try Ledger(tree: MerkleTree(flattened: snapshot), network: network)
  }

  public mutating func restore(chunks: [[UInt8]]) throws {
    self = try Ledger(tree: MerkleTree(pieces: chunks), network: network)
  }

  /// The record at the queried ``StateKey``: a 1 and the record, or a 0 if there is none.
  public func answer(_ query: [UInt8]) -> [UInt8] {
    guard let key = try? StateKey(decoding: query) else { return [] }
    return (try? Self.answer(to: key, from: tree)) ?? []
  }

  static func answer(to key: StateKey, from tree: MerkleTree) throws(TreeFault) -> [UInt8] {
    try tree.value(of: key.digest).map { [1] + $0 } ?? [0]
  }

  public func prove(_ query: [UInt8], in image: LedgerImage) -> ProvedAnswer? {
    guard let key = try? StateKey(decoding: query),
      let answer = try? Self.answer(to: key, from: image.tree),
      let proof = try? image.tree.proof(of: [key.digest])
    else { return nil }
    return ProvedAnswer(answer: answer, proof: proof.encoded)
  }

  /// Accepts an answer only if the proof shows it at the queried key under the certified root.
  public static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under state: CheckpointSummary
  ) throws(Unproved) {
    guard try answer == self.answer(to: query, provedBy: proof, under: state.applicationRoot) else {
      throw .otherAnswer
    }
  }

  static func answer(
    to query: [UInt8], provedBy proof: [UInt8], under root: Digest
  ) throws(Unproved) -> [UInt8] {
    let key: StateKey
    let shown: TreeProof
    do throws(Malformed) {
      key = try StateKey(decoding: query)
      shown = try TreeProof(decoding: proof)
    } catch { throw .malformed(error) }
    do throws(TreeFault) {
      return try shown.value(of: key.digest, under: root).map { [1] + $0 } ?? [0]
    } catch { throw .irrelevant("the proof") }
  }

  /// The record in an answer; nil if there is none or the answer is malformed.
  public static func record(in answer: [UInt8]) -> Record? {
    guard answer.first == 1 else { return nil }
    return try? Record(decoding: Array(answer.dropFirst()))
  }
}

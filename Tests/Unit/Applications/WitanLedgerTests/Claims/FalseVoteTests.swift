import Testing
import Witan
import WitanCrypto
import WitanProofs

@testable import WitanLedger

struct FalseVoteTests {
  private let authority = SimulatedAuthority(seed: 1)
  private let genesis: Genesis
  private let examiner: BlockExaminer
  private var verifier: Verifier { Verifier(genesis: genesis, scheme: examiner.scheme) }

  init() throws {
    let authority = authority
    genesis = try Genesis(
      name: "proofs",
      members: (0..<4).map {
        Member(id: ReplicaID(UInt32($0)), key: authority.signer(UInt64($0)).publicKey)
      })
    examiner = BlockExaminer(
      rules: ProofRules(), chain: genesis.digest, scheme: .simulated(authority))
  }

  private func block(_ script: String) throws -> Block {
    try block(of: [[script]])
  }

  private func vote(
    _ kind: StatementKind, for block: Block, by id: UInt32, signer: UInt64? = nil,
    sequence: SequenceNumber = 5
  ) -> FalseVote {
    let statement = Statement(kind, epoch: 0, view: 2, sequence: sequence, digest: block.digest)
    let signed = statement.signed(
      by: ReplicaID(id), with: authority.signer(signer ?? UInt64(id)), chain: genesis.digest)
    let claim = try? examiner.claims(of: block.requests).first?.claim
    return FalseVote(
      vote: signed, block: BlockExcerpt(block, at: [0]),
      counterexample: claim.map { .init(to: $0, values: []) })
  }

  private func fault(_ vote: FalseVote) -> FalseVote.VerificationError? {
    do throws(FalseVote.VerificationError) {
      _ = try vote.verify(by: verifier, examiner)
      return nil
    } catch { return error }
  }

  @Test func `a vote for an invalid block is valid evidence`() throws {
    let invalid = try block("(assert true)")
    for kind in [StatementKind.prePrepare, .prepare] {
      let evidence = vote(kind, for: invalid, by: 2)
      let read = try FalseVote(decoding: evidence.encoded)
      #expect(read == evidence)
      #expect(read.culprit == 2)
      #expect(try read.verify(by: verifier, examiner) == .claim(0, .refuted))
    }
  }

  @Test func `other votes aren't evidence`() throws {
    let invalid = try block("(assert true)")
    #expect(fault(vote(.prepare, for: try block("(assert false)"), by: 2)) == .validBlock)
    #expect(fault(vote(.commit, for: invalid, by: 2)) == .noVote(.commit))
    #expect(fault(vote(.prepare, for: invalid, by: 2, signer: 3)) == .badSignature)
    #expect(fault(vote(.prepare, for: invalid, by: 7)) == .notMember(7))
    #expect(fault(vote(.prepare, for: invalid, by: 2, sequence: 6)) == .otherBlock)
    let other = FalseVote(
      vote: vote(.prepare, for: invalid, by: 2).vote,
      block: BlockExcerpt(try block("(assert (= 1 1))"), at: [0]))
    let nothingShown = FalseVote(
      vote: vote(.prepare, for: invalid, by: 2).vote, block: BlockExcerpt(invalid, at: []))
    #expect(fault(nothingShown) == .validBlock)
    #expect(fault(other) == .otherBlock)
  }

  @Test(arguments: [
    ("(declare-const x Int)(declare-const open Real)(assert (not (> x 0)))", true),
    ("(declare-const |a b| Real)(assert (= (* 3 |a b|) (- 1)))", true),
    ("(declare-fun f (Int) Int)(assert (< (f 1) (f 2)))", true),
    ("(declare-const a (Array Int Int))(assert (< (select a 1) (select a 2)))", true),
    ("(declare-const b (_ BitVec 8))(assert (bvult (bvadd b #x01) b))", true),
    ("(assert (= (div 1 0) 7))", false), ("(assert (forall ((x Int)) (>= (abs x) 0)))", false),
    ("(set-option :new-in-another-release true)(assert false)", false),
  ])
  func `a refusal is evidence only with a counterexample, which needs no solver`(
    _ script: String, _ isEvidence: Bool
  ) throws {
    let refused = try block(script)
    var detector = FalseVoteDetector()
    let signed = vote(.prepare, for: refused, by: 1).vote
    _ = detector.record(signed)
    let found = detector.refuse(refused, examiner, asking: Z3Solver())
    #expect(found.count == (isEvidence ? 1 : 0))
    for evidence in found { _ = try evidence.verify(by: verifier, examiner) }
    #expect(fault(FalseVote(vote: signed, block: BlockExcerpt(refused, at: [0]))) == .validBlock)
  }

  @Test func `a claim without endorsements is evidence, even if it is true`() throws {
    let partly = try block(of: [["(assert false)"], ["(assert false)"]], endorsed: 1)
    let signed = vote(.prePrepare, for: partly, by: 0).vote
    var detector = FalseVoteDetector()
    _ = detector.record(signed)
    let found = detector.refuse(partly, examiner, asking: Rulings())
    let evidence = try #require(found.first)
    #expect(try FalseVote(decoding: evidence.encoded).verify(by: verifier, examiner) == .unendorsed)
    #expect(fault(FalseVote(vote: signed, block: BlockExcerpt(partly, at: [0]))) == .validBlock)
  }

  /// A block with one request per list of scripts, and with endorsements of the first `endorsed` ones.
  private func block(of requests: [[String]], spends: [Spend] = [], endorsed: Int = .max) throws
    -> Block
  {
    let author = authority.signer(9)
    let all = try requests.enumerated().map { number, scripts in
      Request(
        number: UInt64(number), expiry: 9,
        operations: try scripts.enumerated().map { place, script in
          SignedClaim(
            try Claim("c\(number).\(place)", script: Array(script.utf8), spends: spends),
            author: author, chain: genesis.digest
          ).encoded
        }, signer: author, chain: genesis.digest)
    }
    let endorsements = all.prefix(endorsed).map {
      Statement.endorsement(of: $0.digest, in: 0, at: 1).signed(
        by: 0, with: authority.signer(0), chain: genesis.digest)
    }
    return Block(
      height: 5, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: all,
      endorsements: endorsements)
  }

  @Test func `evidence contains only the requests that are to blame`() throws {
    let (good, bad) = ("(assert false)", "(assert true)")
    let refuted = try block(of: [[good, good], [good], [good, bad], [good]])
    var detector = FalseVoteDetector()
    _ = detector.record(vote(.prepare, for: refuted, by: 1).vote)
    #expect(detector.refuse(refuted, examiner, asking: Z3Solver()).map(\.block?.indexes) == [[2]])
    let coin = Spend(owner: authority.signer(9).publicKey, thing: SHA256.hash([1]))
    let conflicting = try block(of: [[good], [good]], spends: [coin])
    #expect(examiner.findFormalError(in: conflicting.requests)?.indexes == [0, 1])
    let rubbish = Request(
      number: 7, expiry: 9, operations: [[1, 2, 3]], signer: authority.signer(9),
      chain: genesis.digest)
    let unreadable = try block(of: [[good], [good]]).requests + [rubbish]
    #expect(examiner.findFormalError(in: unreadable)?.indexes == [2])
    #expect(try examiner.findFormalError(in: block(of: [[good]]).requests) == nil)
  }

  @Test func `an excerpt can be decoded only if it matches the block's header`() throws {
    let whole = try block(of: [["(assert false)"], ["(assert true)"], ["(assert (= 1 2))"]])
    let excerpt = BlockExcerpt(whole, at: [2, 0, 9])
    #expect(excerpt.indexes == [0, 2])
    #expect(excerpt.requests == [whole.requests[0], whole.requests[2]])
    let bytes = excerpt.encoded
    #expect(try BlockExcerpt(decoding: bytes) == excerpt)
    for index in bytes.indices {
      var other = bytes
      other[index] ^= 1
      // A changed header belongs to another block, for which there is no vote.
      guard let read = try? BlockExcerpt(decoding: other) else { continue }
      #expect(read.header.digest != whole.digest)
    }
    for end in bytes.indices {
      #expect(throws: FormatError.self) { try BlockExcerpt(decoding: Array(bytes[..<end])) }
    }
  }

  @Test func `a vote and a refusal yield evidence in any order, with bounded memory`()
    throws
  {
    let invalid = try block("(assert true)")
    let early = vote(.prePrepare, for: invalid, by: 0).vote
    let late = vote(.prepare, for: invalid, by: 1).vote
    var watch = FalseVoteDetector()
    #expect(watch.record(early) == nil)
    #expect(watch.refuse(invalid, examiner, asking: Z3Solver()).map(\.culprit) == [0])
    #expect(watch.refuse(invalid, examiner, asking: Z3Solver()).isEmpty, "it is reported once")
    #expect(watch.record(late)?.culprit == 1)
    #expect(watch.record(vote(.commit, for: invalid, by: 2).vote) == nil)
    #expect(
      try watch.refuse(block("(assert false)"), examiner, asking: Z3Solver()).isEmpty,
      "its claims hold")
    var full = FalseVoteDetector()
    #expect(full.record(early) == nil)
    let other = try vote(.prepare, for: block("(assert false)"), by: 3).vote
    for _ in 0..<FalseVoteDetector.limits.votes { _ = full.record(other) }
    #expect(full.refuse(invalid, examiner, asking: Z3Solver()).isEmpty, "the vote was forgotten")
    for number in 0..<FalseVoteDetector.limits.blocks {
      #expect(full.record(late) != nil)
      _ = try full.refuse(block("(assert (>= \(number) 0))"), examiner, asking: Z3Solver())
    }
    #expect(full.record(late) == nil, "the refusal was forgotten")
  }
}

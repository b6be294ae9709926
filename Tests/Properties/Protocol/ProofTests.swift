import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanLedgerTesting
import WitanProofs
import WitanPropertyKit

/// The promises of claims and their verification.
struct ProofTests {
  private static let words = ["proved", "proved", "proved", "refuted", "undecided", "rejected"]

  /// Requirement P1.
  @Test(.cases(100)) func `every proof of a block is verified before a replica takes part`() {
    property { draw in
      var application = try ClaimApplication()
      var requests: [Request] = []
      var claims: [SignedClaim] = []
      for _ in 0..<draw.integer(in: 1...4) {
        let bundle = try (0..<draw.integer(in: 1...4)).map { index in
          let word = draw.pick(Self.words) ?? "proved"
          return try application.claim("\(word) \(claims.count + index)")
        }
        claims += bundle
        requests.append(application.request(bundle))
      }
      let isValid = claims.allSatisfy { $0.claim.title.hasPrefix("proved") }
      draw.cover(atLeast: 0.05, "all are proved", when: isValid)
      draw.cover(atLeast: 0.3, "one isn't", when: !isValid)
      try expectEqual(application.verdict(on: application.block(requests)) == .valid, isValid)
      if isValid {
        try expectEqual(Set(application.solver.asked), Set(claims.map(\.claim)))
      }
    }
  }

  /// Pigeonhole problems, which get harder with each pigeon.
  private static let crowds = Result { try (2...5).map { Z3Solver().ruling(on: try pigeons($0)) } }

  /// Requirement P4.
  @Test(.cases(100)) func `difficulty grows with the solver's work`() {
    property { draw in
      let crowds = try Self.crowds.get()
      let smaller: Int = draw.integer(in: 0...crowds.count - 2)
      let (less, more) = (crowds[smaller], crowds[smaller + 1])
      try expect(less.isProved && more.isProved)
      try expect(less.resources < more.resources)
      try expect(less.difficulty < more.difficulty)
      let work = (draw.integer(in: 0...UInt64(1) << 40), draw.integer(in: 0...UInt64(1) << 40))
      let size = draw.integer(in: 0...100_000)
      let worth = (
        Ruling(.proved, resources: work.0, size: size).difficulty,
        Ruling(.proved, resources: work.1, size: size).difficulty
      )
      try expectEqual(worth.0 < worth.1, work.0 < work.1)
      try expectEqual(Ruling(.undecided(.overBudget), resources: work.0).difficulty, 0)
    }
  }

  private static func pigeons(_ holes: Int) throws -> Claim {
    var lines = (0...holes).flatMap { pigeon in
      (0..<holes).map { "(declare-const p\(pigeon)_\($0) Bool)" }
    }
    for pigeon in 0...holes {
      lines.append("(assert (or \((0..<holes).map { "p\(pigeon)_\($0)" }.joined(separator: " "))))")
      for other in 0..<pigeon {
        lines += (0..<holes).map { "(assert (not (and p\(pigeon)_\($0) p\(other)_\($0))))" }
      }
    }
    return try Claim("pigeons", script: Array(lines.joined(separator: "\n").utf8))
  }

  /// Requirement P5.
  @Test(.cases(100)) func `a false verification is rejected, recorded and costs stake`() {
    property { draw in
      var application = try ClaimApplication()
      let word = draw.pick(Self.words + ["refuted", "refuted"]) ?? "refuted"
      let good = try application.claim("proved 1")
      let block = application.block([
        application.request([good]),
        application.request([try application.claim("\(word) 2"), try application.claim("proved 3")]
        ),
      ])
      // Correct solvers may differ in what they leave open or reject.
      let isFalse = word == "refuted"
      draw.cover(atLeast: 0.2, "it is false", when: isFalse)
      let voter = draw.integer(in: UInt32(0)...3)
      let vote = application.vote(draw.chance(0.5) ? .prepare : .prePrepare, for: block, by: voter)
      // The vote may arrive before or after the rejection.
      var watch = FalseVoteDetector()
      var proofs: [FalseVote] = []
      if draw.chance(0.5) { proofs += watch.record(vote).map { [$0] } ?? [] }
      if application.verdict(on: block) != .valid {
        proofs += watch.refuse(block, application.examiner, asking: application.solver)
      }
      if proofs.isEmpty { proofs += watch.record(vote).map { [$0] } ?? [] }
      try expectEqual(proofs.map(\.culprit), isFalse ? [ReplicaID(voter)] : [])
      guard let proof = proofs.first else { return }
      let carried = try FalseVote(decoding: proof.encoded)
      try expectEqual(carried.requests.count, 1)
      let operation = LedgerOperation.denounce(carried)
      try expect(application.ledger.deployment.admits(application.request([operation])))
      try expectEqual(try application.execute([operation]), [.done])
      try expectEqual(
        try application.ledger.validator(ReplicaID(voter))?.stake, .tokens(9_500))
      try expectEqual(
        application.events,
        [.slashed(validator: ReplicaID(voter), offence: .falseVote, amount: .tokens(500))])
      try expectEqual(try application.execute([operation]), [.refused(.punished, operation: 0)])
    }
  }

  /// Requirement P21.
  @Test(.cases(100)) func `what is proved waits for a block, and what isn't is declined`() {
    property { draw in
      var application = try ClaimApplication()
      var waiting: Set<Digest> = []
      for number in 0..<draw.integer(in: 1...12) {
        let word = draw.pick(Self.words) ?? "proved"
        let request = application.request([
          try application.claim("\(word) \(draw.integer(in: 1...99)) \(number)")
        ])
        switch application.respond(to: .offer(request)) {
        case .proved(request.digest)?:
          waiting.insert(request.digest)
          application.respond(to: .offer(request))
          application.respond(to: .returned([request]))
        case .declined(request.digest, _, _, _)?: break
        default: try expect(false)
        }
        try expectEqual(waiting.contains(request.digest), word == "proved")
      }
      var seen: Set<Digest> = []
      while case .assembled(let digests)? = application.respond(
        to: .assemble(count: draw.integer(in: 1...4), bytes: 1 << 20)),
        !digests.isEmpty
      {
        try expect(seen.isDisjoint(with: digests))
        seen.formUnion(digests)
      }
      try expectEqual(seen, waiting)
    }
  }

  /// Requirements P23 and P30.
  @Test(.cases(100))
  func `no proof without all its signatures is checked, let alone voted for`() {
    property { draw in
      var application = try ClaimApplication()
      let chosen = draw.integer(in: 0...4)
      var claim = try application.claim("proved 1", parties: [30, 31])
      switch chosen {
      case 0: claim = try application.claim("proved 1", parties: [30, 31], signed: [30])
      case 1:
        claim = SignedClaim(
          claim.claim, author: application.authority.signer(21).publicKey,
          signature: claim.signature,
          countersignatures: claim.countersignatures)
      case 2:
        claim = SignedClaim(
          try application.claim("proved 2", parties: [30, 31]).claim, author: claim.author,
          signature: claim.signature, countersignatures: claim.countersignatures)
      case 3:
        let coin = Spend(owner: application.authority.signer(40).publicKey, thing: SHA256.hash([1]))
        claim = try application.claim("proved 1", spends: [coin])
      default: break
      }
      let isSigned = chosen == 4
      let request = application.request([claim])
      let isAdmitted =
        if case .proved? = application.respond(to: .offer(request)) {
          true
        } else {
          false
        }
      try expectEqual(isAdmitted, isSigned)
      try expectEqual(application.verdict(on: application.block([request])) == .valid, isSigned)
      try expectEqual(application.solver.asked.isEmpty, !isSigned)
    }
  }

  @Test(.cases(100)) func `a refusal isn't final if a larger claim budget lifts it`() {
    property { draw in
      var application = try ClaimApplication()
      let word = draw.pick(Self.words) ?? "proved"
      let claim = try application.claim("\(word) 1", budget: draw.integer(in: 1...2_000))
      let offer = Question.offer(application.request([claim]))
      guard case .declined(_, _, let isFinal, _)? = application.respond(to: offer) else { return }
      application.host.parameters.claimBudget = 2_000
      guard case .proved? = application.respond(to: offer) else { return }
      try expect(!isFinal)
    }
  }

  /// Requirement P25.
  @Test(.cases(100)) func `the most difficult proof is proposed first`() {
    property { draw in
      var application = try ClaimApplication()
      var worth: [Digest: Int] = [:]
      for number in 0..<draw.integer(in: 2...20) {
        let difficulty = draw.integer(in: 1...1_000_000)
        let request = application.request([
          try application.claim("proved \(difficulty) \(number + 1_000)")
        ])
        worth[request.digest] = difficulty
        application.respond(to: .offer(request))
        application.respond(to: .returned([request]))
      }
      guard
        case .assembled(let order)? = application.respond(
          to: .assemble(count: 64, bytes: 1 << 20))
      else { return try expect(false) }
      let difficulties = order.compactMap { worth[$0] }
      try expectEqual(difficulties, worth.values.sorted(by: >))
    }
  }

  /// Requirement E-S1.
  @Test(.cases(100)) func `to E-S4 generated values are valid exactly if they should be`() {
    property { draw in
      let isValid = draw.chance(0.5)
      let block = try draw(.proofBlocks(valid: isValid))
      try expectEqual(block.claims.allSatisfy { $0.solveInThisProcess().isProved }, isValid)
      let (transition, ruling) = try (draw(.transitions(conserving: isValid)), draw(.rulings))
      try expectEqual((try? transition.check(on: .zero)) != nil, isValid)
      try expectEqual(try Ruling(decoding: ruling.encoded), ruling)
      try expect(try draw(.peerRecords).isAuthentic(.ed25519, network: .zero))
    }
  }
}

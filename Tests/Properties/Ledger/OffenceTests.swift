import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs
import WitanPropertyKit

/// Penalties for false votes, and for nothing else.
struct OffenceTests {
  /// Requirement P5.
  @Test(.cases(150)) func `a false verification is rejected and recorded`() {
    property { draw in
      var fixture = try LedgerFixture(stakes: Array(repeating: .tokens(2_000), count: 7))
      let order = draw.shuffled(Array(0..<7))
      let attackers = Set(draw.shuffled(order).prefix(draw.integer(in: 1...2)))
      let outcome = ClaimOutcome(
        claim: try fixture.proveClaim(), .proved, difficulty: draw.integer(in: 1...1_000_000))
      let verdicts = fixture.verdicts(outcome, by: order, attackers: attackers)
      #expect(
        try fixture.ask(LedgerFixture.person(0), .settle(VerdictCertificate(verdicts))) == .done)
      guard case .claim(let settled)? = try fixture.ledger.record(.claim(outcome.claim)) else {
        Issue.record("the claim isn't settled")
        return
      }
      #expect(settled.outcome == outcome)
      for attacker in attackers {
        let id = ReplicaID(UInt32(attacker))
        #expect(
          fixture.events.contains {
            if case .outvoted(let validator, _) = $0 { validator == id } else { false }
          })
        #expect(try fixture.validator(attacker).accuracy.correct == 0)
      }
    }
  }

  /// Requirement P16.
  @Test(.cases(150)) func `false verification costs stake`() {
    property { draw in
      var economy = Economy()
      economy.falseVotePenalty = draw.integer(in: 1...10_000)
      economy.whistleblowerShare = draw.integer(in: 0...10_000)
      economy.reportDelay = .microseconds(1)
      economy.forfeit = draw.chance(0.5) ? .burnt : .redistributed
      var fixture = try LedgerFixture(
        stakes: (0..<4).map { _ in
          Amount(draw.integer(in: 1_000_000_000...1_300_000_000))
        }, economy: economy)
      let attacker = draw.integer(in: 0...3)
      let report = LedgerOperation.denounce(
        try fixture.falseVote(of: attacker, isStatement: draw.chance(0.5)))
      let informer = LedgerFixture.person(1)
      let (stake, purse) = (try fixture.validator(attacker).stake, try fixture.balance(informer))
      _ = try fixture.ask(
        informer, fixture.ledger.deposit(for: report, by: informer.publicKey))
      #expect(try fixture.ask(informer, report) == .done)
      let taken = stake.share(economy.falseVotePenalty, of: 10_000)
      let rate = economy.falseVotePenalty * economy.whistleblowerShare
      let share = try stake.minus(taken).share(rate, of: 100_000_000)
      #expect(try fixture.validator(attacker).stake == stake.minus(taken).minus(share))
      #expect(try fixture.validator(attacker).slashed == taken.plus(share))
      #expect(try fixture.balance(informer) == purse.plus(share))
      let supply = try fixture.ledger.supply()
      #expect(try supply.burnt.plus(supply.pool) == taken)
      // A second report has no effect.
      #expect(
        try fixture.ask(LedgerFixture.person(2), report)
          == .refused(.punished, operation: 0))
      #expect(try fixture.imbalance() == 0)
    }
  }

  /// Requirements P16 and P34.
  @Test(.cases(50))
  func `T11 false votes and statements cost stake once in a term, and never the seat`() {
    property { draw in
      let economy = Economy()
      var fixture = try LedgerFixture(stakes: Array(repeating: economy.minimumStake, count: 4))
      let (term, now) = (3_600, 10 * 3_600 + draw.integer(in: 0...3_599))
      fixture.skip(seconds: UInt64(now - 1))
      var terms: Set<Int> = []
      for second in now..<now + 8 {
        let time = now + draw.integer(in: -2 * term...term / 2)
        let isStatement = draw.chance(0.5)
        let vote = try fixture.falseVote(
          of: 1, at: Timestamp(since1970: .seconds(time)), isStatement: isStatement)
        let isInTime = (-600...term + 900 + (isStatement ? 600 : 0)).contains(second - time)
        let isDue = isInTime && terms.insert(time / term).inserted
        #expect((try fixture.ask(LedgerFixture.person(0), .denounce(vote)) == .done) == isDue)
      }
      let culprit = try fixture.validator(1)
      #expect(culprit.accuracy.count == terms.count && culprit.accuracy.correct == 0)
      #expect((culprit.stake < economy.minimumStake) == !terms.isEmpty)
      #expect(fixture.ledger.nextMembers?.count ?? 4 == 4)
      draw.cover(atLeast: 0.3, "it was punished for two terms", when: terms.count > 1)
    }
  }

  /// Requirement P17.
  @Test(.cases(100)) func `below the minimum stake no part is taken`() {
    property { draw in
      let minimum = Economy().minimumStake.units
      let stakes = (0..<7).map { index in
        Amount(index < 5 ? minimum + 1 : minimum)
      }
      var fixture = try LedgerFixture(stakes: stakes)
      let poor = draw.integer(in: 0...6)
      let id = ReplicaID(UInt32(poor))
      let taken = Amount(draw.integer(in: 1...minimum))
      #expect(
        try fixture.ask(LedgerFixture.owner(poor), .unstake(id, amount: taken)) == .done)
      let isBelow = try fixture.validator(poor).stake < fixture.first.economy.minimumStake
      draw.cover(atLeast: 0.5, "a validator has less than the minimum", when: isBelow)
      let outcome = ClaimOutcome(claim: try fixture.proveClaim(), .proved, difficulty: 1_000)
      let all = VerdictCertificate(fixture.verdicts(outcome, by: Array(0..<7)))
      let receipt = try fixture.ask(LedgerFixture.person(0), .settle(all))
      #expect(receipt == (isBelow ? .refused(.notMember, operation: 0) : .done))
      let members = try #require(fixture.ledger.nextMembers)
      #expect(members.contains { $0.id == id } == !isBelow)
      fixture.epoch = 1
      try fixture.block([])
      #expect(try fixture.ledger.epochMembers() == EpochMembers(epoch: 1, members: members))
    }
  }

  /// Requirement P19.
  @Test(.cases(100)) func `offline costs no stake`() {
    property { draw in
      var fixture = try LedgerFixture(drawing: &draw)
      let silent = draw.integer(in: 0...fixture.seats - 1)
      let stake = try fixture.validator(silent).stake
      try fixture.live(&draw, blocks: draw.integer(in: 1...6), silent: [silent])
      let validator = try fixture.validator(silent)
      #expect(validator.stake == stake && validator.slashed == 0 && validator.earned == 0)
      #expect(validator.accuracy == Accuracy())
      let others = try (0..<fixture.seats).filter { try fixture.validator($0).slashed > 0 }
      draw.cover(atLeast: 0.1, "another validator was punished", when: !others.isEmpty)
    }
  }

  /// Requirement P30.
  @Test(.cases(100)) func `unsigned or badly signed words change nothing`() {
    property { draw in
      var fixture = try LedgerFixture(drawing: &draw)
      let settled = ClaimOutcome(claim: try fixture.proveClaim(), .proved, difficulty: 5)
      let by = Array(0..<fixture.seats)
      _ = try fixture.ask(
        LedgerFixture.person(0), .settle(VerdictCertificate(fixture.verdicts(settled, by: by))))
      let culprit = draw.integer(in: 0...fixture.seats - 1)
      let id = ReplicaID(UInt32(culprit))
      func spoilt(_ signature: Signature) throws -> Signature {
        var bytes = signature.bytes
        if draw.chance(0.2) {
          bytes = Array(repeating: 0, count: 64)
        } else {
          bytes[draw.integer(in: 0...63)] ^= 1 << draw.integer(in: UInt8(0)...7)
        }
        return try #require(Signature(bytes: bytes))
      }
      let open = ClaimOutcome(claim: try fixture.proveClaim(), .proved, difficulty: 7)
      var verdicts = fixture.verdicts(open, by: by)
      let good = verdicts[culprit]
      verdicts[culprit] = SignedOutcome(good.outcome, by: id, signature: try spoilt(good.signature))
      let real = try fixture.falseVote(of: culprit)
      let vote = SignedStatement(
        statement: real.vote.statement, signer: id, signature: try spoilt(real.vote.signature))
      let lie = FalseVote(
        vote: vote, block: try #require(real.block), counterexample: real.counterexample)
      guard case .conflict(let one, let two) = fixture.doubleSigning(culprit, at: 3) else { return }
      let false2 = SignedStatement(
        statement: two.statement, signer: id, signature: try spoilt(two.signature))
      let owner = LedgerFixture.person(3)
      let key = LedgerFixture.validator(50)
      let signed = LedgerOperation.registration(50, owner: owner.publicKey, chain: fixture.chain)
      let registration = try spoilt(signed.withUnsafeBytes { key.sign($0) })
      let root = fixture.ledger.root
      for (operation, refusal) in [
        (.settle(VerdictCertificate(verdicts)), .badSignature),
        (.denounce(lie), .noOffence),
        (.convict(.conflict(one, false2)), .noOffence),
        (.register(50, key: key.publicKey, signature: registration), .badSignature),
      ] as [(LedgerOperation, LedgerError)] {
        #expect(try fixture.ask(owner, operation) == .refused(refusal, operation: 0))
        #expect(fixture.ledger.root == root)
      }
    }
  }

  @Test func `a report that fails doesn't keep the next one from being sent`() throws {
    let fixture = try LedgerFixture(stakes: Array(repeating: .tokens(2_000), count: 4))
    let irrefutable = try Claim("decoy", script: Array("(declare-const p Bool)(assert false)".utf8))
    let decoy = try fixture.falseVote(of: 3, isStatement: true, claim: irrefutable)
    let real = try fixture.falseVote(of: 3, isStatement: true)
    var agent = LedgerAgent()
    for vote in [decoy, real, real] { agent.report(vote, to: fixture.ledger, at: 1) }
    let reporter = LedgerFixture.person(0).publicKey
    let sent = agent.nextRequest(by: reporter, to: fixture.ledger, at: Timestamp(1) + .seconds(10))
    #expect(sent.map(\.encoded) == [LedgerOperation.denounce(real).encoded])
  }

  @Test func `a recorded theorem doesn't excuse a wrong witness`() throws {
    var fixture = try LedgerFixture(stakes: Array(repeating: .tokens(2_000), count: 4))
    func claim(with value: Bool) throws -> Claim {
      try Claim(
        "witness", script: Array("(declare-const p Bool)(assert (not p))".utf8),
        expectation: .satisfiable(witness: Array("(define-fun p () Bool \(value))".utf8)))
    }
    let person = LedgerFixture.person(0)
    let right = try SignedClaim(claim(with: false), author: person, chain: fixture.chain)
    #expect(try fixture.ask(person, .prove(right)) == .done)
    let vote = try fixture.falseVote(of: 3, isStatement: true, claim: claim(with: true))
    #expect(try fixture.ask(person, .denounce(vote)) == .done)
  }

  /// Requirement P34.
  @Test(.cases(100)) func `an accuracy under 95 % in a sliding window raises an alert`() {
    property { draw in
      var economy = Economy()
      economy.accuracyWindow = draw.integer(in: 1...40)
      var fixture = try LedgerFixture(
        stakes: Array(repeating: .tokens(1_000), count: 4), economy: economy)
      let rate = Double(draw.integer(in: 0...30)) / 100
      var verdicts: [Bool] = []
      var (alerts, rests) = (0, 0)
      for _ in 0..<draw.integer(in: 1...30) {
        let isRight = !draw.chance(rate)
        verdicts.append(isRight)
        let outcome = ClaimOutcome(claim: try fixture.proveClaim(), .proved, difficulty: 1)
        let certificate = VerdictCertificate(
          fixture.verdicts(outcome, by: Array(0..<4), attackers: isRight ? [] : [2]))
        _ = try fixture.ask(LedgerFixture.person(0), .settle(certificate))
        let window = verdicts.suffix(Int(economy.accuracyWindow))
        let permille = UInt64(window.count { $0 }) * 1_000 / UInt64(window.count)
        let isAlert = fixture.ledger.events.contains(.inaccurate(validator: 2, permille: permille))
        #expect(isAlert == (permille < 950))
        alerts += isAlert ? 1 : 0
        rests += isAlert ? 0 : 1
      }
      draw.cover(atLeast: 0.3, "there are alerts", when: alerts > 0)
      draw.cover(atLeast: 0.3, "there is none for a while", when: rests > 0)
    }
  }
}

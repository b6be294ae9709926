import Testing
import Witan
import WitanCrypto

@testable import WitanProofs

struct ClaimTests {
  private let x = Term.int("x")

  private func sample(attachment: [UInt8] = []) throws -> Claim {
    try Claim(
      "a \"quoted\" title; with (everything)",
      script: Array("(declare-const x Int)\n(assert (> x 3))\n; (done)\n".utf8),
      expectation: .satisfiable(witness: Array("(define-fun x () Int\n 4) ; \"four\"".utf8)),
      budget: 12_345, attachment: attachment)
  }

  @Test func `a claim built in Swift asserts the negated conclusion`() throws {
    let claim = try Claim("twice", logic: "QF_LIA") {
      Assume(x >= 0)
      Prove(x <= 2 * x)
    }
    #expect(
      String(decoding: claim.script, as: UTF8.self) == """
        (set-logic QF_LIA)
        (declare-fun x () Int)
        (assert (>= x 0))
        (assert (not (<= x (* 2 x))))

        """)
    #expect(Z3Solver().ruling(on: claim).isProved)
    let wrong = try Claim("doubles") { Prove(x + x >= x) }
    #expect(
      Z3Solver().ruling(on: wrong).outcome == .refuted("its assertions can all hold: x = (- 1)"))
  }

  @Test(arguments: 0...2) func `a claim may contain branches and loops`(choice: Int) throws {
    let built = try Claim("a claim") {
      if choice == 0 { Assume(x > 0) } else { Assume(x < 0) }
      if choice == 1 { Assume(x .!= 1) }
      switch choice {
      case 2: for bound in 1...2 { Prove(x < bound) }
      default: Prove(x .== 7)
      }
    }
    let expected = [
      Intent("a claim", guards: [x > 0], posts: [x .== 7]),
      Intent("a claim", guards: [x < 0, x .!= 1], posts: [x .== 7]),
      Intent("a claim", guards: [x < 0], posts: [x < 1, x < 2]),
    ]
    #expect(try built == expected[choice].claim())
  }

  @Test func `an intent is refuted with a counterexample if a post can be violated`() throws {
    let balance = Term.int("balance")
    let amount = Term.int("amount")
    let posts = [balance - amount >= 0]
    let guarded = Intent("withdraw", guards: [amount > 0, balance >= amount], posts: posts)
    #expect(try Z3Solver().ruling(on: guarded.claim()).isProved)
    let careless = Intent("withdraw", guards: [amount > 0], posts: posts)
    let reason = try Z3Solver().ruling(on: careless.claim()).outcome.reason
    #expect(reason?.contains("amount = ") == true && reason?.contains("balance = ") == true)
  }

  @Test func `conservation holds for a transfer, but not if value is created`() throws {
    let amount = Term.int("amount")
    let transfer = Intent.conservation(
      "transfer", accounts: [("alice", .number(0) - amount), ("bob", amount)], guards: [amount > 0])
    #expect(try Z3Solver().ruling(on: transfer.claim()).isProved)
    let minting = Intent.conservation(
      "mint", accounts: [("alice", .number(0)), ("bob", amount)], guards: [amount > 0])
    #expect(
      try Z3Solver().ruling(on: minting.claim()).outcome.reason?.contains("amount = 1") == true)
    // An account that is listed twice has one balance, whatever the others' names.
    for other in ["alice", "alice after"] {
      let twice = Intent.conservation(
        "twice", accounts: [("alice", .number(0) - amount), (other, amount + amount)],
        guards: [amount > 0])
      #expect(try !Z3Solver().ruling(on: twice.claim()).isProved)
    }
  }

  @Test func `claims and claim files can be encoded and decoded`() throws {
    let attached = try sample(attachment: [1, 2])
    #expect(try Claim(decoding: attached.encoded) == attached)
    let file = try ClaimFile(ClaimFile.text(of: sample()), title: "other")
    #expect(try file.claim == sample() && !file.lacksWitness)
  }

  @Test func `the encoding doesn't change between versions`() throws {
    let digest = try sample(attachment: [1, 2]).digest
    #expect(digest.hex == "c755e21ff38e9e0a22b43eb9ffd76fa076423f1a00adff26b558f46cf0b55137")
  }

  @Test func `a script without a header claims that its assertions contradict each other`() throws {
    let file = try ClaimFile(Array("(assert false)".utf8), title: "bare", budget: 77)
    #expect(file.claim.title == "bare")
    #expect(file.claim.budget == 77)
    #expect(file.claim.expectation == .unsatisfiable)
    #expect(
      try ClaimFile(Array("(set-info :status sat)(assert true)".utf8), title: "b").lacksWitness)
  }

  @Test func `an invalid header is rejected with the reason`() throws {
    func fault(_ header: String) -> String? {
      do throws(ClaimFile.ReadingError) {
        _ = try ClaimFile(Array("(set-info :witan-\(header))\n(assert false)".utf8), title: "t")
        return nil
      } catch { return error.description }
    }
    #expect(
      fault("colour \"blue\"") == "line 1, column 11: the attribute :witan-colour isn't admitted")
    #expect(fault("asserts maybe") == ":witan-asserts must be sat or unsat")
    #expect(fault("budget 4294967296") == ":witan-budget must be a number from 1 to 4294967295")
    #expect(fault("budget 0") == "budget isn't valid")
    #expect(
      fault("title \"a\")\n(set-info :witan-title \"b\"")
        == "line 2, column 11: :witan-title isn't allowed here")
  }
}

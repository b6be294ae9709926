import Foundation
import Harness
import Testing
import WitanTestSupport

@testable import Witan
@testable import WitanSystem

@Suite("All clients refuse the same validly signed but wrong answers")
struct WrongAnswerTests {
  private static let made = Result {
    let set = try WrongAnswers()
    return (set: set, cases: try set.all())
  }

  @Test func swift() throws {
    let (set, cases) = try Self.made.get()
    for (name, expectation, response) in cases {
      if let isTrue = try accept(response, in: set) {
        #expect(isTrue && expectation != .refused, "\(name)")
      } else {
        #expect(expectation != .accepted, "\(name)")
      }
    }
  }

  @Test(arguments: [false, true])
  func `retired keys can't answer a read that began before their retirement was known`(
    isKnown: Bool
  ) throws {
    let set = try Self.made.get().set
    guard case .answers(let answers, let query) = try set.forgedPast() else { return }
    var quorumClient = QuorumClient(genesis: set.genesis, signer: set.client, timeOfDay: 0)
    var effects: [QuorumClient.Effect] = []
    quorumClient.handle(
      .read(tag: 1, question: query.content, .certified(since: 0)), at: 0, into: &effects)
    if isKnown { try quorumClient.light.follow(set.change) }
    quorumClient.handle(.answer(answers[0]), at: 0, into: &effects)
    let isAnswered = effects.contains {
      if case .finished(1, .success) = $0 { true } else { false }
    }
    #expect(isAnswered != isKnown)
  }

  @Test(.enabled(if: ProcessCluster.hasPython, "there is no Python"))
  func python() throws { try check(with: "/usr/bin/python3", "wrong_answers.py") }

  @Test(.enabled(if: access("/usr/bin/node", X_OK) == 0, "there is no Node.js"))
  func javaScript() throws { try check(with: "/usr/bin/node", "wrong-answers.mjs") }

  /// Whether the result that a client accepts is the true one; nil if it accepts none.
  private func accept(_ response: WrongAnswers.Response, in set: WrongAnswers) throws -> Bool? {
    var quorumClient = QuorumClient(genesis: set.genesis, signer: set.client, timeOfDay: 0)
    var effects: [QuorumClient.Effect] = []
    try quorumClient.light.follow(set.change)
    quorumClient.enterLatestEpoch(into: &effects)
    quorumClient.executed.raise(to: 200)
    switch response {
    case .replies(let replies):
      let tally = ReplyTally(
        for: set.request, among: quorumClient.members, in: quorumClient.light.epoch)
      let bundle = QuorumClient.Bundle(tag: 1, operations: [], needsReceipt: false)
      quorumClient.requests = [.init(bundle: bundle, tally: tally, attempts: .init(sentAt: 0))]
      for reply in replies {
        // The thief of the retired keys can prove them to a connection, too.
        let retired = set.genesis.members.members.first { $0.id == reply.signer }?.key
        quorumClient.handle(.reply(reply, authenticatedKey: retired), at: 0, into: &effects)
      }
    case .answers(let answers, let query):
      let read: QuorumClient.Read =
        switch query.mode {
        case .fast: .fast()
        case .certified(let since): .certified(since: since)
        case .attested(let since): .attested(since: since)
        }
      quorumClient.handle(.read(tag: 1, question: query.content, read), at: 0, into: &effects)
      for answer in answers { quorumClient.handle(.answer(answer), at: 0, into: &effects) }
    }
    for case .finished(_, .success(let result)) in effects {
      if case .replies = response { return result.bytes == WrongAnswers.result }
      return try Row<[UInt8]>.value(in: result.bytes) == WrongAnswers.value
    }
    return nil
  }

  private func check(with interpreter: String, _ script: String) throws {
    let (set, cases) = try Self.made.get()
    let content: [String: Any] = [
      "genesis": Hex.encode(set.genesis.encoded), "change": Hex.encode(set.change[0].encoded),
      "seed": Hex.encode(WrongAnswers.seed), "request": Hex.encode(set.request.encoded),
      "cases": cases.map { fields(of: $0, in: set) },
    ]
    let folder = try TemporaryFolder()
    let file = folder.path("answers.json")
    try JSONSerialization.data(withJSONObject: content).write(to: URL(filePath: file))
    let process = try ChildProcess(
      [URL(inRepository: "Tests/Integration/Clients/" + script).path, file],
      executable: interpreter, log: "/dev/stderr")
    withExtendedLifetime(folder) { process.wait() }
    #expect(process.exitCode == 0)
  }

  /// A case as the members' frames, and as the file that a gateway would make of them.
  private func fields(of item: WrongAnswers.Case, in set: WrongAnswers) -> [String: Any] {
    var fields: [String: Any] = ["name": item.name, "expectation": item.expectation.rawValue]
    switch item.response {
    case .replies(let replies):
      fields["frames"] = replies.map { Hex.encode($0.encoded) }
      guard let last = replies.last else { break }
      let receipt = Receipt(
        for: set.request, last.body.outcome, at: last.statement.sequence, replies: replies,
        lineage: set.change)
      fields["receipt"] = Hex.encode(receipt.encoded)
    case .answers(let answers, let query):
      fields["frames"] = answers.map { Hex.encode($0.encoded) }
      fields["question"] = Hex.encode(query.content)
      fields["mode"] = [.fast, .certified(since: 200), .attested(since: 200)].firstIndex(
        of: query.mode)
      guard let pages = answers.first?.body.certification else { break }
      fields["proof"] = Hex.encode(
        MerkleProof(of: query.content, pages, lineage: set.change).encoded)
    }
    return fields
  }
}

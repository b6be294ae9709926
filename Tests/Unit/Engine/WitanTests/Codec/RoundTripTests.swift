import Testing
import WitanCrypto
import WitanDraw
import WitanPropertyKit

@testable import Witan

/// Random values of every type decode to themselves.
struct RoundTripTests {
  private func expectRoundTrips<Value: Canonical & Equatable & SendableMetatype>(
    _ name: String, sourceLocation: SourceLocation = #_sourceLocation,
    _ make: @escaping @Sendable (inout Draw) -> Value?
  ) {
    property(name, cases: 60, sourceLocation: sourceLocation) { draw in
      guard let value = make(&draw) else { throw DiscardError() }
      let bytes = value.encoded
      draw.record("\(value)")
      let again = try Value(decoding: bytes)
      #expect(again == value)
      #expect(again.encoded == bytes)
    }
  }

  /// Replies and answers go to clients and aren't messages between replicas.
  private static let kindsOfMessage: [StatementKind?] =
    StatementKind.allCases.filter { $0 != .reply && $0 != .answer } + [nil]

  @Test("Messages of every kind", arguments: kindsOfMessage)
  func messages(_ kind: StatementKind?) {
    expectRoundTrips("message") { $0.message(kind) }
  }

  /// A field that always has its default value would survive even if it weren't encoded.
  @Test("Each field of a message's body is drawn with several values", arguments: kindsOfMessage)
  func variety(_ kind: StatementKind?) {
    var values: [String: Set<String>] = [:]
    for seed in UInt64(0)..<40 {
      var draw = Draw(seed: seed)
      guard let message = draw.message(kind),
        let body = Mirror(reflecting: message).children.first
          .flatMap({ Mirror(reflecting: $0.value).descendant("body") })
      else { continue }
      for case (let label?, let value) in Mirror(reflecting: body).children {
        var text = ""
        dump(value, to: &text)
        values[label, default: []].insert(text)
      }
    }
    let constant = values.filter { $0.value.count == 1 }.keys.sorted()
    #expect(constant == [], "vary these in Draw+Values.swift")
    #expect(kind != .status || values["held"] != nil)
  }

  @Test("Blocks, statements, certificates and evidence")
  func values() {
    expectRoundTrips("request") { $0.request() }
    expectRoundTrips("block") { $0.block() }
    expectRoundTrips("header") { $0.block().header }
    for kind in StatementKind.allCases {
      expectRoundTrips("statement") { $0.statement(kind) }
    }
    expectRoundTrips("signatures") { $0.signatures() }
    expectRoundTrips("lock") { $0.lock() }
    expectRoundTrips("commit") { $0.commitCertificate($0.block().header) }
    expectRoundTrips("checkpoint") { $0.checkpointCertificate() }
    expectRoundTrips("summary") { $0.checkpointCertificate().summary }
    expectRoundTrips("change") { $0.epochChange() }
    expectRoundTrips("members") { $0.membership() }
    expectRoundTrips("conflict") {
      let kind = $0.pick(StatementKind.allCases) ?? .commit
      return Evidence.conflict($0.statement(kind), $0.statement(kind))
    }
    expectRoundTrips("omission") {
      Evidence.omission(commit: $0.statement(.commit), viewChange: $0.viewChange())
    }
    expectRoundTrips("overstay") {
      Evidence.overstay(
        vote: $0.statement(.commit), end: $0.statement(.checkpoint),
        state: $0.checkpointCertificate().summary)
    }
  }

  @Test("Replies, answers and queries")
  func clients() {
    expectRoundTrips("outcome") { $0.outcome() }
    expectRoundTrips("reply") {
      let count = $0.integer(in: 1...9)
      var bodies: [ReplyBody] = []
      for _ in 0..<count {
        let request = Request(
          client: $0.fixed(), number: $0.number(), expiry: 9, operations: [[1]],
          signature: Signature())
        bodies.append(ReplyBody(to: request, outcome: $0.outcome()))
      }
      let signer = SimulatedAuthority(seed: 1).signer(0)
      let replies = Reply.signed(
        bodies, epoch: 0, view: 1, sequence: 2, by: 3, with: signer, chain: .zero)
      return replies[$0.integer(in: 0...count - 1)]
    }
    expectRoundTrips("answer") {
      let certification = AnswerBody.Certification(
        certificate: $0.checkpointCertificate(), proof: $0.bytes(1...9))
      let outcome = $0.outcome()
      var isResult = false
      if case .result = outcome { isResult = true }
      return $0.sealed(
        .answer,
        AnswerBody(
          client: $0.fixed(), query: $0.fixed(), outcome: outcome,
          lineage: [$0.epochChange()].compactMap { $0 },
          certification: isResult && $0.chance(0.5) ? certification : nil))
    }
    let signer = SimulatedAuthority(seed: 1).signer(0)
    expectRoundTrips("query") {
      Query(
        number: $0.number(), mode: $0.chance(0.5) ? .fast : .certified(since: $0.counter()),
        knownEpoch: $0.counter(), content: $0.bytes(0...9), signer: signer, chain: $0.fixed())
    }
  }

  @Test("Journal records")
  func records() {
    let makers: [@Sendable (inout Draw) -> Journal.Record?] = [
      { .preparing(ViewID(View($0.next()), in: Epoch($0.next()))) },
      { .block($0.block()) },
      { .viewChange($0.viewChange()) },
      { .opened($0.newView()) },
      { .locked($0.lock()) },
      { .decided($0.commitCertificate($0.block().header)) },
      { .leftView($0.viewChange()) },
      {
        .checkpoint(
          CheckpointRecord(
            summary: $0.checkpointCertificate().summary,
            nextMembers: $0.chance(0.5) ? $0.membership() : nil))
      },
      { .stable($0.checkpointCertificate()) },
      { $0.epochChange().map { .epoch($0) } },
    ]
    for make in makers { expectRoundTrips("record", make) }
  }

  @Test("A body with a statement of another kind is refused")
  func kindsOfBody() throws {
    var draw = Draw(seed: 3)
    let bodies: [(any StatementBody, [StatementKind])] = [
      (draw.block(), [.prePrepare, .block]),
      (draw.viewChange().body, [.viewChange]),
      (draw.newView().body, [.newView]),
      (draw.viewChangeQuery(), [.fetchViewChanges]),
      (draw.decision(), [.decision]),
      (draw.manifest(), [.manifest]),
    ]
    for (body, kinds) in bodies {
      for kind in StatementKind.allCases {
        #expect(Self.reads(body, kind, &draw) == kinds.contains(kind), "\(kind)")
      }
    }
  }

  private static func reads<Body: StatementBody>(
    _ body: Body, _ kind: StatementKind, _ draw: inout Draw
  ) -> Bool {
    (try? Sealed<Body>(decoding: draw.sealed(kind, body).encoded)) != nil
  }

  @Test("A body that doesn't match the statement's digest is refused")
  func digestOfBody() {
    var draw = Draw(seed: 4)
    let sealed = Sealed(signed: draw.statement(.block), body: draw.block())
    #expect(throws: FormatError.invalid("statement's digest")) {
      try Message(decoding: Message.block(sealed).encoded)
    }
  }
}

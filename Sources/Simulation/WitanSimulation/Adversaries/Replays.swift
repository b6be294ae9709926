import Witan
import WitanDraw

/// An adversary that replays messages which its coalition sent or received. It also answers a
/// certified read with the previous Merkle proof that its replica produced for the same rows.
///
/// If the scenario's requests expire soon, it also tries to get a request executed twice. As a
/// client, it sends requests with the latest possible expiry, until one runs at the first sequence
/// number at which it is valid. As the leader, it proposes that request again at the last valid
/// sequence number, by when the replicas may have evicted the client's session.
struct Replayer: Adversary {
  private static let period: Micros = .milliseconds(100)
  private static let atOnce = 8
  /// The longest session horizon, in blocks, for which the adversary tries to get a request
  /// executed twice. With a longer one, the run would end before the request expires.
  private static let longest: UInt64 = 1_024
  /// The most requests that the adversary sends as a client. In scenarios where requests are valid
  /// for few blocks, more would make the requests of other clients expire.
  private static let asks: UInt64 = 64
  /// The adversary's last request. `isPlanted` says whether it ran at its first valid sequence
  /// number, and is therefore the one to propose again.
  private var asked: Request?
  private var number: UInt64 = 0
  private var isPlanted = false
  private var proofs: [[UInt8]: Answer] = [:]

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: Self.period) }

  mutating func wake(_ context: inout AdversaryContext) {
    for _ in 0..<Self.atOnce {
      if let old = context.draw.pick(context.coalition.heard) { context.pass(old) }
    }
    context.wake(after: Self.period)
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    for case .query(let query) in context.coalition.calls where query.digest == answer.body.query {
      defer { if answer.body.certification != nil { proofs[query.content] = answer } }
      guard let old = proofs[query.content] else { break }
      let body = AnswerBody(
        client: answer.body.client, query: query.digest, outcome: old.body.outcome,
        lineage: old.body.lineage, certification: old.body.certification)
      return context.reseal(old, body)
    }
    return answer
  }

  /// Sends the adversary's next request right after a block is executed, because it then usually
  /// gets into the very next block, the first one in which it is valid.
  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    if case .execute(let execution) = question, context.parameters.sessionHorizon <= Self.longest {
      follow(execution, &context)
    }
    return response
  }

  private mutating func follow(_ execution: Execution, _ context: inout AdversaryContext) {
    let horizon = context.parameters.sessionHorizon
    if let asked {
      if execution.requests.contains(asked) {
        isPlanted = execution.sequence.advanced(by: horizon) == asked.expiry
      }
      guard !isPlanted || execution.sequence >= asked.expiry else { return }
    }
    guard number < Self.asks else { return }
    number += 1
    let operation = KeyValueStore.Command.put(
      key: Array("again".utf8), value: [UInt8(truncatingIfNeeded: number)])
    asked = context.request(
      number, [operation.bytes], expiry: execution.sequence.next.advanced(by: horizon))
    isPlanted = false
    guard let asked else { return }
    context.ask(asked)
    context.ask(asked, of: .one(context.id))
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .prePrepare(let proposal) = message, isPlanted, let old = asked,
      old.expiry == proposal.statement.sequence
    else { return context.pass(message, to: audience) }
    let others = proposal.body.requests.prefix(Int(context.parameters.blockRequestLimit) - 1)
    let again = context.reseal(proposal, proposal.body.with(requests: others + [old]))
    if let again { context.pass(.prePrepare(again), to: audience) }
  }
}

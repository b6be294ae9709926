import Witan
import WitanDraw

/// Sends clients false results, some for sequence numbers not yet executed, and refusals. Proofs
/// are replaced by proofs from an older state, for another key, or of the key's absence.
struct FalseReplier: Adversary {
  /// The state at a checkpoint, with its certificate once there is one.
  private struct Past {
    let sequence: SequenceNumber
    let state: StateMap
    var certificate: CheckpointCertificate?

    /// The answer and proof that a correct replica gave for this state.
    func answer(_ question: [UInt8]) -> Claimed? {
      guard let certificate,
        case (let answer?, let proof)? = try? state.proving({
          try Deployment.certifiedAnswer(to: question, in: $0)
        })
      else { return nil }
      return (.result(answer), .init(certificate: certificate, proof: proof.encoded))
    }
  }

  private typealias Claimed = (outcome: Outcome, shown: AnswerBody.Certification?)

  /// The latest checkpoints, oldest first.
  private var past: [Past] = []
  /// The last certified read that the replica received.
  private var asked: (ticket: QueryTicket, question: [UInt8])?

  private static let memory = 8
  private static let invented = (try? CBOR.encode(Array("no such thing".utf8))) ?? []

  private static func rows(_ values: [[UInt8]]) -> [UInt8] {
    var list = RowList()
    list.keys = values
    list.values = values
    return CallResult.success((try? CBOR.encode(list)) ?? []).encoded
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    if let stable = context.stableCheckpoint,
      let index = past.lastIndex(where: { $0.sequence == stable.sequence })
    {
      past[index].certificate = stable
    }
    switch question {
    case .execute(let execution):
      guard let state = context.state else { break }
      if past.count == Self.memory { past.removeFirst() }
      past.append(Past(sequence: execution.sequence, state: state.state))
    case .query(let ticket, let question, under: .some): asked = (ticket, question)
    default: break
    }
    return response
  }

  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    let statement = reply.statement
    let ahead = context.draw.chance(0.25) ? context.draw.integer(in: 1...1_000) : UInt64(0)
    var claimed = reply.body
    claimed.outcome = falsified(&context)
    return context.signer(of: context.id).flatMap { signer in
      Reply.signed(
        [claimed], epoch: statement.epoch, view: statement.view,
        sequence: statement.sequence.advanced(by: ahead), by: context.id, with: signer,
        chain: context.chain
      ).first
    }
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    let body = answer.body
    let claimed = body.certification.map {
      falsified(instead: body.outcome, $0, of: body, &context)
    }
    // A certified answer must name the certificate's sequence number, or clients ignore it.
    let statement = answer.statement
    return context.seal(
      .answer,
      AnswerBody(
        client: body.client, number: body.number, outcome: claimed?.outcome ?? falsified(&context),
        lineage: body.lineage, certification: claimed?.shown),
      epoch: statement.epoch, view: statement.view,
      sequence: claimed?.shown?.certificate.sequence ?? statement.sequence)
  }

  private func falsified(_ context: inout AdversaryContext) -> Outcome {
    context.draw.chance(0.5)
      ? .result(CallResult.success(Self.invented).encoded)
      : .refused(context.draw.pick(Refusal.allCases) ?? .busy)
  }

  private func falsified(
    instead outcome: Outcome, _ honest: AnswerBody.Certification, of body: AnswerBody,
    _ context: inout AdversaryContext
  ) -> Claimed {
    let isKnown = asked?.ticket.client == body.client && asked?.ticket.number == body.number
    let question = isKnown ? asked?.question ?? [] : []
    let now = honest.certificate.sequence
    let claimed: Claimed?
    switch context.draw.integer(in: 0...6) {
    case 0, 1: claimed = context.draw.pick(past.filter { $0.sequence < now })?.answer(question)
    case 2:
      let other = KeyValueStore.values[[context.draw.integer(in: 0...7)]]
      claimed = past.last { $0.sequence == now }?.answer(other.question)
    case 3, 4: claimed = (.result(Self.rows([])), shortened(honest))
    case 5:
      claimed = (.result(Self.rows([Self.invented])), honest)
    default: claimed = (outcome, nil)
    }
    return claimed ?? (outcome, honest)
  }

  /// The same proof without one of its pages, as if the key were absent.
  private func shortened(_ honest: AnswerBody.Certification) -> AnswerBody.Certification {
    let pages = (try? StateProof(decoding: honest.proof))?.pages ?? []
    return AnswerBody.Certification(
      certificate: honest.certificate, proof: StateProof(Array(pages.dropLast())).encoded)
  }
}

@testable import Witan

/// The kinds of effects that a transcript can watch.
enum EffectKind: String, CaseIterable {
  case messages, journal, timers, application, clients, reports
}

/// An effect as a verb and its object.
struct EffectLine {
  let kind: EffectKind
  let verb: String
  let rest: String

  var text: String { "  \(verb.padding(to: 11)) \(rest)" }
}

extension String {
  func padding(to width: Int) -> String {
    self + String(repeating: " ", count: max(0, width - count))
  }
}

extension Notation {
  /// The line for an action and the application's immediate response.
  func line(_ action: HostAction, response: Response? = nil) -> EffectLine {
    switch action {
    case .write(let records), .rewrite(let records), .archive(let records, _):
      let rest = records.map { record($0) }.joined(separator: ", ")
      return EffectLine(kind: .journal, verb: "writes", rest: rest)
    case .work(let job, _): return line(job)
    case .read(let request):
      return EffectLine(
        kind: .journal, verb: "reads", rest: pages(request.ticket.query.pages.count))
    case .send(let message, let to): return sends("-> \(to.map { "\($0)" } ?? "all")", message)
    case .reply(let reply, _):
      let body = reply.body
      let place = "v\(reply.statement.view) n\(reply.statement.sequence)"
      let name = "\(names.name(ofClient: body.client))#\(body.number)"
      return EffectLine(
        kind: .clients, verb: "replies", rest: "\(name) \(place) \(outcome(body.outcome))")
    case .answer(let answer, _): return answers(answer)
    case .report(let report): return line(report)
    case .ask(let question): return line(question, response)
    case .check, .checkInBackground, .query, .solve:
      return EffectLine(kind: .messages, verb: "checks", rest: "a frame")
    }
  }

  private func line(_ job: StateJob) -> EffectLine {
    switch job.kind {
    case .save: EffectLine(kind: .journal, verb: "saves", rest: "the state")
    case .fetch(let fetched, _, _, _) where fetched.isEmpty:
      EffectLine(kind: .journal, verb: "looks for", rest: "missing pages")
    case .fetch(let fetched, _, _, _):
      EffectLine(kind: .journal, verb: "stores", rest: pages(fetched.count))
    }
  }

  private func sends(_ verb: String, _ message: Message) -> EffectLine {
    EffectLine(kind: .messages, verb: verb, rest: self.message(message))
  }

  private func answers(_ answer: Answer) -> EffectLine {
    let body = answer.body
    var rest =
      "\(names.name(ofClient: body.client)) n\(answer.statement.sequence) \(outcome(body.outcome))"
    if let proof = body.certification {
      rest += " proved under \(certificate(proof.certificate))"
    }
    let steps = body.lineage.map { "e\($0.certificate.summary.epoch)" }
    if !steps.isEmpty { rest += " steps \(list(steps))" }
    return EffectLine(kind: .clients, verb: "answers", rest: rest)
  }

  private func line(_ question: Question, _ response: Response?) -> EffectLine {
    var (verb, rest) = words(question)
    switch response {
    case .declined?: rest += ": declined"
    case .assembled(let digests)?: rest = list(digests.map { names.name(of: $0) })
    case .validated(_, .valid)?: rest += ": valid"
    case .validated(_, .invalid(let reason))?: rest += ": invalid, \(reason)"
    case .damaged?: rest += ": damaged"
    case .admitted?, .proved?, .endorsed?, .executed?, .answered?: break
    case nil:
      switch question {
      case .assemble, .validate, .execute, .query: rest += " (asked)"
      case .offer, .returned, .withdraw: break
      }
    }
    return EffectLine(kind: .application, verb: verb, rest: rest)
  }

  private func words(_ question: Question) -> (verb: String, rest: String) {
    switch question {
    case .offer(let request): return ("offers", names.name(of: request.digest))
    case .returned(let requests):
      return ("returns", requests.map { names.name(of: $0.digest) }.joined(separator: " "))
    case .withdraw(let digests):
      return ("withdraws", digests.map { names.name(of: $0) }.joined(separator: " "))
    case .assemble(let count, _): return ("assembles", "at most \(count)")
    case .validate(let block): return ("validates", names.name(of: block.digest))
    case .execute(let execution):
      let name = names.name(of: execution.header.digest)
      return ("executes", "n\(execution.sequence) \(name) \(requests(execution.requests))")
    case .query(_, let question, let checkpoint):
      guard case .rows(let range, _)? = try? CBOR.decode(Reading.self, from: question) else {
        return ("reads", "something")
      }
      let content = range.start.dropFirst(range.prefix.count).dropLast()
      let place = checkpoint.map { " at n\($0.sequence)" } ?? ""
      return ("looks up", "\"\(String(decoding: content, as: UTF8.self))\"\(place)")
    }
  }

  private func line(_ report: Report) -> EffectLine {
    let (verb, rest) = words(report)
    return EffectLine(kind: .reports, verb: verb, rest: rest)
  }

  private func words(_ report: Report) -> (verb: String, rest: String) {
    switch report {
    case .rejected(let rejection, _, _): return ("refuses", "\(rejection)")
    case .accepted(let sequence, let digest, let view):
      return ("accepts", "v\(view) n\(sequence) \(names.name(of: digest))")
    case .prepared(let sequence, let digest, let view):
      return ("prepared", "v\(view) n\(sequence) \(names.name(of: digest))")
    case .decided(let certificate, _):
      return ("decides", "n\(certificate.sequence) \(decision(certificate))")
    case .executed(let execution):
      return ("executed", "n\(execution.sequence) \(names.name(of: execution.header.digest))")
    case .stable(let certificate):
      return ("stable", "n\(certificate.sequence) \(self.certificate(certificate))")
    case .suspected(let leader, let view, let reason):
      return ("suspects", "\(leader), asks for v\(view): \(reason)")
    case .turnEnded(let leader, let view):
      return ("relieves", "\(leader), whose turn is over; asks for v\(view)")
    case .enteredView(let epoch, let view, let leader):
      return ("enters", "\(epoch == 0 ? "" : "e\(epoch) ")v\(view), led by \(leader)")
    case .enteredEpoch(let epoch, let members):
      return ("enters", "e\(epoch) of \(self.members(members))")
    case .split(let split): return ("reports", "\(split)")
    case .falseEndorsement, .outdated, .migrating, .failedMigration, .failedAlarm, .brokenInvariant:
      return ("reports", "\(report)")
    case .impossibleMembers(let sequence, let fault):
      return ("refuses", "the members named after n\(sequence): \(fault)")
    case .evidence(let evidence): return ("convicts", conviction(evidence))
    case .votesAgain: return ("votes", "again")
    case .refusedBlock(let sequence, let digest, let reason):
      return ("rejects", "n\(sequence) \(names.name(of: digest)): \(reason)")
    case .transferBegan(let sequence): return ("fetches", "the state at n\(sequence)")
    case .transferEnded(let summary): return ("has", "the state at n\(summary.sequence)")
    case .invalidChunk(let peer): return ("distrusts", "\(peer): its chunk doesn't match the query")
    case .damaged: return ("finds", "its state damaged")
    case .diverged(let sequence, let own, let certified):
      let ours = names.name(of: own)
      return ("diverged", "at n\(sequence): has \(ours), certified \(names.name(of: certified))")
    }
  }

  private func conviction(_ evidence: Evidence) -> String {
    switch evidence {
    case .conflict(let first, let second):
      let texts = [statement(first.statement), statement(second.statement)]
      return "\(evidence.culprit): \(texts[0]) and \(texts[0] == texts[1] ? "another" : texts[1])"
    case .omission(let commit, let change):
      return
        "\(evidence.culprit): \(statement(commit.statement)), then \(viewChangeText(change))"
    case .overstay(let vote, let end, _):
      return
        "\(evidence.culprit): \(statement(end.statement)), then \(statement(vote.statement))"
    }
  }

  private func viewChangeText(_ change: ViewChange) -> String {
    "VIEW-CHANGE v\(change.statement.view) \(viewChange(change))"
  }
}

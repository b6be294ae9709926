import Synchronization
import Witan
import WitanNode
import WitanProofs

/// Answers a host's questions for an application that judges claims, without blocking the host's
/// thread.
///
/// ```
///   .offer, .validate ─▶ respond ── all rulings known ─▶ the application's response
///                          │ some unknown
///                          ▼
///                      ProofPool ─▶ wake ─▶ resume ─▶ the application's response
///                      (worker processes)
/// ```
///
/// Votes, timers and the execution of decided blocks continue while claims are judged. Blocks have
/// priority over offers. Clients take turns with one claim each, so a flood delays the claims of
/// other clients by one claim only. An offered claim has a quarter of the time that it would have
/// in a block, even if it was proved in a block before: a correct leader must not propose claims
/// that other replicas can't judge in time.
///
/// The application's adjudicator must be the same ``PendingRulings``. Use the responder on the
/// host's thread only; `wake` is called on a thread of the pool.
public struct ClaimResponder: NodeResponder, Sendable {
  private let pending: PendingRulings
  private let completions: Completions
  private var delayed: [UInt64: DelayedQuestion] = [:]
  private var tickets: UInt64 = 0
  /// Offers that aren't in the pool yet.
  private var offers = ClientTurns()
  private var offered: [Digest: DelayedQuestion] = [:]
  /// The number of offers in the pool.
  private var busy = 0
  public private(set) var problem: String? {
    didSet {
      guard problem != oldValue else { return }
      guard let problem else { return pending.log(.notice, "this node judges claims again") }
      pending.log(.error, "this node judges no claims: \(problem)")
    }
  }

  /// A question whose response needs further rulings.
  private struct DelayedQuestion: Sendable {
    let question: Question
    /// The rulings for this question so far.
    var rulings: [Claim: Ruling] = [:]
    /// The claims without a ruling.
    var missing: [Claim] = []
    /// Set when the question was withdrawn.
    let cancellation = Cancellation()

    var request: Request? { if case .offer(let request) = question { request } else { nil } }

    /// The request or block in question.
    var subject: Digest? {
      switch question {
      case .offer(let request): request.digest
      case .validate(let block): block.digest
      default: nil
      }
    }
  }

  private final class Cancellation: Sendable {
    let isSet = Atomic(false)
  }

  private enum Attempt {
    case answered(Response?)
    case delayed
  }

  /// The rulings from the pool's threads.
  private final class Completions: Sendable {
    private let done = Mutex<[(ticket: UInt64, rulings: [Ruling])]>([])
    private let wake: @Sendable () -> Void

    init(_ wake: @escaping @Sendable () -> Void) { self.wake = wake }

    func put(_ rulings: [Ruling], for ticket: UInt64) {
      done.withLock { $0.append((ticket, rulings)) }
      wake()
    }

    func clear() -> [(ticket: UInt64, rulings: [Ruling])] {
      done.withLock { done in
        defer { done = [] }
        return done
      }
    }
  }

  /// A responder for an application that uses `pending` as its adjudicator. `wake` is called when
  /// ``resume(_:)`` has something to do.
  public init(_ pending: PendingRulings, wake: @escaping @Sendable () -> Void) {
    self.pending = pending
    completions = Completions(wake)
  }

  /// The number of questions that wait for rulings.
  public var waiting: Int { delayed.count + offered.count }

  public var solvers: [SolverVersion]? { Array(pending.libraries.keys) }

  /// Forgets all questions: the host asks again under the new rules.
  public mutating func use(_ solver: SolverVersion) {
    delayed = [:]
    offered = [:]
    offers = ClientTurns()
    busy = 0
    pending.use(solver)
    problem =
      solver == .none || pending.libraries[solver] != nil
      ? nil
      : "the network uses Z3 \(solver); add its library to this node's solvers, and restart it"
  }

  /// The response to a question; nil if there is none, or none yet.
  public mutating func respond(to question: Question, _ application: Respond) -> Response? {
    switch question {
    case .offer, .validate:
      guard case .answered(let response) = attempt(DelayedQuestion(question: question), application)
      else {
        return nil
      }
      return response
    case .withdraw(let digests): withdraw(digests)
    default: break
    }
    return application(question)
  }

  private mutating func withdraw(_ digests: [Digest]) {
    offers.remove(digests)
    for digest in digests { offered[digest] = nil }
    let gone = Set(digests)
    for (ticket, question) in delayed {
      guard let subject = question.subject, gone.contains(subject) else { continue }
      delayed[ticket]?.missing = []
      question.cancellation.isSet.store(true, ordering: .relaxed)
    }
  }

  /// The responses that have become available.
  public mutating func resume(_ application: Respond) -> [Response] {
    var responses: [Response] = []
    for (ticket, rulings) in completions.clear() {
      guard var question = delayed.removeValue(forKey: ticket) else { continue }
      if question.request != nil { busy -= 1 }
      // The question was withdrawn.
      guard !question.missing.isEmpty else { continue }
      for (claim, ruling) in zip(question.missing, rulings) { question.rulings[claim] = ruling }
      question.missing.removeFirst(rulings.count)
      if case .rejected(.unavailable(let reason))? = rulings.first?.outcome {
        problem = problem ?? reason
      } else {
        problem = nil
      }
      if let request = question.request, !question.missing.isEmpty {
        enqueue(question, for: request)
        continue
      }
      guard case .answered(let response?) = attempt(question, application) else { continue }
      responses.append(response)
    }
    sendOffers()
    return responses
  }

  /// Asks the application. If a ruling is missing, its response is ignored; the application hasn't
  /// changed then, because it doesn't admit requests with unknown claims.
  private mutating func attempt(_ question: DelayedQuestion, _ application: Respond) -> Attempt {
    let isOffer = question.request != nil
    let (response, missing) = pending.answer(knowing: question.rulings, isOffer: isOffer) {
      application(question.question)
    }
    guard !missing.isEmpty else { return .answered(response) }
    var question = question
    question.missing = Array(Set(missing))
    if let request = question.request {
      enqueue(question, for: request)
      sendOffers()
    } else {
      send(question, question.missing)
    }
    return .delayed
  }

  /// Queues the next claim of an offer for its client's next turn.
  private mutating func enqueue(_ question: DelayedQuestion, for request: Request) {
    offered[request.digest] = question
    offers.append(request)
  }

  private mutating func sendOffers() {
    while busy < pending.pool.width, let digest = offers.next(count: 1, bytes: .max).first {
      guard let question = offered.removeValue(forKey: digest) else { continue }
      busy += 1
      send(question, Array(question.missing.prefix(1)))
    }
  }

  private mutating func send(_ question: DelayedQuestion, _ claims: [Claim]) {
    tickets += 1
    delayed[tickets] = question
    pending.pool.judge(
      claims, isOffer: question.request != nil,
      unless: { [cancellation = question.cancellation] in
        cancellation.isSet.load(ordering: .relaxed)
      },
      then: { [completions, tickets] rulings in completions.put(rulings, for: tickets) })
  }
}

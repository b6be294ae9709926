import CWitanSystem
import Synchronization
import Witan
import WitanNode
import WitanProofs

/// An adjudicator that never waits. It returns the rulings that a pool already knows, and collects
/// the claims without one, so that they can be judged before the question is asked again.
public final class PendingRulings: Adjudicator {
  /// The library of each version that can be used; nil for the one that this process has loaded.
  let libraries: [SolverVersion: String?]
  let log: LogFunction
  private let present: Mutex<(solver: SolverVersion, pool: ProofPool)>
  private let session = Mutex(Session())

  /// The question that is being answered.
  private struct Session {
    /// The thread that answers. Other threads don't affect the question.
    var thread: UInt?
    /// Rulings for this question only.
    var rulings: [Claim: Ruling] = [:]
    /// Whether the question is about an offer, so that no vote depends on it.
    var isOffer = false
    /// The claims without a ruling.
    var missing: [Claim] = []
  }

  private static let unknown = Ruling(.rejected(.unavailable("the claim isn't judged yet")))

  init(
    _ pool: ProofPool, libraries: [SolverVersion: String?] = [:],
    log: @escaping LogFunction = { _, _ in }
  ) {
    self.libraries = libraries
    self.log = log
    present = Mutex((.none, pool))
  }

  /// Has workers judge with the network's solver. Throws if a library of the configuration isn't what it says.
  public convenience init(for configuration: NodeConfiguration) throws(Diagnostic) {
    var libraries: [SolverVersion: String?] =
      SolverVersion.supported.contains(.linked) ? [.linked: nil] : [:]
    for (solver, library) in configuration.solvers {
      if let fault = ProofPool(.workers(solver, library: library), lanes: 1).findFault() {
        throw Diagnostic(
          "a trial claim fails: \(fault)", remedy: "give the libz3.so of Z3 \(solver)", in: library)
      }
      libraries[solver] = library
    }
    if !witan_can_filter_calls() {
      configuration.log(
        .warning,
        "the sandbox for claims is weaker on this system: the solver has resource limits, but no filter of system calls"
      )
    }
    self.init(ProofPool(.workers(SolverVersion.none)), libraries: libraries, log: configuration.log)
  }

  /// The workers and rulings of the present solver.
  public var pool: ProofPool { present.withLock { $0.pool } }
  public var solver: SolverVersion { present.withLock { $0.solver } }

  func use(_ solver: SolverVersion) {
    if solver == .none {
      log(
        .warning,
        "the network names no solver; claims need witan network set solver=\(SolverVersion.linked)")
    }
    let next = (solver, ProofPool(.workers(solver, library: libraries[solver, default: nil])))
    present.withLock { $0 = next }
  }

  /// The known rulings, in order. Claims without one are rejected as unavailable, which isn't
  /// evidence against anyone.
  public func rulings(on claims: [Claim]) -> [Ruling] {
    session.withLock { session in
      guard session.thread == witan_thread_self() else {
        return pool.knownRulings(on: claims).map { $0 ?? Self.unknown }
      }
      let known = pool.knownRulings(on: claims, isOffer: session.isOffer)
      return zip(claims, known).map { claim, ruling in
        if let ruling = session.rulings[claim] ?? ruling { return ruling }
        session.missing.append(claim)
        return session.isOffer ? Self.unknown : Ruling(.proved)
      }
    }
  }

  /// Runs a closure that asks for rulings, and returns the claims that had none.
  ///
  /// Unless the question is about an offer, such claims count as proved meanwhile. An application
  /// that stops at the first invalid claim thus asks for all rulings that it needs at once. Ignore
  /// the answer if a ruling was missing.
  func answer<Answer>(
    knowing rulings: [Claim: Ruling], isOffer: Bool, _ body: () -> Answer
  ) -> (answer: Answer, missing: [Claim]) {
    session.withLock {
      $0 = Session(thread: witan_thread_self(), rulings: rulings, isOffer: isOffer)
    }
    let answer = Claim.$adjudicator.withValue(self, operation: body)
    let missing = session.withLock { session in
      defer { session = Session() }
      return session.missing
    }
    return (answer, missing)
  }
}

extension Claim: JudgedByWorkers {
  package static func addWorkers(to configuration: inout NodeConfiguration) throws(Diagnostic) {
    let pending = try PendingRulings(for: configuration)
    configuration.responder = { ClaimResponder(pending, wake: $0) }
  }
}

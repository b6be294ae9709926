/// A model of one sequence number across a view change, small enough for an exhaustive search: four
/// replicas of which one may be Byzantine, two views, two values.
///
/// A run is an assignment of the messages: the values that each replica prepares and commits in
/// each view, and the view-changes that each replica receives before it prepares in the second
/// view. Replica 0 leads the first view and replica 1 the second. Rules constrain only correct
/// replicas; the faulty one may equivocate. All delivery orders are covered, because a quorum may
/// be observed as soon as it exists.
struct ViewChangeModel {
  /// Whether a new view must propose the value of a prepared certificate (OSDI '99, §4.4). Without
  /// this rule the solver finds the disagreement that it prevents.
  let keepsCertificateRule: Bool

  private static let replicas = 0..<4
  private static let views = 0..<2
  private static let values = ["a", "b"]

  private func faulty(_ replica: Int) -> Term { .bool("replica \(replica) is faulty") }
  private func prepares(_ view: Int, _ replica: Int, _ value: String) -> Term {
    .bool("view \(view): replica \(replica) prepares \(value)")
  }
  private func commits(_ view: Int, _ replica: Int, _ value: String) -> Term {
    .bool("view \(view): replica \(replica) commits \(value)")
  }
  private func decides(_ view: Int, _ replica: Int, _ value: String) -> Term {
    .bool("view \(view): replica \(replica) decides \(value)")
  }
  /// Whether the new-view that `reader` receives contains the view-change of `replica`.
  private func shown(_ reader: Int, _ replica: Int) -> Term {
    .bool("new view: replica \(reader) is shown the view-change of replica \(replica)")
  }
  private func reports(_ reader: Int, _ replica: Int, _ value: String) -> Term {
    .bool("new view: to replica \(reader), replica \(replica) shows that \(value) was prepared")
  }

  /// Three of four replicas with equal weights.
  private func quorum(_ said: (Int) -> Term) -> Term {
    Term.any(
      Self.replicas.map { left in Term.all(Self.replicas.filter { $0 != left }.map(said)) })
  }

  private func allOf(_ body: (Int) -> [Term]) -> Term { Term.all(Self.replicas.flatMap(body)) }

  private var oneFaulty: Term {
    allOf { first in Self.replicas.filter { $0 < first }.map { !(faulty($0) && faulty(first)) } }
  }

  private var preparesOnce: Term {
    allOf { replica in
      Self.views.map { view in
        faulty(replica) || !(prepares(view, replica, "a") && prepares(view, replica, "b"))
      }
    }
  }

  /// A correct leader proposes the same value to all replicas.
  private var proposesOnce: Term {
    allOf { one in
      Self.replicas.flatMap { other in
        Self.views.map { view in
          faulty(view) || faulty(one) || faulty(other)
            || !(prepares(view, one, "a") && prepares(view, other, "b"))
        }
      }
    }
  }

  private var commitsWhatIsPrepared: Term {
    allOf { replica in
      Self.views.flatMap { view in
        Self.values.map { value in
          faulty(replica)
            || commits(view, replica, value).implies(quorum { prepares(view, $0, value) })
        }
      }
    }
  }

  private var decidesWhatIsCommitted: Term {
    allOf { replica in
      Self.views.flatMap { view in
        Self.values.map { value in
          decides(view, replica, value).implies(
            !faulty(replica) && quorum { commits(view, $0, value) })
        }
      }
    }
  }

  /// A correct replica reports what it committed. The faulty one can report or omit anything that a
  /// quorum prepared.
  private var honestReports: Term {
    allOf { reader in
      Self.replicas.flatMap { replica in
        Self.values.map { value in
          let report = reports(reader, replica, value)
          let committed = commits(0, replica, value)
          let truth = report.implies(committed) && committed.implies(report)
          return faulty(replica).then(
            report.implies(quorum { prepares(0, $0, value) }), else: truth)
        }
      }
    }
  }

  private var entersByQuorum: Term {
    allOf { reader in
      Self.values.map { value in
        faulty(reader) || prepares(1, reader, value).implies(quorum { shown(reader, $0) })
      }
    }
  }

  /// A replica accepts only the value that the view-changes report as prepared.
  private var keepsWhatIsShown: Term {
    allOf { reader in
      zip(Self.values, Self.values.reversed()).map { value, other in
        let hidden = Term.any(
          Self.replicas.map { shown(reader, $0) && reports(reader, $0, other) })
        return faulty(reader) || prepares(1, reader, value).implies(!hidden)
      }
    }
  }

  private var disagreement: Term {
    func decided(_ value: String) -> Term {
      Term.any(Self.views.flatMap { view in Self.replicas.map { decides(view, $0, value) } })
    }
    return decided("a") && decided("b")
  }

  /// Whether two correct replicas can decide different values.
  func agreement() throws(SolverFault) -> ProtocolProof {
    var rules: [(name: String, term: Term)] = [
      ("one replica at most is faulty", oneFaulty),
      ("a correct leader proposes one value", proposesOnce),
      ("a correct replica prepares one value a view", preparesOnce),
      ("a correct replica commits what a quorum prepared", commitsWhatIsPrepared),
      ("a correct replica decides what a quorum committed", decidesWhatIsCommitted),
      ("a correct replica's view-change shows what it prepared", honestReports),
      ("a correct replica enters the new view by a quorum of view-changes", entersByQuorum),
      ("two different values are decided", disagreement),
    ]
    if keepsCertificateRule {
      rules.append(("a correct replica prepares again what a view-change shows", keepsWhatIsShown))
    }
    let statement =
      keepsCertificateRule
      ? "no two correct replicas decide different values across a view change"
      : "with a weaker rule, new views that ignore prepared certificates, replicas could disagree"
    return try ProtocolProof.ask(
      statement, scope: "n = 4, two views, two values",
      expecting: keepsCertificateRule ? .unsat : .sat, rules, example: run)
  }

  /// The steps of a run, in order.
  private func run(_ model: borrowing Model) throws(SolverFault) -> [String] {
    func all(_ step: (Int, Int, String) -> Term, in view: Int) -> [Term] {
      Self.values.flatMap { value in Self.replicas.map { step(view, $0, value) } }
    }
    var lines = try chosen(Self.replicas.map(faulty), model)
    if lines.isEmpty { lines = ["no replica is faulty"] }
    for view in Self.views {
      lines.append("view \(view) is led by replica \(view)")
      lines += try chosen(all(prepares, in: view) + all(commits, in: view), model)
      lines += try chosen(all(decides, in: view), model)
    }
    return lines
  }

  /// The steps that are true in the model.
  private func chosen(
    _ steps: [Term], _ model: borrowing Model
  ) throws(SolverFault) -> [String] {
    var lines: [String] = []
    for step in steps where try model.value(of: step) == "true" {
      lines.append(step.text.split(separator: "|").joined())
    }
    return lines
  }
}

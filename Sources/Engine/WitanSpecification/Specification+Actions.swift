// All that a correct member `n` may do. Faulty members need no actions: every rule accepts any statement
// of theirs. The sections are those of Castro and Liskov, OSDI '99.

private let isInView = v === view(n) && !isChangingView(n)
private let isAboveStable = height(stable(n)) < height(b)
private let followsAnchored = parent(b) === stable(n) || isAnchored(n, v, parent(b))
private let hasQuorum = quorum(of: epoch(v), isSigner(m))
private let takeLock = [
  set(lockedView(n, height(b)), to: v), set(lockedBlock(n, height(b)), to: b),
]

private func sign(_ kind: Statements, _ subject: Formula) -> Action.Update {
  set(kind[.memory](n, v, subject))
}

private func signersSent(_ kind: Statements, _ subject: Formula) -> Formula {
  all(m, isSigner(m) && isCorrect(m) ==> kind[.network](m, v, subject))
}

private func shows(_ m: Formula, at h: Formula) -> Formula {
  isSigner(m) && h.lies(above: low(viewChangeOf(m)), upTo: high(viewChangeOf(m)))
}

/// The view-change of `m` has a lock that follows the new-view's block below this height.
private func competes(at h: Formula) -> Formula {
  shows(m, at: h)
    && ancestor(shownBlock(viewChangeOf(m), h), h.previous) === ancestor(tip(o), h.previous)
}

private func isProved(_ u: Formula, _ b: Formula) -> Formula {
  epoch(u) === epoch(v) && (isPrepared(u, b) || isDecided(u, b))
}

extension Action {
  // MARK: Normal case (§4.2)

  package static let accept = Action(
    "accept", n, b,
    if: [
      "once": accepted(n, height(b)) === genesis || accepted(n, height(b)) === b,
      "after-new-view": height(tip(openedBy(n))) < height(b),
      "above-checkpoint": isAboveStable,
      "below-watermark": epoch(view(n)) === epochAfter(stable(n))
        && height(b) <= watermark(stable(n)),
    ], then: [set(accepted(n, height(b)), to: b)])

  package static let begin = Action("begin", n, then: [set(isPreparing(n))])

  package static let prepare = Action(
    "prepare", n, v, b,
    if: [
      "not-rejoining": !isRejoining(n), "in-view": isInView,
      "proposed": zero < height(b) && accepted(n, height(b)) === b || proposes(openedBy(n), b),
      "begun": isPreparing(n) && !isAbstaining(n) || proposes(openedBy(n), b),
    ], then: [sign(.prepare, b)])

  package static let countPrepares = Action(
    "count-prepares", v, b,
    if: ["quorum": hasQuorum, "signed": signersSent(.prepare, b)], then: [set(isPrepared(v, b))])

  package static let lock = Action(
    "lock", n, v, b,
    if: [
      "in-view": v === view(n), "prepared": isPrepared(v, b), "in-order": followsAnchored,
      "keeps-later": lockedView(n, height(b)) <= v,
    ], then: takeLock + [set(isAnchored(n, v, b))])

  package static let commit = Action(
    "commit", n, v, b,
    if: [
      "not-rejoining": !isRejoining(n), "in-view": v === view(n),
      "locked": isAnchored(n, v, b), "prepared": isPrepared(v, b),
    ], then: [sign(.commit, b)])

  package static let decide = Action(
    "decide", v, b,
    if: ["quorum": hasQuorum, "signed": signersSent(.commit, b)],
    then: [set(isDecided(v, b)), set(decidedIn(b), to: v)])

  package static let lockDecided = Action(
    "lock-decided", n, v, b, if: ["decided": isDecided(v, b)], then: takeLock)

  /// A decided block needn't be prepared again before its successor.
  package static let anchor = Action(
    "anchor", n, v, b,
    if: [
      "in-view": v === view(n), "in-order": followsAnchored,
      "decided": lockedBlock(n, height(b)) === b && isDecided(lockedView(n, height(b)), b),
    ], then: [set(isAnchored(n, v, b))])

  package static let execute = Action(
    "execute", b,
    if: ["decided": isFinal(b), "in-order": hasState(parent(b))], then: [set(isExecuted(b))])

  // MARK: Checkpoints (§4.3)

  package static let attest = Action(
    "attest", n, v, s,
    if: [
      "not-rejoining": !isRejoining(n), "executed": isExecuted(lastBlock(s)),
      "in-epoch": epoch(v) === epoch(decidedIn(lastBlock(s))),
      "above-checkpoint": height(stable(n)) < height(lastBlock(s)),
      "once": !hasAttested(n, v, height(lastBlock(s))),
    ], then: [sign(.checkpoint, s), set(hasAttested(n, v, height(lastBlock(s))))])

  package static let certify = Action(
    "certify", v, s,
    if: ["quorum": hasQuorum, "signed": signersSent(.checkpoint, s)],
    then: [
      set(isCertified(lastBlock(s))),
      set(lastCertified(), to: lastBlock(s), if: height(lastCertified()) < height(lastBlock(s))),
    ])

  package static let forget = Action(
    "forget", n, b,
    if: ["certified": isCertified(b), "forwards": isAboveStable],
    then: [set(stable(n), to: b), clear(isAnchored(n, V, A), if: height(A) <= height(b))]
      + [accepted(n, H), lockedView(n, H), lockedBlock(n, H), hasAttested(n, V, H)].map {
        clear($0, if: H <= height(b))
      })

  // MARK: View changes (§4.4) and epochs

  package static let leave = Action(
    "leave", n, v, r,
    if: [
      "not-rejoining": !isRejoining(n), "forwards": view(n) < v,
      "in-epoch": epoch(v) === epoch(view(n)),
      "after-quorum": v.previous === firstView(epoch(v))
        || quorum(of: epoch(v), isCorrect(m) ==> v.previous <= lastAsked(m)),
      "shows-checkpoint": low(r) === height(stable(n)),
      "shows-all-locks": low(r) <= high(r) && lockedBlock(n, high(r).next) === genesis,
      "shows-own-locks": all(
        h, above: low(r), upTo: high(r),
        shownView(r, h) === lockedView(n, h) && shownBlock(r, h) === lockedBlock(n, h)),
    ], then: [set(view(n), to: v), set(isChangingView(n)), sign(.viewChange, r)])

  /// From the highest checkpoint on, each block is the latest lock that follows the block before it.
  package static let select = Action(
    "select", v, o,
    if: [
      "quorum": hasQuorum, "signed": signersSent(.viewChange, viewChangeOf(m)),
      "from-checkpoint": isCheckpoint(base(o)) && leads(base(o), to: tip(o)),
      "highest-checkpoint": all(m, isSigner(m) ==> low(viewChangeOf(m)) <= height(base(o))),
      "proved-locks": all(
        m,
        isSigner(m)
          ==> all(
            h, above: height(base(o)), upTo: high(viewChangeOf(m)),
            isProved(shownView(viewChangeOf(m), h), shownBlock(viewChangeOf(m), h)))),
      "latest-locks": all(
        h, above: height(base(o)), upTo: height(tip(o)),
        some(
          k,
          shows(k, at: h) && shownBlock(viewChangeOf(k), h) === ancestor(tip(o), h)
            && all(
              m, shownView(viewChangeOf(k), h) < shownView(viewChangeOf(m), h) ==> !competes(at: h))
        )),
      "to-the-end": all(m, !competes(at: height(tip(o)).next)),
    ], then: [set(isSound(v, o))])

  /// The first view of an epoch needs no new-view, but a stable checkpoint that names the epoch.
  package static let enter = Action(
    "enter", n, v, o,
    if: [
      "forwards": view(n) < v || view(n) === v && isChangingView(n),
      "in-epoch": epoch(v) === epochAfter(stable(n)), "opened": opens(o, v),
    ],
    then: [
      set(view(n), to: v), clear(isChangingView(n)), set(openedBy(n), to: o), clear(accepted(n, H)),
      clear(isPreparing(n)), clear(isAbstaining(n)),
    ])

  package static let announce = Action(
    "announce", n, v, o,
    if: ["not-rejoining": !isRejoining(n), "entered": isInView && openedBy(n) === o],
    then: [sign(.newView, o)])

  // MARK: The journal

  static let sync = Action("sync", n, then: memory.map { set($0.inJournal, to: $0) })
  static let crash = Action("crash", n, then: memory.map { set($0, to: $0.inJournal) })

  /// Follows each crash.
  package static let restart = Action(
    "restart", n, then: [clear(accepted(n, H)), set(isAbstaining(n), if: isPreparing(n))])

  /// A signature leaves: alone, in a certificate, in a receipt, in a report or in an answer.
  package static let send: [Statements: Action] = [
    .prepare: send("prepare", .prepare, b), .commit: send("commit", .commit, b),
    .checkpoint: send(
      "checkpoint", .checkpoint, s,
      set(lastAttested(n), to: height(lastBlock(s)), if: lastAttested(n) < height(lastBlock(s)))),
    .viewChange: send(
      "view-change", .viewChange, r, set(lastAsked(n), to: v, if: lastAsked(n) < v)),
    .newView: send("new-view", .newView, o),
  ]

  private static func send(
    _ name: String, _ kind: Statements, _ subject: Formula, _ more: Update...
  ) -> Action {
    Action(
      "send-\(name)", n, v, subject, if: ["durable": kind[.journal](n, v, subject)],
      then: [set(kind[.network](n, v, subject))] + more)
  }

  // MARK: Rejoining

  /// A start without the journal. Until the next `sync`, a `crash` brings the old journal back.
  package static let loseJournal = Action(
    "lose-journal", n,
    then: [set(lostView(n), to: view(n), if: !isRejoining(n)), set(lostAt(n), to: lastCertified())]
      + knowledge.map { clear($0) } + [set(isRejoining(n))])

  /// Member `k` reports its position to `n`.
  package static let answer = Action(
    "answer", n, k, h, v,
    if: ["height": lastAttested(k) <= h, "view": lastAsked(k) <= v],
    then: [
      set(heardHeight(n, k), to: h, if: hasHeard(n, k) ==> h < heardHeight(n, k)),
      set(heardView(n, k), to: v, if: hasHeard(n, k) ==> v < heardView(n, k)), set(hasHeard(n, k)),
    ])

  /// A quorum had neither passed block `b` nor reached view `u`, and the member has left both behind.
  package static let rejoin = Action(
    "rejoin", n, b, u,
    if: [
      "past-watermark": hasState(b) && watermark(b) <= height(stable(n)),
      "past-view": epoch(u) === epochAfter(b) && firstView(epoch(u)) < u && u < view(n),
      "answers": quorum(
        of: epochAfter(b),
        isCorrect(m) ==> hasHeard(n, m) && heardHeight(n, m) <= height(b) && heardView(n, m) < u),
    ], then: [clear(isRejoining(n))])

  private static let knowledge = [
    view(n), isChangingView(n), openedBy(n), stable(n), accepted(n, H), lockedView(n, H),
    lockedBlock(n, H), isPreparing(n), isAbstaining(n),
    isAnchored(n, V, A), hasAttested(n, V, H), hasHeard(n, M), heardHeight(n, M), heardView(n, M),
  ]
  private static let memory =
    knowledge + [isRejoining(n), lostView(n), lostAt(n)]
    + Statements.allCases.map { $0[.memory](n, V, Formula("X", $0.subject)) }

  package static let allCases =
    [
      accept, prepare, countPrepares, lock, commit, decide, lockDecided, anchor, execute, attest,
      certify, begin, restart,
      forget, leave, select, enter, announce, loseJournal, answer, rejoin, sync, crash,
    ] + Statements.allCases.compactMap { send[$0] }

  /// Not a step, but an assumption that a simulator can test on any two checkpoints.
  package static let assume = Action(
    "assume", A, B, if: ["announced-end": endsAsAnnounced], then: [])
}

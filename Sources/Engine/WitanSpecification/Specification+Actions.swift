// All that a correct member `n` may do. Faulty members need no actions: every rule accepts any
// statement of theirs. The sections are those of Castro and Liskov, OSDI '99.

private let isInView = v === view(n) && !isChangingView(n)
private let isAboveStable = height(stable(n)) < height(b)
private let followsAnchored = parent(b) === stable(n) || isAnchored(n, v, parent(b))
private let hasQuorum = quorum(of: epoch(v), isSigner(m))
private let takeLock = [
  set(lockedView(n, height(b)), to: v), set(lockedBlock(n, height(b)), to: b),
  raise(mayHaveReached(n), to: height(b)),
]

private func sign(_ kind: Statements, _ subject: Formula) -> Action.Update {
  set(kind[.memory](n, v, subject))
}

/// Raises a height to at least this one.
private func raise(
  _ target: Formula, to h: Formula, if condition: Formula = always
) -> Action.Update {
  set(target, to: h, if: condition && target < h)
}

/// The member forgets what belongs to its view, and enters view `v`.
private func enterView(openedBy o: Formula) -> [Action.Update] {
  [
    set(view(n), to: v), clear(isChangingView(n)), set(openedBy(n), to: o), clear(accepted(n, H)),
    clear(isPreparing(n)), clear(isAbstaining(n)),
  ]
}

/// The member moves its window to block `b`.
private let moveWindow =
  [set(stable(n), to: b), clear(isAnchored(n, V, A), if: height(A) <= height(b))]
  + [lockedView(n, H), lockedBlock(n, H), hasAttested(n, H)].map {
    clear($0, if: H <= height(b))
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
      "below-watermark": height(b) <= watermark(stable(n)),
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

  package static let apply = Action(
    "apply", n, b,
    if: ["executed": isExecuted(b), "below-watermark": height(b) <= watermark(stable(n))],
    then: [
      set(applied(n), to: b), raise(reached(n), to: height(b)),
      raise(mayHaveReached(n), to: height(b)),
    ])

  // MARK: Checkpoints (§4.3), state transfer (§5.3) and epochs

  package static let attest = Action(
    "attest", n, v, s,
    if: [
      "not-rejoining": !isRejoining(n), "executed": isExecuted(lastBlock(s)),
      "own-state": height(lastBlock(s)) <= reached(n),
      "in-epoch": epoch(v) === epoch(decidedIn(lastBlock(s))),
      "above-checkpoint": height(stable(n)) < height(lastBlock(s)),
      "once": !hasAttested(n, height(lastBlock(s))),
    ], then: [sign(.checkpoint, s), set(hasAttested(n, height(lastBlock(s))))])

  package static let certify = Action(
    "certify", v, s,
    if: ["quorum": hasQuorum, "signed": signersSent(.checkpoint, s)],
    then: [
      set(isAttested(v, s)), set(isCertified(lastBlock(s))),
      set(lastCertified(), to: lastBlock(s), if: height(lastCertified()) < height(lastBlock(s))),
    ])

  /// A later checkpoint becomes stable, and the member stays in its epoch.
  package static let adopt = Action(
    "adopt", n, b,
    if: [
      "certified": isCertified(b), "forwards": isAboveStable,
      "with-members": epochAfter(b) === epoch(view(n)),
    ], then: moveWindow + [clear(accepted(n, H), if: H <= height(b))])

  /// The checkpoint names a later epoch. Its first view needs no new-view.
  package static let adoptEpoch = Action(
    "adopt-epoch", n, b, v,
    if: [
      "certified": isCertified(b), "forwards": isAboveStable && epoch(view(n)) < epoch(v),
      "with-members": v === firstView(epochAfter(b)) && epoch(v) === epochAfter(b),
    ], then: moveWindow + enterView(openedBy: Formula(.number(0, .newView))))

  /// The member replaces its state by a transferred one, or by the one on its disk.
  package static let install = Action(
    "install", n, b,
    if: ["certified": isCheckpoint(b), "adopted": height(b) <= height(stable(n))],
    then: [set(applied(n), to: b)])

  // MARK: View changes (§4.4)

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

  /// From the highest checkpoint on, each block is the latest lock that follows the block before
  /// it.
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

  package static let enter = Action(
    "enter", n, v, o,
    if: [
      "forwards": view(n) < v || view(n) === v && isChangingView(n),
      "in-epoch": epoch(v) === epoch(view(n)), "opened": opens(o, v),
    ], then: enterView(openedBy: o))

  package static let announce = Action(
    "announce", n, v, o,
    if: ["not-rejoining": !isRejoining(n), "entered": isInView && openedBy(n) === o],
    then: [sign(.newView, o)])

  // MARK: Replies and fast reads (§4.1, §5.1.3)

  /// The member sends the result of a request in the block at height `h`.
  package static let reply = Action(
    "reply", n, v, h,
    if: [
      "in-epoch": epoch(v) === epoch(view(n)), "applied": h <= height(applied(n)),
      "durable": h <= mayHaveReached(n).inJournal || h <= height(stable(n)),
    ],
    then: [raise(repliedUpTo(n, v), to: h), raise(lastShown(n), to: h, if: height(stable(n)) < h)])

  /// A client accepts the result of a request in block `b`.
  static let acknowledge = Action(
    "acknowledge", v, b,
    if: [
      "quorum": hasQuorum, "executed": isExecuted(b),
      "replied": all(m, isSigner(m) && isCorrect(m) ==> height(b) <= repliedUpTo(m, v)),
    ], then: [set(acknowledged(), to: b, if: height(acknowledged()) < height(b))])

  static let beginRead = Action(
    "begin-read",
    then: [
      set(acknowledgedBeforeRead(), to: acknowledged()), set(shownBeforeRead(M), to: lastShown(M)),
      clear(hasAnswered(M, V, A)), clear(isReturned(A)),
    ])

  /// The member answers the read from its present state.
  package static let read = Action(
    "read", n, v,
    if: [
      "not-rejoining": !isRejoining(n), "in-epoch": epoch(v) === epoch(view(n)),
      "recent": reached(n) <= height(applied(n)),
      "past-checkpoint": height(stable(n)) <= height(applied(n)),
      "before-end": height(applied(n)) < watermark(stable(n)),
    ], then: [set(hasAnswered(n, v, applied(n)))])

  static let finishRead = Action(
    "finish-read", v, b,
    if: [
      "quorum": hasQuorum,
      "answered": all(m, isSigner(m) && isCorrect(m) ==> hasAnswered(m, v, b)),
    ], then: [set(isReturned(b))])

  // MARK: The journal

  static let sync = Action(
    "sync", n, then: (restored + [reached(n)]).map { set($0.inJournal, to: $0) })
  /// The member must assume that it has replied to all locked blocks.
  static let crash = Action(
    "crash", n,
    then: restored.map { set($0, to: $0.inJournal) } + [
      set(reached(n), to: mayHaveReached(n).inJournal)
    ])

  /// Follows each crash.
  package static let restart = Action(
    "restart", n,
    then: [
      clear(accepted(n, H)), set(isAbstaining(n), if: isPreparing(n)),
      set(reached(n), to: mayHaveReached(n)),
    ])

  /// A signature leaves: alone, in a certificate, in a receipt, in a report or in an answer.
  package static let send: [Statements: Action] = [
    .prepare: send("prepare", .prepare, b), .commit: send("commit", .commit, b),
    .checkpoint: send(
      "checkpoint", .checkpoint, s,
      raise(lastAttested(n), to: height(lastBlock(s))),
      raise(lastShown(n), to: height(lastBlock(s)))),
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
      + (knowledge + [reached(n)]).map { clear($0) } + [set(isRejoining(n))])

  /// Member `k` reports its position to `n`.
  package static let answer = Action(
    "answer", n, k, h, v,
    if: ["height": lastAttested(k) <= h, "view": lastAsked(k) <= v],
    then: [
      set(heardHeight(n, k), to: h, if: hasHeard(n, k) ==> h < heardHeight(n, k)),
      set(heardView(n, k), to: v, if: hasHeard(n, k) ==> v < heardView(n, k)), set(hasHeard(n, k)),
    ])

  /// A quorum had neither passed block `b` nor reached view `u`, and the member has left both
  /// behind.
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
    lockedBlock(n, H), isPreparing(n), isAbstaining(n), applied(n), mayHaveReached(n),
    isAnchored(n, V, A), hasAttested(n, H), hasHeard(n, M), heardHeight(n, M), heardView(n, M),
  ]
  private static let restored =
    knowledge + [isRejoining(n), lostView(n), lostAt(n)]
    + Statements.allCases.map { $0[.memory](n, V, Formula("X", $0.subject)) }

  /// The steps of members, and the certificates that follow from them.
  package static let ofMembers =
    [
      accept, begin, prepare, countPrepares, lock, commit, decide, lockDecided, anchor, execute,
      apply, attest, certify, adopt, adoptEpoch, install, leave, select, enter, announce, reply,
      read, sync, crash, restart, loseJournal, answer, rejoin,
    ] + Statements.allCases.compactMap { send[$0] }

  package static let allCases = ofMembers + [acknowledge, beginRead, finishRead]

  /// Not a step, but an assumption that a simulator can test on any two checkpoints.
  package static let assume = Action(
    "assume", A, B, if: ["announced-end": endsAsAnnounced], then: [])
}

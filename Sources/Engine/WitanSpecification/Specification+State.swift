// The protocol's vocabulary, assumptions and state. Its actions and invariants are in the two other
// files.
// swift-format-ignore-file: AlwaysUseLowerCamelCase

// Small letters are an action's parameters, or bound by a quantifier. Capitals stand for all
// values.
let (n, m, k) = (Formula("n", .member), Formula("m", .member), Formula("k", .member))
let (N, M) = (Formula("N", .member), Formula("M", .member))
let (u, v, T) = (Formula("u", .view), Formula("v", .view), Formula("T", .view))
let (U, V, W) = (Formula("U", .view), Formula("V", .view), Formula("W", .view))
let (b, c) = (Formula("b", .block), Formula("c", .block))
let (A, B, C) = (Formula("A", .block), Formula("B", .block), Formula("C", .block))
let (h, G, H) = (Formula("h", .height), Formula("G", .height), Formula("H", .height))
let (q, P, Q) = (Formula("q", .quorum), Formula("P", .quorum), Formula("Q", .quorum))
let (s, S, Z) = (Formula("s", .checkpoint), Formula("S", .checkpoint), Formula("Z", .checkpoint))
let (r, R) = (Formula("r", .viewChange), Formula("R", .viewChange))
let (o, O) = (Formula("o", .newView), Formula("O", .newView))
let (zero, genesis) = (Formula(.number(0, .height)), Formula(.number(0, .block)))

// MARK: What never changes

let isCorrect = Symbol("isCorrect", .fixed, .member)
let isIn = Symbol("isIn", .fixed, .member, .quorum)
let epochOfQuorum = Symbol("epochOfQuorum", .fixed, .quorum, is: .epoch)
/// The views of all epochs are numbered in one sequence.
let epoch = Symbol("epoch", .fixed, .view, is: .epoch)
let firstView = Symbol("firstView", .fixed, .epoch, is: .view)
let height = Symbol("height", .fixed, .block, is: .height)
let ancestor = Symbol("ancestor", .fixed, .block, .height, is: .block)
/// The state after a block names the next block's epoch, and a height up to which that epoch lasts
/// at least: the high watermark, or a possible end of the epoch before it.
let epochAfter = Symbol("epochAfter", .fixed, .block, is: .epoch)
let watermark = Symbol("watermark", .fixed, .block, is: .height)
let lastBlock = Symbol("lastBlock", .fixed, .checkpoint, is: .block)
/// A view-change shows a lock for each height above `low` and up to `high`.
let low = Symbol("low", .fixed, .viewChange, is: .height)
let high = Symbol("high", .fixed, .viewChange, is: .height)
let shownView = Symbol("shownView", .fixed, .viewChange, .height, is: .view)
let shownBlock = Symbol("shownBlock", .fixed, .viewChange, .height, is: .block)
/// A new-view proposes the blocks above `base` and up to `tip` again.
let base = Symbol("base", .fixed, .newView, is: .block)
let tip = Symbol("tip", .fixed, .newView, is: .block)
/// The signers of the certificate or new-view that an action is about, and their view-changes.
let isSigner = Symbol("isSigner", .fixed, .member)
let viewChangeOf = Symbol("viewChangeOf", .fixed, .member, is: .viewChange)

func parent(_ b: Formula) -> Formula { ancestor(b, height(b).previous) }

func leads(_ a: Formula, to b: Formula) -> Formula {
  height(a) <= height(b) && ancestor(b, height(a)) === a
}

/// The members `m` that satisfy a condition have a quorum's voting power.
func quorum(of epoch: Formula, _ condition: Formula) -> Formula {
  Formula(.quorum, [m, condition, epoch])
}

let endsAsAnnounced =
  leads(A, to: B) ==> epochAfter(A) <= epochAfter(B) && watermark(A) <= watermark(B)
  && (height(B) < watermark(A) ==> epochAfter(A) === epochAfter(B))

let assumptions: KeyValuePairs<String, [Formula]> = [
  "In each epoch, faulty members have at most f voting power, so two quorums share a correct member.":
    [
      epochOfQuorum(P) === epochOfQuorum(Q) ==> some(m, isCorrect(m) && isIn(m, P) && isIn(m, Q))
    ],
  "Digests don't collide, so blocks form a tree with the genesis at its root.": [
    height(genesis) === zero, A === genesis || zero < height(A),
    H === height(A) ==> ancestor(A, H) === A,
    zero <= H && H <= height(A) ==> height(ancestor(A, H)) === H,
    zero <= G && G <= H && H <= height(A) ==> ancestor(ancestor(A, H), G) === ancestor(A, G),
  ],
  "Blocks determine the members, and an epoch ends only where earlier states allow it.": [
    endsAsAnnounced, height(A) <= watermark(A),
  ],
  "Views are ordered by epoch, and all members begin in the first view.": [
    V <= W ==> epoch(V) <= epoch(W), firstView(epoch(V)) <= V, firstView(epoch(zero)) === zero,
    epoch(zero) === epochAfter(genesis), tip(Formula(.number(0, .newView))) === genesis,
  ],
  // These have no formula: no action does otherwise.
  "Signatures of correct members can't be forged.": [],
  "A restart finds all that was synced, or knows that the journal is lost.": [],
  "Each start has a new nonce, so that answers from before it are recognised.": [],
  "Each read has a new query, so that earlier answers are recognised.": [],
]

// MARK: A member

/// The statements of one kind, by member, view and subject.
package enum Statements: String, CaseIterable, Sendable {
  /// A leader's pre-prepare is its prepare.
  case prepare, commit, checkpoint, viewChange, newView

  var subject: Sort { Sort(rawValue: rawValue) ?? .block }

  /// Those that have left their signer, or were signed as of its memory or its journal.
  subscript(place: Symbol.Place) -> Symbol { Symbol(rawValue, place, .member, .view, subject) }
}

// Each of these is in memory, and has a copy in the journal.
let view = Symbol("view", .memory, .member, is: .view)
let isChangingView = Symbol("isChangingView", .memory, .member)
let openedBy = Symbol("openedBy", .memory, .member, is: .newView)
let stable = Symbol("stable", .memory, .member, is: .block)
/// The member prepares new blocks in its view. A `restart` overwrites the next two, so no disk has
/// them.
let isPreparing = Symbol("isPreparing", .memory, .member)
let isAbstaining = Symbol("isAbstaining", .memory, .member)
let accepted = Symbol("accepted", .memory, .member, .height, is: .block)
let lockedView = Symbol("lockedView", .memory, .member, .height, is: .view)
let lockedBlock = Symbol("lockedBlock", .memory, .member, .height, is: .block)
/// The block and its ancestors above the stable checkpoint were locked in this view, or as decided.
let isAnchored = Symbol("isAnchored", .memory, .member, .view, .block)
let hasAttested = Symbol("hasAttested", .memory, .member, .height)
/// The last block in the member's state, and the highest one that it has executed with this
/// journal.
let applied = Symbol("applied", .memory, .member, is: .block)
let reached = Symbol("reached", .memory, .member, is: .height)
/// The highest block that the member has locked or executed. A crash may lose the decisions of such
/// blocks.
let mayHaveReached = Symbol("mayHaveReached", .memory, .member, is: .height)
let isRejoining = Symbol("isRejoining", .memory, .member)
/// The lowest position that each other member has reported since the journal was lost.
let hasHeard = Symbol("hasHeard", .memory, .member, .member)
let heardHeight = Symbol("heardHeight", .memory, .member, .member, is: .height)
let heardView = Symbol("heardView", .memory, .member, .member, is: .view)
/// The member's view and the latest checkpoint at that loss. Only the proof reads them.
let lostView = Symbol("lostView", .memory, .member, is: .view)
let lostAt = Symbol("lostAt", .memory, .member, is: .block)

// MARK: The network

// The certificates that exist. Any member may receive any of them at any time, or never.
let isPrepared = Symbol("isPrepared", .network, .view, .block)
let isDecided = Symbol("isDecided", .network, .view, .block)
let isCertified = Symbol("isCertified", .network, .block)
let isAttested = Symbol("isAttested", .network, .view, .checkpoint)
let isSound = Symbol("isSound", .network, .view, .newView)
let decidedIn = Symbol("decidedIn", .network, .block, is: .view)
let isExecuted = Symbol("isExecuted", .network, .block)
let lastCertified = Symbol("lastCertified", .network, is: .block)
/// The highest view-change and checkpoint that have left a member.
let lastAsked = Symbol("lastAsked", .network, .member, is: .view)
let lastAttested = Symbol("lastAttested", .network, .member, is: .height)

// MARK: Clients

/// The highest block whose results a member has sent in an epoch, which is named by one of its
/// views.
let repliedUpTo = Symbol("repliedUpTo", .network, .member, .view, is: .height)
/// The highest block that a member has shown to be executed, by a checkpoint vote or a reply.
let lastShown = Symbol("lastShown", .network, .member, is: .height)
/// The latest block for which a client has the replies of a quorum.
let acknowledged = Symbol("acknowledged", .network, is: .block)
// Reads don't change a member, so the proof follows a single one, which stands for each. These are
// the values of the two symbols above when it began, the states that it was answered from, and its
// results.
let shownBeforeRead = Symbol("shownBeforeRead", .network, .member, is: .height)
let acknowledgedBeforeRead = Symbol("acknowledgedBeforeRead", .network, is: .block)
let hasAnswered = Symbol("hasAnswered", .network, .member, .view, .block)
let isReturned = Symbol("isReturned", .network, .block)

func isFinal(_ b: Formula) -> Formula { isDecided(decidedIn(b), b) }
func hasState(_ b: Formula) -> Formula { b === genesis || isExecuted(b) }
func isCheckpoint(_ b: Formula) -> Formula { b === genesis || isCertified(b) }

func opens(_ o: Formula, _ v: Formula) -> Formula {
  isSound(v, o) || v === firstView(epoch(v)) && tip(o) === genesis
}

func proposes(_ o: Formula, _ b: Formula) -> Formula {
  height(base(o)) < height(b) && leads(b, to: tip(o))
}

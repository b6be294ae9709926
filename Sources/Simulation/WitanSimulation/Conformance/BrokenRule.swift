import Witan
import WitanSpecification
import WitanText

/// A rule of the specification that a step has broken.
struct BrokenRule: Sendable {
  let name: String
  /// Zero if the rule concerns no block.
  let height: SequenceNumber
  /// A sentence on what the step lacked, if the rule's demand doesn't say enough.
  let missing: String?

  /// What the rule demands, and what was missing.
  var explanation: String {
    let demand = Self.demand(of: name).map { "The rule demands that \($0)." }
    return [demand, missing].compactMap(\.self).joined(separator: " ")
  }

  /// Rules of several actions that mean the same are listed once, under the second half of their name.
  static func demand(of rule: String) -> String? {
    demands[rule] ?? demands[String(rule.drop { $0 != "." })]
  }

  private static let demands = [
    ".not-rejoining": "a replica that has lost its journal signs nothing until it has rejoined",
    ".in-view": "a replica votes and locks only in its present view",
    ".in-epoch": "the step belongs to the replica's present epoch",
    ".in-order": "a block is locked in a view only after its parent",
    ".quorum": "a certificate has the signatures of a quorum",
    ".signed": "each correct signer of a certificate has sent that very statement",
    ".above-checkpoint": "the block is above the replica's stable checkpoint",
    ".below-watermark": "the block is within the window after the stable checkpoint",
    ".prepared": "a quorum has prepared the block in this view",
    ".decided": "a quorum has committed to the block",
    ".executed": "the block was decided and executed",
    ".certified": "a quorum has voted for the checkpoint",
    ".with-members": "a replica takes the epoch and the members that the checkpoint names",
    ".durable": "a signature leaves only after the journal has the record that binds it",
    "accept.once": "a replica accepts only one block for a height in a view",
    "accept.after-new-view": "a new block is proposed only above those that the new-view must keep",
    "prepare.proposed": "a replica prepares only the block that was proposed to it",
    "prepare.begun":
      "a replica prepares new blocks only if its journal says so, and not after a restart in that view",
    "lock.keeps-later": "a lock is never replaced by one of an earlier view",
    "commit.locked": "a replica commits only to a block that it has locked in this view",
    "anchor.decided": "a block from an earlier view counts in this one only if it was decided",
    "execute.in-order": "a block is executed only after its parent",
    "attest.own-state": "a replica votes only for a checkpoint that it has reached itself",
    "attest.once": "a replica votes only once for the checkpoint at a height",
    "adopt.forwards": "the stable checkpoint only rises",
    "adopt-epoch.forwards": "the stable checkpoint and the epoch only rise",
    "install.adopted": "a replica installs no state above its stable checkpoint",
    "leave.forwards": "a replica asks only for a view after its present one",
    "leave.after-quorum":
      "a replica asks for a view only after a quorum has asked for the one before it",
    "leave.shows-checkpoint": "a view-change shows the replica's stable checkpoint",
    "leave.shows-all-locks":
      "a view-change shows every lock that the replica has above its checkpoint",
    "leave.shows-own-locks": "a view-change shows the replica's locks as it holds them",
    "select.quorum": "a new-view rests on the view-changes of a quorum",
    "select.signed": "each view-change of a correct member in a new-view was sent for that view",
    "select.from-checkpoint": "the blocks of a new-view form a chain from a stable checkpoint",
    "select.highest-checkpoint": "a new-view begins at the highest checkpoint of its view-changes",
    "select.proved-locks": "a quorum has voted for each lock in the view-changes of a new-view",
    "select.latest-locks": "a new-view keeps, at each height, the lock of the latest view",
    "select.to-the-end": "a new-view keeps every locked block that extends its chain",
    "enter.forwards": "a replica enters only a later view, or the one for which it waits",
    "enter.opened": "a replica enters a view only by a valid new-view",
    "announce.entered": "a leader sends only the new-view by which it has entered its view",
    "reply.applied": "a replica replies only for a block that it has executed",
    "reply.durable":
      "a replica executes a block, and replies, only once its journal binds it to that block",
    "read.recent": "a fast read sees every block that the replica may have executed before",
    "read.past-checkpoint": "a fast read sees the replica's stable checkpoint",
    "read.before-end": "a replica answers no fast read where its epoch may have ended",
    "answer.height": "a status reports at least the replica's last vote for a checkpoint",
    "answer.view": "a status reports at least the last view for which the replica has asked",
    "rejoin.past-watermark":
      "a replica that has lost its journal votes again only after a whole window",
    "rejoin.past-view": "a replica that has lost its journal votes again only in a later view",
    "rejoin.answers":
      "a replica that has lost its journal first learns from a quorum how far they are",
    "assume.announced-end": "an epoch ends only where earlier states allow it",
    "position": "a replica's window and epoch follow from the checkpoints that it has adopted",
  ]
}

extension BrokenRule {
  /// Reads the details from a model that has just refused an action by this rule.
  init(_ name: String, in model: Interpreter) {
    let refusal = Refusal(rule: name, model: model)
    self.init(
      name: name, height: SequenceNumber(UInt64(clamping: refusal.height)), missing: refusal.missing
    )
  }

  /// The variables have the names that the specification gives them: the member `n`, the view `v`,
  /// the block `b`, the checkpoint `s`, the view-change `r` and the new-view `o`.
  private struct Refusal {
    let rule: String
    let model: Interpreter

    private var action: Substring { rule.prefix { $0 != "." } }
    private var member: Int { model.variable("n") }
    private var facts: Facts { model.facts }

    private func height(of subject: Int) -> Int { facts.subjects[subject].height }
    private func own(_ symbol: String) -> Int { model.value(named: symbol, of: member) }

    var height: Int {
      switch rule {
      case "leave.shows-all-locks":
        return height(of: model.variable("r")) + (facts.locks[model.variable("r")]?.count ?? 0) + 1
      case "leave.shows-own-locks", "select.proved-locks", "select.latest-locks":
        return model.variable("h")
      case "select.to-the-end": return height(of: facts.subjects[model.variable("o")].tip) + 1
      default: break
      }
      guard let performed = Action.ofMembers.first(where: { $0.name == action }) else { return 0 }
      for case .variable(let name, let sort) in performed.parameters.map(\.head) {
        if sort == .block || sort == .checkpoint { return height(of: model.variable(name)) }
        if action == "reply", sort == .height { return model.variable(name) }
      }
      return 0
    }

    var missing: String? {
      switch rule {
      case "accept.once":
        let earlier = model.value(named: "accepted", of: member, at: height)
        return "It had accepted \(facts.name(of: earlier)) in this view."
      case "accept.after-new-view":
        let kept = Swift.sequence(first: facts.subjects[own("openedBy")].tip) {
          facts.subjects[$0].block
        }
        .first { height(of: $0) <= height }
        return
          "The view-changes of this view's new-view call for \(facts.name(of: kept ?? 0)) here."
      case "prepare.begun":
        return own("isAbstaining") == 1
          ? "It has restarted in this view, and may have prepared another block before."
          : "Its journal doesn't say that it has begun to prepare in this view."
      case "leave.shows-all-locks", "lock.keeps-later": return "It holds \(ownLock)."
      case "leave.shows-own-locks":
        return "It holds \(ownLock), and shows \(shownLock(in: model.variable("r")))."
      case "leave.after-quorum":
        let before = model.variable("v") - 1
        let asking = facts.isCorrect.indices.filter {
          facts.isCorrect[$0] && model.value(named: "lastAsked", of: $0) >= before
        }
        return
          "Of the correct members, \(names(asking)) had asked for the view before, or a later one."
      case "select.proved-locks":
        let signer = model.variable("m")
        let lock = shownLock(in: facts.signers[signer] ?? 0)
        return "The view-change of r\(signer) shows \(lock), for which no quorum has voted."
      case "select.latest-locks", "select.to-the-end":
        let shown = signers.map { (name: "r\($0)", lock: shownLock(in: facts.signers[$0] ?? 0)) }
          .grouped(by: \.lock).map { "\($1.map(\.name).joined(separator: " ")): \($0)" }
        return "At #\(height), its view-changes show \(shown.joined(separator: "; "))."
      case "commit.locked": return "It holds \(ownLock)."
      default: return missingByKind
      }
    }

    private var missingByKind: String? {
      switch rule.drop(while: { $0 != "." }) {
      case ".quorum":
        return
          "It has those of \(names(signers)), among \(facts.epochs.last?.members.count ?? 0) members."
      case ".signed":
        return "It counts \(names(signers)), but r\(model.variable("m")) never sent that."
      case ".in-view", ".forwards", ".in-epoch":
        let state = own("isChangingView") == 1 ? "waiting for" : "in"
        return
          "It is \(state) \(view(own("view"))), with its checkpoint at #\(height(of: own("stable")))."
      case ".above-checkpoint", ".below-watermark", ".shows-checkpoint", ".adopted":
        let stable = facts.subjects[own("stable")]
        return
          "Its stable checkpoint is at #\(stable.height), and its window ends at #\(stable.watermark)."
      case ".durable": return "The disk didn't have that record yet."
      default: return nil
      }
    }

    private var signers: [Int] { facts.signers.indices.filter { facts.signers[$0] != nil } }

    private var ownLock: String {
      lock(
        on: model.value(named: "lockedBlock", of: member, at: height),
        of: model.value(named: "lockedView", of: member, at: height)) + " at #\(height)"
    }

    private func shownLock(in viewChange: Int) -> String {
      let index = height - height(of: viewChange) - 1
      guard let locks = facts.locks[viewChange], locks.indices.contains(index) else {
        return "no lock"
      }
      return lock(on: locks[index].block, of: locks[index].view)
    }

    private func lock(on block: Int, of number: Int) -> String {
      block == 0 ? "no lock" : "a lock on \(facts.name(of: block)) of \(view(number))"
    }

    private func view(_ number: Int) -> String {
      let (epoch, view) = number.quotientAndRemainder(dividingBy: Facts.viewsPerEpoch)
      return "view \(view)\(epoch == 0 ? "" : " of epoch \(epoch)")"
    }

    private func names(_ members: [Int]) -> String {
      members.isEmpty ? "none" : members.map { "r\($0)" }.joined(separator: " ")
    }
  }
}

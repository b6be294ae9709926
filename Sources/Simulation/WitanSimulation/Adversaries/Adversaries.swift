/// The built-in adversaries that a scenario can refer to by name. Each is a preset attack, which
/// can be combined with other rules in a machine's strategy.
public enum Adversaries {
  /// An adversary with a name. Behaviours with the same name are equal.
  public struct Behaviour: Hashable, Sendable {
    public let name: String
    /// A one-sentence description of the attack, for help pages.
    public let sentence: String
    /// Creates the adversary for a role in a scenario.
    public let make: @Sendable (AdversaryRole) -> any Adversary

    /// Gives your own adversary a one-word name, so that you can add it to a ``Catalogue``.
    public init(_ name: String, _ adversary: some Adversary) {
      self.init(name, "", adversary)
    }

    public static func == (one: Self, other: Self) -> Bool { one.name == other.name }

    public func hash(into hasher: inout Hasher) { hasher.combine(name) }

    fileprivate init(
      _ name: String, _ sentence: String, towards defaultVictims: DefaultVictims = .all,
      _ adversary: @escaping @autoclosure @Sendable () -> some Adversary
    ) {
      self.name = name
      self.sentence = sentence
      make = { Triggered(adversary(), by: $0, defaultVictims: defaultVictims) }
    }

    /// Creates a named adversary that carries out a single tactic.
    init(
      _ name: String, _ sentence: String = "", towards defaultVictims: DefaultVictims = .all,
      tactic: Tactic
    ) {
      let towards = if case .equivocate = tactic { DefaultVictims.half } else { defaultVictims }
      if case .forge(let kinds) = tactic {
        self.init(name, sentence, Liar(about: kinds))
      } else {
        self.init(name, sentence, towards: towards, TacticalAdversary(tactic))
      }
    }
  }

  /// The replicas that an adversary attacks unless its role names victims.
  enum DefaultVictims: Sendable {
    case all
    /// Half of the correct members: see ``AdversaryContext/half``.
    case half
  }

  // The names of the adversaries that other code, such as the scenario generator, treats specially.
  package static let flooder = "flooding-peer"
  package static let windowFiller = "unlinked-proposals"
  package static let epochChurner = "epoch-churn"
  package static let formerMember = "former-member"
  package static let twin = "twins"
  package static let replayer = "stale-replays"
  package static let liar = "liar"
  package static let slowBlocks = "slow-blocks"
  package static let requestCopier = "request-copier"
  package static let alwaysEndorses = "always-endorses"
  package static let claimAmbush = "claim-ambush"
  package static let endlessClaims = "endless-claims"

  public static func named(_ name: String) -> Behaviour? { all.first { $0.name == name } }

  /// All built-in adversaries, roughly in this order: those that omit messages, those that
  /// equivocate, those that forge, and those that flood.
  public static let all: [Behaviour] = [
    Behaviour("silent", "Sends nothing.", tactic: .omit(.all)),
    Behaviour("crash-repeat", "Crashes and restarts again and again.", Crasher()),
    Behaviour(
      "withheld-votes", "Sends no votes, but everything else.",
      tactic: .omit([.prepare, .commit, .checkpoint])),
    Behaviour(
      "withheld-answers",
      "Votes, but sends no view-changes, blocks, decisions or states, and answers no client.",
      tactic: .omit([.viewChange, .block, .decision, .manifest, .chunk, .reply, .answer])),
    Behaviour(
      "withheld-blocks",
      "Gets a block prepared by just enough replicas, forces new leaders to propose it again, and withholds its content.",
      BlockWithholder()),
    Behaviour(
      "hidden-view-changes", "Sends its view-changes only to the leader of the new view.",
      ViewChangeHider()),
    Behaviour(
      "false-unheard", "Says in its statuses that it hasn't heard from any other member.",
      Slanderer()),
    Behaviour(
      "selective-sends", "Sends everything to one half of the replicas and nothing to the other.",
      towards: .half, tactic: .omit(.all)),
    Behaviour(
      "hoarder", "Holds its votes back, and sends all of them to one replica at a view change.",
      Hoarder()),
    Behaviour(
      "slow-leader", "As leader, delays each proposal by 75% of the view timeout.",
      tactic: .delay([.prePrepare], percent: 75)),
    Behaviour(
      "censoring-leader", "Never proposes requests of every second client.", tactic: .censor),
    Behaviour(
      epochChurner,
      "Censors clients, and changes its voting power to end each epoch early, which restarts its turn as leader.",
      EpochChurner()),
    Behaviour(
      slowBlocks,
      "Fills its blocks with valid but expensive requests, which only the correct replicas spend time on.",
      SlowBlocks()),
    Behaviour(
      requestCopier,
      "Tries to starve clients: relays their requests first, queued behind its own expensive ones.",
      RequestCopier()),
    Behaviour(
      claimAmbush,
      "Completes a quorum of \"proved\" for some members only, keeps the others' solvers busy, and doesn't vote.",
      ClaimAmbush()),
    Behaviour(
      endlessClaims, "As leader, proposes claims that use up the solver's time limit.",
      EndlessClaims()),
    Behaviour(
      windowFiller,
      "As leader, withholds its first proposal, and fills the window with large blocks that can't be validated without it.",
      WindowFiller()),
    Behaviour(
      "equivocating-leader",
      "Proposes a different valid block to each half of the replicas, and sends each half matching votes.",
      tactic: .equivocate([.prePrepare, .prepare, .commit])),
    Behaviour(
      "double-voter",
      "Votes for two blocks at every sequence number: both blocks of an equivocating leader, or the real block and a made-up one.",
      DoubleVoter()),
    Behaviour(
      twin, "Runs two replicas with one key; each talks to one half of the others.", Twin()),
    Behaviour(
      "invalid-blocks",
      "Proposes blocks that the application or the protocol rejects.", InvalidProposer()),
    Behaviour(
      "wrong-verdicts", "Rejects valid blocks and votes for invalid ones.", WrongVerdicts()),
    Behaviour(
      alwaysEndorses, "Says that it has proved every claim, also false ones.", AlwaysEndorses()),
    Behaviour(
      liar, "Changes any field of any message, reply, answer or call, and signs the result.",
      tactic: .forge(.all)),
    Behaviour(
      "false-new-views", "Changes any field of new-views and view-changes, and signs the result.",
      tactic: .forge([.newView, .viewChange])),
    Behaviour(
      "rival-proposals",
      "Sends a correct new-view, but also proposes a block that conflicts with one that the new-view carries over.",
      RivalProposer()),
    Behaviour(replayer, "Replays old messages of any replica.", Replayer()),
    Behaviour(
      "repeater",
      "Replays other members' status and fetch messages, so that those members seem to flood their peers.",
      tactic: .replay(
        .oldest, [.status, .fetchBlock, .fetchState, .fetchViewChanges], every: .milliseconds(50))),
    Behaviour(
      "view-change-storm",
      "Keeps asking for the next view, and omits the blocks that it has prepared.",
      tactic: .invent([.viewChange], every: .milliseconds(50))),
    Behaviour(flooder, "Sends more messages of every kind than its peers need.", Flooder()),
    Behaviour(
      formerMember,
      "Follows the protocol while it is a member; afterwards certifies false states with its old key.",
      FormerMember()),
  ]
}

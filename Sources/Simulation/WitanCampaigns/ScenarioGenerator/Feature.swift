import Witan
import WitanDraw
import WitanSimulation

/// A property that a scenario has or lacks. Each is switched on or off for a whole scenario (*Swarm
/// testing*, ISSTA '12): a bit of everything hides faults that need much of one feature and nothing
/// of another.
package enum Feature: String, CaseIterable, Sendable {
  /// More than four replicas.
  case manyReplicas = "many-replicas"
  /// Different voting powers.
  case weights
  case manyClients = "many-clients"
  /// Clients abandon slow requests.
  case impatientClients = "impatient-clients"
  /// Frequent checkpoints and a narrow window.
  case smallWindow = "small-window"
  /// Short epochs.
  case epochs
  case reconfiguration
  /// Short initial timeouts.
  case shortViewTimeout = "short-view-timeout"
  /// Few requests in a block.
  case smallBatch = "small-batch"
  /// Variable latency.
  case jitter
  /// Message loss.
  case loss
  /// Duplicated messages.
  case duplicates
  /// Reordered messages.
  case reordering
  /// Flipped bits in messages.
  case corruption
  /// Limited bandwidth.
  case bandwidth
  /// The network isn't synchronous at first.
  case lateSynchrony = "late-synchrony"
  /// Disks need time for a sync.
  case slowSyncs = "slow-syncs"
  /// Ed25519 instead of simulated signatures.
  case realSignatures = "real-signatures"
  /// The network is split into groups.
  case partition
  /// Messages from some machines to others are lost.
  case cut
  /// Messages from some machines to others are delayed until the fault ends.
  case clog
  /// Machines are clogged one by one, and released in another order.
  case swizzle
  /// Some links are slow, or lose many messages.
  case slowLink = "slow-link"
  /// Machines crash and restart.
  case crash
  /// Machines crash between two actions.
  case crashBetweenActions = "crash-between-actions"
  /// Machines are suspended for a while.
  case pause
  /// Clocks run fast or slow.
  case drift
  /// Clocks jump: a little for good, or by up to years for a while.
  case clockStep = "clock-step"
  /// Disks are full.
  case fullDisk = "full-disk"
  /// Disks are slow for a while.
  case slowDisk = "slow-disk"
  /// Bits flip on disks.
  case flip
  /// Machines crash for good.
  case death
  /// Some replicas are Byzantine.
  case adversary
  /// All Byzantine replicas use the same adversary, and share keys and messages.
  case coalition
  /// Adversaries act only at times.
  case trigger
  /// Adversaries attack only some replicas.
  case victims
  /// Some members lock a block, and others lock its rival in a later view.
  case rivalLocks = "rival-locks"
  /// Another built-in application than the store.
  case otherApplication = "other-application"
  /// Clients pay a deposit, so that validity depends on the state.
  case deposits
  /// The store uses all features of an application together.
  case mixed
  /// That application receives claims, and each replica checks them before it votes.
  case solvedClaims = "solved-claims"
  /// Requests to the store that wait for the endorsements of a quorum.
  case endorsedRequests = "endorsed-requests"
  /// Applications need time to validate requests and blocks.
  case slowVerdicts = "slow-verdicts"
  /// Requests expire soon, and all clients but one pause until their sessions are evicted.
  case shortMemory = "short-memory"
  /// Nodes without a vote are fed by members and by each other.
  case followers
  /// Byzantine replicas follow random rules.
  case strategy
  /// Work takes time.
  case costs
  /// Clients continue for several turns after the faults have ended.
  case sustainedLoad = "sustained-load"
  /// Newcomers, and members that lost their disks, start from a trusted checkpoint.
  case trustedStart = "trusted-start"
  /// A block has room for few bytes.
  case smallBlocks = "small-blocks"
  /// Another batch delay than a node's default, or none.
  case batchDelay = "batch-delay"
  /// Another certification delay than a node's default, or none.
  case certificationDelay = "certification-delay"
  /// The application refuses some requests together that it accepts alone.
  case exclusiveRequests = "exclusive-requests"
  /// Clients can't reach some replicas for a while.
  case cutClients = "cut-clients"
  /// Clients restart, and keep only their keys.
  case restartClients = "restart-clients"
  /// Each client has several requests and reads at once.
  case manyCalls = "many-calls"
  /// Messages bypass the inbox.
  case directDelivery = "direct-delivery"
  /// Saves, queries and solver runs take time.
  case slowWork = "slow-work"
  /// Even small blocks are proposed by digest, as under load.
  case digests
  /// Even small checkpoints are stored as deltas, as under load.
  case deltas
  /// The state has hundreds of pages, which some replica has to fetch.
  case largeState = "large-state"
  /// Pages of stored states are damaged.
  case damage

  /// The administrator changes parameters, and the members instead of the application.
  case governance
  /// Machines get the application's next revision, some of them late.
  case upgrade
  /// Operators lose, mix up and restore the disks of any members.
  case mistake
  /// Faults follow each other at the pace of the view timeout, and some kinds of message are lost.
  case episodes
  /// The network begins at a large height, view or time.
  case oldNetwork = "old-network"
  /// The programs of any members have bugs, until they are corrected.
  case bug
  /// Members are away for many epochs.
  case longAbsence = "long-absence"
  /// Some values are larger than the least limit for requests.
  case largeValues = "large-values"
  /// Requests and reads exceed their budget, or wait for that of a later block. Checkpoints come
  /// early.
  case smallBudget = "small-budget"
  /// A stranger sends expensive frames, over several connections and under many keys.
  case flood
  /// Queues and caches have only a few places.
  case smallQueues = "small-queues"
  /// Links keep the order of messages and repeat lost ones, as TCP does.
  case streams

  /// The probability of the feature in the default profile.
  var usualShare: Double {
    switch self {
    case .smallWindow: 0.8
    case .otherApplication, .deposits: 0.06
    case .mixed: 0.9
    case .adversary: 0.6
    case .manyClients, .shortViewTimeout, .jitter, .manyReplicas, .costs: 0.5
    case .coalition, .trigger, .strategy, .reconfiguration: 0.4
    case .trustedStart: 0.5
    case .realSignatures: 0.02
    // Every replica checks each claim.
    case .solvedClaims: 0.02
    case .endorsedRequests: 0.6
    // Such runs last longer.
    case .shortMemory: 0.1
    // Most scenarios have a node's settings.
    case .directDelivery, .batchDelay: 0.03
    case .certificationDelay: 0.06
    case .manyCalls, .slowWork, .deltas: 0.5
    case .digests: 0.4
    // Each takes some windows of blocks.
    case .governance: 0.2
    case .episodes: 0.45
    case .smallBudget: 0.4
    case .followers: 0.15
    // Few clusters are small and fast enough for it.
    case .longAbsence, .largeValues: 0.08
    // Hundreds of requests need more blocks than the rest of a run.
    case .flood: 0.08
    case .upgrade, .mistake, .bug: 0.05
    // Each replica stores it.
    case .largeState: 0.12
    case .bandwidth, .death, .lateSynchrony: 0.15
    case .weights, .epochs, .crash, .crashBetweenActions, .partition, .victims:
      0.3
    default: 0.2
    }
  }

  /// The features before the application. The others are drawn later, so that these don't depend on
  /// them.
  static let drawnFirst: [Feature] = Array(allCases.prefix { $0 != .otherApplication })

  static let ofLinks: Set<Feature> = [
    .jitter, .loss, .duplicates, .reordering, .corruption, .lateSynchrony, .partition, .cut, .clog,
    .swizzle, .slowLink,
  ]

  static let ofMachines: Set<Feature> = [
    .crash, .crashBetweenActions, .pause, .drift, .clockStep, .fullDisk, .slowDisk, .flip, .damage,
    .death, .slowSyncs,
  ]
}

extension Scenario {
  package var features: [Feature] {
    let ofFaults = Set(faults.map(\.feature))
    return Feature.allCases.filter { hasSetting(for: $0) ?? ofFaults.contains($0) }
  }

  func has(_ feature: Feature) -> Bool {
    hasSetting(for: feature) ?? faults.contains { $0.feature == feature }
  }

  /// The names of its adversaries, each once, in the library's order.
  public var cast: [String] {
    Adversaries.all.map(\.name).filter(has(adversary:))
  }

  func has(adversary name: String) -> Bool { adversaries.contains { $0.adversary == name } }

  private static let plain = Scenario()

  /// Nil for a feature that shows as a single fault.
  private func hasSetting(for feature: Feature) -> Bool? {
    let plain = Self.plain
    switch feature {
    case .manyReplicas: return replicas > plain.replicas
    case .weights: return Set(weights).count > 1
    case .manyClients: return clients > plain.clients
    case .impatientClients: return clientTimeout != nil
    case .smallWindow: return checkpoint < plain.checkpoint
    case .epochs: return epoch > 0
    case .shortViewTimeout: return viewTimeout < plain.viewTimeout
    case .smallBatch: return batch < plain.batch
    case .jitter: if case .fixed = quality.latency { return false } else { return true }
    case .loss: return quality.loss > 0
    case .duplicates: return quality.duplicate > 0
    case .reordering: return quality.reorder > 0
    case .corruption: return quality.corrupt > 0
    case .bandwidth: return bandwidth != nil
    case .lateSynchrony: return stabilisation != nil
    case .slowSyncs: return sync > 0
    case .realSignatures: return signatures == .real
    case .adversary: return !adversaries.isEmpty
    case .coalition: return adversaries.contains { $0.machines.count > 1 }
    case .trigger: return adversaries.contains { $0.trigger != .always }
    case .victims: return adversaries.contains { $0.victims != nil }
    case .otherApplication: return application.isBuiltIn && !application.isStore
    case .mixed: return application == .mixed
    case .deposits: return application == .deposits
    case .solvedClaims: return solver != .none && !application.isStore
    case .endorsedRequests: return solver != .none && application.isStore
    case .slowVerdicts: return validationTime != nil
    case .shortMemory: return horizon < plain.horizon
    case .followers: return followers > 0
    case .strategy: return adversaries.contains { $0.tactic != nil }
    case .costs: return costs != .free
    case .sustainedLoad: return sustain > 0
    case .trustedStart: return start == .checkpoint
    case .smallBlocks: return blockBytes < plain.blockBytes
    case .batchDelay: return batchDelay != plain.batchDelay
    case .certificationDelay: return certificationDelay != plain.certificationDelay
    case .exclusiveRequests: return exclusive > 0
    case .manyCalls: return calls > 1
    case .oldNetwork: return origin != Origin()
    case .largeState: return entries > 0
    case .smallBudget: return budget != nil
    case .smallQueues: return queuePlaces != nil
    case .streams: return links == .streams
    case .largeValues: return largeValues != nil
    case .directDelivery: return !usesInbox
    case .slowWork:
      return saveTime != nil || queryTime != nil || solverTime != nil || executionTime != nil
        || !unitTimes.isEmpty
    case .digests: return digestThreshold < Parameters().digestThreshold
    case .deltas: return deltaThreshold < Parameters().deltaThreshold
    case .longAbsence: return faults.count { $0.feature == .governance } >= Bounds.lineage
    default: return nil
    }
  }
}

extension Fault {
  /// The feature that the fault belongs to.
  var feature: Feature {
    switch effect {
    case .partition: .partition
    case .cut: .cut
    case .clog: .clog
    case .swizzle: .swizzle
    case .link: .slowLink
    case .lose(_, _, _, let view): view == nil ? .episodes : .rivalLocks
    case .crash(_, let count): ends == nil ? .death : count == nil ? .crash : .crashBetweenActions
    case .pause: .pause
    case .drift: .drift
    case .step: .clockStep
    case .fullDisk: .fullDisk
    case .slowDisk: .slowDisk
    case .flip: .flip
    case .damage: .damage
    case .cutClients: .cutClients
    case .restartClients: .restartClients
    case .flood: .flood
    case .set("revision", _), .operate(.install, _): .upgrade
    case .set, .cancel, .ballots, .restrict: .governance
    case .operate(.bug, _): .bug
    case .operate: .mistake
    case .reconfigure: .reconfiguration
    }
  }
}

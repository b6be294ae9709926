import WitanSimulation

/// A distribution of random scenarios.
public enum Profile: String, CaseIterable, Sendable {
  case `default`
  /// Always with Byzantine replicas, up to the fault bound.
  case byzantine
  /// Link failures.
  case partition
  /// Machine failures.
  case crash
  /// Frequent leader failures, at checkpoints and between them.
  case viewchange
  /// Twins on a partitioned network.
  case twins
  /// Overload.
  case overload
  /// Always with Byzantine replicas that follow random rules, and with costs.
  case strategies
  /// Changes of the network, upgrades, bugs and operators' mistakes.
  case operations
  /// The reference consortium, in which one member is down and another lies or restarts: see
  /// `Scenario.consortium`.
  case consortium
  /// More Byzantine replicas than the fault bound, so that the checkers must find violations.
  case canary
  /// Forks by members that weigh between f + 1 and 2f, which an audit must convict.
  case forks

  /// Whether its scenarios have more Byzantine replicas than the fault bound.
  public var exceedsFaultBound: Bool { self == .canary || self == .forks }

  /// Whether its scenarios fix the number of replicas and the loss, so that callers can't.
  package var choosesClusters: Bool { self == .forks || self == .consortium }

  /// The probability that a scenario has a feature.
  func share(of feature: Feature) -> Double {
    switch self {
    case _ where feature == .mixed && !exceedsFaultBound: feature.usualShare
    case .default: feature.usualShare
    case .byzantine:
      switch feature {
      case .adversary: 1
      case .coalition, .trigger, .victims, .smallWindow, .shortViewTimeout: 0.5
      default: feature.usualShare / 2
      }
    case .strategies:
      switch feature {
      case .adversary, .strategy, .costs, .coalition: 1
      case .smallWindow, .shortViewTimeout, .deposits: feature.usualShare
      // These take long, and have little to do with strategies.
      case .realSignatures, .solvedClaims, .followers: 0
      case .otherApplication: 0.02
      default: feature.usualShare / 2
      }
    case .consortium:
      switch feature {
      case .manyReplicas, .manyClients, .jitter, .loss, .death, .slowSyncs, .slowWork,
        .endorsedRequests:
        1
      case .adversary: 0.7
      case .flood, .streams, .manyCalls: 0.3
      case .crash, .crashBetweenActions: 0.2
      default: 0
      }
    case .forks:
      switch feature {
      case .adversary, .coalition, .trigger, .partition, .shortViewTimeout, .jitter: 1
      case .manyReplicas, .weights, .smallWindow, .victims, .strategy, .costs: 0.5
      default: 0
      }
    case .operations:
      switch feature {
      case .smallWindow: 1
      case .governance, .upgrade, .mistake, .bug, .reconfiguration, .longAbsence: 0.5
      case .shortViewTimeout: 0.8
      case .realSignatures, .shortMemory: 0
      default: feature.usualShare / 2
      }
    case .partition: Feature.ofLinks.contains(feature) ? 0.5 : feature.usualShare / 2
    case .crash: Feature.ofMachines.contains(feature) ? 0.5 : feature.usualShare / 2
    case .viewchange:
      switch feature {
      case .shortViewTimeout, .smallWindow: 0.9
      case .adversary, .crash, .pause, .partition, .slowLink: 0.5
      case .rivalLocks: 0.3
      default: feature.usualShare / 2
      }
    case .twins:
      switch feature {
      case .adversary: 1
      case .partition, .cut, .shortViewTimeout: 0.6
      default: feature.usualShare / 2
      }
    case .overload:
      switch feature {
      case .manyClients, .smallBatch, .flood: 0.9
      case .bandwidth, .adversary, .smallWindow: 0.5
      default: feature.usualShare / 2
      }
    case .canary:
      switch feature {
      case .adversary: 1
      case .manyReplicas, .weights, .manyClients, .smallWindow, .shortViewTimeout, .jitter:
        feature.usualShare
      // These would only help the Byzantine replicas to stay undetected.
      case .slowVerdicts, .shortMemory, .strategy, .sustainedLoad, .governance, .upgrade,
        .mistake, .bug, .episodes, .longAbsence, .largeValues, .smallBudget, .flood, .followers,
        .rivalLocks, .smallQueues, .streams:
        0
      default: feature.usualShare / 8
      }
    }
  }

  /// Whether a scenario can have a feature or an adversary of this name.
  public func draws(_ name: String) -> Bool {
    if let feature = Feature(rawValue: name) { return share(of: feature) > 0 }
    return adversaries.contains(name)
  }

  /// The adversaries that scenarios use.
  public var adversaries: [String] {
    switch self {
    case .viewchange:
      [
        "silent", "hoarder", "slow-leader", "equivocating-leader", "withheld-votes",
        "false-new-views", "rival-proposals", "view-change-storm", "liar", "selective-sends",
      ]
    case .twins, .forks: [Adversaries.twin]
    // Rules have floods of their own.
    case .strategies, .operations:
      Adversaries.all.map(\.name).filter { $0 != Adversaries.flooder }
    case .overload:
      [
        "flooding-peer", "stale-replays", "view-change-storm", "censoring-leader", "slow-leader",
        "slow-blocks", "request-copier",
      ]
    // The members don't change, and a flooding peer would use up the scenario's events.
    case .consortium:
      Adversaries.all.map(\.name).filter {
        ![Adversaries.formerMember, Adversaries.epochChurner, Adversaries.flooder].contains($0)
      }
    case .canary: ["equivocating-leader", "double-voter", Adversaries.twin]
    case .default, .byzantine, .partition, .crash: Adversaries.all.map(\.name)
    }
  }
}

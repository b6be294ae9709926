import Witan
import WitanText

/// Contradictions between the statements of a scenario.
extension Scenario {
  /// The first contradiction; nil if the scenario can be run.
  package var flaw: WitanError? {
    if !weights.isEmpty, weights.count != replicas {
      let count = "\(weights.count) weight\(weights.count == 1 ? "" : "s")"
      let verb = weights.count == 1 ? "is" : "are"
      return WitanError(
        ["weights"], "there \(verb) \(count) for \(replicas) replicas", remedy: "give one for each")
    }
    if case let users = gateways.reduce(0, +), users > clients {
      return WitanError(
        ["gateways", "clients"], "the gateways have \(users) users, but clients is \(clients)",
        remedy: "set clients to at least \(users)")
    }
    if through.count > gateways.count || through.contains(where: { $0 >= replicas }) {
      return WitanError(
        ["through", "gateways"], "through doesn't match the gateways and replicas",
        remedy: "give at most one member from 0 to \(replicas - 1) for each gateway")
    }
    if links == .streams, !allowsStreams {
      return WitanError(
        ["links", "duplicate", "reorder", "corrupt", "gst"],
        "streams don't duplicate, reorder or corrupt messages, and have no stabilisation time",
        remedy: "leave out those settings, or set links messages")
    }
    if solver == .real && application.isStore || solver != .none && !application.isBuiltIn {
      return WitanError(
        ["solver", "application"], "the \(application.name) application has no claims",
        remedy: "choose a built-in application with claims, or solver none")
    }
    if origin.height > 0 || origin.time > 0, !application.isStore {
      return WitanError(
        ["first-height", "first-time"],
        "only a store can begin at a later height or time",
        remedy: "leave out the application")
    }
    if costs == .free, solver == .none, cores != Scenario().cores {
      return WitanError(
        ["cores", "costs"], "cores requires costs or claims", remedy: "set costs measured")
    }
    for (index, role) in adversaries.enumerated() {
      for nodes in [role.machines, role.victims ?? []] {
        if let flaw = Self.missing(nodes, names, "", .adversary(index)) { return flaw }
      }
    }
    for (index, fault) in faults.enumerated() {
      if let flaw = Self.missing(fault.effect.machines, machines, " machines", .fault(index)) {
        return flaw
      }
      if case .partition(let groups) = fault.effect,
        let flaw = Self.overlap(groups, .fault(index))
      {
        return flaw
      }
    }
    return configuration.parameters.validationError.map { fault in
      WitanError(
        Self.settings(behind: fault), "the parameters are invalid", remedy: fault.description)
    }
  }

  /// Whether the network does nothing that TCP would prevent.
  package var allowsStreams: Bool {
    quality.duplicate == 0 && quality.reorder == 0 && quality.corrupt == 0 && stabilisation == nil
  }

  /// The settings that may cause an invalid genesis, the likeliest first.
  private static func settings(behind fault: GenesisError) -> [String] {
    let settings = ["checkpoint", "window", "epoch", "view-timeout", "replicas"]
    return switch fault {
    case .parameter(.sessionHorizon): ["horizon"] + settings
    case .parameter(.sessionLimit): ["sessions"]
    case .parameter(.batchDelay): ["batch-delay", "view-timeout"]
    default: settings
    }
  }

  private static func missing(
    _ nodes: NodeSet, _ count: Int, _ noun: String, _ part: Part
  ) -> WitanError? {
    guard let last = Array(nodes).last, last >= count else { return nil }
    return WitanError(
      part.subject, "there is no replica \(last) among \(count)\(noun)",
      remedy: "replicas are counted from 0 to \(count - 1)")
  }

  private static func overlap(_ groups: [NodeSet], _ part: Part) -> WitanError? {
    for (index, group) in groups.enumerated() {
      for other in groups[(index + 1)...] where !group.intersection(other).isEmpty {
        return WitanError(
          part.subject, "\(group.intersection(other)) is in two groups of the partition",
          remedy: "put each replica in one group")
      }
    }
    return nil
  }
}

extension WitanError {
  /// The adversary or fault statement that this diagnostic is about; nil if it is about settings.
  package var part: Scenario.Part? {
    guard subject.count == 2, let index = Int(subject[1]) else { return nil }
    return subject[0] == "adversary" ? .adversary(index) : .fault(index)
  }
}

extension Scenario {
  /// An adversary or fault statement, by index.
  package enum Part: Hashable, Sendable {
    case adversary(Int)
    case fault(Int)

    fileprivate var subject: [String] {
      switch self {
      case .adversary(let index): ["adversary", "\(index)"]
      case .fault(let index): ["fault", "\(index)"]
      }
    }
  }
}

import Witan
import WitanEvents
import WitanNode
import WitanText

/// Methods about the node and its members.
extension NodeService {
  var nodeMethods: [RPCMethod] { [getStatus, getPeers, getValidators, getEvidence] }

  var monitoringMethods: [RPCMethod] { [getHealth, getMetrics, getAlerts, getEvents, getTimeline] }

  private var getHealth: RPCMethod {
    let member: Schema = [
      "replica": .count, "standing": .text, "sinceMillis": .number, "convicted": .flag,
    ]
    return RPCMethod(
      "node_getHealth",
      "The further failures that the network tolerates, and each member's standing.",
      returns: [
        "headline": .text, "tolerated": .optional(.count), "responsive": .flag, "members": [member],
      ], needsToken: false
    ) { [self] _ in health.json }
  }

  private var getTimeline: RPCMethod {
    RPCMethod(
      "node_getTimeline", "The latest events, as the dashboard draws them. Times are microseconds.",
      [.init("after", .count, default: 0, "the end of the last result")],
      returns: ["rows": .text, "end": .count], cost: .high
    ) { [self] arguments in
      let after = Micros(arguments["after"].unsigned ?? 0)
      let end = recorder.now
      var timeline = ClusterTimeline()
      timeline.add(
        contentsOf: history {
          $0.events.suffix(16_384).filter { $0.time > after && $0.time <= end }
        })
      return ["rows": .string(timeline.rows), "end": .unsigned(end.rawValue)]
    }
  }

  private var getStatus: RPCMethod {
    let genesis = configuration.genesis
    let constants: JSON = [
      "network": .string(genesis.name), "chain": .hex(genesis.digest.bytes),
      "application": .string(App.settings.name),
      "requestLifetime": .unsigned(genesis.parameters.requestLifetime),
    ]
    let result: Schema = [
      "network": .text, "chain": .digest, "application": .text, "requestLifetime": .count,
      "replica": .optional(.count), "epoch": .count, "view": .count, "leader": .optional(.count),
      "executed": .count, "stable": .count, "connected": [.count], "waitingRequests": .count,
      "votes": .flag, "executedRequests": .count, "fetchedBytes": .count, "viewChanges": .count,
      "migration": .optional(.count), "solverProblem": .optional(.text), "journalWrites": .count,
      "stuckBlock": .optional(.count), "unheard": [.count],
      "convicted": [.count], "clockOffsetMillis": .number, "lagMillis": .count, "follows": .flag,
      "source": .optional(.count), "alarmProblem": .optional(.text),
      "swift": .text, "stateProblem": .optional(.text), "lastScrubMillis": .optional(.count),
    ]
    return RPCMethod(
      "node_getStatus", "The network, the view, the leader and the last block.", returns: result,
      cost: .low, needsToken: false
    ) { [node] _ in .object(constants.members + node.status.json.members) }
  }

  private var getPeers: RPCMethod {
    RPCMethod(
      "node_getPeers", "The other members, with their configured addresses and their connections.",
      returns: [["replica": .count, "address": .optional(.text), "connected": .flag]], cost: .low
    ) { [self] _ in
      let status = node.status
      return .list(health.inspection.members.members.filter { $0.id != status.replica }) { member in
        [
          "replica": .count(member.id.rawValue),
          "address": .optional(configuration.peers[member.id]) { .string($0.description) },
          "connected": .bool(status.connected.contains(member.id)),
        ]
      }
    }
  }

  private var getValidators: RPCMethod {
    RPCMethod(
      "node_getValidators", "The members of the present epoch.",
      returns: [["replica": .count, "name": .text, "address": .digest, "power": .count]]
    ) { [self] _ in
      .list(try inspect { $0.replica.currentMembers }.members) { member in
        [
          "replica": .count(member.id.rawValue), "name": "\(member.id)",
          "address": .hex(member.key.bytes), "power": .unsigned(member.power.rawValue),
        ]
      }
    }
  }

  private var getEvidence: RPCMethod {
    RPCMethod(
      "node_getEvidence",
      "Evidence of faults: conflicting messages, and false claims that members said they had proved.",
      returns: [["replica": .count, "fault": .text, "evidence": .encoded]], cost: .high
    ) { [self] _ in
      let (evidence, endorsements) = try inspect {
        ($0.replica.gatheredEvidence, $0.falseEndorsements)
      }
      let faults =
        evidence.map { ($0.culprit, $0.words, $0.encoded) }
        + endorsements.map { ($0.culprit, $0.words, $0.encoded) }
      return .list(faults) { culprit, words, bytes in
        ["replica": .count(culprit.rawValue), "fault": .string(words), "evidence": .hex(bytes)]
      }
    }
  }

  private var getMetrics: RPCMethod {
    let sample: Schema = [
      "timeMillis": .number, "blocks": .count, "requests": .count, "waiting": .count,
      "latencyMillis": .optional(["p50": .number, "p99": .number]),
    ]
    return RPCMethod(
      "node_getMetrics", "The counters of /metrics, and a sample for each recent second.",
      [.init("seconds", .integer(0...300), default: 60, "number of samples")],
      returns: ["counters": .any, "samples": [sample]], needsToken: false
    ) { [self] arguments in
      let status = node.status
      let samples = history { Array($0.samples.suffix(arguments.count("seconds"))) }
      let counters = (status.counters + status.gauges).map {
        JSON.Member(key: $0.name, value: .unsigned($0.value))
      }
      return ["counters": .object(counters), "samples": .list(samples, \.json)]
    }
  }

  private var getAlerts: RPCMethod {
    RPCMethod(
      "node_getAlerts", "All alerts, with the problem of those that fire.",
      returns: [["name": .text, "rule": .text, "firing": .flag, "problem": .optional(.text)]],
      needsToken: false
    ) { [self] _ in
      .list(health.alerts) { alert in
        [
          "name": .string(alert.name), "rule": .string(alert.rule),
          "firing": .bool(alert.problem != nil), "problem": .optional(alert.problem, JSON.string),
        ]
      }
    }
  }

  private var getEvents: RPCMethod {
    RPCMethod(
      "node_getEvents",
      "Events from a cursor on. missed counts those that the node has forgotten in between.",
      [
        .init("cursor", .count, default: 0, "the cursor of the last result"),
        .init("limit", .integer(1...1_000), default: 100, "most events to return"),
        .init("kinds", [.text], default: [], "kinds to return, like DECIDED; empty for all"),
      ], returns: ["events": [.any], "cursor": .count, "missed": .count], cost: .high
    ) { [self] arguments in
      let kinds = try (arguments["kinds"].array ?? []).map { name in
        do throws(WitanError) {
          return try EventCatalogue.replicas.kind(named: name.string ?? "")
        } catch {
          throw RPCError.parameters("\((name.string ?? "").shortened(to: 64).quoted) \(error)")
        }
      }
      let wanted = kinds.isEmpty ? EventKinds.all : EventKinds(kinds)
      let limit = arguments.count("limit")
      let given = arguments["cursor"].unsigned ?? 0
      let (events, cursor, missed) = history { history in
        let oldest = history.events.total - UInt64(history.events.count)
        // A cursor from before a restart may be too large.
        let first = given > history.events.total ? oldest : max(given, oldest)
        var found = [Event]()
        var cursor = first
        for event in history.events.dropFirst(Int(first - oldest)) where found.count < limit {
          if wanted.contains(event.kind) { found.append(event) }
          cursor += 1
        }
        return (found, cursor, first - min(first, given))
      }
      return [
        "events": .list(events, EventCatalogue.replicas.json), "cursor": .unsigned(cursor),
        "missed": .unsigned(missed),
      ]
    }
  }
}

extension NodeHistory.Sample {
  fileprivate var json: JSON {
    [
      "timeMillis": .millis(time), "blocks": .count(blocks), "requests": .count(requests),
      "waiting": .count(waiting),
      "latencyMillis": .optional(latency) { ["p50": .millis($0.p50), "p99": .millis($0.p99)] },
    ]
  }
}

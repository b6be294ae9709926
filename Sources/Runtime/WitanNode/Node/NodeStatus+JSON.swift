import Witan
import WitanText

extension NodeStatus {
  package var json: JSON {
    let unheard = replica.flatMap { health?.unheard(by: $0) } ?? []
    let clockOffset = replica.flatMap { health?.clockOffset(of: $0) } ?? .zero
    return [
      "replica": .optional(replica) { .count($0.rawValue) },
      "epoch": .unsigned(epoch.rawValue), "view": .unsigned(view.rawValue),
      "leader": .optional(leader) { .count($0.rawValue) },
      "executed": .unsigned(executed.rawValue), "stable": .unsigned(stable.rawValue),
      "connected": .array(connected.sorted().map { .count($0.rawValue) }),
      "unheard": .list(unheard) { .count($0.rawValue) },
      "convicted": .list(health?.convicted ?? []) { .count($0.rawValue) },
      "clockOffsetMillis": .number(clockOffset / .milliseconds(1)),
      "lagMillis": .unsigned((replica.flatMap { health?.lag(of: $0) } ?? 0).rawValue / 1_000),
      "follows": .bool(isFollower), "source": .optional(source) { .count($0.rawValue) },
      "waitingRequests": .count(waitingRequests), "votes": .bool(votes),
      "migration": .optional(migration, JSON.count),
      "stuckBlock": .optional(stuckBlock) { .unsigned($0.rawValue) },
      "solverProblem": .optional(solverProblem, JSON.string),
      "stateProblem": .optional(stateProblem, JSON.string),
      "lastScrubMillis": .optional(lastScrub) { .unsigned($0.rawValue / 1_000) },
      "alarmProblem": .optional(alarmProblem, JSON.string),
      "swift": .string(swiftVersion),
      "executedRequests": .unsigned(metrics.executedRequests),
      "fetchedBytes": .unsigned(metrics.fetchedBytes),
      "viewChanges": .unsigned(metrics.viewChanges),
      "journalWrites": .unsigned(metrics.journalWrites),
    ]
  }
}
